//! The status writes that need more than the right to the subresource. A refusal is one of validation.

use mainstay_access::authn::User;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::{Admission, certificates};

impl Admission {
    /// Adds to the errors of a status write those for the parts that the user may not change. `verb` is `update` or `patch`.
    pub async fn authorize_status(
        &self,
        target: &Target,
        verb: &str,
        [new, old]: [&Object; 2],
        user: &User,
        errors: &mut Vec<FieldError>,
    ) {
        let row = &target.entry.resource;
        match (row.group.as_str(), row.plural.as_str()) {
            ("resource.k8s.io", "resourceclaims") => {
                let denied = Box::pin(self.authorize_claim_status(target, verb, [new, old], user));
                errors.splice(..0, denied.await);
            }
            ("certificates.k8s.io", "podcertificaterequests") if errors.is_empty() => {
                let denied = certificates::check_pod_signing(&self.authorization, [new, old], user);
                errors.extend(Box::pin(denied).await);
            }
            _ => {}
        }
    }
}
