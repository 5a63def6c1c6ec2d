//! CertificateSigningRequests: approves those of kubelets, signs approved ones and deletes old
//! ones.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use mainstay_access::authn::User;
use mainstay_access::authz::Attributes;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::names;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_pki::signing::{self, RequestedIdentity};
use mainstay_pki::{PROXY_CLIENT, node};
use time::OffsetDateTime;

use super::event::WatchEvent;
use super::kubelet_names::{self, Refusal};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;
use crate::limits::{
    KUBELET_ADDRESS_RETRY_MS, KUBELET_ADDRESS_WAIT_SECONDS, KUBELET_REFUSAL_RETRY_MS,
};

const GROUP: &str = "certificates.k8s.io";
pub(super) const PLURAL: &str = "certificatesigningrequests";
const KUBELET_CLIENT: &str = "kubernetes.io/kube-apiserver-client-kubelet";
const KUBELET_SERVER: &str = "kubernetes.io/kubelet-serving";
const CLIENT: &str = "kubernetes.io/kube-apiserver-client";
const ANY: &str = "kubernetes.io/legacy-unknown";

/// The default and maximum lifetime of a certificate, and the minimum.
const LIFE_SECONDS: u64 = 365 * 24 * 3600;
const LIFE_MIN_SECONDS: u64 = 600;
/// How long finished and pending requests are kept.
const SETTLED_SECONDS: i64 = 3600;
const OPEN_SECONDS: i64 = 24 * 3600;

pub(super) fn notice(event: &WatchEvent<'_>) -> Vec<Task> {
    let controllers = [
        Controller::CertificateApproval,
        Controller::CertificateSigning,
        Controller::CertificateCleaning,
    ];
    let is_request = event.resource == PLURAL && !event.is_gone();
    let concerned = controllers.into_iter().filter(|_| is_request);
    concerned.map(|controller| Task::new(controller, event.about)).collect()
}

async fn find(client: &dyn Client, name: &str) -> Result<Option<(Target, Object)>, ApiError> {
    let target = write::target(client, GROUP, PLURAL, name)?;
    let found = client.find(&target).await?;
    Ok(found.map(|(request, _)| (target, request)))
}

/// Whether the request has a true condition of this type.
fn is(request: &Object, kind: &str) -> bool {
    let conditions = object::list_at(request, &["status", "conditions"]).iter();
    conditions.filter(|one| one["type"] == kind).any(|one| one["status"] != "False")
}

fn has_certificate(request: &Object) -> bool {
    !object::text_at(request, &["status", "certificate"]).is_empty()
}

fn usages(request: &Object) -> Vec<&str> {
    let usages = object::list_at(request, &["spec", "usages"]).iter();
    usages.filter_map(Value::as_str).collect()
}

/// The request itself, PEM.
fn content(request: &Object) -> Vec<u8> {
    BASE64.decode(object::text_at(request, &["spec", "request"])).unwrap_or_default()
}

async fn add_condition(
    client: &dyn Client,
    target: &Target,
    mut request: Object,
    subresource: &str,
    condition: Value,
) -> Result<Next, ApiError> {
    let status = object::map_mut(&mut request, "status");
    let mut conditions = object::list(status, "conditions").to_vec();
    conditions.push(condition);
    status.insert("conditions", conditions.into());
    let target = Target { subresource: subresource.into(), ..target.clone() };
    write::update(client, &target, request).await?;
    Ok(Next::Done)
}

/// Approves the requests of kubelets. A kube-controller-manager approves only those for client certificates.
pub(super) async fn approve(manager: &Manager, name: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::CertificateApproval);
    let Some((target, request)) = find(client, name).await? else { return Ok(Next::Done) };
    if has_certificate(&request) || is(&request, "Approved") || is(&request, "Denied") {
        return Ok(Next::Done);
    }
    let signer = object::text_at(&request, &["spec", "signerName"]);
    let Ok(requested) = signing::requested(&content(&request)) else { return Ok(Next::Done) };
    match signer {
        _ if refusal(signer, &requested, &usages(&request)).is_some() => Ok(Next::Done),
        KUBELET_CLIENT if !manager.is_paused() => {
            approve_client(manager, &target, request, &requested).await
        }
        KUBELET_SERVER => approve_server(manager, &target, request, &requested).await,
        _ => Ok(Next::Done),
    }
}

