//! Matches requests against the rules and selectors of a webhook or policy.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::ApiError;
use mainstay_resources::selector_matches;

use super::attributes::{Attributes, Objects};
use crate::registry::catalog::Entry;

/// The `rules` and selectors of a webhook, or the `matchConstraints` or `matchResources` of a
/// policy or binding.
#[derive(Debug, Clone, Default)]
pub struct Matching {
    rules: Vec<Rule>,
    /// `excludeResourceRules`.
    excluded: Vec<Rule>,
    /// There are no rules, which matches every request.
    everything: bool,
    /// `matchPolicy: Equivalent`: a rule for one version of a resource also matches the others.
    equivalent: bool,
    namespaces: Selector,
    objects: Selector,
}

/// A `RuleWithOperations`.
#[derive(Debug, Clone)]
struct Rule {
    operations: Vec<String>,
    groups: Vec<String>,
    versions: Vec<String>,
    /// Resource and subresource; the subresource is empty for the resource itself.
    resources: Vec<(String, String)>,
    scope: Scope,
    /// `resourceNames`; empty matches any name.
    names: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    Cluster,
    Namespaced,
}

/// A label selector; empty selects everything.
#[derive(Debug, Clone, Default)]
struct Selector(Object);

impl Matching {
    /// Reads a webhook.
    pub fn of_webhook(hook: &Object) -> Matching {
        Matching {
            rules: Rule::read_all(hook, "rules"),
            equivalent: object::text(hook, "matchPolicy") != "Exact",
            namespaces: Selector::read(hook, "namespaceSelector"),
            objects: Selector::read(hook, "objectSelector"),
            ..Matching::default()
        }
    }

    /// Reads `matchConstraints` of a policy, or `matchResources` of a binding.
    pub fn of_policy(resources: Option<&Value>) -> Matching {
        let empty = Object::new();
        let resources = resources.and_then(Value::as_object).unwrap_or(&empty);
        let rules = Rule::read_all(resources, "resourceRules");
        Matching {
            everything: rules.is_empty(),
            rules,
            excluded: Rule::read_all(resources, "excludeResourceRules"),
            equivalent: object::text(resources, "matchPolicy") == "Equivalent",
            namespaces: Selector::read(resources, "namespaceSelector"),
            objects: Selector::read(resources, "objectSelector"),
        }
    }

    /// The version of the resource that the rules match; `None` if no rule matches. Most requests
    /// go no further than this check.
    pub fn entry(&self, request: &Attributes<'_>) -> Option<Rc<Entry>> {
        if self.find(&self.excluded, request).is_some() {
            return None;
        }
        match self.everything {
            true => Some(request.target.entry.clone()),
            false => self.find(&self.rules, request),
        }
    }

    fn find(&self, rules: &[Rule], request: &Attributes<'_>) -> Option<Rc<Entry>> {
        if rules.is_empty() {
            return None;
        }
        let own = &request.target.entry;
        if rules.iter().any(|rule| rule.matches(request, &own.resource)) {
            return Some(own.clone());
        }
        if !self.equivalent {
            return None;
        }
        let others = request.equivalents();
        rules.iter().find_map(|rule| {
            others.iter().find(|entry| rule.matches(request, &entry.resource)).cloned()
        })
    }

    /// Whether the namespace and object selectors match the request.
    pub async fn selects(
        &self,
        request: &Attributes<'_>,
        objects: Objects<'_>,
    ) -> Result<bool, ApiError> {
        let selected = |object: Option<&Object>| {
            object.is_some_and(|object| self.objects.matches(object::labels(object)))
        };
        if !self.objects.is_empty() && !selected(objects.new) && !selected(objects.old) {
            return Ok(false);
        }
        if self.namespaces.is_empty() {
            return Ok(true);
        }
        let labels = request.namespace_labels(objects).await?;
        Ok(labels.is_none_or(|labels| self.namespaces.matches(Some(&labels))))
    }
}

impl Selector {
    fn read(object: &Object, field: &str) -> Selector {
        Selector(object::map(object, field).cloned().unwrap_or_default())
    }

    fn is_empty(&self) -> bool {
        let mut parts = ["matchLabels", "matchExpressions"].into_iter();
        parts.all(|part| object::same(self.0.get(part), None))
    }

    fn matches(&self, labels: Option<&Object>) -> bool {
        let empty = Object::new();
        self.is_empty() || selector_matches(&self.0, labels.unwrap_or(&empty))
    }
}

impl Rule {
    fn read_all(object: &Object, field: &str) -> Vec<Rule> {
        object::list(object, field).iter().filter_map(Value::as_object).map(Rule::read).collect()
    }

    fn read(rule: &Object) -> Rule {
        let texts = |field: &str| -> Vec<String> {
            let list = object::list(rule, field).iter();
            list.filter_map(Value::as_str).map(str::to_owned).collect()
        };
        let parts = |text: String| {
            let (resource, part) = text.split_once('/').unwrap_or((&text, ""));
            (resource.to_owned(), part.to_owned())
        };
        Rule {
            operations: texts("operations"),
            groups: texts("apiGroups"),
            versions: texts("apiVersions"),
            resources: texts("resources").into_iter().map(parts).collect(),
            scope: match object::text(rule, "scope") {
                "Cluster" => Scope::Cluster,
                "Namespaced" => Scope::Namespaced,
                _ => Scope::All,
            },
            names: texts("resourceNames"),
        }
    }

    fn matches(&self, request: &Attributes<'_>, row: &Resource) -> bool {
        let has = |list: &[String], own: &str| list.iter().any(|one| one == "*" || one == own);
        let part = request.target.subresource.as_str();
        let in_namespace = !request.is_of_namespace() && !request.target.namespace.is_empty();
        has(&self.groups, &row.group)
            && self.resources.iter().any(|(resource, own_part)| {
                (resource == "*" || *resource == row.plural)
                    && (own_part == "*" || own_part == part)
            })
            && has(&self.versions, &row.version)
            && has(&self.operations, request.operation.name())
            && match self.scope {
                Scope::All => true,
                Scope::Cluster => !in_namespace,
                Scope::Namespaced => in_namespace,
            }
            && (self.names.is_empty() || self.names.contains(&request.name))
    }
}
