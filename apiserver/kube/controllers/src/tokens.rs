//! Token Secrets: fills those of service accounts and deletes them with their account, and deletes
//! expired bootstrap tokens.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use mainstay_access::authn::SERVICE_ACCOUNT_PREFIX;
use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::Read;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;

use super::event::{WatchEvent, may_have};
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const ACCOUNT_TYPE: &str = "kubernetes.io/service-account-token";
const BOOTSTRAP_TYPE: &str = "bootstrap.kubernetes.io/token";
const ACCOUNT_NAME: &str = "kubernetes.io/service-account.name";
const ACCOUNT_UID: &str = "kubernetes.io/service-account.uid";

pub(super) fn notice(event: &WatchEvent<'_>) -> Option<Task> {
    let has_type = |kind: &str| event.new.is_some_and(|bytes| may_have(bytes, kind));
    match event.resource {
        "secrets" if has_type(ACCOUNT_TYPE) => {
            Some(Task::new(Controller::AccountToken, event.about))
        }
        "secrets" if has_type(BOOTSTRAP_TYPE) => {
            Some(Task::new(Controller::BootstrapToken, event.about))
        }
        // Its Secrets are found by their namespace.
        "serviceaccounts" if event.is_gone() => {
            Some(Task::new(Controller::AccountToken, format!("{}/", event.namespace())))
        }
        _ => None,
    }
}

async fn delete(client: &dyn Client, target: &Target, secret: &Object) -> Result<Next, ApiError> {
    let options =
        DeleteOptions { uid: Some(object::uid(secret).to_owned()), ..DeleteOptions::default() };
    write::delete(client, target, &options).await?;
    Ok(Next::Done)
}

/// Deletes a bootstrap token when it has expired.
pub(super) async fn expire(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::BootstrapToken);
    let target = write::target(client, "", "secrets", about)?;
    let Some((secret, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    let end = BASE64.decode(object::text_at(&secret, &["data", "expiration"])).unwrap_or_default();
    let end = std::str::from_utf8(&end).ok().and_then(parse_time);
    let is_token = object::text(&secret, "type") == BOOTSTRAP_TYPE;
    let Some(end) = end.filter(|_| is_token && target.namespace == "kube-system") else {
        return Ok(Next::Done);
    };
    match end - write::now().unix_seconds() {
        left @ 1.. => Ok(Next::Again { after_ms: left.unsigned_abs().saturating_mul(1000) }),
        _ => delete(client, &target, &secret).await,
    }
}

/// Fills in the Secret of an account, or deletes it when there is no such account.
pub(super) async fn fill(manager: &Manager, about: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::AccountToken);
    let target = write::target(client, "", "secrets", about)?;
    if target.name.is_empty() {
        return queue_namespace(manager, &target).await;
    }
    let Some((mut secret, _)) = client.find(&target).await? else { return Ok(Next::Done) };
    if object::text(&secret, "type") != ACCOUNT_TYPE || object::is_being_deleted(&secret) {
        return Ok(Next::Done);
    }
    let annotation = |name: &str| object::text_at(&secret, &["metadata", "annotations", name]);
    let account = format!("{}/{}", target.namespace, annotation(ACCOUNT_NAME));
    let account = client.find(&write::target(client, "", "serviceaccounts", &account)?).await?;
    let expected_uid = annotation(ACCOUNT_UID);
    let is_it = |account: &Object| expected_uid.is_empty() || expected_uid == object::uid(account);
    let Some((account, _)) = account.filter(|(account, _)| is_it(account)) else {
        return delete(client, &target, &secret).await;
    };
    let before = secret.clone();
    let uid = object::uid(&account);
    let annotations = object::map_mut(object::metadata_mut(&mut secret), "annotations");
    annotations.insert(ACCOUNT_UID, uid.into());
    let data = object::map_mut(&mut secret, "data");
    if object::text(data, "token").is_empty() {
        let token = token(manager, &target, &account)?;
        data.insert("token", BASE64.encode(token).into());
    }
    object::default_text(data, "namespace", &BASE64.encode(&target.namespace));
    let certificate = BASE64.encode(manager.options.root_certificate.as_bytes());
    if !certificate.is_empty() {
        data.insert("ca.crt", certificate.into());
    }
    if secret != before {
        write::update(client, &target, secret).await?;
    }
    Ok(Next::Done)
}

/// A legacy token that is valid while its Secret exists.
fn token(manager: &Manager, target: &Target, account: &Object) -> Result<String, ApiError> {
    let namespace = &target.namespace;
    let name = object::name(account);
    let claims = json!({
        "iss": "kubernetes/serviceaccount",
        "sub": format!("{SERVICE_ACCOUNT_PREFIX}{namespace}:{name}"),
        "kubernetes.io/serviceaccount/namespace": namespace,
        "kubernetes.io/serviceaccount/secret.name": target.name,
        "kubernetes.io/serviceaccount/service-account.name": name,
        "kubernetes.io/serviceaccount/service-account.uid": object::uid(account),
    });
    let settings = manager.options.authentication.as_ref();
    let signed = settings.and_then(|settings| settings.issuer.sign(&claims));
    signed.ok_or_else(|| ApiError::internal("tokens can't be signed"))
}

/// Queues all service account token Secrets of a namespace.
async fn queue_namespace(manager: &Manager, target: &Target) -> Result<Next, ApiError> {
    let directory = target.entry.directory(&target.namespace);
    let page = manager
        .client(Controller::AccountToken)
        .records()
        .range(&directory, b"", 0, Read::Quorum)
        .await?;
    let concerned = page.items.iter().filter(|item| may_have(&item.load().value, ACCOUNT_TYPE));
    let task = |key: &str| {
        let name = key.strip_prefix(&directory)?;
        Some(Task::new(Controller::AccountToken, format!("{}/{name}", target.namespace)))
    };
    manager.add(concerned.filter_map(|item| task(std::str::from_utf8(item.key()).ok()?)));
    Ok(Next::Done)
}
