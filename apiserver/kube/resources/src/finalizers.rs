//! The finalizers that select the garbage collector's propagation policy.

use mainstay_json::json;
use mainstay_machinery::metadata::{FOREGROUND_FINALIZER, ORPHAN_FINALIZER};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::Propagation;

pub fn is_policy(finalizer: &str) -> bool {
    finalizer == ORPHAN_FINALIZER || finalizer == FOREGROUND_FINALIZER
}

/// Sets the finalizer of a policy, and removes that of the other.
pub fn set_policy(object: &mut Object, propagation: Option<Propagation>) {
    let required = match propagation {
        None => return,
        Some(Propagation::Background) => None,
        Some(Propagation::Orphan) => Some(ORPHAN_FINALIZER),
        Some(Propagation::Foreground) => Some(FOREGROUND_FINALIZER),
    };
    let mut finalizers = object::finalizers(object);
    if finalizers.iter().map(String::as_str).find(|name| is_policy(name)) == required {
        return;
    }
    finalizers.retain(|name| !is_policy(name));
    finalizers.extend(required.map(str::to_owned));
    let metadata = object::metadata_mut(object);
    if finalizers.is_empty() {
        metadata.remove("finalizers");
    } else {
        metadata.insert("finalizers", json!(finalizers));
    }
}
