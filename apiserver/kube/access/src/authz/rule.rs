//! An RBAC policy rule.

use mainstay_json::{Value, json};
use mainstay_machinery::status::quoted;

use super::Attributes;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Rule {
    pub verbs: Vec<String>,
    pub groups: Vec<String>,
    pub resources: Vec<String>,
    pub names: Vec<String>,
    pub urls: Vec<String>,
}

pub(super) const ALL: &str = "*";

fn has(list: &[String], value: &str) -> bool {
    list.iter().any(|own| own == ALL || own == value)
}

impl Rule {
    /// The rules that allow everything.
    pub fn everything() -> Vec<Rule> {
        let all = || vec![ALL.to_owned()];
        let paths = Rule { verbs: all(), urls: all(), ..Rule::default() };
        let resources = Rule { verbs: all(), groups: all(), resources: all(), ..Rule::default() };
        vec![resources, paths]
    }

    pub fn read_all(rules: &[Value]) -> Vec<Rule> {
        rules.iter().map(Rule::read).collect()
    }

    /// A copy for the current request, which is stopped if its copies pass its limits.
    pub(super) fn for_request(&self) -> Rule {
        mainstay_request::step();
        self.clone()
    }

    fn read(rule: &Value) -> Rule {
        let texts = |name: &str| -> Vec<String> {
            let list = rule.get(name).and_then(Value::as_array).into_iter().flatten();
            list.filter_map(Value::as_str).map(str::to_owned).collect()
        };
        Rule {
            verbs: texts("verbs"),
            groups: texts("apiGroups"),
            resources: texts("resources"),
            names: texts("resourceNames"),
            urls: texts("nonResourceURLs"),
        }
    }

    pub fn to_value(&self) -> Value {
        mainstay_request::step();
        let mut rule = json!({});
        rule["verbs"] = self.verbs.iter().collect();
        for (name, list) in [
            ("apiGroups", &self.groups),
            ("resources", &self.resources),
            ("resourceNames", &self.names),
            ("nonResourceURLs", &self.urls),
        ] {
            if !list.is_empty() {
                rule[name] = list.iter().collect();
            }
        }
        rule
    }

    /// Whether the rule allows a request.
    pub fn allows(&self, attributes: &Attributes<'_>) -> bool {
        if !has(&self.verbs, attributes.verb) {
            return false;
        }
        if !attributes.path.is_empty() {
            return self.urls.iter().any(|url| url_matches(url, attributes.path));
        }
        has(&self.groups, attributes.group)
            && self.has_resource(attributes.resource, attributes.subresource)
            && (self.names.is_empty() || self.names.iter().any(|name| name == attributes.name))
    }

    /// Rules are compared with the joined name, so a review may name `pods/log` as its resource.
    fn has_resource(&self, resource: &str, subresource: &str) -> bool {
        self.resources.iter().any(|own| {
            let owner = match subresource {
                "" => return own == ALL || own == resource,
                part => own.strip_suffix(part).and_then(|rest| rest.strip_suffix('/')),
            };
            own == ALL || owner.is_some_and(|owner| owner == ALL || owner == resource)
        })
    }

    /// Splits the rule into rules with one verb, group and resource and at most one name, or with
    /// one verb and URL.
    pub fn parts(&self) -> Vec<Rule> {
        let mut parts = Vec::new();
        for verb in &self.verbs {
            let verbs = vec![verb.clone()];
            for url in &self.urls {
                let urls = vec![url.clone()];
                parts.push(Rule { verbs: verbs.clone(), urls, ..Rule::default() });
            }
            for group in &self.groups {
                for resource in &self.resources {
                    let names: Vec<Vec<String>> = if self.names.is_empty() {
                        vec![Vec::new()]
                    } else {
                        self.names.iter().map(|name| vec![name.clone()]).collect()
                    };
                    parts.extend(names.into_iter().map(|names| Rule {
                        verbs: verbs.clone(),
                        groups: vec![group.clone()],
                        resources: vec![resource.clone()],
                        names,
                        urls: Vec::new(),
                    }));
                }
            }
        }
        parts
    }

    /// Whether this rule allows everything that `part` allows.
    pub fn covers(&self, part: &Rule) -> bool {
        let all_of = |own: &[String], value: &[String]| value.iter().all(|one| has(own, one));
        let resources = part.resources.iter().all(|value| {
            let (resource, subresource) = value.split_once('/').unwrap_or((value, ""));
            has(&self.resources, value) || self.has_resource(resource, subresource)
        });
        let names = self.names.is_empty()
            || (!part.names.is_empty() && part.names.iter().all(|name| self.names.contains(name)));
        let urls = part.urls.iter().all(|url| self.urls.iter().any(|own| url_matches(own, url)));
        all_of(&self.verbs, &part.verbs)
            && all_of(&self.groups, &part.groups)
            && resources
            && names
            && urls
    }

