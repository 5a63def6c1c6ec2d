//! Gives every namespace its `default` service account and the `kube-root-ca.crt` ConfigMap.

use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;

use super::event::WatchEvent;
use super::manager::{Manager, Next};
use super::names::Controller;
use super::queue::Task;
use super::write;

const ACCOUNT: &str = "default";
const CERTIFICATE: &str = "kube-root-ca.crt";
const DESCRIPTION: &str = "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters.";

pub(super) fn notice_account(event: &WatchEvent<'_>) -> Option<Task> {
    notice(event, Controller::ServiceAccount, "serviceaccounts", ACCOUNT)
}

pub(super) fn notice_certificate(event: &WatchEvent<'_>) -> Option<Task> {
    notice(event, Controller::RootCertificate, "configmaps", CERTIFICATE)
}

/// Queues a namespace that is new or whose object of this name has changed.
fn notice(
    event: &WatchEvent<'_>,
    controller: Controller,
    resource: &str,
    name: &str,
) -> Option<Task> {
    let namespace = match event.resource {
        "namespaces" if !event.is_gone() && event.old.is_none() => event.about,
        own if own == resource => {
            event.about.split_once('/').filter(|(_, own)| *own == name && event.old.is_some())?.0
        }
        _ => return None,
    };
    Some(Task::new(controller, namespace))
}

/// The target of this name, or `None` if the namespace is absent or terminating.
async fn target_in_active_namespace(
    client: &dyn Client,
    plural: &str,
    namespace: &str,
    name: &str,
) -> Result<Option<Target>, ApiError> {
    let found = client.find(&write::target(client, "", "namespaces", namespace)?).await?;
    if found.is_some_and(|(namespace, _)| !object::is_being_deleted(&namespace)) {
        write::target(client, "", plural, &format!("{namespace}/{name}")).map(Some)
    } else {
        Ok(None)
    }
}

pub(super) async fn make_account(manager: &Manager, namespace: &str) -> Result<Next, ApiError> {
    let client = manager.client(Controller::ServiceAccount);
    if let Some(target) =
        target_in_active_namespace(client, "serviceaccounts", namespace, ACCOUNT).await?
        && client.find(&target).await?.is_none()
    {
        let account =
            json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT}});
        write::create(client, &target, account).await?;
    }
    Ok(Next::Done)
}

pub(super) async fn publish_certificate(
    manager: &Manager,
    namespace: &str,
) -> Result<Next, ApiError> {
    if manager.options.root_certificate.is_empty() {
        return Ok(Next::Done);
    }
    let client = manager.client(Controller::RootCertificate);
    let Some(target) =
        target_in_active_namespace(client, "configmaps", namespace, CERTIFICATE).await?
    else {
        return Ok(Next::Done);
    };
    let data = json!({"ca.crt": &*manager.options.root_certificate});
    match client.find(&target).await? {
        None => {
            let map = json!({
                "apiVersion": "v1", "kind": "ConfigMap", "data": data,
                "metadata": {
                    "name": CERTIFICATE, "annotations": {"kubernetes.io/description": DESCRIPTION},
                },
            });
            write::create(client, &target, map).await?;
        }
        Some((map, _)) if map.get("data") == Some(&data) => {}
        Some((mut map, _)) => {
            map.insert("data", data);
            write::update(client, &target, map).await?;
        }
    }
    Ok(Next::Done)
}
