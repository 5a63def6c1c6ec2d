//! The CertificateApproval, CertificateSigning, CertificateSubjectRestriction and
//! ClusterTrustBundleAttest plugins. The server, never the client, writes the requester into a
//! certificate signing request.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use mainstay_access::authn::{MASTERS_GROUP, User};
use mainstay_access::authz::escalation::only_cleans_up;
use mainstay_access::authz::{Attributes, Authorization};
use mainstay_json::json;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_pki::signing;

use super::attempt::WriteRequest;

const GROUP: &str = "certificates.k8s.io";
const REQUESTS: &str = "certificatesigningrequests";
const CLIENT_SIGNER: &str = "kubernetes.io/kube-apiserver-client";

pub(super) fn create(request: &mut Object, user: &User) {
    let spec = object::map_mut(request, "spec");
    for field in ["username", "uid", "groups", "extra"] {
        spec.remove(field);
    }
    spec.insert("username", user.name.as_str().into());
    spec.insert("groups", json!(user.groups));
    if !user.uid.is_empty() {
        spec.insert("uid", user.uid.as_str().into());
    }
    if !user.extra.is_empty() {
        spec.insert("extra", json!(user.extra));
    }
}

fn signer(object: &Object) -> &str {
    object::text_at(object, &["spec", "signerName"])
}

/// Whether the user has `verb` on the signer, or on all signers of its domain.
async fn is_authorized(
    authorization: &Authorization,
    user: &User,
    verb: &str,
    signer: &str,
) -> bool {
    let domain = signer.split('/').next().unwrap_or("");
    for name in [signer, &format!("{domain}/*")] {
        let attributes =
            Attributes { verb, group: GROUP, resource: "signers", name, ..Attributes::default() };
        if Box::pin(authorization.decide(user, &attributes)).await.is_allowed() {
            return true;
        }
    }
    false
}

pub(super) async fn check_approval(
    attempt: WriteRequest<'_>,
    request: &Object,
) -> Result<(), ApiError> {
    let Some(old) = attempt.old.filter(|_| attempt.is_subresource(GROUP, REQUESTS, "approval"))
    else {
        return Ok(());
    };
    let signer = signer(old);
    if is_authorized(&attempt.admission.authorization, &attempt.context.user, "approve", signer)
        .await
    {
        return Ok(());
    }
    let reason = format!("user not permitted to approve requests with signerName \"{signer}\"");
    Err(attempt.forbidden(request, &reason))
}

pub(super) async fn check_signing(
    attempt: WriteRequest<'_>,
    request: &Object,
) -> Result<(), ApiError> {
    let Some(old) = attempt.old.filter(|_| attempt.is_subresource(GROUP, REQUESTS, "status"))
    else {
        return Ok(());
    };
    let is_same = |field: &str| {
        let path = ["status", field];
        object::same(object::at(request, &path), object::at(old, &path))
    };
    let signer = signer(old);
    if (is_same("certificate") && is_same("conditions"))
        || is_authorized(&attempt.admission.authorization, &attempt.context.user, "sign", signer)
            .await
    {
        return Ok(());
    }
    let reason = format!("user not permitted to sign requests with signerName \"{signer}\"");
    Err(attempt.forbidden(request, &reason))
}

/// Only its signer may change the status of a PodCertificateRequest.
pub(super) async fn check_pod_signing(
    authorization: &Authorization,
    [new, old]: [&Object; 2],
    user: &User,
) -> Option<FieldError> {
    let signer = signer(old);
    if object::same(new.get("status"), old.get("status"))
        || is_authorized(authorization, user, "sign", signer).await
    {
        return None;
    }
    let detail = format!("User {:?} is not permitted to \"sign\" for signer {signer:?}", user.name);
    Some(FieldError::forbidden("spec.signerName", detail))
}

/// Rejects client certificate requests for the `system:masters` group.
pub(super) fn check_subject(attempt: WriteRequest<'_>, request: &Object) -> Result<(), ApiError> {
    if !attempt.is_resource(GROUP, REQUESTS)
        || attempt.old.is_some()
        || signer(request) != CLIENT_SIGNER
    {
        return Ok(());
    }
    let pem = BASE64.decode(object::text_at(request, &["spec", "request"])).unwrap_or_default();
    let attributes = signing::requested(&pem)
        .map_err(|reason| attempt.forbidden(request, &format!("failed to parse CSR: {reason}")))?;
    if attributes.organizations.iter().any(|group| group == MASTERS_GROUP) {
        let reason =
            format!("use of {CLIENT_SIGNER} signer with {MASTERS_GROUP} group is not allowed");
        Err(attempt.forbidden(request, &reason))
    } else {
        Ok(())
    }
}

pub(super) async fn check_bundle(
    attempt: WriteRequest<'_>,
    bundle: &Object,
) -> Result<(), ApiError> {
    let signer = signer(bundle);
    let concerns = attempt.is_resource(GROUP, "clustertrustbundles")
        && !signer.is_empty()
        && !only_cleans_up(bundle, attempt.old);
    if !concerns
        || is_authorized(&attempt.admission.authorization, &attempt.context.user, "attest", signer)
            .await
    {
        return Ok(());
    }
    let reason = format!("user not permitted to attest for signerName \"{signer}\"");
    Err(attempt.forbidden(bundle, &reason))
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn requester_is_set_by_the_server() {
        let mut request = into_object(json!({"spec": {"username": "root", "uid": "1"}}));
        let user = User { name: "alice".to_owned(), ..User::default() };
        create(&mut request, &user);
        assert_eq!(request["spec"], json!({"username": "alice", "groups": []}));
    }
}
