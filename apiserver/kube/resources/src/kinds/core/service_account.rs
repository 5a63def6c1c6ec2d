//! ServiceAccounts.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::changes::TOKEN_ATTESTATIONS;
use crate::kind::{Create, Delete, Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    warnings: |account, old, _| deprecations(&FieldRef::of(account, "metadata"), old),
    create: Create { prepare: |object, _| name_secrets_only(object), ..Create::DEFAULT },
    update: Update { prepare: |new, _, _| name_secrets_only(new), ..Update::DEFAULT },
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

/// Validates the attestations of a TokenRequest. Only a token for a webhook configuration has them.
pub fn validate_attestations(request: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    if !features.includes(TOKEN_ATTESTATIONS) {
        return errors;
    }
    let spec = FieldRef::of(request, "spec");
    let [bound, audiences, attestations] =
        ["boundObjectRef", "audiences", "attestations"].map(|field| spec.child(field));
    let is_for_webhooks = bound.child("apiVersion").text() == "admissionregistration.k8s.io/v1"
        && matches!(
            bound.child("kind").text(),
            "MutatingWebhookConfiguration" | "ValidatingWebhookConfiguration"
        );
    if is_for_webhooks {
        if audiences.len() > 1 {
            errors.push(audiences.invalid("must be length 1 when bound to a webhook config"));
        }
        webhook_attestations(&attestations, &mut errors);
    } else if !attestations.is_empty() {
        let detail = "attestations may only be specified with a webhook bound object reference";
        errors.push(attestations.invalid(detail));
    }
    errors
}

fn webhook_attestations(attestations: &FieldRef<'_>, errors: &mut Errors) {
    const KEY: &str = "admissionReviewAPIGroups";
    let entries = attestations.entries();
    let [(key, values)] = &entries[..] else {
        let detail = format!("webhook bound requests require exactly one {KEY} attestation");
        return errors.push(attestations.invalid(detail));
    };
    if *key != KEY {
        return errors.push(FieldError::not_supported(values.path(), *key, &[KEY]));
    }
    match &values.items()[..] {
        [group] if group.is_empty() => {
            errors.push(group.invalid_text("may not be an empty string"))
        }
        [group] if group.text() == "*" => {}
        [group] => {
            for detail in names::dns_subdomain(group.text()) {
                errors.push(group.invalid(format!("must specify a valid API Group: {detail}")));
            }
        }
        _ => errors.push(values.invalid("must specify a single value")),
    }
}