/// Approves a node's own request for a serving certificate with its own names.
async fn approve_server(
    manager: &Manager,
    target: &Target,
    request: Object,
    requested: &RequestedIdentity,
) -> Result<Next, ApiError> {
    // The role of the controller's account is upstream's, which does not cover this signer.
    let client = &*manager.server;
    let Some(servers) = &manager.options.server_names else { return Ok(Next::Done) };
    let user = user_of(&request);
    let is_own = user.name == requested.common_name && user.is_in(node::GROUP);
    let name = user.name.strip_prefix(node::USER_PREFIX);
    let Some(name) = name.filter(|name| is_own && names::dns_subdomain(name).is_empty()) else {
        return Ok(Next::Done);
    };
    let servers = [servers.clone(), (manager.member_names)().await?].concat();
    let created = parse_time(object::meta_text(&request, "creationTimestamp")).unwrap_or_default();
    let age_seconds = write::now().unix_seconds() - created;
    match kubelet_names::check(client, name, requested, &servers).await? {
        None => {
            let message =
                "Auto approving a kubelet serving certificate for the node's own addresses.";
            add_approval(client, target, request, message).await
        }
        Some(Refusal::NotListed(_)) if age_seconds < KUBELET_ADDRESS_WAIT_SECONDS => {
            Ok(Next::Again { after_ms: KUBELET_ADDRESS_RETRY_MS })
        }
        Some(Refusal::NotListed(reason) | Refusal::Forbidden(reason)) => {
            let message =
                format!("the serving certificate of the kubelet is not approved: {reason:.500}");
            let node = json!({"apiVersion": "v1", "kind": "Node", "name": name, "uid": name});
            client
                .warn("certificate-controller", &node, "ServingCertificateNotApproved", &message)
                .await;
            // The reason may end, as when the Node of a replaced machine is deleted.
            let (least_ms, most_ms) = KUBELET_REFUSAL_RETRY_MS.into_inner();
            let half_of_age_ms = age_seconds.unsigned_abs().saturating_mul(500);
            Ok(Next::Again { after_ms: half_of_age_ms.clamp(least_ms, most_ms) })
        }
    }
}

/// Approves an authorized kubelet's request for a client certificate.
async fn approve_client(
    manager: &Manager,
    target: &Target,
    request: Object,
    requested: &RequestedIdentity,
) -> Result<Next, ApiError> {
    let user = user_of(&request);
    let may = async |subresource: &str| {
        let requested = Attributes {
            verb: "create",
            group: GROUP,
            resource: "certificatesigningrequests",
            subresource,
            ..Attributes::default()
        };
        manager.authorization.decide(&user, &requested).await.is_allowed()
    };
    let message = if user.name == requested.common_name && may("selfnodeclient").await {
        "Auto approving self kubelet client certificate after SubjectAccessReview."
    } else if may("nodeclient").await {
        "Auto approving kubelet client certificate after SubjectAccessReview."
    } else {
        return Ok(Next::Done);
    };
    add_approval(manager.client(Controller::CertificateApproval), target, request, message).await
}

async fn add_approval(
    client: &dyn Client,
    target: &Target,
    request: Object,
    message: &str,
) -> Result<Next, ApiError> {
    let condition = json!({
        "type": "Approved", "status": "True", "reason": "AutoApproved", "message": message,
    });
    add_condition(client, target, request, "approval", condition).await
}

/// The requesting user, as the server recorded it.
fn user_of(request: &Object) -> User {
    let spec = |name: &str| object::text_at(request, &["spec", name]).to_owned();
    let groups = object::list_at(request, &["spec", "groups"]).iter();
    User {
        name: spec("username"),
        uid: spec("uid"),
        groups: groups.filter_map(Value::as_str).map(str::to_owned).collect(),
        ..User::default()
    }
}