    /// The rule as formatted in errors.
    pub fn describe(&self) -> String {
        let mut parts = Vec::new();
        for (name, list) in [
            ("APIGroups", &self.groups),
            ("Resources", &self.resources),
            ("NonResourceURLs", &self.urls),
            ("ResourceNames", &self.names),
            ("Verbs", &self.verbs),
        ] {
            if !list.is_empty() {
                let texts: Vec<String> = list.iter().map(|text| quoted(text)).collect();
                parts.push(format!("{name}:[{}]", texts.join(" ")));
            }
        }
        format!("{{{}}}", parts.join(", "))
    }
}

pub(super) fn url_matches(rule: &str, path: &str) -> bool {
    match rule.strip_suffix(ALL) {
        Some(start) => path.starts_with(start.trim_end_matches(ALL)),
        None => rule == path,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(value: Value) -> Rule {
        Rule::read(&value)
    }

    #[test]
    fn what_rules_allow() {
        let pods = json!({"verbs": ["get", "list"], "apiGroups": [""], "resources": ["pods"]});
        let scales = json!({"verbs": ["*"], "apiGroups": ["*"], "resources": ["*/scale"]});
        let named = json!({"verbs": ["get"], "apiGroups": [""], "resources": ["pods"], "resourceNames": ["a"]});
        let paths = json!({"verbs": ["get"], "nonResourceURLs": ["/apis/*"]});
        let logs = json!({"verbs": ["get"], "apiGroups": [""], "resources": ["pods/log"]});
        let base = Attributes { verb: "get", resource: "pods", ..Attributes::default() };
        for (value, attributes, expected) in [
            (&pods, base, true),
            (&pods, Attributes { verb: "watch", ..base }, false),
            (&pods, Attributes { subresource: "scale", ..base }, false),
            (&pods, Attributes { group: "apps", ..base }, false),
            (&scales, Attributes { subresource: "scale", ..base }, true),
            (&scales, base, false),
            (&scales, Attributes { resource: "pods/scale", ..base }, false),
            (&logs, Attributes { resource: "pods/log", ..base }, true),
            (&logs, Attributes { subresource: "log", ..base }, true),
            (&logs, Attributes { subresource: "og", ..base }, false),
            (&pods, Attributes { resource: "pods/log", ..base }, false),
            (&named, Attributes { name: "a", ..base }, true),
            (&named, base, false),
            (&paths, Attributes { path: "/apis/x", resource: "", ..base }, true),
            (&paths, Attributes { path: "/api", resource: "", ..base }, false),
        ] {
            assert_eq!(rule(value.clone()).allows(&attributes), expected, "{value} {attributes:?}");
        }
    }

    #[test]
    fn a_url_does_not_cover_the_wildcard_that_extends_it() {
        let urls = |url: &str| rule(json!({"verbs": ["get"], "nonResourceURLs": [url]}));
        assert!(!urls("/api").covers(&urls("/api*")));
        assert!(urls("/api*").covers(&urls("/api/*")));
        assert!(urls("*").covers(&urls("*")));
    }

    #[test]
    fn what_rules_cover() {
        let own =
            json!({"verbs": ["get", "list"], "apiGroups": [""], "resources": ["pods", "*/status"]});
        for (part, expected) in [
            (
                json!({"verbs": ["get"], "apiGroups": [""], "resources": ["pods"], "resourceNames": ["a"]}),
                true,
            ),
            (json!({"verbs": ["get"], "apiGroups": [""], "resources": ["nodes/status"]}), true),
            (json!({"verbs": ["*"], "apiGroups": [""], "resources": ["pods"]}), false),
            (json!({"verbs": ["get"], "apiGroups": ["*"], "resources": ["pods"]}), false),
        ] {
            assert_eq!(rule(own.clone()).covers(&rule(part.clone())), expected, "{part}");
        }
        let describe =
            "{APIGroups:[\"\"], Resources:[\"pods\" \"*/status\"], Verbs:[\"get\" \"list\"]}";
        assert_eq!(rule(own.clone()).describe(), describe);
        assert_eq!(rule(own).parts().len(), 4);
    }
}
