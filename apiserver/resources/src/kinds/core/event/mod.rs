//! Events, in the core group and in `events.k8s.io`.

pub(crate) mod table;
pub(crate) mod validation;

use mainstay_machinery::object::Object;

/// Corresponding field names in `v1` and `events.k8s.io/v1`.
pub(crate) const EVENT_FIELDS: [(&str, &str); 7] = [
    ("involvedObject", "regarding"),
    ("message", "note"),
    ("source", "deprecatedSource"),
    ("firstTimestamp", "deprecatedFirstTimestamp"),
    ("lastTimestamp", "deprecatedLastTimestamp"),
    ("count", "deprecatedCount"),
    ("reportingComponent", "reportingController"),
];

pub(crate) fn rename_all(object: &mut Object, names: &[(&str, &str)]) {
    for (from, to) in names {
        if let Some(value) = object.remove(from) {
            object.insert((*to).to_owned(), value);
        }
    }
}
