//! The permissions that a write to the status of a ResourceClaim needs besides `resourceclaims/status`.
//!
//! The scheduler's part of the status is guarded by the synthetic subresource `binding`, and each
//! driver's entries in `status.devices` by `driver`, with the driver as the resource name.

use std::collections::BTreeSet;

use mainstay_access::authn::{SERVICE_ACCOUNT_PREFIX, User};
use mainstay_access::authz::Attributes;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::FieldError;

use super::Admission;

/// The extra of a service account token that names the node of its pod.
const NODE_NAME: &str = "authentication.kubernetes.io/node-name";

impl Admission {
    /// An error for each changed part that the user may not change. `verb` is `update` or `patch`.
    pub(super) async fn authorize_claim_status(
        &self,
        target: &Target,
        verb: &str,
        [new, old]: [&Object; 2],
        user: &User,
    ) -> Vec<FieldError> {
        if !self.lister.catalog().gates.has(feature!(DRAResourceClaimGranularStatusAuthorization)) {
            return Vec::new();
        }
        let resource = &target.entry.resource;
        let claims = || Attributes {
            group: &resource.group,
            version: &resource.version,
            resource: &resource.plural,
            ..Attributes::default()
        };
        let changed = |field: &str| {
            !object::same(object::at(new, &["status", field]), object::at(old, &["status", field]))
        };
        let mut errors = Vec::new();
        if changed("allocation") || changed("reservedFor") {
            let binding = Attributes { verb, subresource: "binding", ..claims() };
            if let Err(denied) = self.authorization.authorize(user, &binding).await {
                let detail = format!(
                    "changing status.allocation or status.reservedFor requires resource=\"resourceclaims/binding\", verb=\"{verb}\" permission: {}",
                    denied.status().message
                );
                errors.push(FieldError::forbidden("status.allocation", detail));
            }
        }
        // Deallocating a claim drops the entries of all drivers.
        let Some(allocation) = object::at(new, &["status", "allocation"]) else { return errors };
        let mut verbs = vec![format!("arbitrary-node:{verb}")];
        if runs_on_allocated_node(user, allocation) {
            verbs.insert(0, format!("associated-node:{verb}"));
        }
        for name in changed_drivers(new, old) {
            let mut denials = Vec::new();
            for verb in &verbs {
                let namespace: &str = &target.namespace;
                let driver =
                    Attributes { verb, subresource: "driver", namespace, name, ..claims() };
                let Err(denied) = self.authorization.authorize(user, &driver).await else { break };
                denials.push(denied);
            }
            if denials.len() == verbs.len() {
                let detail = format!(
                    "changing status.devices requires resource=\"resourceclaims/driver\", verb=\"[{}]\" permission: {}",
                    verbs.join(" "),
                    denials[0].status().message
                );
                errors.push(FieldError::forbidden("status.devices", detail));
            }
        }
        errors
    }
}

/// The drivers with an entry in `status.devices` that was added, changed or removed.
fn changed_drivers<'a>(new: &'a Object, old: &'a Object) -> BTreeSet<&'a str> {
    let [new, old] = [new, old].map(|claim| object::list_at(claim, &["status", "devices"]));
    let lacks = |devices: &[Value], device: &Value| {
        !devices.iter().any(|other| object::same(Some(other), Some(device)))
    };
    let added = new.iter().filter(|device| lacks(old, device));
    let removed = old.iter().filter(|device| lacks(new, device));
    added.chain(removed).map(|device| device["driver"].as_str().unwrap_or("")).collect()
}

/// Whether the user is a service account of a pod on the only node that the allocation selects.
fn runs_on_allocated_node(user: &User, allocation: &Value) -> bool {
    let nodes = user.extra.get(NODE_NAME).map(Vec::as_slice);
    user.name.starts_with(SERVICE_ACCOUNT_PREFIX)
        && matches!(nodes, Some([node]) if allocated_node(allocation) == Some(node.as_str()))
}

fn allocated_node(allocation: &Value) -> Option<&str> {
    let term = only(&allocation["nodeSelector"]["nodeSelectorTerms"])?;
    let field = only(&term["matchFields"])?;
    let by_name = term["matchExpressions"].as_array().is_none_or(|list| list.is_empty())
        && field["key"].as_str() == Some("metadata.name")
        && field["operator"].as_str() == Some("In");
    only(&field["values"])?.as_str().filter(|node| by_name && !node.is_empty())
}

/// The element of a list that has exactly one.
fn only(list: &Value) -> Option<&Value> {
    list.as_array().filter(|list| list.len() == 1)?.first()
}
