//! Events, in the core group and in `events.k8s.io`.

mod table;
pub(crate) mod validation;

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::kind::{Create, Heartbeat, Kind, Storage, Update};
use crate::table::Table;

pub(crate) static KIND: Kind = Kind {
    metadata_rules: MetadataRules::None,
    validate: |object, _| validation::core_event(object),
    update: Update { creates: true, ..Update::DEFAULT },
    heartbeat: Heartbeat { repeated: &["count", "lastTimestamp"], ..Heartbeat::DEFAULT },
    storage: Storage { convert, expires: true, ..Storage::DEFAULT },
    derived_fields: &[("source", |event| match object::text_at(event, &["source", "component"]) {
        "" => object::text(event, "reportingComponent").to_owned(),
        component => component.to_owned(),
    })],
    table: Table::of(table::COLUMNS),
    ..Kind::new("", "events")
};

pub(crate) static OF_EVENTS_GROUP: Kind = Kind {
    validate: |object, _| validation::event(object),
    create: Create { validate: |object, _| validation::new_event(object), ..Create::DEFAULT },
    update: Update {
        validate: |new, old, _| validation::event_change(new, old),
        creates: true,
        ..Update::DEFAULT
    },
    storage: KIND.storage,
    derived_fields: &[("reportingController", |event| {
        match object::text(event, "reportingController") {
            "" => object::text_at(event, &["deprecatedSource", "component"]).to_owned(),
            controller => controller.to_owned(),
        }
    })],

    // Events of both groups are validated as core events.
    group_in_errors: Some(""),
    table: Table::of(table::COLUMNS),
    ..Kind::new("events.k8s.io", "events")
};

/// Corresponding field names in `v1` and `events.k8s.io/v1`.
const EVENT_FIELDS: [(&str, &str); 7] = [
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
    ("reportingComponent", "reportingController"),
];

fn rename_all(object: &mut Object, names: &[(&str, &str)]) {
    for (from, to) in names {
        if let Some(value) = object.remove(from) {
            object.insert((*to).to_owned(), value);
        }
    }
}

fn convert(event: &mut Object, from: &str, to: &str) {
    match (from, to) {
        ("v1", "events.k8s.io/v1") => {
            rename_all(event, &EVENT_FIELDS);
            // `v1` writes these fields even when they are empty; `events.k8s.io/v1` omits them.
            for name in ["reportingController", "reportingInstance"] {
                if object::text(event, name).is_empty() {
                    event.remove(name);
                }
            }
        }
        ("events.k8s.io/v1", "v1") => {
            rename_all(event, &EVENT_FIELDS.map(|(core, events)| (events, core)));
            object::default_text(event, "reportingComponent", "");
            object::default_text(event, "reportingInstance", "");
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::KIND;

    #[test]
    fn events_round_trip() {
        let core = into_object(json!({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": "e"},
            "involvedObject": {"kind": "Pod"}, "message": "m", "reason": "r",
            "reportingComponent": "", "reportingInstance": "",
        }));
        let mut event = core.clone();
        KIND.convert(&mut event, "v1", "events.k8s.io/v1");
        assert_eq!(event["note"], "m");
        assert_eq!(event["regarding"]["kind"], "Pod");
        assert!(!event.contains_key("reportingController"));
        assert_eq!(event["apiVersion"], "events.k8s.io/v1");
        KIND.convert(&mut event, "events.k8s.io/v1", "v1");
        assert_eq!(event, core);
    }
}
