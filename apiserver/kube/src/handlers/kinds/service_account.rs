//! A service account's `token`.

use bytes::Bytes;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use crate::authn::token_request;
use crate::handlers::ResourceRequest;
use crate::metadata::new_object::check_namespace;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    /// Issues a service account token.
    pub(super) async fn token(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut request = self.decode_subresource(body, &context)?;
        check_namespace(&self.target, &mut request)?;
        let (reader, settings) = (&*self.kube.reader, &self.kube.authentication.settings);
        self.kube.admission.admit_unstored(&self.target, &mut request, &context).await?;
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
