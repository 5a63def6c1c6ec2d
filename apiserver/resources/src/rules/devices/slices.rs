//! Validation of ResourceSlices.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, shown};

use super::{EFFECTS, each, qualified, repeated};
use crate::rules::place::{Errors, Place};
use crate::rules::{common, selectors, storage};

const MOST_DEVICES: usize = 128;
/// A lower limit applies if any device has taints or counters.
const MOST_RICH_DEVICES: usize = 64;
const MOST_COUNTER_SETS: usize = 8;
const MOST_COUNTERS: usize = 32;
const MOST_CONSUMED_SETS: usize = 2;
const MOST_PROPERTIES: usize = 32;
const MOST_TAINTS: usize = 16;
const MOST_CONDITIONS: usize = 4;
const MOST_VALUE_BYTES: usize = 64;
const MOST_POOL_BYTES: usize = 253;

pub fn slice(object: &Object) -> Errors {
    let mut errors = Errors::new();
    driver_and_pool(object, &mut errors);
    contents(object, &mut errors);
    errors
}

/// The driver, pool and node of a slice are immutable.
pub fn slice_change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    driver_and_pool(new, &mut errors);
    for path in [&["pool", "name"][..], &["driver"], &["nodeName"]] {
        let [now, before] = [new, old].map(|object| Place::of(object, "spec").below(path));
        common::immutable(&now, &before, &mut errors);
    }
    contents(new, &mut errors);
    errors
}

fn driver_and_pool(object: &Object, errors: &mut Errors) {
    let spec = Place::of(object, "spec");
    storage::driver_name(&spec.child("driver"), errors);
    let (pool, name) = (spec.child("pool"), spec.child("pool").child("name"));
    if name.is_empty() {
        errors.push(name.required(""));
    } else {
        if name.text().len() > MOST_POOL_BYTES {
            errors.push(name.too_long(MOST_POOL_BYTES));
        }
        // A pool name is DNS subdomains separated by slashes.
        for part in name.text().split('/') {
            let why = names::dns_subdomain(part);
            errors.extend(why.into_iter().map(|why| name.invalid_as(part, why)));
        }
    }
    common::positive(&pool.child("resourceSliceCount"), errors);
    let generation = pool.child("generation");
    if generation.number_or_zero() < 0 {
        errors.push(generation.invalid("must be greater than or equal to zero"));
    }
}

fn contents(object: &Object, errors: &mut Errors) {
    let spec = Place::of(object, "spec");
    let told = places(&spec, "must be either unset or set to a non-empty string", errors);
    let terms = spec.child("nodeSelector").child("nodeSelectorTerms");
    if spec.child("nodeSelector").is_set() && terms.len() != 1 {
        let why = "must have exactly one node selector term";
        errors.push(terms.invalid_shown("[]core.NodeSelectorTerm", why));
    }
    let each_device = flag(&spec.child("perDeviceNodeSelection"), errors);
    let told: Vec<&str> =
        told.into_iter().chain(each_device.then_some("`perDeviceNodeSelection`")).collect();
    let either = "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required";
    match told.len() {
        0 => errors.push(spec.required(either)),
        1 => {}
        _ => {
            let why = format!("{either}, but multiple fields are set");
            errors.push(spec.invalid_as(format!("{{{}}}", told.join(", ")), why));
        }
    }
    let (devices, counters) = (spec.child("devices"), spec.child("sharedCounters"));
    if devices.is_set() && counters.is_set() {
        errors.push(spec.invalid_as("", "only one of `sharedCounters` or `devices` is allowed"));
    }
    let is_rich = |device: &Place<'_>| {
        !device.child("taints").is_empty() || !device.child("consumesCounters").is_empty()
    };
    let is_rich = devices.items().iter().any(is_rich);
    let most = if is_rich { MOST_RICH_DEVICES } else { MOST_DEVICES };
    each(&devices, most, errors, |place, errors| device(place, each_device, errors));
    repeated(&devices, "name", errors);
    each(&counters, MOST_COUNTER_SETS, errors, |set, errors| {
        common::required_name(&set.child("name"), names::dns_label, errors);
        counter_map(&set.child("counters"), errors);
    });
    repeated(&counters, "name", errors);
}

/// Validates a flag that must be true or absent. Returns whether it is true.
fn flag(place: &Place<'_>, errors: &mut Errors) -> bool {
    if place.is_false() {
        errors.push(place.invalid("must be either unset or set to true"));
    }
    place.is_true()
}

