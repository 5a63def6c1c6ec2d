//! ServiceAccounts.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::validation::field_ref::FieldRef;

const MOUNTABLE_SECRETS: &str = "kubernetes.io/enforce-mountable-secrets";

/// Keeps only the name of each Secret reference.
pub(crate) fn name_secrets_only(account: &mut Object) {
    let Some(Value::Array(secrets)) = account.get_mut("secrets") else { return };
    for secret in secrets.iter_mut().filter_map(Value::as_object_mut) {
        secret.retain(|field, _| field == "name");
    }
}

pub(crate) fn deprecations(metadata: &FieldRef<'_>, old: Option<&Object>) -> Vec<String> {
    let path = ["metadata", "annotations", MOUNTABLE_SECRETS];
    let was_there = old.is_some_and(|old| object::at(old, &path).is_some());
    if was_there || !metadata.child("annotations").child(MOUNTABLE_SECRETS).is_set() {
        return Vec::new();
    }
    vec![format!(
        "metadata.annotations[{MOUNTABLE_SECRETS}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets"
    )]
}
