//! Validation of ResourceSlices.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names};

use super::request_policy;
use crate::Features;
use crate::changes;
use crate::kinds::resource::validation::{
    binding, each, pool_name, qualified, skipped_operations, taint, unique_by,
};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{claims, common, compute, selectors};

const MAX_DEVICES: usize = 128;
/// A lower limit applies if any device has taints, counters or lists of values.
const MAX_RICH_DEVICES: usize = 64;
const MAX_COUNTER_SETS: usize = 8;
const MAX_COUNTERS: usize = 32;
const MAX_CONSUMED_SETS: usize = 2;
const MAX_PROPERTIES: usize = 32;
const MAX_VALUES: usize = 48;
const LISTS: [&str; 4] = ["bools", "ints", "strings", "versions"];
const MAX_TAINTS: usize = 16;
const MAX_VALUE_BYTES: usize = 64;
/// A domain, a slash and an identifier.
const MAX_KEY_BYTES: usize = 63 + 1 + 32;

pub(crate) fn validate_new(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    driver_and_pool(object, &mut errors, features);
    contents(object, &mut errors, features);
    errors
}

/// The driver, pool and node of a slice are immutable.
pub(crate) fn validate_update(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    driver_and_pool(new, &mut errors, features);
    for path in [&["pool", "name"][..], &["driver"], &["nodeName"]] {
        let [now, before] = [new, old].map(|object| FieldRef::of(object, "spec").descend(path));
        common::immutable(&now, &before, &mut errors);
    }
    contents(new, &mut errors, features);
    errors
}

fn driver_and_pool(object: &Object, errors: &mut Errors, features: &Features) {
    let spec = FieldRef::of(object, "spec");
    claims::driver_name(&spec.child("driver"), errors, features);
    let pool = spec.child("pool");
    let name = spec.child("pool").child("name");
    pool_name(&name, errors);
    common::positive(&pool.child("resourceSliceCount"), errors);
    let generation = pool.child("generation");
    if generation.number_or_zero() < 0 {
        errors.push(generation.invalid("must be greater than or equal to zero"));
    }
}

fn contents(object: &Object, errors: &mut Errors, features: &Features) {
    let spec = FieldRef::of(object, "spec");
    let set_fields =
        node_selection(&spec, "must be either unset or set to a non-empty string", errors);
    let terms = spec.child("nodeSelector").child("nodeSelectorTerms");
    if spec.child("nodeSelector").is_set() && terms.len() != 1 {
        let detail = "must have exactly one node selector term";
        errors.push(terms.invalid_struct("[]core.NodeSelectorTerm", detail));
    }
    let each_device = flag(&spec.child("perDeviceNodeSelection"), errors);
    let set_fields: Vec<&str> =
        set_fields.into_iter().chain(each_device.then_some("`perDeviceNodeSelection`")).collect();
    let either = "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required";
    match set_fields.len() {
        0 => errors.push(spec.required(either)),
        1 => {}
        _ => {
            let detail = format!("{either}, but multiple fields are set");
            errors.push(spec.invalid_as(format!("{{{}}}", set_fields.join(", ")), detail));
        }
    }
    let devices = spec.child("devices");
    let counters = spec.child("sharedCounters");
    if devices.is_set() && counters.is_set() {
        errors.push(spec.invalid_as("", "only one of `sharedCounters` or `devices` is allowed"));
    }
    let is_rich = |device: &FieldRef<'_>| {
        let attributes = device.value()["attributes"].as_object();
        !device.child("taints").is_empty()
            || !device.child("consumesCounters").is_empty()
            || attributes.is_some_and(|all| all.values().any(|one| listed_values(one) > 0))
    };
    let is_rich = devices.items().iter().any(is_rich);
    let most = if is_rich { MAX_RICH_DEVICES } else { MAX_DEVICES };
    each(
        &devices,
        most,
        errors,
        |field, errors| device(field, each_device, errors, features),
        features,
    );
    unique_by(&devices, "name", most, errors, features);
    each(
        &counters,
        MAX_COUNTER_SETS,
        errors,
        |set, errors| {
            common::required_name(&set.child("name"), names::dns_label, errors);
            counter_map(&set.child("counters"), errors);
        },
        features,
    );
    unique_by(&counters, "name", MAX_COUNTER_SETS, errors, features);
    skipped_operations(&spec.child("skipNodeOperations"), errors);
}