/// Why a signer rejects a request, if it does.
fn refusal(signer: &str, requested: &RequestedIdentity, usages: &[&str]) -> Option<String> {
    // Aggregated API servers trust the user headers of any client with this name.
    if requested.common_name == PROXY_CLIENT {
        return Some(format!("subject common name {PROXY_CLIENT} is this server's own"));
    }
    let purpose = match signer {
        KUBELET_CLIENT => "client auth",
        KUBELET_SERVER => "server auth",
        CLIENT => return client_refusal(usages),
        _ => return None,
    };
    let is_client = signer == KUBELET_CLIENT;
    let has_dns_names = !requested.dns_names.is_empty();
    let has_addresses = !requested.addresses.is_empty();
    let text = match () {
        () if requested.organizations != ["system:nodes"] => {
            "subject organization is not system:nodes"
        }
        () if is_client && has_dns_names => "DNS subjectAltNames are not allowed",
        () if !is_client && !has_dns_names && !has_addresses => {
            "DNS or IP subjectAltName is required"
        }
        () if requested.has_emails => "Email subjectAltNames are not allowed",
        () if is_client && has_addresses => "IP subjectAltNames are not allowed",
        () if requested.has_uris => "URI subjectAltNames are not allowed",
        () if !requested.common_name.starts_with("system:node:") => {
            "subject common name does not begin with system:node:"
        }
        () => {
            let mut own: Vec<&str> = usages.to_vec();
            own.sort_unstable();
            own.dedup();
            let mut all = vec!["digital signature", "key encipherment", purpose];
            all.sort_unstable();
            let fewer: Vec<&str> =
                all.iter().copied().filter(|usage| *usage != "key encipherment").collect();
            return (own != all && own != fewer)
                .then(|| format!("usages did not match [{}]", all.join(" ")));
        }
    };
    Some(text.to_owned())
}

fn client_refusal(usages: &[&str]) -> Option<String> {
    const PURPOSE: &str = "client auth";
    let allowed = ["digital signature", "key encipherment", PURPOSE];
    if let Some(other) = usages.iter().find(|usage| !allowed.contains(usage)) {
        return Some(format!("invalid usage for client certificate: {other}"));
    }
    let lacks = !usages.contains(&PURPOSE);
    lacks.then(|| format!("missing required usage for client certificate: {PURPOSE}"))
}

/// Signs approved requests for the built-in signers.
pub(super) async fn sign(manager: &Manager, name: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::CertificateSigning);
    let Some(signer) = &manager.options.signer else { return Ok(Next::Done) };
    let Some((target, mut request)) = find(client, name).await? else { return Ok(Next::Done) };
    let signer_name = object::text_at(&request, &["spec", "signerName"]).to_owned();
    let is_ours = [KUBELET_CLIENT, KUBELET_SERVER, CLIENT, ANY].contains(&signer_name.as_str());
    let waits = is(&request, "Approved")
        && !["Denied", "Failed"].iter().any(|kind| is(&request, kind))
        && !has_certificate(&request);
    if !is_ours || !waits {
        return Ok(Next::Done);
    }
    let pem = content(&request);
    let life = Duration::from_secs(life_seconds(&request));
    let now = OffsetDateTime::from(mainstay_runtime::timer::wall_clock());
    let signed = match signing::requested(&pem) {
        Ok(requested) => match refusal(&signer_name, &requested, &usages(&request)) {
            Some(reason) => Err(reason),
            None => {
                signer.sign(&pem, &usages(&request), life, now).map_err(|reason| reason.to_string())
            }
        },
        Err(reason) => Err(reason.to_string()),
    };
    match signed {
        Ok(certificate) => {
            let status = object::map_mut(&mut request, "status");
            status.insert("certificate", BASE64.encode(certificate).into());
            let target = Target { subresource: "status".into(), ..target };
            write::update(client, &target, request).await?;
            Ok(Next::Done)
        }
        Err(reason) => {
            let condition = json!({
                "type": "Failed", "status": "True", "reason": "SignerValidationFailure",
                "message": reason,
            });
            add_condition(client, &target, request, "status", condition).await
        }
    }
}

fn life_seconds(request: &Object) -> u64 {
    let requested = object::at(request, &["spec", "expirationSeconds"]).and_then(Value::as_u64);
    requested.map_or(LIFE_SECONDS, |seconds| seconds.clamp(LIFE_MIN_SECONDS, LIFE_SECONDS))
}

