//! Per-resource behaviour that the schema table cannot express: defaults, strategies, validation
//! and warnings.

pub mod address_range;
pub mod app_armor;
mod apps;
pub mod autoscalers;
mod batch;
pub mod certificates;
mod compat;
pub mod convert;
mod core;
mod disabled;
pub mod expressions;
pub mod fields;
pub mod flow_control_defaults;
mod images;
pub mod immutable;
mod match_label_keys;
pub mod on_read;
mod pods;
mod policies;
pub mod prerelease;
mod qos;
mod quantities;
mod services;
mod storage;
pub mod table;
pub mod validation;
mod volumes;
pub mod warnings;

use mainstay_json::Value;
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::names;
use mainstay_machinery::names::NameRule;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::FieldError;

pub use self::qos::quality_of_service;
pub use self::storage::stamp_phase;

type Change = fn(&mut Object);
/// Takes the new object and the stored one.
type ChangeFrom = fn(&mut Object, &Object);
/// Takes the subresource name, the new object and the stored one.
type ChangePart = fn(&str, &mut Object, &Object);
type Check = fn(&Object) -> Vec<FieldError>;
/// Takes the new object and the stored one.
type CheckChange = fn(&Object, &Object) -> Vec<FieldError>;
/// Takes the subresource name, the new object and the stored one.
type CheckPart = fn(&str, &Object, &Object) -> Vec<FieldError>;

/// How one resource differs from the generic create, update and delete logic.
#[derive(Clone)]
pub struct Strategy {
    /// Sets defaults. Runs on every object that a client sends.
    pub defaults: Change,
    /// Sets the server-owned fields of a new object, after mutating admission.
    pub prepare_create: Change,
    /// Restores the fields that an update cannot change, and updates derived fields.
    pub prepare_update: ChangeFrom,
    pub prepare_status_update: ChangeFrom,
    /// Restores the fields that a subresource other than `status` cannot change.
    pub prepare_subresource: ChangePart,
    pub validate: Check,
    /// Additional validation of new objects.
    pub validate_new: Check,
    pub validate_update: CheckChange,
    pub validate_status_update: CheckChange,
    /// Validates an update through a subresource other than `status`.
    pub validate_subresource: CheckPart,
    pub name_rule: NameRule,
    pub metadata_rules: MetadataRules,
    /// A PUT to a name that does not exist creates the object.
    pub create_on_update: bool,
    /// A PUT without `resourceVersion` overwrites the stored object.
    pub unconditional_update: bool,
    /// `metadata.generation` counts changes of the spec.
    pub generation: bool,
    /// A new object has no generation.
    pub generation_begins_unset: bool,
    /// The generation is always 1.
    pub generation_is_fixed: bool,
    /// Metadata fields whose changes also increment the generation.
    pub generation_counts: &'static [&'static str],
    /// Errors of `validate_update` are listed after those of `validate`.
    pub checks_change_last: bool,
    /// A deletion responds with the object instead of a `Status`.
    pub returns_deleted: bool,
    /// The default propagation policy is `Orphan`.
    pub orphans_by_default: bool,
    /// The first update writes even if it changes nothing, because kube-apiserver stores a new
    /// object without some of the defaults that it applies on read.
    pub first_update_writes: bool,
    /// A create keeps the `status` that the client sent.
    pub keeps_status_on_create: bool,
    /// An update of the main resource may change the status.
    pub whole_updates: bool,
    /// The deletion grace period in seconds, given the requested one. `None` if the resource has no
    /// graceful deletion.
    pub grace_seconds: fn(&Object, Option<i64>) -> Option<i64>,
    /// Strings and timestamps that validation ignores, as field and member (`*` for any member). An
    /// update of only these takes the heartbeat fast path.
    pub renewed: &'static [[&'static str; 2]],
    /// Timestamps in `status.conditions` that validation ignores. A status patch of only these
    /// takes the heartbeat fast path. It cannot be combined with `renewed` or `repeated`, because a
    /// validated status implies nothing about the rest of the object.
    pub renewed_conditions: &'static [&'static str],
    /// Top-level counts and timestamps that validation ignores. A patch of only these takes the
    /// heartbeat fast path.
    pub repeated: &'static [&'static str],
    /// Objects are stored with a TTL, like Events.
    pub expires: bool,
}

impl Default for Strategy {
    fn default() -> Strategy {
        Strategy {
            defaults: |_| {},
            prepare_create: |_| {},
            prepare_update: |_, _| {},
            prepare_status_update: |_, _| {},
            prepare_subresource: |_, _, _| {},
            validate: |_| Vec::new(),
            validate_new: |_| Vec::new(),
            validate_update: |_, _| Vec::new(),
            validate_status_update: |_, _| Vec::new(),
            validate_subresource: |_, _, _| Vec::new(),
            name_rule: names::dns_subdomain,
            metadata_rules: MetadataRules::Strict,
            create_on_update: false,
            unconditional_update: true,
            generation: false,
            generation_begins_unset: false,
            generation_is_fixed: false,
            generation_counts: &[],
            checks_change_last: false,
            returns_deleted: false,
            orphans_by_default: false,
            first_update_writes: false,
            keeps_status_on_create: false,
            whole_updates: false,
            grace_seconds: |_, _| None,
            renewed: &[],
            renewed_conditions: &[],
            repeated: &[],
            expires: false,
        }
    }
}

