//! The Lease in `kube-system` by which clients count and name the API servers.

use crate::limits::{IDENTITY_LEASE_SECONDS, IDENTITY_RENEWAL_SECONDS};
use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::identity::{COMPONENT, HOST_NAME, SERVER_ID};
use mainstay_kube_base::random::Random;
use mainstay_kube_base::write_context::server_context;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_request::Lazy;

const GROUP: &str = "coordination.k8s.io";
const NAMESPACE: &str = "kube-system";
const LABEL: &str = "apiserver.kubernetes.io/identity";

static HOLDER: Lazy<String> = Lazy::new(|| format!("{}_{}", *SERVER_ID, Random::default().uuid()));

/// Creates or renews this host's Lease if that is due, and then deletes the expired ones of others.
pub(super) async fn renew(client: &dyn Client) -> Result<(), ApiError> {
    let catalog = client.catalog();
    let entry = catalog.entry(GROUP, "v1", "leases");
    let Some(entry) = entry.filter(|_| catalog.gates.has(feature!(APIServerIdentity))) else {
        return Ok(());
    };
    let target = |name: &str| Target {
        entry: entry.clone(),
        namespace: NAMESPACE.into(),
        name: name.into(),
        subresource: "".into(),
    };
    let own = target(&SERVER_ID);
    let context = server_context();
    let now = context.now.unix_seconds();
    let found = client.find(&own).await?.map(|(lease, _)| lease);
    let renewed = found.as_ref().and_then(renewed_at);
    if renewed.is_some_and(|at| (now - at).abs() < IDENTITY_RENEWAL_SECONDS) {
        return Ok(());
    }
    let spec = json!({
        "holderIdentity": HOLDER.as_str(), "leaseDurationSeconds": IDENTITY_LEASE_SECONDS,
        "renewTime": context.now.seconds().replace('Z', ".000000Z"),
    });
    let written = match found {
        Some(mut lease) => {
            lease.insert("spec", spec);
            client.update(&own, lease, &context).await
        }
        None => {
            let mut labels = json!({});
            labels[LABEL] = COMPONENT.into();
            labels["kubernetes.io/hostname"] = label_value(&HOST_NAME).into();
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": spec,
                "metadata": {"name": SERVER_ID.as_str(), "namespace": NAMESPACE, "labels": labels},
            });
            client.create(&own, into_object(lease), &context).await
        }
    };
    unless_overtaken(written)?;
    for lease in client.lister().list(GROUP, "leases", NAMESPACE).await? {
        if has_expired(&lease, now) {
            let read_at = object::meta_text(&lease, "resourceVersion").to_owned();
            let options = DeleteOptions { resource_version: Some(read_at), ..Default::default() };
            let other = target(object::name(&lease));
            unless_overtaken(client.delete(&other, &options, context.now).await)?;
        }
    }
    Ok(())
}

/// Another server may have made the same write first.
fn unless_overtaken(result: Result<(), ApiError>) -> Result<(), ApiError> {
    match result {
        Err(error) if matches!(error.code().as_u16(), 404 | 409) => Ok(()),
        result => result,
    }
}

/// Linux allows host names that a label does not.
fn label_value(host_name: &str) -> String {
    let is_allowed = |one: &char| one.is_ascii_alphanumeric() || matches!(one, '-' | '_' | '.');
    let value: String = host_name.chars().filter(is_allowed).take(63).collect();
    value.trim_matches(|one: char| !one.is_ascii_alphanumeric()).to_owned()
}

fn renewed_at(lease: &Object) -> Option<i64> {
    parse_time(object::text_at(lease, &["spec", "renewTime"]))
}

/// Whether this is an API server's Lease that nobody renews.
fn has_expired(lease: &Object, now: i64) -> bool {
    let duration = object::integer_at(lease, &["spec", "leaseDurationSeconds"]);
    object::labels(lease).is_some_and(|labels| object::text(labels, LABEL) == COMPONENT)
        && renewed_at(lease).is_none_or(|at| at + duration < now)
}
