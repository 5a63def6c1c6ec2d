//! Token and access reviews.

use std::rc::Rc;

use bytes::Bytes;
use mainstay_access::authn::token_review;
use mainstay_kube_base::metadata::new_object::check_namespace;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use crate::handlers::ResourceRequest;
use crate::response::HttpResponse;
use crate::server::{Kube, startup};

impl ResourceRequest<'_> {
    /// Evaluates a token or access review.
    pub(super) async fn review(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut review = self.decode(body, &context)?;
        check_namespace(&self.target, &mut review)?;

        self.kube.admission.admit_unstored(&self.target, &mut review, &context).await?;
        let response = if self.target.entry.resource.kind == "TokenReview" {
            let sent = review.clone();
            let now = context.now;
            let authenticate = async move |kube: Rc<Kube>| {
                token_review::status_of(kube.client(), &kube.authentication, sent, now).await
            };
            // Only a core follows the authentication configuration.
            let status = match self.kube.reader.parent_core() {
                Some(core) => core.run(authenticate).await?,
                None => authenticate(self.kube.clone()).await,
            };
            token_review::completed(&self.target, review, status?, &context)
        } else {
            let awaited_roles = self.target.entry.resource.group == "authorization.k8s.io"
                && startup::awaits_roles(self.kube);
            let review =
                self.kube.authorization.review(&self.target, &self.user, review, &context).await?;
            // Kubelets and aggregated servers cache a denial.
            let allowed = review.get("status").and_then(|status| status["allowed"].as_bool());
            if awaited_roles && allowed != Some(true) {
                return Err(startup::roles_not_read());
            }
            review
        };
        self.plain(http::StatusCode::CREATED, response)
    }
}
