//! ServiceAccounts.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::kind::{Create, Delete, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::FieldRef;

pub(crate) static KIND: Kind = Kind {
    warnings: |account, old| deprecations(&FieldRef::of(account, "metadata"), old),
    create: Create { prepare: name_secrets_only, ..Create::DEFAULT },
    update: Update { prepare: |new, _| name_secrets_only(new), ..Update::DEFAULT },
    delete: Delete { returns_object: true, ..Delete::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("", "serviceaccounts")
};

const MOUNTABLE_SECRETS: &str = "kubernetes.io/enforce-mountable-secrets";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Secrets", Cell::Count(&["secrets"])).like("io.k8s.api.core.v1.ServiceAccount", "secrets").until(34),
    AGE,
];

/// Keeps only the name of each Secret reference.
fn name_secrets_only(account: &mut Object) {
    let Some(Value::Array(secrets)) = account.get_mut("secrets") else { return };
    for secret in secrets.iter_mut().filter_map(Value::as_object_mut) {
        secret.retain(|field, _| field == "name");
    }
}

fn deprecations(metadata: &FieldRef<'_>, old: Option<&Object>) -> Vec<String> {
    let path = ["metadata", "annotations", MOUNTABLE_SECRETS];
    let was_there = old.is_some_and(|old| object::at(old, &path).is_some());
    if was_there || !metadata.child("annotations").child(MOUNTABLE_SECRETS).is_set() {
        return Vec::new();
    }
    vec![format!(
        "metadata.annotations[{MOUNTABLE_SECRETS}]: deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets"
    )]
}
