//! Binding and evicting a pod.

use bytes::Bytes;
use http::StatusCode;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_machinery::object::{self, into_object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;

use crate::handlers::ResourceRequest;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    /// Binds a pod to a node, through `bindings` or `pods/binding`.
    pub(super) async fn bind(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let is_own_resource = self.target.subresource.is_empty();
        let mut binding = if is_own_resource {
            self.decode(body, &context)?
        } else {
            self.decode_subresource(body, &context)?
        };
        check_namespace(&self.target, &mut binding)?;

        self.kube.admission.admit_unstored(&self.target, &mut binding, &context).await?;
        let pods =
            self.kube.reader.catalog.entry("", "v1", "pods").ok_or_else(ApiError::no_such_path)?;
        let name = if is_own_resource { object::name(&binding) } else { self.target.name.as_str() };
        let pod = Target {
            entry: pods.clone(),
            name: name.into(),
            subresource: "binding".into(),
            ..self.target.clone()
        };
        self.kube.admission.mutate_binding(&pod, &mut binding, &context).await?;
        self.kube.registry.bind(&pod, &binding, &context).await?;
        self.plain(StatusCode::CREATED, created())
    }

    /// Deletes a pod if its disruption budget allows it.
    pub(super) async fn evict(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        // Older clients send `policy/v1beta1`.
        let mut eviction = self.decode_subresource_or(Some("v1beta1"), body, &context)?;
        let options = match eviction.get("deleteOptions") {
            Some(options) => DeleteOptions::from_body(options)?,
            None => DeleteOptions::default(),
        };
        check_namespace(&self.target, &mut eviction)?;
        self.kube.admission.permit_eviction(&self.target, &self.user).await?;
        self.kube.admission.admit_unstored(&self.target, &mut eviction, &context).await?;
        self.kube.registry.evict(&self.target, &eviction, options, &context).await?;
        self.plain(StatusCode::CREATED, created())
    }
}

/// The `Status` returned by a create that stores no object.
fn created() -> object::Object {
    into_object(mainstay_json::json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201,
    }))
}