impl Strategy {
    /// Whether writes to this subresource can take the heartbeat fast path.
    pub fn has_heartbeats(&self, subresource: &str) -> bool {
        match subresource {
            "" => !self.renewed.is_empty() || !self.repeated.is_empty(),
            "status" => !self.renewed_conditions.is_empty(),
            _ => false,
        }
    }
}

/// The strategy of a resource in the version it is served in.
pub fn strategy_of(resource: &Resource) -> Strategy {
    match (resource.group.as_str(), resource.version.as_str()) {
        ("resource.k8s.io", "v1beta1") => {
            prerelease::older_devices::strategy_of_version(&resource.plural)
        }
        (group, _) => strategy(group, &resource.plural),
    }
}

/// The strategy of the resource `plural` in `group`.
pub fn strategy(group: &str, plural: &str) -> Strategy {
    let mut strategy = group_strategy(group, plural);
    validation::attach(group, plural, &mut strategy);
    strategy
}

fn group_strategy(group: &str, plural: &str) -> Strategy {
    if let Some(strategy) = prerelease::strategy(group, plural) {
        return strategy;
    }
    match (group, plural) {
        ("", "pods") => pods::strategy(),
        ("", "services") => services::strategy(),
        ("", _) => core::strategy(plural),
        ("apps", _) => apps::strategy(plural),
        ("batch", _) => batch::strategy(plural),
        ("events.k8s.io", _) => Strategy { repeated: &[], ..core::strategy(plural) },
        ("storage.k8s.io", _) => storage::strategy(plural),
        _ => policies::strategy(group, plural),
    }
}

/// Formats a label selector: a plain map, or `matchLabels` and `matchExpressions`.
pub fn selector_text(selector: &Value) -> String {
    let Some(selector) = selector.as_object() else { return String::new() };
    let empty = Object::new();
    let is_plain =
        !selector.contains_key("matchLabels") && !selector.contains_key("matchExpressions");
    let labels = if is_plain {
        selector
    } else {
        mainstay_machinery::object::map(selector, "matchLabels").unwrap_or(&empty)
    };
    let mut terms: Vec<(String, String)> = labels
        .iter()
        .map(|(key, value)| (key.to_string(), format!("{key}={}", value.as_str().unwrap_or(""))))
        .collect();
    for expression in mainstay_machinery::object::list(selector, "matchExpressions") {
        let Some(expression) = expression.as_object() else { continue };
        let key = mainstay_machinery::object::text(expression, "key");
        let mut values: Vec<&str> = mainstay_machinery::object::list(expression, "values")
            .iter()
            .filter_map(Value::as_str)
            .collect();
        values.sort_unstable();
        let values = values.join(",");
        let term = match mainstay_machinery::object::text(expression, "operator") {
            "In" => format!("{key} in ({values})"),
            "NotIn" => format!("{key} notin ({values})"),
            "Exists" => key.to_owned(),
            _ => format!("!{key}"),
        };
        terms.push((key.to_owned(), term));
    }
    terms.sort();
    terms.into_iter().map(|(_, term)| term).collect::<Vec<_>>().join(",")
}

/// Whether labels match a selector with `matchLabels` and `matchExpressions`.
pub fn selector_matches(selector: &Object, labels: &Object) -> bool {
    let wanted = mainstay_machinery::object::map(selector, "matchLabels");
    let fulfilled = wanted.into_iter().flatten().all(|(key, value)| labels.get(key) == Some(value));
    let expressions = mainstay_machinery::object::list(selector, "matchExpressions");
    fulfilled
        && expressions.iter().filter_map(Value::as_object).all(|expression| {
            let value = labels.get(mainstay_machinery::object::text(expression, "key"));
            let listed = value.is_some_and(|v| {
                mainstay_machinery::object::list(expression, "values").contains(v)
            });
            match mainstay_machinery::object::text(expression, "operator") {
                "In" => listed,
                "NotIn" => !listed,
                "Exists" => value.is_some(),
                "DoesNotExist" => value.is_none(),
                _ => false,
            }
        })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn selectors_as_text() {
        for (selector, expected) in [
            (json!({"b": "2", "a": "1"}), "a=1,b=2"),
            (json!({"matchLabels": {"app": "x"}}), "app=x"),
            (
                json!({"matchLabels": {"z": "x"}, "matchExpressions": [
                    {"key": "k", "operator": "In", "values": ["b", "a"]},
                    {"key": "n", "operator": "DoesNotExist"},
                ]}),
                "k in (a,b),!n,z=x",
            ),
            (json!({}), ""),
            (json!(null), ""),
        ] {
            assert_eq!(selector_text(&selector), expected);
        }
    }

    #[test]
    fn selectors_match_labels() {
        let labels = into_object(json!({"app": "x"}));
        for (selector, expected) in [
            (json!({"matchLabels": {"app": "x"}}), true),
            (json!({"matchLabels": {"app": "y"}}), false),
            (
                json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["x"]}]}),
                true,
            ),
            (json!({"matchExpressions": [{"key": "app", "operator": "DoesNotExist"}]}), false),
        ] {
            assert_eq!(selector_matches(&into_object(selector), &labels), expected);
        }
    }
}
