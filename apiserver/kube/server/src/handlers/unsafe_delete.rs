//! DELETE of an object that cannot be decrypted or decoded. Its content is unknown, so admission,
//! preconditions and finalizers do not apply, and the user needs a verb of its own.

use http::StatusCode;
use mainstay_access::authz::Attributes;
use mainstay_json::json;
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_resources::Features;
use mainstay_resources::changes::CORRUPT_OBJECT_DETAILS;

use super::ResourceRequest;
use crate::response::HttpResponse;

/// The field of `DeleteOptions` that asks for it.
pub(super) const OPTION: &str = "ignoreStoreReadErrorWithClusterBreakingPotential";
const VERB: &str = "unsafe-delete-ignore-read-errors";
const OPTIONS: Named<'static> = Named { group: "meta.k8s.io", kind: "DeleteOptions" };

impl ResourceRequest<'_> {
    pub(super) async fn delete_corrupt(&self, dry_run: bool) -> Result<HttpResponse, ApiError> {
        let ResourceRequest { kube, call, target, user } = self;
        call.warnings.annotate("apiserver.k8s.io/unsafe-delete-ignore-read-error", "");
        let attributes = Attributes { verb: VERB, ..Attributes::of(&call.info, &call.query) };
        let decision = kube.authorization.decide(user, &attributes).await;
        if !decision.is_allowed() {
            let reason = if decision.error.is_empty() {
                format!("not permitted to do {VERB:?}, reason: {}", decision.reason)
            } else {
                format!("error while checking permission for {VERB:?}, {}", decision.error)
            };
            return Err(ApiError::forbidden(target.resource(), &target.name, &reason));
        }
        let is_corrupt = if dry_run {
            kube.reader.find_corrupt(target).await?.is_some()
        } else {
            kube.registry.remove_corrupt(target).await?
        };
        if !is_corrupt && target.entry.features.includes(CORRUPT_OBJECT_DETAILS) {
            kube.reader.load(target).await?;
            let reason = "the object is not corrupt, so it cannot be deleted unsafely";
            return Err(ApiError::conflict(target.resource(), &target.name, reason));
        }
        if !is_corrupt {
            let reason = "is exclusively used to delete corrupt object(s), try again by removing this option";
            return Err(ApiError::invalid(target.resource(), &target.name, &[invalid(reason)]));
        }
        let status = json!({
            "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success",
            "details": {"name": target.name, "kind": target.entry.resource.kind.as_str()},
            "code": 200,
        });
        self.plain(StatusCode::OK, into_object(status))
    }
}

/// Refuses the options that cannot hold for an object that is unknown.
pub(super) fn check(
    options: &DeleteOptions,
    has_orphan_dependents: bool,
    has_preconditions: bool,
    features: &Features,
) -> Result<(), ApiError> {
    let others = [
        ("dryRun", options.dry_run && !features.includes(CORRUPT_OBJECT_DETAILS)),
        ("propagationPolicy", options.propagation.is_some() && !has_orphan_dependents),
        ("orphanDependents", has_orphan_dependents),
        ("gracePeriodSeconds", options.grace_period_seconds.is_some()),
        ("preconditions", has_preconditions),
    ];
    let set = others.into_iter().filter(|(_, is_set)| *is_set);
    let errors: Vec<FieldError> =
        set.map(|(name, _)| invalid(&format!("cannot be set together with .{name}"))).collect();
    if errors.is_empty() { Ok(()) } else { Err(ApiError::invalid(OPTIONS, "", &errors)) }
}

pub(super) fn not_for_collections() -> ApiError {
    let reason = "is not allowed with DELETECOLLECTION, try again after removing the option";
    ApiError::invalid(OPTIONS, "", &[invalid(reason)])
}

fn invalid(reason: &str) -> FieldError {
    FieldError::invalid(OPTION, true, reason)
}
