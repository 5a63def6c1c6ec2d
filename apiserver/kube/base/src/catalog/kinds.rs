//! The kinds of the served resources: those of `mainstay_resources`, and the one that this crate defines.

use mainstay_machinery::schema::Resource;
use mainstay_resources::kind::Kind;
use mainstay_resources::kinds;

use crate::crd;

/// The kind of a built-in resource. `version` may be empty.
pub fn find(group: &str, version: &str, plural: &str) -> &'static Kind {
    match group {
        crd::GROUP => &crd::definition::KIND,
        _ => kinds::find(group, version, plural),
    }
}

pub fn of(resource: &Resource) -> &'static Kind {
    find(&resource.group, &resource.version, &resource.plural)
}
