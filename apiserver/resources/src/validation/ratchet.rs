//! Keeps objects updatable that were stored before a rule existed.
//!
//! Kubernetes tightens some rules only for new values: a cluster that was upgraded or migrated can hold a Service
//! with the address `010.0.0.1`, and its controllers must still be able to update that Service.

use super::field_ref::Errors;
use mainstay_machinery::status::FieldError;

/// The rules that were tightened, as a part of the field path and a part of the message.
const TIGHTENED: [(&str, &str); 18] = [
    ("", "must not have leading 0s"),
    ("", "an IPv4-mapped IPv6 address"),
    ("", "must not have bits set beyond the prefix length"),
    ("hugepages-", "is not positive integer multiple of"),
    (".values[", "a valid label must be"),
    (".values[", "must be no more than 63"),
    ("topologySpreadConstraints", "exists in both matchLabelKeys and labelSelector"),
    ("projected.path", "must "),
    ("sysctls", "may not be specified when 'host"),
    ("resizePolicy", "for non-sidecar initContainers"),
    ("volumeDevices", "when `hostUsers` is false"),
    ("spec.schedule", "cannot use TZ or CRON_TZ"),
    ("spec.timeZone", "unknown time zone"),
    ("secretName", "a lowercase RFC 1123 subdomain"),
    ("dataSource", "a lowercase RFC 1123 subdomain"),
    ("webhooks", "Duplicate value"),
    ("sideEffects", "supported values"),
    ("[batch.kubernetes.io/", "Required value"),
];

fn is_tightened(error: &FieldError) -> bool {
    let message = error.message();
    TIGHTENED.iter().any(|(field, text)| error.field.contains(field) && message.contains(text))
}

/// Removes the errors of tightened rules that the stored object has, too, for the same value.
/// `errors_of_stored` validates the stored object, and is called only if there is such an error.
pub fn ratchet(errors: &mut Errors, errors_of_stored: impl FnOnce() -> Errors) {
    if !errors.iter().any(is_tightened) {
        return;
    }
    let stored: Vec<String> = errors_of_stored()
        .iter()
        .filter(|one| is_tightened(one))
        .map(FieldError::message)
        .collect();
    errors.retain(|error| !(is_tightened(error) && stored.contains(&error.message())));
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::super::networking::policy;
    use super::*;
    use mainstay_machinery::object::into_object;

    #[test]
    fn only_stored_values_of_tightened_rules_are_accepted() {
        let errors = |cidr: &str| {
            policy(&into_object(
                json!({"spec": {"ingress": [{"from": [{"ipBlock": {"cidr": cidr}}]}]}}),
            ))
        };
        for (new, old, expected) in [
            ("192.0.2.1/24", "192.0.2.1/24", 0),
            ("192.0.2.2/24", "192.0.2.1/24", 1),
            ("192.0.2.1/24", "192.0.2.0/24", 1),
            ("nonsense", "nonsense", 1),
        ] {
            let mut found = errors(new);
            ratchet(&mut found, || errors(old));
            assert_eq!(found.len(), expected, "{old} to {new}");
        }
    }
}
