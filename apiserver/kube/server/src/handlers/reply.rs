//! Negotiates and builds the response to a request for a resource.

use http::StatusCode;
use mainstay_json::Value;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object;
use mainstay_machinery::request::negotiation::{self, Offer, Representation};
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::registry::update::Saved;
use crate::response::shape::IncludeObject;
use crate::response::{self, HttpResponse, large, lists};

impl ResourceRequest<'_> {
    /// Custom objects have no protobuf form.
    pub(super) fn offer(&self) -> Offer {
        match self.target.entry.custom {
            Some(_) => Offer::Custom,
            None => Offer::Resource,
        }
    }

    pub(super) async fn response(
        &self,
        code: StatusCode,
        object: object::Object,
    ) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let include = IncludeObject::read(&self.call.query);
        self.call.audit.responding(&object, representation.shape);
        let entry = &self.target.entry;
        let now = self.now();
        if !self.has_custom_columns(representation) {
            return Ok(lists::one(entry, code, object, representation, include, now));
        }
        let responding = self.kube.reader.in_background(entry, move |_, entry| {
            Ok(large::detach(lists::one(entry, code, object, representation, include, now)))
        });
        Ok(Box::pin(responding).await?.map(mainstay_net::BoxedBody::full))
    }

    /// Whether the response can cost far more than the write, which cannot be repeated any more.
    fn has_custom_columns(&self, representation: Representation) -> bool {
        self.target.entry.custom.is_some()
            && matches!(representation.shape, negotiation::Shape::Table(_))
    }

    /// Responds with an object that has no table: a review, a token or a `Status`.
    pub(super) fn plain(
        &self,
        code: StatusCode,
        object: object::Object,
    ) -> Result<HttpResponse, ApiError> {
        Ok(response::document(code, &Value::Object(object), self.plain_representation()?))
    }

    fn plain_representation(&self) -> Result<Representation, ApiError> {
        let representation = if self.is_unstored() {
            self.representation_without_table()?
        } else {
            self.call.representation(Offer::Resource)?
        };
        Ok(Representation { shape: Default::default(), ..representation })
    }

    /// Whether the request creates something that is not stored: a review, binding, eviction or token.
    fn is_unstored(&self) -> bool {
        self.call.info.verb == "create"
            && !(self.target.entry.resource.stored && self.target.subresource.is_empty())
    }

    fn representation_without_table(&self) -> Result<Representation, ApiError> {
        let requested = self.call.representation(Offer::Resource)?;
        if !matches!(requested.shape, negotiation::Shape::Table(_)) {
            return Ok(requested);
        }
        // An unknown shape makes the negotiation pass over a media range.
        let accept = self.call.accept().replace("as=Table", "as=");
        Ok(Representation {
            pretty: requested.pretty,
            ..negotiation::representation(&accept, Offer::Resource, self.call.gates())?
        })
    }

    /// Fails before anything is written if the client would not accept the response.
    pub(super) fn check_accept(&self) -> Result<(), ApiError> {
        match self.target.subresource.as_str() {
            _ if self.is_unstored() => self.representation_without_table(),
            "scale" => self.call.representation(Offer::Resource),
            _ => self.call.representation(self.offer()),
        }
        .map(drop)
    }

    pub(super) fn scale(&self, scale: object::Object) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(Offer::Resource)?;
        let include = IncludeObject::read(&self.call.query);
        Ok(lists::scale(&self.target.entry, scale, representation, include, self.now()))
    }

    /// Responds with an object that was just written.
    pub(super) async fn saved(
        &self,
        mut saved: Saved,
        context: &WriteContext,
    ) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let include = IncludeObject::read(&self.call.query);
        let entry = &self.target.entry;
        if entry.is_converted_to_store() {
            saved = Box::pin(self.kube.registry.read_back(entry, saved, context.options.dry_run))
                .await?;
        }
        if self.has_custom_columns(representation) {
            let code = if saved.created { StatusCode::CREATED } else { StatusCode::OK };
            return Box::pin(self.response(code, saved.object)).await;
        }
        self.call.audit.responding(&saved.object, representation.shape);
        Ok(lists::saved(&self.kube.reader, entry, saved, representation, include, self.now()))
    }

    /// Responds with a stored object.
    pub(super) async fn stored(
        &self,
        stored: &Stored,
        representation: Representation,
    ) -> Result<HttpResponse, ApiError> {
        let include = IncludeObject::read(&self.call.query);
        let reader = &self.kube.reader;
        let entry = &self.target.entry;
        large::stored(reader, entry, stored, representation, include, self.now()).await
    }
}
