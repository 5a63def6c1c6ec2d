//! The rules and selectors of a webhook or policy.

mod evaluate;

use std::sync::Arc;

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_resources::selector_matches;

/// The `rules` and selectors of a webhook, or the `matchConstraints` or `matchResources` of a
/// policy or binding.
#[derive(Debug, Clone, Default)]
pub struct Matching {
    /// Shared by the copies of all cores.
    rules: Arc<[Rule]>,
    /// `excludeResourceRules`.
    excluded: Arc<[Rule]>,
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
    pub(crate) fn of_webhook(hook: &Object) -> Matching {
        Matching {
            rules: Rule::read_all(hook, "rules"),
            equivalent: object::text(hook, "matchPolicy") != "Exact",
            namespaces: Selector::read(hook, "namespaceSelector"),
            objects: Selector::read(hook, "objectSelector"),
            ..Matching::default()
        }
    }

    /// Reads `matchConstraints` of a policy, or `matchResources` of a binding.
    pub(crate) fn of_policy(resources: Option<&Value>) -> Matching {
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
    fn read_all(object: &Object, field: &str) -> Arc<[Rule]> {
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
}
