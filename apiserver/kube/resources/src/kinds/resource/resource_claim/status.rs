//! Validation of a ResourceClaim's status: its allocation, its consumers and the state of its devices.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, names, object};

use crate::Features;
use crate::changes;
use crate::kinds::resource::validation::{
    MAX_CONFIGURATIONS, MAX_REQUESTS, binding, configuration, each, json_object, pool_name,
    request_names, request_reference, request_references, skipped_operations, unique_by,
    unique_items, validate_toleration,
};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{addresses, claims, common, conditions, selectors};

const MAX_CONSUMERS: usize = 256;
const MAX_CONDITIONS: usize = 8;
const MAX_ADDRESSES: usize = 16;

/// Validates an update of the status.
pub(crate) fn validate(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let [status, old_status] = [new, old].map(|claim| FieldRef::of(claim, "status"));
    let consumers = status.child("reservedFor");
    let allocation = status.child("allocation");
    each(
        &consumers,
        MAX_CONSUMERS,
        &mut errors,
        |consumer, errors| {
            for field in ["resource", "name", "uid"] {
                common::required(&consumer.child(field), errors);
            }
        },
        features,
    );
    unique_by(&consumers, "uid", MAX_CONSUMERS, &mut errors, features);
    devices(&status.child("devices"), &allocation, &mut errors, features);
    let known: HashSet<&Value> = object::list_at(old, &["status", "reservedFor"]).iter().collect();
    let has_new = consumers.items().iter().any(|consumer| !known.contains(consumer.value()));
    if !consumers.is_empty() && !allocation.is_set() {
        errors.push(consumers.forbidden("may not be specified when `allocated` is not set"));
    } else if has_new && object::is_being_deleted(new) {
        errors.push(consumers.forbidden(
            "new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set",
        ));
    }
    let previous = old_status.child("allocation");
    if allocation.is_set() && previous.is_set() {
        common::immutable_formatted(
            "?resource.AllocationResult",
            &allocation,
            &previous,
            &mut errors,
        );
    } else if allocation.is_set() {
        let requests = FieldRef::of(new, "spec").descend(&["devices", "requests"]);
        new_allocation(&allocation, &request_names(&requests), &mut errors, features);
    }
    errors
}

fn new_allocation(
    allocation: &FieldRef<'_>,
    requests: &HashSet<String>,
    errors: &mut Errors,
    features: &Features,
) {
    let devices = allocation.child("devices");
    each(
        &devices.child("results"),
        MAX_REQUESTS,
        errors,
        |result, errors| {
            request_reference(&result.child("request"), requests, errors);
            device_id(result, errors, features);
            binding(result, errors, features);
            if features.includes(changes::ALLOCATED_TOLERATIONS) {
                for toleration in result.child("tolerations").items() {
                    validate_toleration(&toleration, errors, features);
                }
            }
            skipped_operations(&result.child("skipNodeOperations"), errors);
        },
        features,
    );
    // Both the classes and the claim contribute configurations.
    each(
        &devices.child("config"),
        2 * MAX_CONFIGURATIONS,
        errors,
        |config, errors| {
            common::one_of(&config.child("source"), &["FromClaim", "FromClass"], errors);
            request_references(&config.child("requests"), requests, errors, features);
            configuration(config, errors, features);
        },
        features,
    );
    if allocation.child("nodeSelector").is_set() {
        selectors::node_selector(&allocation.child("nodeSelector"), errors);
    }
}

const ID_FIELDS: [&str; 4] = ["driver", "pool", "device", "shareID"];

fn id_of<'a>(device: &FieldRef<'a>) -> [&'a str; 4] {
    ID_FIELDS.map(|field| device.child(field).text())
}

fn device_id(device: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    claims::driver_name(&device.child("driver"), errors, features);
    pool_name(&device.child("pool"), errors);
    common::named(&device.child("device"), names::dns_label, errors);
    let share = device.child("shareID");
    if let Some(detail) = uid_error(share.text()).filter(|_| share.is_set()) {
        errors.push(share.invalid_text(detail));
    }
}

fn uid_error(text: &str) -> Option<String> {
    let is_uuid = text.bytes().enumerate().all(|(index, byte)| match index {
        8 | 13 | 18 | 23 => byte == b'-',
        _ => byte.is_ascii_hexdigit(),
    });
    match text.len() {
        36 if !is_uuid => Some("error validating uid: invalid UUID format".to_owned()),
        36 if !text.bytes().any(|byte| byte.is_ascii_uppercase()) => None,
        // The lengths of the other notations of a UUID.
        32 | 36 | 38 | 45 => Some("uid must be in RFC 4122 normalized form, `xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters".to_owned()),
        length => Some(format!("error validating uid: invalid UUID length: {length}")),
    }
}

fn devices(
    list: &FieldRef<'_>,
    allocation: &FieldRef<'_>,
    errors: &mut Errors,
    features: &Features,
) {
    let results = allocation.descend(&["devices", "results"]).items();
    let allocated: HashSet<[&str; 4]> = results.iter().map(id_of).collect();
    let mut seen = HashSet::new();
    for device in list.items() {
        let id = id_of(&device);
        let described = || go_format::text("resource.SharedDeviceID", device.value());
        device_id(&device, errors, features);
        if !allocated.contains(&id) {
            let detail = "must be an allocated device in the claim";
            errors.push(FieldError::invalid_raw(device.path(), &described(), detail));
        }
        let conditions = device.child("conditions");
        if conditions.len() > MAX_CONDITIONS {
            errors.push(conditions.too_many(MAX_CONDITIONS));
        }
        conditions::conditions(&conditions, errors, features);
        if device.child("data").is_set() {
            json_object(&device.child("data"), errors);
        }
        network_data(&device.child("networkData"), errors, features);
        if !seen.insert(id) {
            let suffix =
                if features.includes(changes::DECLARATIVE_ERRORS) { "" } else { ".deviceID" };
            let path = format!("{}{suffix}", device.path());
            errors.push(FieldError::duplicate_raw(path, &described(), ""));
        }
    }
}

fn network_data(data: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    for (field, limit) in [("interfaceName", 256), ("hardwareAddress", 128)] {
        if data.child(field).text().len() > limit {
            errors.push(data.child(field).too_long(limit));
        }
    }
    each(&data.child("ips"), MAX_ADDRESSES, errors, addresses::interface_address, features);
    unique_items(&data.child("ips"), MAX_ADDRESSES, errors, features);
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn allocations_and_device_statuses_are_checked() {
        let claim = |status: Value| {
            into_object(
                json!({"spec": {"devices": {"requests": [{"name": "r"}]}}, "status": status}),
            )
        };
        let allocation = |request: &str| {
            let result = json!({"request": request, "driver": "d", "pool": "p", "device": "a"});
            json!({"devices": {"results": [result]}})
        };
        let device = |name: &str, address: &str| json!([{"driver": "d", "pool": "p", "device": name, "networkData": {"ips": [address]}}]);
        for (status, expected) in [
            (
                json!({"allocation": allocation("r"), "devices": device("a", "192.0.2.7/24")}),
                &[][..],
            ),
            (
                json!({"allocation": allocation("x")}),
                &["status.allocation.devices.results[0].request"],
            ),
            (
                json!({"allocation": allocation("r"), "devices": device("b", "192.0.2.7")}),
                &["status.devices[0]", "status.devices[0].networkData.ips[0]"],
            ),
        ] {
            let errors = validate(&claim(status.clone()), &claim(json!({})), &Features::default());
            let fields: Vec<&str> = errors.iter().map(|error| error.field.as_str()).collect();
            assert_eq!(fields, expected, "{status}");
        }
    }
}
