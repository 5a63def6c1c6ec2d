//! A service account's `token`.

use bytes::Bytes;
use mainstay_access::authn::token_request;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::{ApiError, Named};
use mainstay_resources::kinds::core::service_account::validate_attestations;

use crate::handlers::ResourceRequest;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    /// Issues a service account token.
    pub(super) async fn token(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut request = self.decode_subresource(body, &context)?;
        check_namespace(&self.target, &mut request)?;
        let reader = &*self.kube.reader;
        let settings = &self.kube.authentication.settings;
        self.kube.admission.admit_unstored(&self.target, &mut request, &context).await?;
        let errors = validate_attestations(&request, &self.target.entry.features);
        if !errors.is_empty() {
            let kind = Named { group: "authentication.k8s.io", kind: "TokenRequest" };
            return Err(ApiError::invalid(kind, "", &errors));
        }
        let response = token_request::issue(
            reader,
            &reader.random,
            (settings, self.kube.authentication.signer.as_deref()),
            &self.target,
            request,
            &context,
        )
        .await;
        self.plain(http::StatusCode::CREATED, response?)
    }
}