/// Deletes a request an hour after it is finished, or after a day pending.
pub(super) async fn clean(manager: &Manager, name: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::CertificateCleaning);
    let Some((target, request)) = find(client, name).await? else {
        return Ok(Next::Done);
    };
    let left = end_of(&request).unwrap_or(i64::MAX).saturating_sub(write::now().unix_seconds());
    if let left @ 1.. = left {
        return Ok(Next::Again { after_ms: left.unsigned_abs().saturating_mul(1000) });
    }
    let options =
        DeleteOptions { uid: Some(object::uid(&request).to_owned()), ..DeleteOptions::default() };
    write::delete(client, &target, &options).await?;
    Ok(Next::Done)
}

/// When a request expires, in Unix seconds.
fn end_of(request: &Object) -> Option<i64> {
    let made = parse_time(object::meta_text(request, "creationTimestamp"))?;
    let conditions = object::list_at(request, &["status", "conditions"]);
    let ends = conditions.iter().filter_map(|one| {
        let since = parse_time(one["lastUpdateTime"].as_str()?)?;
        match one["type"].as_str()? {
            "Approved" if !has_certificate(request) => Some(since + OPEN_SECONDS),
            "Approved" | "Denied" | "Failed" => Some(since + SETTLED_SECONDS),
            _ => None,
        }
    });
    ends.min().or_else(|| conditions.is_empty().then_some(made + OPEN_SECONDS))
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn signers_refuse_what_is_not_theirs() {
        let kubelet = RequestedIdentity {
            common_name: "system:node:a".to_owned(),
            organizations: vec!["system:nodes".to_owned()],
            ..RequestedIdentity::default()
        };
        let named = RequestedIdentity { dns_names: vec!["a".to_owned()], ..kubelet.clone() };
        let other = RequestedIdentity { common_name: "a".to_owned(), ..kubelet.clone() };
        let proxy = RequestedIdentity { common_name: PROXY_CLIENT.to_owned(), ..kubelet.clone() };
        let own = "subject common name front-proxy-client is this server's own";
        let client = ["digital signature", "client auth"];
        let server = ["digital signature", "server auth"];
        for (signer, requested, usages, expected) in [
            (KUBELET_CLIENT, &kubelet, &client, None),
            (KUBELET_CLIENT, &named, &client, Some("DNS subjectAltNames are not allowed")),
            (
                KUBELET_CLIENT,
                &other,
                &client,
                Some("subject common name does not begin with system:node:"),
            ),
            (
                KUBELET_CLIENT,
                &kubelet,
                &server,
                Some("usages did not match [client auth digital signature key encipherment]"),
            ),
            (KUBELET_SERVER, &named, &server, None),
            (KUBELET_SERVER, &kubelet, &server, Some("DNS or IP subjectAltName is required")),
            (CLIENT, &other, &client, None),
            (CLIENT, &other, &server, Some("invalid usage for client certificate: server auth")),
            (ANY, &other, &server, None),
            (ANY, &proxy, &server, Some(own)),
            (CLIENT, &proxy, &client, Some(own)),
        ] {
            let found = refusal(signer, requested, usages);
            assert_eq!(found.as_deref(), expected, "{signer} {requested:?}");
        }
    }

    #[test]
    fn requests_go_when_they_are_settled() {
        let request = |status: Value| {
            into_object(json!({
                "metadata": {"creationTimestamp": "1970-01-01T00:00:00Z"}, "status": status,
            }))
        };
        let since = "1970-01-01T00:00:10Z";
        let approved = json!([{"type": "Approved", "lastUpdateTime": since}]);
        for (status, expected) in [
            (json!({}), Some(OPEN_SECONDS)),
            (json!({"conditions": approved}), Some(10 + OPEN_SECONDS)),
            (json!({"conditions": approved, "certificate": "x"}), Some(10 + SETTLED_SECONDS)),
            (json!({"conditions": [{"type": "Other", "lastUpdateTime": since}]}), None),
        ] {
            assert_eq!(end_of(&request(status)), expected);
        }
    }
}
