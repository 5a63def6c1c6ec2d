//! Classifies requests into flows.

use crate::config::{Distinguisher, FlowSchemaSpec, PathRule, ResourceRule, Rule, Subject};
use crate::fingerprint;

const ALL: &str = "*";

/// The attributes of a request that classification uses.
#[derive(Debug, Clone, Copy)]
pub struct RequestAttributes<'a> {
    pub user: &'a str,
    pub groups: &'a [String],
    pub verb: &'a str,
    pub about: RequestTarget<'a>,
}

#[derive(Debug, Clone, Copy)]
pub enum RequestTarget<'a> {
    Resource {
        group: &'a str,
        resource: &'a str,
        subresource: &'a str,
        /// Empty for a cluster-scoped request.
        namespace: &'a str,
    },
    Path(&'a str),
}

impl RequestAttributes<'_> {
    /// Whether a FlowSchema matches this request.
    pub fn matches(&self, schema: &FlowSchemaSpec) -> bool {
        schema.rules.iter().any(|rule| self.matches_rule(rule))
    }

    fn matches_rule(&self, rule: &Rule) -> bool {
        rule.subjects.iter().any(|subject| self.is_of(subject))
            && match self.about {
                RequestTarget::Resource { .. } => {
                    rule.resource_rules.iter().any(|one| self.matches_resource(one))
                }
                RequestTarget::Path(path) => {
                    rule.non_resource_rules.iter().any(|one| self.matches_path(one, path))
                }
            }
    }

    fn is_of(&self, subject: &Subject) -> bool {
        match subject {
            Subject::User { user } => user.name == ALL || user.name == self.user,
            Subject::Group { group } => group.name == ALL || self.groups.contains(&group.name),
            Subject::ServiceAccount { account } => {
                let rest = self.user.strip_prefix("system:serviceaccount:");
                let rest = rest.and_then(|rest| rest.strip_prefix(account.namespace.as_str()));
                let name = rest.and_then(|rest| rest.strip_prefix(':'));
                name.is_some_and(|name| account.name == ALL || account.name == name)
            }
        }
    }

    fn matches_resource(&self, rule: &ResourceRule) -> bool {
        let RequestTarget::Resource { group, resource, subresource, namespace } = self.about else {
            return false;
        };
        has(&rule.verbs, self.verb)
            && has_resource(&rule.resources, resource, subresource)
            && has(&rule.api_groups, group)
            && match namespace {
                "" => rule.cluster_scope,
                namespace => has(&rule.namespaces, namespace),
            }
    }

    fn matches_path(&self, rule: &PathRule, path: &str) -> bool {
        has(&rule.verbs, self.verb)
            && rule
                .paths
                .iter()
                .any(|pattern| pattern == ALL || pattern == path || is_below(pattern, path))
    }

    /// The value that distinguishes this request's flow within its schema.
    pub fn distinguisher(&self, schema: &FlowSchemaSpec) -> &str {
        match (schema.distinguisher_method.map(|method| method.kind), self.about) {
            (Some(Distinguisher::ByUser), _) => self.user,
            (Some(Distinguisher::ByNamespace), RequestTarget::Resource { namespace, .. }) => {
                namespace
            }
            _ => "",
        }
    }
}

/// `*` is a wildcard only as the sole item.
fn has(list: &[String], pattern: &str) -> bool {
    matches!(list, [one] if one == ALL) || list.iter().any(|one| one == pattern)
}

fn has_resource(list: &[String], resource: &str, subresource: &str) -> bool {
    if subresource.is_empty() {
        return has(list, resource);
    }
    let is_it = |one: &String| one.split_once('/') == Some((resource, subresource));
    matches!(list, [one] if one == ALL) || list.iter().any(is_it)
}

/// Whether `path` is below a rule's path, which may end in `*`.
fn is_below(pattern: &str, path: &str) -> bool {
    let folder = pattern.strip_suffix('*').unwrap_or(pattern);
    let folder = folder.strip_suffix('/').unwrap_or(folder);
    path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'))
}

