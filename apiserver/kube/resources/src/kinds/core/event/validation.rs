//! Validation of Events. Errors use the field names of the core group in both API groups.

use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const MAX_NAME_CHARACTERS: usize = 128;
const MAX_NOTE_CHARACTERS: usize = 1024;

/// Validates a core `v1` Event.
pub(crate) fn core_event(event: &Object) -> Errors {
    let mut errors = Errors::new();
    basics(event, "involvedObject", "reportingComponent", "message", &mut errors);
    errors
}

/// Validates an `events.k8s.io` Event on create and update.
pub(crate) fn event(event: &Object) -> Errors {
    let mut errors = Errors::new();
    basics(event, "regarding", "reportingController", "note", &mut errors);
    errors
}

/// Additional validation of a new `events.k8s.io` Event.
pub(crate) fn new_event(event: &Object) -> Errors {
    let mut errors = Errors::new();
    series(event, &mut errors);
    if !FieldRef::of(event, "eventTime").is_set() {
        errors.push(FieldError::required("eventTime", ""));
    }
    let kind = object::text(event, "type");
    if !matches!(kind, "Normal" | "Warning") {
        errors.push(FieldError::invalid("type", "", format!("has invalid value: {kind}")));
    }
    for (field, formatted) in [
        ("deprecatedFirstTimestamp", "firstTimestamp"),
        ("deprecatedLastTimestamp", "lastTimestamp"),
        ("deprecatedCount", "count"),
        ("deprecatedSource", "source"),
    ] {
        let field_ref = FieldRef::of(event, field);
        if !field_ref.is_empty() && field_ref.number() != Some(0) {
            errors.push(FieldError::invalid(formatted, "", "needs to be unset"));
        }
    }
    errors
}

fn series(event: &Object, errors: &mut Errors) {
    let series = FieldRef::of(event, "series");
    if !series.is_set() {
        return;
    }
    if series.child("count").number_or_zero() < 2 {
        errors.push(series.child("count").invalid_as("", "should be at least 2"));
    }
    common::required_value(&series.child("lastObservedTime"), errors);
}

fn basics(event: &Object, about: &str, reporter: &str, note: &str, errors: &mut Errors) {
    let namespace = object::namespace(event);
    let own = object::text_at(event, &[about, "namespace"]);
    let mut mismatch = |is: bool| {
        if is {
            let detail = "does not match event.namespace";
            errors.push(FieldError::invalid("involvedObject.namespace", own, detail));
        }
    };
    if !FieldRef::of(event, "eventTime").is_set() {
        match own {
            "" => mismatch(!matches!(namespace, "" | "default")),
            own => mismatch(own != namespace),
        }
    } else {
        mismatch(own.is_empty() && !matches!(namespace, "default" | "kube-system"));
        let field_ref = FieldRef::of(event, reporter);
        common::required(&field_ref, errors);
        common::named(&field_ref, names::qualified_name, errors);
        for field in ["reportingInstance", "action", "reason"] {
            let field_ref = FieldRef::of(event, field);
            common::required(&field_ref, errors);
            at_most(&field_ref, MAX_NAME_CHARACTERS, errors);
        }
        at_most(&FieldRef::of(event, note).with_path("message"), MAX_NOTE_CHARACTERS, errors);
    }
    for detail in names::dns_subdomain(namespace) {
        errors.push(FieldError::invalid("namespace", namespace, detail));
    }
}

fn at_most(field: &FieldRef<'_>, characters: usize, errors: &mut Errors) {
    if field.text().len() > characters {
        errors.push(field.invalid_as("", format!("can have at most {characters} characters")));
    }
}

/// Everything in an `events.k8s.io` Event except its series is immutable.
pub(crate) fn event_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    if !object::same(new.get("series"), old.get("series")) {
        series(new, &mut errors);
    }
    for (field, formatted) in [
        ("regarding", "involvedObject"),
        ("reason", "reason"),
        ("note", "message"),
        ("deprecatedSource", "source"),
        ("deprecatedFirstTimestamp", "firstTimestamp"),
        ("deprecatedLastTimestamp", "lastTimestamp"),
        ("deprecatedCount", "count"),
        ("reason", "reason"),
        ("type", "type"),
        ("eventTime", "eventTime"),
        ("action", "action"),
        ("related", "related"),
        ("reportingController", "reportingController"),
        ("reportingInstance", "reportingInstance"),
    ] {
        let [now, before] =
            [new, old].map(|object| FieldRef::of(object, field).with_path(formatted));
        match field {
            "regarding" => {
                common::immutable_formatted("core.ObjectReference", &now, &before, &mut errors);
            }
            "deprecatedSource" => {
                common::immutable_formatted("core.EventSource", &now, &before, &mut errors);
            }
            "related" => {
                common::immutable_formatted("?core.ObjectReference", &now, &before, &mut errors);
            }
            "deprecatedCount" if now.number_or_zero() != before.number_or_zero() => {
                errors.push(now.invalid_number(common::IMMUTABLE));
            }
            "deprecatedCount" => {}
            "deprecatedFirstTimestamp" | "deprecatedLastTimestamp" | "eventTime" => {
                common::immutable(&now, &before, &mut errors);
            }
            _ if now.text() != before.text() => errors.push(now.invalid_text(common::IMMUTABLE)),
            _ => {}
        }
    }
    errors
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn with(more: Value) -> Object {
        let mut event = into_object(json!({
            "metadata": {"name": "e", "namespace": "n"}, "regarding": {"namespace": "n"},
            "eventTime": "2024-01-02T03:04:05.000000Z", "reportingController": "c",
            "reportingInstance": "i", "action": "a", "reason": "r", "type": "Normal",
        }));
        event.extend(into_object(more));
        event
    }

    #[test]
    fn events_are_checked() {
        for (more, expected) in [
            (json!({}), &[][..]),
            (json!({"action": ""}), &["action"]),
            (json!({"type": "X"}), &["type"]),
            (json!({"note": "x".repeat(1025)}), &["message"]),
            (json!({"regarding": {}}), &["involvedObject.namespace"]),
            (json!({"eventTime": null}), &["eventTime"]),
            (json!({"series": {"count": 1}}), &["series.count", "series.lastObservedTime"]),
        ] {
            let object = with(more.clone());
            let errors = event(&object).into_iter().chain(new_event(&object));
            let fields: Vec<String> = errors.map(|error| error.field).collect();
            assert_eq!(fields, expected, "{more}");
        }
        let errors = event_change(&with(json!({"note": "new"})), &with(json!({})));
        assert_eq!(errors[0].field, "message");
    }
}
