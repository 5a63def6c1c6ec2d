//! ResourceSlices.

mod request_policy;
pub(crate) mod validation;

use std::time::{SystemTime, UNIX_EPOCH};

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};

use crate::defaulting::each;
use crate::validation::field_ref::FieldRef;

/// A device taint without `timeAdded` gets the current time.
pub(crate) fn defaults(slice: &mut Object) {
    let seconds =
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs() as i64);
    let now = Timestamp { seconds, nanos: 0 }.format(Precision::Seconds);
    each(object::map_mut(slice, "spec"), "devices", |device| {
        each(device, "taints", |taint| object::default(taint, "timeAdded", now.as_str()));
    });
}

pub(crate) fn driver_warnings(name: &FieldRef<'_>) -> Vec<String> {
    if !name.text().chars().any(char::is_uppercase) {
        return Vec::new();
    }
    vec![format!(
        "spec.driver: driver names should be lowercase; {:?} contains uppercase characters",
        name.text()
    )]
}
