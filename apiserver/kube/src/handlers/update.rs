//! PUT. A write takes the first of three paths that applies: a heartbeat that is recognized by
//! its fingerprint, a heartbeat that edits the stored text, or the registry's read-modify-write loop.

use std::rc::Rc;

use bytes::Bytes;
use http::StatusCode;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::object;
use mainstay_machinery::request::negotiation::{Encoding, Representation};
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::limits::HEARTBEAT_BYTES;
use crate::write_context::WriteContext;
use crate::registry::{FastUpdate, Registry, Target};
use crate::response::shape::IncludeObject;
use crate::response::{HttpResponse, lists};
use crate::{metrics, response};

/// A recognized heartbeat that is ready to be stored.
pub(super) struct Heartbeat {
    update: FastUpdate,
    /// The response, if it can be copied from the request.
    echo: Option<Echo>,
    representation: Representation,
    include: IncludeObject,
    now: Now,
}

impl Heartbeat {
    /// An `async fn` would reserve space for the arguments twice, and many heartbeats wait at once.
    #[allow(clippy::manual_async_fn)]
    pub(super) fn store(
        self,
        registry: Rc<Registry>,
        target: Target,
    ) -> impl Future<Output = Result<HttpResponse, ApiError>> {
        async move {
            let Some(stored) = registry.store_fast_update(&target.entry, &self.update).await?
            else {
                // The concurrent write may have been a deletion.
                Box::pin(registry.find(&target)).await?.ok_or_else(|| target.not_found())?;
                return Err(ApiError::modified(target.resource(), &target.name));
            };
            match self.echo.and_then(|echo| echo.at(stored.revision)) {
                Some(object) => {
                    Ok(response::encoded(StatusCode::OK, object.into(), Encoding::Protobuf))
                }
                None => lists::stored(
                    &registry,
                    &target.entry,
                    &stored,
                    self.representation,
                    self.include,
                    self.now,
                ),
            }
        }
    }
}

impl ResourceRequest<'_> {
    pub(super) async fn recognize_heartbeat(
        &self,
        body: &Bytes,
    ) -> Result<Option<Heartbeat>, ApiError> {
        let call = self.call;
        if call.info.verb != "update"
            || body.len() > HEARTBEAT_BYTES
            || self.target.entry.pulse.is_none()
        {
            return Ok(None);
        }
        let context = self.context(WriteOptions::read(&call.query, "UpdateOptions")?);
        let format = self.body_format()?.into();
        let representation = call.representation(self.offer())?;
        let recognized = self.kube.registry.recognize(&self.target, format, body, &context).await?;
        let Some((update, echo)) = recognized else { return Ok(None) };
        metrics::heartbeat();
        self.decode_for_audit(body, &context)?;
        let plain = Representation { encoding: Encoding::Protobuf, ..Representation::default() };
        let (echo, include) =
            (echo.filter(|_| representation == plain), IncludeObject::read(&call.query));
        Ok(Some(Heartbeat { update, echo, representation, include, now: context.now }))
    }

    pub(super) async fn update(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let context = self.context(WriteOptions::read(&self.call.query, "UpdateOptions")?);
        let registry = &self.kube.registry;
        if self.target.subresource == "scale" {
            let scale = self.decode_subresource(body, &context)?;
            let scale = Box::pin(registry.update_scale(&self.target, scale, &context)).await;
            return self.scale(scale?);
        }
        let format = self.body_format()?.into();
        let decoded = self.decode_for_audit(body, &context)?;
        if let Some(stored) = registry.renew(&self.target, format, body, &context).await? {
            return self.stored(&stored, self.call.representation(self.offer())?);
        }
        let object = match decoded {
            Some(object) => object,
            None => self.decode_any_size(body, &context).await?,
        };
        let saved = Box::pin(registry.update(&self.target, object, &context)).await;
        self.saved(saved?, &context).await
    }

    /// Decodes the body if the audit record needs it, even where the heartbeat fast path does not.
    fn decode_for_audit(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<Option<object::Object>, ApiError> {
        self.call.trail.is_enabled().then(|| self.decode(body, context)).transpose()
    }
}
