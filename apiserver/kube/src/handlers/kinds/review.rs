//! Token and access reviews.

use bytes::Bytes;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use crate::authn::token_review;
use crate::handlers::ResourceRequest;
use crate::metadata::new_object::check_namespace;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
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
