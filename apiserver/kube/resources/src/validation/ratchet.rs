//! Keeps objects updatable that were stored before a rule existed.
//!
//! Kubernetes tightens some rules only for new values: a cluster that was upgraded or migrated can hold a Service
//! with the address `010.0.0.1`, and its controllers must still be able to update that Service.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::FieldError;

use super::field_ref::Errors;
use crate::Features;
use crate::changes::CAPABILITY_IN_USE;
use crate::disabled::{CONTAINERS, in_use};

/// Rules that were tightened, as parts of the field path, separated by `*`, and a part of the message.
type Rule = (&'static str, &'static str);

/// An update may keep a value that breaks one of these rules.
const PER_VALUE: [Rule; 9] = [
    ("", "must not have leading 0s"),
    ("", "an IPv4-mapped IPv6 address"),
    ("", "must not have bits set beyond the prefix length"),
    ("load-balancer-source-ranges", "must be a valid CIDR value"),
    ("spec.timeZone", "unknown time zone"),
    ("cel.expression", ""),
    ("requestPolicy", ""),
    ("spec.taint.effect", "Unsupported value"),
    ("].taints[", "Unsupported value"),
];

/// These rules do not apply to an object that already breaks them.
const PER_OBJECT: [Rule; 25] = [
    ("topologySpreadConstraints[*].labelSelector.", ""),
    ("hugepages-", "is not positive integer multiple of"),
    (".values[", "a valid label must be"),
    (".values[", "must be no more than 63"),
    ("topologySpreadConstraints", "exists in both matchLabelKeys and labelSelector"),
    ("projected.path", "must "),
    ("sysctls", "may not be specified when 'host"),
    ("resizePolicy", "for non-sidecar initContainers"),
    ("volumeDevices", "when `hostUsers` is false"),
    ("spec.schedule", "cannot use TZ or CRON_TZ"),
    ("secretName", "a lowercase RFC 1123 subdomain"),
    ("dataSource", "a lowercase RFC 1123 subdomain"),
    ("webhooks", "Duplicate value"),
    ("sideEffects", "supported values"),
    ("[batch.kubernetes.io/", "Required value"),
    ("image.reference", "Required value"),
    ("describedObject.apiVersion", "unexpected GroupVersion"),
    // What a later release, or a gate that is now off, has allowed.
    ("restartPolicyRules", "are not allowed for init containers"),
    ("restartPolicyRules", "Unsupported value: \"RestartAllContainers\""),
    ("spec.minReplicas", "0: must be greater than or equal to 1"),
    ("service.name", "a DNS-1035 label"),
    ("hostNetwork", "when `hostUsers` is false"),
    ("securityContext", "CAP_SYS_ADMIN"),
    ("spec.updateStrategy", "must be 'RollingUpdate' or 'OnDelete'"),
    ("tolerations", "\"Lt\", \"Gt\""),
];

/// These rules do not apply to an object that has any value in the field.
const PER_FIELD: [Rule; 1] = [("seLinuxChangePolicy", "Unsupported value: \"MountOption\"")];

/// What the stored object must break, too, for an error to be waived.
#[derive(PartialEq, Eq, Hash)]
enum Exemption {
    SameMessage(String),
    SameRule(&'static Rule),
}

fn exemption(error: &FieldError) -> Option<Exemption> {
    let message = error.message();
    let matches = |(field, text): &&Rule| {
        field.split('*').all(|part| error.field.contains(part)) && message.contains(text)
    };
    if PER_VALUE.iter().any(|rule| matches(&rule)) {
        return Some(Exemption::SameMessage(message));
    }
    PER_OBJECT.iter().find(matches).map(Exemption::SameRule)
}

/// Removes the errors of tightened rules that the stored object breaks, too.
/// `errors_of_stored` validates the stored object, and is called only if there is such an error.
pub(crate) fn ratchet(errors: &mut Errors, errors_of_stored: impl FnOnce() -> Errors) {
    if errors.iter().all(|error| exemption(error).is_none()) {
        return;
    }
    let stored: HashSet<Exemption> = errors_of_stored().iter().filter_map(exemption).collect();
    errors.retain(|error| exemption(error).is_none_or(|one| !stored.contains(&one)));
}

/// Removes the errors of rules that hold only while the stored object does not set the field.
pub(crate) fn waive_fields_in_use(errors: &mut Errors, old: &Object) {
    errors.retain(|error| {
        let matches =
            |(field, text): &Rule| error.field.ends_with(field) && error.message().contains(text);
        !(PER_FIELD.iter().any(matches) && in_use(old, &error.field.split('.').collect::<Vec<_>>()))
    });
}

/// Removes the errors for `CAP_SYS_ADMIN` without privilege escalation, if a container of the stored pod
/// spec has that capability and does not ask for escalation.
pub(crate) fn waive_capability_in_use(errors: &mut Errors, old: &Object, features: &Features) {
    const CAPABILITY: &str = "CAP_SYS_ADMIN";
    let has_it = |container: &Value| {
        let context = &container["securityContext"];
        let added = context["capabilities"]["add"].as_array();
        context["allowPrivilegeEscalation"] != Value::Bool(true)
            && added.is_some_and(|added| added.iter().any(|name| *name == CAPABILITY))
    };
    let is_waived = |error: &FieldError| {
        let list = error.field.split('[').next().unwrap_or("");
        let spec: Vec<&str> = list.rsplit_once('.').unwrap_or_default().0.split('.').collect();
        let lists =
            object::at(old, &spec).into_iter().flat_map(|spec| CONTAINERS.map(|list| &spec[list]));
        lists.filter_map(Value::as_array).flatten().any(has_it)
    };
    if features.includes(CAPABILITY_IN_USE) {
        errors.retain(|error| {
            !(error.field.ends_with("securityContext")
                && error.message().ends_with(CAPABILITY)
                && is_waived(error))
        });
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::kinds::networking::network_policy;

    #[test]
    fn only_stored_values_of_tightened_rules_are_accepted() {
        let errors = |cidr: &str| {
            network_policy::validate(
                &into_object(
                    json!({"spec": {"ingress": [{"from": [{"ipBlock": {"cidr": cidr}}]}]}}),
                ),
                &Features::default(),
            )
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

    #[test]
    fn only_the_selectors_of_spread_constraints_are_waived() {
        for (list, expected) in [("topologySpreadConstraints", 0), ("podAffinity.terms", 1)] {
            let field = format!("spec.{list}[0].labelSelector.matchExpressions[0].values");
            let errors = || vec![FieldError::required(&field, "")];
            let mut found = errors();
            ratchet(&mut found, errors);
            assert_eq!(found.len(), expected, "{list}");
        }
    }

    #[test]
    fn some_rules_are_waived_for_the_whole_object() {
        let errors = |value: &str| {
            let expression = json!({"key": "a", "operator": "In", "values": [value]});
            network_policy::validate(
                &into_object(json!({"spec": {"podSelector": {"matchExpressions": [expression]}}})),
                &Features::default(),
            )
        };
        for (old, expected) in [("-b", 0), ("b", 1)] {
            let mut found = errors("-a");
            ratchet(&mut found, || errors(old));
            assert_eq!(found.len(), expected, "{old}");
        }
    }
}
