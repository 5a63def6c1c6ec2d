//! POST: a new object, or a binding, eviction, token or review, which is not stored.

use bytes::Bytes;
use http::StatusCode;
use mainstay_machinery::object;
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::authn::{token_request, token_review};
use crate::catalog::Target;
use crate::metadata::new_object::check_namespace;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    pub(super) async fn create(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let object = self.decode(body, &context).await?;
        let created = self.kube.generic_registry.create(&self.target, object, &context).await;
        self.saved(created?, &context).await
    }

    pub(super) fn is_bindings(&self) -> bool {
        let row = &self.target.entry.resource;
        row.group.is_empty() && row.plural == "bindings"
    }

    /// Binds a pod to a node, through `bindings` or `pods/binding`.
    pub(super) async fn bind(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut binding = match self.is_bindings() {
            true => self.decode(body, &context).await?,
            false => self.decode_subresource(body, &context).await?,
        };
        check_namespace(&self.target, &mut binding)?;

        self.kube.admission.admit_unstored(&self.target, &mut binding, &context).await?;
        let pods =
            self.kube.reader.catalog.entry("", "v1", "pods").ok_or_else(ApiError::no_such_path)?;
        let name = match self.is_bindings() {
            true => object::name(&binding),
            false => self.target.name.as_str(),
        };
        let pod = Target {
            entry: pods.clone(),
            name: name.into(),
            subresource: "binding".into(),
            ..self.target.clone()
        };
        self.kube.admission.mutate_binding(&pod, &mut binding, &context).await?;
        self.kube.generic_registry.bind(&pod, &binding, &context).await?;
        self.plain(StatusCode::CREATED, created())
    }

    /// Deletes a pod if its disruption budget allows it.
    pub(super) async fn evict(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut eviction = self.decode_subresource(body, &context).await?;
        let options = match eviction.get("deleteOptions") {
            Some(options) => DeleteOptions::from_body(options)?,
            None => DeleteOptions::default(),
        };
        check_namespace(&self.target, &mut eviction)?;
        self.kube.admission.permit_eviction(&self.target, &self.user).await?;
        self.kube.admission.admit_unstored(&self.target, &mut eviction, &context).await?;
        self.kube.generic_registry.evict(&self.target, &eviction, options, &context).await?;
        self.plain(StatusCode::CREATED, created())
    }

    /// Issues a service account token.
    pub(super) async fn token(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut request = self.decode_subresource(body, &context).await?;
        let (reader, settings) = (&*self.kube.reader, &self.kube.authentication.settings);
        self.kube.admission.admit_unstored(&self.target, &mut request, &context).await?;
        let response = token_request::issue(
            reader,
            &reader.random,
            &reader.slices,
            settings,
            &self.target,
            request,
            &context,
        )
        .await;
        self.answered(response?).await
    }

    /// Evaluates a token or access review.
    pub(super) async fn review(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut review = self.decode(body, &context).await?;
        check_namespace(&self.target, &mut review)?;

        self.kube.admission.admit_unstored(&self.target, &mut review, &context).await?;
        let response = if self.target.entry.resource.kind == "TokenReview" {
            let authentication = &self.kube.authentication;
            token_review::answer(
                self.kube.client(),
                &self.kube.reader.slices,
                authentication,
                &self.target,
                review,
                &context,
            )
            .await?
        } else {
            self.kube.authorization.review(&self.target, &self.user, review, &context).await?
        };
        self.answered(response).await
    }
}

/// The `Status` returned by a create that stores no object.
fn created() -> object::Object {
    into_object(mainstay_json::json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201,
    }))
}