/// The number of values in the lists of an attribute.
fn listed_values(attribute: &Value) -> usize {
    LISTS.iter().filter_map(|list| attribute[*list].as_array()).map(Vec::len).sum()
}

/// Validates a flag that must be true or absent. Returns whether it is true.
fn flag(field: &FieldRef<'_>, errors: &mut Errors) -> bool {
    if field.is_false() {
        errors.push(field.invalid("must be either unset or set to true"));
    }
    field.is_true()
}

/// Validates the node selection fields. Returns the names of those that are set.
fn node_selection(field: &FieldRef<'_>, no_name: &str, errors: &mut Errors) -> Vec<&'static str> {
    let mut set_fields = Vec::new();
    let name = field.child("nodeName");
    let selector = field.child("nodeSelector");
    if name.is_set() && name.is_empty() {
        errors.push(name.invalid_text(no_name));
    } else if name.is_set() {
        set_fields.push("`nodeName`");
        common::named(&name, names::dns_subdomain, errors);
    }
    if selector.is_set() {
        set_fields.push("`nodeSelector`");
        selectors::node_selector(&selector, errors);
    }
    if flag(&field.child("allNodes"), errors) {
        set_fields.push("`allNodes`");
    }
    set_fields
}

fn counter_map(counters: &FieldRef<'_>, errors: &mut Errors) {
    if counters.is_empty() {
        errors.push(counters.required(""));
    } else if counters.len() > MAX_COUNTERS {
        return errors.push(counters.too_many(MAX_COUNTERS));
    }
    for (name, _) in &counters.entries() {
        let detail = names::dns_label(name);
        errors.extend(detail.into_iter().map(|detail| counters.invalid_as(*name, detail)));
    }
}

fn device(device: &FieldRef<'_>, per_device: bool, errors: &mut Errors, features: &Features) {
    common::named(&device.child("name"), names::dns_label, errors);
    let attributes = device.child("attributes");
    let capacity = device.child("capacity");
    let properties = attributes.len() + capacity.len();
    if properties > MAX_PROPERTIES {
        let detail = format!(
            "the total number of attributes and capacities must not exceed {MAX_PROPERTIES}"
        );
        errors.push(device.invalid_as(properties, detail));
    }
    let values = attributes.map().into_iter().flat_map(|all| all.values());
    let count: usize = values.map(|one| listed_values(one).max(1)).sum();
    if count > MAX_VALUES && features.includes(changes::ATTRIBUTE_LISTS) {
        let detail = format!("the total number of attribute values must not exceed {MAX_VALUES}");
        errors.push(device.invalid_as(count, detail));
    }
    let is_declarative = features.includes(changes::DECLARATIVE_ERRORS);
    for (name, value) in properties_of(&attributes) {
        qualified(if is_declarative { &attributes } else { &value }, name, errors, features);
        attribute(&value, errors, features);
    }
    let is_shared = device.child("allowMultipleAllocations").is_true();
    for (name, value) in properties_of(&capacity) {
        qualified(if is_declarative { &capacity } else { &value }, name, errors, features);
        let policy = value.child("requestPolicy");
        if policy.is_set() && !is_shared {
            errors.push(policy.forbidden("allowMultipleAllocations must be true"));
        } else {
            request_policy::validate(&value, errors, features);
        }
    }
    each(
        &device.child("taints"),
        MAX_TAINTS,
        errors,
        |item, errors| taint(item, errors, features),
        features,
    );
    let consumed = device.child("consumesCounters");
    each(
        &consumed,
        MAX_CONSUMED_SETS,
        errors,
        |set, errors| {
            common::required_name(&set.child("counterSet"), names::dns_label, errors);
            counter_map(&set.child("counters"), errors);
        },
        features,
    );
    unique_by(&consumed, "counterSet", MAX_CONSUMED_SETS, errors, features);
    device_node_selection(device, per_device, errors);
    binding(device, errors, features);
    for (name, resource) in device.child("nodeAllocatableResources").entries() {
        compute::node_allocatable(name, &resource, errors);
        let [mapping, overhead] = ["mapping", "overhead"].map(|field| resource.child(field));
        if !mapping.is_set() && !overhead.is_set() {
            errors.push(resource.required("at least one of mapping or overhead must be set"));
        }
        node_mapping(&mapping, &capacity, errors);
        if overhead.is_set() {
            compute::claimed_overhead(&overhead, errors);
        }
    }
}

/// Validates how a device, or one of its capacities, translates to a resource of the node.
fn node_mapping(mapping: &FieldRef<'_>, capacity: &FieldRef<'_>, errors: &mut Errors) {
    let [key, of_capacity, of_device] =
        ["capacityKey", "capacityMultiplier", "deviceMultiplier"].map(|field| mapping.child(field));
    if key.is_set() && key.is_empty() {
        errors.push(key.invalid("capacityKey must not be an empty string"));
    } else if key.is_set() && !capacity.child(key.text()).is_set() {
        errors.push(key.not_found());
    }
    let is_wrong = |factor: &FieldRef<'_>| factor.is_set() && !common::sign(factor).is_gt();
    if key.is_set() && !of_capacity.is_set() {
        errors.push(of_capacity.required("capacityMultiplier is required when capacityKey is set"));
    } else if key.is_set() && is_wrong(&of_capacity) {
        errors.push(of_capacity.invalid("must be positive"));
    }
    if is_wrong(&of_device) {
        errors.push(of_device.invalid("must be positive"));
    }
    if of_capacity.is_set() && !key.is_set() {
        errors.push(key.required("capacityKey is required when capacityMultiplier is set"));
    }
}

/// The attributes or capacities of a device. The middle of an overlong name is left out of its path.
fn properties_of<'a>(map: &FieldRef<'a>) -> Vec<(&'a str, FieldRef<'a>)> {
    let shortened = |(name, value): (&'a str, FieldRef<'a>)| {
        let head = (MAX_KEY_BYTES - 2) / 2;
        let tail = (MAX_KEY_BYTES - 3) / 2;
        match (name.get(..head), name.get(name.len().saturating_sub(tail)..)) {
            (Some(head), Some(tail)) if name.len() > MAX_KEY_BYTES => {
                (name, value.with_path(format!("{}[{head}...{tail}]", map.path())))
            }
            _ => (name, value),
        }
    };
    map.entries().into_iter().map(shortened).collect()
}