/// The hash that selects a flow's queues.
pub fn flow_hash(schema: &str, distinguisher: &str) -> u64 {
    fingerprint::of([schema, distinguisher])
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn schema(rule: Value) -> FlowSchemaSpec {
        serde_json::from_value(json!({"rules": [rule]})).unwrap()
    }

    #[test]
    fn subjects() {
        let groups = ["g".to_owned()];
        for (subject, user, expected) in [
            (json!({"kind": "User", "user": {"name": "*"}}), "a", true),
            (json!({"kind": "User", "user": {"name": "a"}}), "a", true),
            (json!({"kind": "User", "user": {"name": "b"}}), "a", false),
            (json!({"kind": "Group", "group": {"name": "g"}}), "a", true),
            (json!({"kind": "Group", "group": {"name": "h"}}), "a", false),
            (account("n", "*"), "system:serviceaccount:n:s", true),
            (account("n", "s"), "system:serviceaccount:n:s", true),
            (account("n", "t"), "system:serviceaccount:n:s", false),
            (account("n", "*"), "system:serviceaccount:nn:s", false),
        ] {
            let path_rule = json!([{"verbs": ["*"], "nonResourceURLs": ["*"]}]);
            let schema =
                schema(json!({"subjects": [subject.clone()], "nonResourceRules": path_rule}));
            let request = RequestAttributes {
                user,
                groups: &groups,
                verb: "get",
                about: RequestTarget::Path("/x"),
            };
            assert_eq!(request.matches(&schema), expected, "{subject} {user}");
        }
    }

    fn account(namespace: &str, name: &str) -> Value {
        json!({"kind": "ServiceAccount", "serviceAccount": {"namespace": namespace, "name": name}})
    }

    #[test]
    fn resources() {
        let any_user = json!([{"kind": "User", "user": {"name": "*"}}]);
        for (rule, about, expected) in [
            (json!(["*", "*", "*", true, ["*"]]), ("", "pods", "", "n"), true),
            (json!(["*", "*", "*", true, ["*"]]), ("", "nodes", "", ""), true),
            (json!(["*", "*", "*", false, ["*"]]), ("", "nodes", "", ""), false),
            (json!(["get", "", "nodes/status", true, ["*"]]), ("", "nodes", "status", ""), true),
            (json!(["get", "", "nodes", true, ["*"]]), ("", "nodes", "status", ""), false),
            (json!(["get", "", "nodes/status", true, ["*"]]), ("", "nodes", "", ""), false),
            (json!(["list", "", "pods", true, ["*"]]), ("", "pods", "", "n"), false),
            (json!(["get", "apps", "pods", true, ["*"]]), ("", "pods", "", "n"), false),
            (json!(["get", "", "pods", true, ["m"]]), ("", "pods", "", "n"), false),
        ] {
            let schema = schema(json!({"subjects": any_user, "resourceRules": [{
                "verbs": [rule[0]], "apiGroups": [rule[1]], "resources": [rule[2]],
                "clusterScope": rule[3], "namespaces": rule[4],
            }]}));
            let (group, resource, subresource, namespace) = about;
            let about = RequestTarget::Resource { group, resource, subresource, namespace };
            let request = RequestAttributes { user: "a", groups: &[], verb: "get", about };
            assert_eq!(request.matches(&schema), expected, "{rule} {about:?}");
        }
    }

    #[test]
    fn paths() {
        for (pattern, path, expected) in [
            ("*", "/any", true),
            ("/healthz", "/healthz", true),
            ("/healthz", "/healthz/ping", true),
            ("/healthz", "/healthzz", false),
            ("/healthz/*", "/healthz/ping", true),
            ("/healthz/*", "/healthz", false),
        ] {
            let found = pattern == ALL || pattern == path || is_below(pattern, path);
            assert_eq!(found, expected, "{pattern} {path}");
        }
    }
}
