//! The default roles and bindings.
//!
//! In `roles.txt`, a paragraph begins with `role NAME` or `role NAMESPACE/NAME`, and may go on with `aggregate-to=X`,
//! which is a label, and `aggregates=X`. An indented line is a rule: its verbs, then `groups=` (`core` for the core
//! group), `resources=` and `names=`, or `urls=`. `to SUBJECT...` binds the role under its own name, and
//! `as NAME to SUBJECT...` under another. A line that ends with `in=1.35-1.36` holds only in those releases, and
//! one that ends with `if=GATE` only while that gate is on.

use mainstay_json::{Value, json};
use mainstay_machinery::gates::{Feature, Gates};
use mainstay_machinery::release::Releases;

use super::rule::Rule;
use super::sync::GROUP;

const ROLES: &str = include_str!("roles.txt");

/// The objects of a server with these gates, with roles before their bindings.
pub fn objects(gates: &Gates) -> Vec<Value> {
    let mut roles: Vec<Value> = Vec::new();
    let mut bindings = Vec::new();
    // A paragraph is a role with its rules and bindings.
    let paragraphs = ROLES.split("\n\n").skip(1).filter(|text| {
        text.lines()
            .find(|line| line.starts_with("role "))
            .is_none_or(|line| without_condition(line, gates).is_some())
    });
    let lines = paragraphs.flat_map(str::lines);
    for line in lines.filter_map(|line| without_condition(line, gates)) {
        if let Some(rule) = line.strip_prefix(' ') {
            let role = roles.last_mut().expect("a rule stands below its role");
            if let Some(rules) = role["rules"].as_array_mut() {
                rules.push(read_rule(rule).to_value());
            }
        } else if let Some(role) = line.strip_prefix("role ") {
            roles.push(read_role(role));
        } else if let Some((name, subjects)) = line.split_once("to ") {
            let role = roles.last().expect("subjects stand below their role");
            let name = name.strip_prefix("as ").map(str::trim);
            bindings.push(binding(role, name, subjects));
        }
    }
    roles.extend(bindings);
    roles
}

/// A line without its `in=` or `if=`, unless that condition does not hold.
fn without_condition<'a>(line: &'a str, gates: &Gates) -> Option<&'a str> {
    if let Some((line, releases)) = line.split_once(" in=") {
        let releases: Releases = releases.parse().expect("the conditions are tested");
        return releases.contains(gates.release()).then_some(line);
    }
    let Some((line, gate)) = line.split_once(" if=") else { return Some(line) };
    gates.has(Feature::named(gate).expect("the conditions are tested")).then_some(line)
}

/// `qualified_name` is `name` or `namespace/name`.
fn metadata(qualified_name: &str) -> Value {
    let (namespace, name) = qualified_name.split_once('/').unwrap_or(("", qualified_name));
    let mut metadata = json!({
        "name": name,
        "annotations": {"rbac.authorization.kubernetes.io/autoupdate": "true"},
        "labels": {"kubernetes.io/bootstrapping": "rbac-defaults"},
    });
    if !namespace.is_empty() {
        metadata["namespace"] = namespace.into();
    }
    metadata
}

fn read_role(line: &str) -> Value {
    let mut words = line.split(' ');
    let qualified_name = words.next().unwrap_or("");
    let kind = if qualified_name.contains('/') { "Role" } else { "ClusterRole" };
    let mut role = json!({"apiVersion": format!("{GROUP}/v1"), "kind": kind, "rules": []});
    role["metadata"] = metadata(qualified_name);
    let label = |name: &str| format!("{GROUP}/aggregate-to-{name}");
    for word in words {
        match word.split_once('=') {
            Some(("aggregate-to", name)) => {
                role["metadata"]["labels"][label(name)] = "true".into();
            }
            Some(("aggregates", name)) => {
                role["rules"] = Value::Null;
                role["aggregationRule"] =
                    json!({"clusterRoleSelectors": [{"matchLabels": {label(name): "true"}}]});
            }
            _ => unreachable!("the words of roles are tested"),
        }
    }
    role
}

fn read_rule(line: &str) -> Rule {
    let mut words = line.split(' ');
    let list = |text: &str| -> Vec<String> { text.split(',').map(str::to_owned).collect() };
    let mut rule = Rule { verbs: list(words.next().unwrap_or("")), ..Rule::default() };
    for word in words {
        match word.split_once('=') {
            Some(("groups", names)) => {
                let core = |name: String| if name == "core" { String::new() } else { name };
                rule.groups = list(names).into_iter().map(core).collect();
            }
            Some(("resources", names)) => rule.resources = list(names),
            Some(("names", names)) => rule.names = list(names),
            Some(("urls", names)) => rule.urls = list(names),
            _ => unreachable!("the words of rules are tested"),
        }
    }
    rule
}