fn device_node_selection(device: &FieldRef<'_>, per_device: bool, errors: &mut Errors) {
    if per_device {
        let set_fields = node_selection(device, "must not be empty", errors);
        let detail = "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
        match set_fields.len() {
            0 => errors.push(device.required(detail)),
            1 => {}
            _ => errors.push(device.invalid_as(format!("{{{}}}", set_fields.join(", ")), detail)),
        }
    } else if ["nodeName", "nodeSelector", "allNodes"]
        .iter()
        .any(|name| device.child(name).is_set())
    {
        let detail = "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is set to true in the ResourceSlice spec";
        errors.push(device.invalid_as(Value::Null, detail));
    }
}

fn attribute(attribute: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let count = ["bool", "int", "string", "version", "bools", "ints", "strings", "versions"]
        .iter()
        .filter(|name| attribute.child(name).is_set())
        .count();
    for (name, list) in [("string", "strings"), ("version", "versions")] {
        for value in std::iter::once(attribute.child(name)).chain(attribute.child(list).items()) {
            if name == "version" && value.is_set() && !is_version(value.text()) {
                let detail = "must be a string compatible with semver.org spec 2.0.0";
                errors.push(value.invalid(detail));
            }
            if value.text().len() > MAX_VALUE_BYTES {
                errors.push(value.too_long(MAX_VALUE_BYTES));
            }
        }
    }
    let detail = "exactly one value must be specified";
    match count {
        0 if !features.includes(changes::DECLARATIVE_ERRORS) => {
            errors.push(attribute.required(detail))
        }
        0 => errors.push(attribute.invalid_as("", detail)),
        1 => {}
        _ => {
            let formatted = go_format::text("resource.DeviceAttribute", attribute.value());
            errors.push(FieldError::invalid_raw(attribute.path(), &formatted, detail));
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

#[cfg(test)]
mod tests {
    use super::*;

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
