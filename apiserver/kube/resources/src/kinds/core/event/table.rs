//! Table cells of Events in both API groups.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::table::{Cell, Column, RowCell};

#[rustfmt::skip]
pub(super) const COLUMNS: &[Column] = &[
    Column::string("Last Seen", Cell::Timed(last_seen)).like("io.k8s.api.core.v1.Event", "lastTimestamp"),
    Column::string("Type", Cell::Text(&["type"], "")).like("io.k8s.api.core.v1.Event", "type"),
    Column::string("Reason", Cell::Text(&["reason"], "")).like("io.k8s.api.core.v1.Event", "reason"),
    Column::string("Object", Cell::Computed(about)).like("io.k8s.api.core.v1.Event", "involvedObject"),
    Column::string("Subobject", Cell::Computed(part)).wide().like("io.k8s.api.core.v1.ObjectReference", "fieldPath"),
    Column::string("Source", Cell::Computed(source)).wide().like("io.k8s.api.core.v1.Event", "source"),
    Column::string("Message", Cell::Computed(message)).like("io.k8s.api.core.v1.Event", "message"),
    Column::string("First Seen", Cell::Timed(first_seen)).wide().like("io.k8s.api.core.v1.Event", "firstTimestamp"),
    Column::string("Count", Cell::Computed(count)).wide().like("io.k8s.api.core.v1.Event", "count"),
    Column::string("Name", Cell::Name).wide().named().like_metadata("name"),
];

/// The first of these fields that is not empty.
fn first<'a>(object: &'a Object, names: &[&str]) -> &'a str {
    names.iter().map(|name| object::text(object, name)).find(|text| !text.is_empty()).unwrap_or("")
}

fn first_time(object: &Object) -> &str {
    first(object, &["firstTimestamp", "deprecatedFirstTimestamp", "eventTime"])
}

fn first_seen(object: &Object) -> RowCell {
    RowCell::age(first_time(object))
}

fn last_seen(object: &Object) -> RowCell {
    let time = match object::map(object, "series") {
        Some(series) => object::text(series, "lastObservedTime"),
        None => match first(object, &["lastTimestamp", "deprecatedLastTimestamp"]) {
            "" => first_time(object),
            time => time,
        },
    };
    RowCell::age(time)
}

fn involved(object: &Object) -> Option<&Object> {
    object::map(object, "involvedObject").or_else(|| object::map(object, "regarding"))
}

/// The `kind/name` of the involved object.
fn about(object: &Object) -> Value {
    let Some(involved) = involved(object) else { return "".into() };
    let kind = object::text(involved, "kind").to_lowercase();
    match object::text(involved, "name") {
        "" => kind.into(),
        name => format!("{kind}/{name}").into(),
    }
}

/// The field path within the involved object.
fn part(object: &Object) -> Value {
    involved(object).map_or("", |involved| object::text(involved, "fieldPath")).into()
}

fn message(object: &Object) -> Value {
    first(object, &["message", "note"]).trim().into()
}

fn count(object: &Object) -> Value {
    match object::map(object, "series") {
        Some(series) => object::integer_at(series, &["count"]).into(),
        None => {
            let counts =
                ["count", "deprecatedCount"].map(|name| object::integer_at(object, &[name]));
            counts.into_iter().find(|count| *count != 0).unwrap_or(1).into()
        }
    }
}

/// The reporting component and host.
fn source(object: &Object) -> Value {
    let part = |name: &str| {
        let core = object::text_at(object, &["source", name]);
        if core.is_empty() { object::text_at(object, &["deprecatedSource", name]) } else { core }
    };
    let component = match part("component") {
        "" => first(object, &["reportingComponent", "reportingController"]),
        text => text,
    };
    let host = match part("host") {
        "" => object::text(object, "reportingInstance"),
        text => text,
    };
    if host.is_empty() { component.into() } else { format!("{component}, {host}").into() }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn both_versions_show_the_same() {
        let now = 1_700_000_000;
        let core = into_object(json!({
            "firstTimestamp": "2023-11-14T22:12:20Z", "lastTimestamp": "2023-11-14T22:13:10Z", "count": 3,
            "involvedObject": {"kind": "Pod", "name": "p", "fieldPath": "spec"}, "message": " hello\n",
            "source": {"component": "me", "host": "here"},
        }));
        let new = into_object(json!({
            "deprecatedFirstTimestamp": "2023-11-14T22:12:20Z", "note": "hello",
            "deprecatedLastTimestamp": "2023-11-14T22:13:10Z", "deprecatedCount": 3,
            "regarding": {"kind": "Pod", "name": "p", "fieldPath": "spec"},
            "reportingController": "me", "reportingInstance": "here",
        }));
        for object in [core, new] {
            let ages = [first_seen, last_seen].map(|cell| cell(&object).at(now));
            let others = [about, part, message, count, source].map(|cell| cell(&object));
            let expected = json!(["60s", "10s", "pod/p", "spec", "hello", 3, "me, here"]);
            assert_eq!(Value::from([&ages[..], &others].concat()), expected);
        }
    }

    #[test]
    fn series_overrides_time_and_count() {
        let object = into_object(json!({
            "eventTime": "2023-11-14T22:12:20.000000Z", "lastTimestamp": "2023-11-14T22:12:21Z", "count": 1,
            "series": {"count": 7, "lastObservedTime": "2023-11-14T22:13:15.000000Z"},
        }));
        assert_eq!(count(&object), 7);
        assert_eq!(last_seen(&object).at(1_700_000_000), "5s");
        assert_eq!(count(&Object::new()), 1);
    }
}