/// A binding for a role, named after it by default.
fn binding(role: &Value, name: Option<&str>, subjects: &str) -> Value {
    let subjects: Vec<Value> = subjects
        .split(' ')
        .filter_map(|subject| subject.split_once(':'))
        .map(|(kind, name)| match name.split_once('/').filter(|_| kind == "ServiceAccount") {
            Some((namespace, name)) => json!({"kind": kind, "namespace": namespace, "name": name}),
            None => json!({"kind": kind, "apiGroup": GROUP, "name": name}),
        })
        .collect();
    let kind = role["kind"].as_str().unwrap_or("");
    let mut metadata = role["metadata"].clone();
    metadata["labels"] = json!({"kubernetes.io/bootstrapping": "rbac-defaults"});
    if let Some(name) = name {
        metadata["name"] = name.into();
    }
    let mut binding = json!({
        "apiVersion": format!("{GROUP}/v1"), "kind": format!("{kind}Binding"),
        "roleRef": {"apiGroup": GROUP, "kind": kind, "name": role["metadata"]["name"]},
    });
    binding["metadata"] = metadata;
    if !subjects.is_empty() {
        binding["subjects"] = subjects.into();
    }
    binding
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_follow_the_release() {
        let counts = mainstay_machinery::release::Release::all().map(|release| {
            let objects = objects(&Gates::of(release));
            objects.iter().filter(|object| object["kind"] == "ClusterRole").count()
        });
        assert_eq!(counts.collect::<Vec<_>>(), [68, 68, 69, 73, 73]);
    }

    #[test]
    fn the_migrator_cannot_create() {
        let name = "system:controller:storage-version-migrator-controller";
        let objects = objects(&Gates::default());
        let role = objects.iter().find(|object| object["metadata"]["name"] == name).unwrap();
        let rules = role["rules"].as_array().unwrap().iter();
        let of_all: Vec<_> = rules.filter(|rule| rule["resources"][0] == "*").collect();
        assert_eq!(
            of_all.iter().map(|rule| &rule["verbs"]).collect::<Vec<_>>(),
            [&json!(["list", "patch"])]
        );
    }

    #[test]
    fn the_text_is_as_described() {
        let objects = objects(&Gates::default());
        let count = |kind: &str| objects.iter().filter(|object| object["kind"] == kind).count();
        assert_eq!(count("ClusterRole"), 73);
        assert_eq!(count("Role"), 7);
        assert_eq!(count("RoleBinding"), 7);
        let find = |kind: &str, name: &str| {
            let is_it = |o: &&Value| o["kind"] == kind && o["metadata"]["name"] == name;
            objects.iter().find(is_it).expect("is there").clone()
        };
        assert_eq!(find("ClusterRole", "cluster-admin")["rules"][0]["verbs"], json!(["*"]));
        assert!(find("ClusterRole", "view")["rules"].is_null());
        let label = "rbac.authorization.k8s.io/aggregate-to-admin";
        assert_eq!(find("ClusterRole", "edit")["metadata"]["labels"][label], "true");
        let everybody = find("ClusterRoleBinding", "system:public-info-viewer");
        assert_eq!(everybody["subjects"].as_array().map(Vec::len), Some(2));
        let account = find("ClusterRoleBinding", "system:controller:job-controller");
        assert_eq!(account["subjects"][0]["namespace"], "kube-system");
        assert!(find("ClusterRoleBinding", "system:node").get("subjects").is_none());
        let reader = find("RoleBinding", "system::extension-apiserver-authentication-reader");
        assert_eq!(reader["metadata"]["namespace"], "kube-system");
        assert_eq!(reader["roleRef"]["name"], "extension-apiserver-authentication-reader");
        assert_eq!(reader["subjects"][0]["name"], "system:kube-controller-manager");
        for (binding, role) in [("ClusterRoleBinding", "ClusterRole"), ("RoleBinding", "Role")] {
            for binding in objects.iter().filter(|object| object["kind"] == binding) {
                find(role, binding["roleRef"]["name"].as_str().unwrap_or(""));
            }
        }
    }
}
