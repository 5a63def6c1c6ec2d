//! Resource quantities: rounding, and totals over the containers of a pod.

use std::collections::BTreeMap;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;

/// Rounds each quantity of a resource list up to milli-units.
pub(crate) fn round(owner: &mut Object, field: &str) {
    // Only a fraction, an exponent or a suffix below `m` can need rounding.
    let is_fine = |byte| matches!(byte, b'.' | b'e' | b'E' | b'n' | b'u');
    let may_change = |amount: &Value| amount.as_str().is_some_and(|text| text.bytes().any(is_fine));
    if !object::map(owner, field).is_some_and(|amounts| amounts.values().any(may_change)) {
        return;
    }
    let Some(Value::Object(amounts)) = owner.get_mut(field) else { return };
    for amount in amounts.values_mut() {
        let Some(Ok(quantity)) = amount.as_str().map(Quantity::parse) else { continue };
        let rounded = quantity.clone().in_thousandths();
        if rounded != quantity {
            *amount = rounded.to_string().into();
        }
    }
}

/// Applies [`round`] to several fields of the optional structure `owner`.
pub(crate) fn round_all(object: &mut Object, owner: &str, fields: &[&str]) {
    if let Some(Value::Object(owner)) = object.get_mut(owner) {
        fields.iter().for_each(|field| round(owner, field));
    }
}

type ResourceList = BTreeMap<String, Quantity>;

/// Parses a resource list, skipping invalid quantities.
pub(crate) fn read(amounts: Option<&Value>) -> ResourceList {
    let entries = amounts.and_then(Value::as_object).into_iter().flatten();
    let parse = |amount: &Value| Quantity::parse(amount.as_str()?).ok();
    entries.filter_map(|(name, amount)| Some((name.to_string(), parse(amount)?))).collect()
}

fn add(sums: &mut ResourceList, more: &ResourceList) {
    for (name, amount) in more {
        let sum = sums.get(name).map_or_else(|| amount.clone(), |own| own.plus(amount));
        sums.insert(name.clone(), sum);
    }
}

fn at_least(most: &mut ResourceList, other: &ResourceList) {
    for (name, amount) in other {
        if most.get(name).is_none_or(|own| own.compare(amount).is_lt()) {
            most.insert(name.clone(), amount.clone());
        }
    }
}

/// The peak of `kind` (`requests` or `limits`) over a pod's lifetime. Init containers run one at a
/// time, alongside the sidecars started before them.
pub(crate) fn of_containers(spec: &Object, kind: &str) -> ResourceList {
    let own = |container: &Value| read(container.get("resources").and_then(|all| all.get(kind)));
    let mut total = ResourceList::new();
    for container in object::list(spec, "containers") {
        add(&mut total, &own(container));
    }
    let mut sidecars = ResourceList::new();
    let mut init_peak = ResourceList::new();
    for container in object::list(spec, "initContainers") {
        let mut now = own(container);
        if container.get("restartPolicy").and_then(Value::as_str) == Some("Always") {
            add(&mut total, &now);
            add(&mut sidecars, &now);
            now.clone_from(&sidecars);
        } else {
            add(&mut now, &sidecars);
        }
        at_least(&mut init_peak, &now);
    }
    at_least(&mut total, &init_peak);
    total
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn pod_total_includes_init_containers_and_sidecars() {
        let one = |amount: &str, policy: Option<&str>| json!({"restartPolicy": policy, "resources": {"requests": {"cpu": amount}}});
        for (containers, init_peak, expected) in [
            (json!([one("1", None), one("500m", None)]), json!([]), "1500m"),
            (json!([one("1", None)]), json!([one("3", None), one("2", None)]), "3"),
            (json!([one("1", None)]), json!([one("1", Some("Always")), one("2", None)]), "3"),
        ] {
            let spec = into_object(json!({"containers": containers, "initContainers": init_peak}));
            assert_eq!(of_containers(&spec, "requests")["cpu"].to_string(), expected);
        }
    }
}
