//! `limitedResources` of the plugin's configuration: resources and scopes that a namespace may use
//! only if one of its quotas covers them.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::{Resource, spelling};
use mainstay_resources::Features;

use super::scopes;
use super::usage::usage;

#[derive(Debug, Clone, Default)]
pub(crate) struct LimitedResources(Vec<Value>);

impl LimitedResources {
    pub(crate) fn read(document: &Object) -> Result<LimitedResources, String> {
        let limited = object::list(document, "limitedResources");
        for (index, one) in limited.iter().enumerate() {
            let group = one["apiGroup"].as_str().unwrap_or("");
            let checked = match one["resource"].as_str().unwrap_or("") {
                "" => Err("Required value".to_owned()),
                resource => spelling::check(&[group], resource),
            };
            checked.map_err(|reason| format!("limitedResources[{index}].resource: {reason}"))?;
        }
        Ok(LimitedResources(limited.to_vec()))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The error if the object uses something limited that none of the quotas covers.
    pub(super) fn uncovered(
        &self,
        quotas: &[Rc<Object>],
        resource: &Resource,
        object: &Object,
        features: &Features,
    ) -> Option<String> {
        let entries = self.0.iter().filter(|one| {
            one["apiGroup"].as_str().unwrap_or("") == resource.group
                && one["resource"] == resource.plural.as_str()
        });
        let patterns = items(entries, "matchContains").filter_map(Value::as_str);
        let patterns: Vec<&str> = patterns.collect();
        let is_covered = |name: &str| {
            let mut matching =
                quotas.iter().filter(|one| scopes::is_in_scope(one, resource, object, features));
            matching.any(|quota| object::at(quota, &["spec", "hard", name]).is_some())
        };
        let used = usage(resource, object, features)
            .into_iter()
            .filter(|(_, amount)| amount.is_positive());
        let names: Vec<String> = used
            .map(|(name, _)| name)
            .filter(|name| patterns.iter().any(|part| name.contains(part)) && !is_covered(name))
            .collect();
        if !names.is_empty() {
            return Some(format!("insufficient quota to consume: {}", names.join(",")));
        }

        let is_met = |requirement: &Value| scopes::matches(requirement, resource, object, features);
        let covered = quotas.iter().flat_map(|quota| scopes::requirements(quota));
        let covered: Vec<Value> = covered.filter(is_met).collect();
        let uncovered: Vec<String> = items(self.0.iter(), "matchScopes")
            .filter(|scope| is_met(scope))
            .filter(|scope| !covered.iter().any(|one| one["scopeName"] == scope["scopeName"]))
            .map(describe)
            .collect();
        (!uncovered.is_empty())
            .then(|| format!("insufficient quota to match these scopes: [{}]", uncovered.join(" ")))
    }
}

fn items<'a>(
    entries: impl Iterator<Item = &'a Value>,
    field: &'static str,
) -> impl Iterator<Item = &'a Value> {
    entries.flat_map(move |entry| entry[field].as_array().into_iter().flatten())
}

/// A requirement as kube-apiserver prints it: `{PriorityClass In [high]}`.
fn describe(scope: &Value) -> String {
    let text = |field: &str| scope[field].as_str().unwrap_or("");
    let values: Vec<&str> =
        items([scope].into_iter(), "values").filter_map(Value::as_str).collect();
    format!("{{{} {} [{}]}}", text("scopeName"), text("operator"), values.join(" "))
}