/// Validates the node selection fields. Returns the names of those that are set.
fn places(place: &Place<'_>, no_name: &str, errors: &mut Errors) -> Vec<&'static str> {
    let mut told = Vec::new();
    let (name, selector) = (place.child("nodeName"), place.child("nodeSelector"));
    if name.is_set() && name.is_empty() {
        errors.push(name.invalid_text(no_name));
    } else if name.is_set() {
        told.push("`nodeName`");
        common::named(&name, names::dns_subdomain, errors);
    }
    if selector.is_set() {
        told.push("`nodeSelector`");
        selectors::node_selector(&selector, errors);
    }
    if flag(&place.child("allNodes"), errors) {
        told.push("`allNodes`");
    }
    told
}

fn counter_map(counters: &Place<'_>, errors: &mut Errors) {
    if counters.is_empty() {
        errors.push(counters.required(""));
    } else if counters.len() > MOST_COUNTERS {
        errors.push(counters.too_many(MOST_COUNTERS));
    }
    for (name, _) in counters.entries().iter().take(MOST_COUNTERS) {
        let why = names::dns_label(name);
        errors.extend(why.into_iter().map(|why| counters.invalid_as(*name, why)));
    }
}

fn device(device: &Place<'_>, has_place: bool, errors: &mut Errors) {
    common::named(&device.child("name"), names::dns_label, errors);
    let (attributes, capacity) = (device.child("attributes"), device.child("capacity"));
    let properties = attributes.len() + capacity.len();
    if properties > MOST_PROPERTIES {
        let why = format!(
            "the total number of attributes and capacities must not exceed {MOST_PROPERTIES}"
        );
        errors.push(device.invalid_as(properties, why));
    }
    for (name, value) in attributes.entries() {
        qualified(&attributes, name, errors);
        attribute(&value, errors);
    }
    let is_shared = device.child("allowMultipleAllocations").is_true();
    for (name, value) in capacity.entries() {
        qualified(&capacity, name, errors);
        let policy = value.child("requestPolicy");
        if policy.is_set() && !is_shared {
            errors.push(policy.forbidden("allowMultipleAllocations must be true"));
        }
    }
    each(&device.child("taints"), MOST_TAINTS, errors, taint);
    let consumed = device.child("consumesCounters");
    each(&consumed, MOST_CONSUMED_SETS, errors, |set, errors| {
        common::required_name(&set.child("counterSet"), names::dns_label, errors);
        counter_map(&set.child("counters"), errors);
    });
    repeated(&consumed, "counterSet", errors);
    place_of_device(device, has_place, errors);
    binding(device, errors);
}

fn place_of_device(device: &Place<'_>, has_place: bool, errors: &mut Errors) {
    if has_place {
        let told = places(device, "must not be empty", errors);
        let why = "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
        match told.len() {
            0 => errors.push(device.required(why)),
            1 => {}
            _ => errors.push(device.invalid_as(format!("{{{}}}", told.join(", ")), why)),
        }
    } else if ["nodeName", "nodeSelector", "allNodes"]
        .iter()
        .any(|name| device.child(name).is_set())
    {
        let why = "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
        errors.push(device.invalid_as(Value::Null, why));
    }
}

fn attribute(attribute: &Place<'_>, errors: &mut Errors) {
    let count = ["bool", "int", "string", "version"]
        .iter()
        .filter(|name| attribute.child(name).is_set())
        .count();
    for name in ["string", "version"] {
        let value = attribute.child(name);
        if name == "version" && value.is_set() && !is_version(value.text()) {
            let why = "must be a string compatible with semver.org spec 2.0.0";
            errors.push(value.invalid(why));
        }
        if value.text().len() > MOST_VALUE_BYTES {
            errors.push(value.too_long(MOST_VALUE_BYTES));
        }
    }
    let why = "exactly one value must be specified";
    match count {
        0 => errors.push(attribute.invalid_as("", why)),
        1 => {}
        _ => {
            let shown = shown::text("resource.DeviceAttribute", attribute.value());
            errors.push(FieldError::invalid_raw(attribute.path(), &shown, why));
        }
    }
}

/// Whether this is a Semantic Versioning 2.0.0 version.
fn is_version(text: &str) -> bool {
    let (text, build) =
        text.split_once('+').map_or((text, None), |(text, rest)| (text, Some(rest)));
    let (core, early) =
        text.split_once('-').map_or((text, None), |(text, rest)| (text, Some(rest)));
    let is_plain = |part: &str| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_number = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    let is_canonical = |part: &str| part == "0" || !part.starts_with('0');
    let numbers: Vec<&str> = core.split('.').collect();
    numbers.len() == 3
        && numbers.iter().all(|part| is_plain(part) && is_number(part) && is_canonical(part))
        && early.is_none_or(|early| {
            early.split('.').all(|part| is_plain(part) && (!is_number(part) || is_canonical(part)))
        })
        && build.is_none_or(|build| build.split('.').all(is_plain))
}

fn taint(taint: &Place<'_>, errors: &mut Errors) {
    common::named(&taint.child("key"), names::qualified_name, errors);
    common::named_if_set(&taint.child("value"), names::label_value, errors);
    common::one_of(&taint.child("effect"), &EFFECTS, errors);
}

/// Validates the binding conditions of a device.
fn binding(device: &Place<'_>, errors: &mut Errors) {
    let [wanted, failures] =
        ["bindingConditions", "bindingFailureConditions"].map(|name| device.child(name));
    for list in [&wanted, &failures] {
        each(list, MOST_CONDITIONS, errors, |name, errors| {
            common::named(name, names::qualified_name, errors);
        });
    }
    for list in [&wanted, &failures] {
        let texts = list.texts();
        for (index, item) in list.items().iter().enumerate() {
            if texts[..index].contains(&item.text()) {
                errors.push(item.duplicate());
            }
            if list.path() == failures.path() && wanted.texts().contains(&item.text()) {
                let why = "bindingFailureConditions must not overlap with bindingConditions";
                errors.push(item.invalid(why));
            }
        }
    }
    match (wanted.is_empty(), failures.is_empty()) {
        (true, false) => {
            let why = "bindingConditions are required to use bindingFailureConditions";
            errors.push(wanted.invalid(why));
        }
        (false, true) => {
            let why = "bindingFailureConditions are required to use bindingConditions";
            errors.push(failures.invalid(why));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::is_version;

    #[test]
    fn versions() {
        for (text, expected) in [
            ("1.2.3", true),
            ("1.2.3-alpha.1+build.05", true),
            ("1.2", false),
            ("01.2.3", false),
            ("1.2.3-01", false),
            ("v1.2.3", false),
            ("", false),
        ] {
            assert_eq!(is_version(text), expected, "{text}");
        }
    }
}
