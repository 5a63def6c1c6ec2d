//! Selects the strategy and the warnings of a resource: built-in, custom, or a definition of one.

use mainstay_machinery::metadata::finalizer_warnings;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_resources::{self as resources, Strategy};

use super::Entry;
use crate::crd;

/// The strategy of a resource in the version that it is served in.
pub fn strategy_of(resource: &Resource) -> Strategy {
    match resource.group.as_str() {
        crd::GROUP => crd::definition::strategy(),
        _ => resources::strategy_of(resource),
    }
}

/// The strategy of the resource `plural` of `group`.
pub fn strategy(group: &str, plural: &str) -> Strategy {
    match group {
        crd::GROUP => crd::definition::strategy(),
        _ => resources::strategy(group, plural),
    }
}

/// The warnings for a create, or for an update that replaces `old`.
pub fn warnings(entry: &Entry, object: &Object, old: Option<&Object>) -> Vec<String> {
    if entry.custom.is_some() {
        finalizer_warnings(object, old)
    } else if entry.resource.group == crd::GROUP {
        crd::formats::warnings(object, old)
    } else {
        let mut warnings =
            entry.features.apply_to(|| resources::warnings::of(&entry.resource, object, old));
        entry.features.reword_warnings(&mut warnings);
        warnings
    }
}

/// The warnings for an update of the status.
pub fn status_warnings(entry: &Entry, object: &Object) -> Vec<String> {
    let mut warnings = resources::warnings::of_status(&entry.resource, object);
    entry.features.reword_warnings(&mut warnings);
    warnings
}
