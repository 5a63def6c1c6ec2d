//! LimitRanges.

use std::collections::HashSet;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::quantity::Quantity;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use crate::Features;
use crate::kind::{Create, Kind, Update};
use crate::quantities;
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, compute};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate: |object, _| validate(object),
    create: Create { prepare: prepare_create, ..Create::DEFAULT },
    update: Update { creates: true, ..Update::DEFAULT },
    ..Kind::new("", "limitranges")
};

/// A LimitRange without a name gets a unique one.
fn prepare_create(object: &mut Object, _: &Features) {
    let uid = object::uid(object).to_owned();
    object::default_text(object::metadata_mut(object), "name", &uid);
}

/// For containers, `default` defaults to `max`, and `defaultRequest` to `default` and then `min`.
fn defaults(object: &mut Object, _: &Features) {
    let spec = object::map_mut(object, "spec");
    let Some(Value::Array(limits)) = spec.get_mut("limits") else { return };
    for limit in limits.iter_mut().filter_map(Value::as_object_mut) {
        if object::text(limit, "type") != "Container" {
            continue;
        }
        for (from, to) in
            [("max", "default"), ("default", "defaultRequest"), ("min", "defaultRequest")]
        {
            let Some(quantities) = object::map(limit, from).cloned() else { continue };
            let target = object::map_mut(limit, to);
            for (name, quantity) in quantities {
                object::default(target, &name, quantity);
            }
        }
    }
    for limit in limits.iter_mut().filter_map(Value::as_object_mut) {
        for field in ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] {
            quantities::round(limit, field);
        }
    }
}

pub(crate) fn validate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let mut seen: HashSet<&str> = HashSet::new();
    for limit in FieldRef::of(object, "spec").child("limits").items() {
        let kind = limit.child("type");
        let before = errors.len();
        common::named(&kind, names::qualified_name, &mut errors);
        let standard = ["Pod", "Container", "PersistentVolumeClaim"].contains(&kind.text());
        if errors.len() == before && !kind.text().contains('/') && !standard {
            let detail = "must be a standard limit type or fully qualified";
            errors.push(kind.invalid_text(detail));
        }
        if !seen.insert(kind.text()) {
            errors.push(kind.duplicate_of(kind.text()));
        }
        one_limit(&limit, &mut errors);
    }
    errors
}

fn one_limit(limit: &FieldRef<'_>, errors: &mut Errors) {
    let kind = limit.child("type").text();
    let names = |field: &str, errors: &mut Errors| {
        for (name, amount) in limit.child(field).entries() {
            match kind {
                "Pod" | "Container" => compute::container_resource(name, &amount, errors),
                _ => {
                    compute::resource_name(name, &amount, errors);
                }
            }
        }
    };
    names("max", errors);
    names("min", errors);
    for field in ["default", "defaultRequest"] {
        if kind != "Pod" {
            names(field, errors);
        } else if !limit.child(field).is_empty() {
            let detail = "may not be specified when `type` is 'Pod'";
            errors.push(limit.child(field).forbidden(detail));
        }
    }
    let sizes = ["min", "max"].map(|field| limit.descend(&[field, "storage"]));
    if kind == "PersistentVolumeClaim" && sizes.iter().all(|size| !size.is_set()) {
        let detail =
            "either minimum or maximum storage value is required, but neither was provided";
        errors.push(limit.child("limits").required(detail));
    }
    names("maxLimitRequestRatio", errors);
    let mut keys: Vec<&str> = ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"]
        .iter()
        .flat_map(|field| limit.child(field).entries())
        .map(|(name, _)| name)
        .collect();
    keys.sort_unstable();
    keys.dedup();
    for key in keys {
        order_of_amounts(limit, key, kind, errors);
    }
}

fn order_of_amounts(limit: &FieldRef<'_>, key: &str, kind: &str, errors: &mut Errors) {
    let amount = |field: &str| common::quantity(&limit.descend(&[field, key]));
    let defaulted = |field: &str| if kind == "Pod" { None } else { amount(field) };
    let least = amount("min");
    let most = amount("max");
    let default_limit = defaulted("default");
    let request = defaulted("defaultRequest");
    let mut check = |field: &str,
                     small: &Option<Quantity>,
                     large: &Option<Quantity>,
                     formatted: &Option<Quantity>,
                     words: (&str, &str)| {
        if let (Some(small), Some(large), Some(formatted)) = (small, large, formatted)
            && small.compare(large).is_gt()
        {
            let detail =
                format!("{} value {small} is greater than {} value {large}", words.0, words.1);
            let field = format!("{}.{field}[{key}]", limit.path());
            errors.push(FieldError::invalid(field, formatted.to_string(), detail));
        }
    };
    check("min", &least, &most, &least, ("min", "max"));
    check("defaultRequest", &least, &request, &request, ("min", "default request"));
    check("defaultRequest", &request, &most, &request, ("default request", "max"));
    check(
        "defaultRequest",
        &request,
        &default_limit,
        &request,
        ("default request", "default limit"),
    );
    check("default", &least, &default_limit, &least, ("min", "default"));
    check("default", &default_limit, &most, &most, ("default", "max"));
    if let (Some(limit_value), Some(request)) = (&default_limit, &request)
        && !compute::may_be_overcommitted(key)
        && limit_value.compare(request).is_ne()
    {
        let field = format!("{}.defaultRequest[{key}]", limit.path());
        let detail = format!(
            "default value {limit_value} must equal to defaultRequest value {request} in {key}"
        );
        errors.push(FieldError::invalid(field, request.to_string(), detail));
    }
    let one = Quantity::parse("1").expect("one is a quantity");
    if let Some(ratio) = amount("maxLimitRequestRatio")
        && ratio.compare(&one).is_lt()
    {
        let field = format!("{}.maxLimitRequestRatio[{key}]", limit.path());
        let detail = format!("ratio {ratio} is less than 1");
        errors.push(FieldError::invalid(field, ratio.to_string(), detail));
    }
    if let (Some(ratio), Some(least), Some(most)) = (amount("maxLimitRequestRatio"), &least, &most)
    {
        let possible = most.to_f64() / least.to_f64();
        if ratio.to_f64() > possible {
            let field = format!("{}.maxLimitRequestRatio[{key}]", limit.path());
            let detail = format!("ratio {ratio} is greater than max/min = {possible:.6}");
            errors.push(FieldError::invalid(field, ratio.to_string(), detail));
        }
    }
}
