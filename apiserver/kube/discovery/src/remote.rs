//! Adds the groups of aggregated API servers to discovery.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use mainstay_json::{Value, json};
use mainstay_kube_base::crd::definition::by_preference;
use mainstay_kube_base::remotes::{Remote, group_priority};

use super::{Discovery, Document};

impl Discovery {
    /// Adds the remote groups to the group lists. Their resource lists are served by the remote
    /// servers.
    pub fn with_remotes(self, remotes: &[Arc<Remote>]) -> Discovery {
        for group in sorted(remotes) {
            let name = group[0].group.as_str();
            self.add_group(name, &group);
            let item = json!({
                "metadata": {"name": name},
                "versions": group.iter().map(|remote| version(remote)).collect::<Vec<_>>(),
            });
            let path = "/apis";
            if let Some(document) = self.aggregated(path) {
                let document = inserted(&document, "items", name, priority(&group), item, |item| {
                    item["metadata"]["name"].as_str().unwrap_or("").to_owned()
                });
                self.aggregated.borrow_mut().insert(path, Rc::new(document));
            }
        }
        self
    }

    /// Adds a group to the legacy documents.
    fn add_group(&self, name: &str, group: &[&Remote]) {
        let version = |remote: &&Remote| {
            let group_version = format!("{name}/{}", remote.version);
            json!({"groupVersion": group_version, "version": remote.version})
        };
        let versions: Vec<Value> = group.iter().map(version).collect();
        let entry = json!({"name": name, "versions": versions, "preferredVersion": versions[0]});
        let Some(list) = self.document("/apis") else { return };
        let list = inserted(&list, "groups", name, priority(group), entry, |entry| {
            entry["name"].as_str().unwrap_or("").to_owned()
        });
        let groups: Value = serde_json::from_slice(&list.bytes).unwrap_or_default();
        let groups = groups["groups"].as_array().into_iter().flatten();
        if let Some(entry) = groups.into_iter().find(|entry| entry["name"] == name) {
            let mut document = entry.clone();
            document["kind"] = "APIGroup".into();
            document["apiVersion"] = "v1".into();
            let document = Rc::new(Document::json(&document));
            self.whole.borrow_mut().insert(format!("/apis/{name}"), document);
        }
        self.whole.borrow_mut().insert("/apis".to_owned(), Rc::new(list));
    }
}

/// By group, each with its preferred version first.
fn sorted(remotes: &[Arc<Remote>]) -> Vec<Vec<&Remote>> {
    let mut groups: BTreeMap<&str, Vec<&Remote>> = BTreeMap::new();
    for remote in remotes {
        groups.entry(&remote.group).or_default().push(remote);
    }
    for group in groups.values_mut() {
        group.sort_by(|left, right| {
            let by_priority = right.version_priority.cmp(&left.version_priority);
            by_priority.then_with(|| by_preference(&left.version, &right.version))
        });
    }
    groups.into_values().collect()
}

fn priority(group: &[&Remote]) -> i64 {
    group.iter().map(|remote| remote.group_priority).max().unwrap_or(0)
}

/// Inserts a group by priority, or adds its versions if the group exists. They replace local ones, as they
/// do in routing.
fn inserted(
    document: &Document,
    list: &str,
    name: &str,
    priority: i64,
    group: Value,
    name_of: impl Fn(&Value) -> String,
) -> Document {
    let mut whole: Value = serde_json::from_slice(&document.bytes).unwrap_or_default();
    if let Some(groups) = whole[list].as_array_mut() {
        if let Some(known) = groups.iter_mut().find(|known| name_of(known) == name) {
            let more = group["versions"].as_array().cloned().unwrap_or_default();
            let versions = known["versions"].as_array_mut();
            versions.into_iter().for_each(|versions| {
                for version in &more {
                    match versions.iter_mut().find(|one| one["version"] == version["version"]) {
                        Some(local) => *local = version.clone(),
                        None => versions.push(version.clone()),
                    }
                }
            });
        } else {
            let sorts_after = |known: &Value| {
                let known = name_of(known);
                (Reverse(group_priority(&known)), known.as_str()) > (Reverse(priority), name)
            };
            let position = groups.iter().position(sorts_after).unwrap_or(groups.len());
            groups.insert(position, group);
        }
    }
    Document::json(&whole)
}

/// A version in aggregated discovery, built from its server's resources.
fn version(remote: &Remote) -> Value {
    let is_current = remote.is_available && remote.described.is_some();
    let freshness = if is_current { "Current" } else { "Stale" };
    let mut version = json!({"version": remote.version, "freshness": freshness});
    let Some(described) = &remote.described else { return version };
    let mut resources: Vec<Value> = Vec::new();
    for row in &described.resources {
        if row["resource"].is_string() {
            resources.push(with_kinds(row.clone()));
            continue;
        }
        let name = row["name"].as_str().unwrap_or("");
        let kind = json!({
            "group": row["group"].as_str().unwrap_or(""),
            "version": row["version"].as_str().unwrap_or(""),
            "kind": row["kind"],
        });
        match name.split_once('/') {
            None => resources.push(resource(row, kind)),
            Some((owner, name)) => {
                let Some(owner) = resources.iter_mut().find(|one| one["resource"] == owner) else {
                    continue;
                };
                let sub = json!({"subresource": name, "responseKind": kind, "verbs": row["verbs"]});
                match owner["subresources"].as_array_mut() {
                    Some(subresources) => subresources.push(sub),
                    None => owner["subresources"] = json!([sub]),
                }
            }
        }
    }
    version["resources"] = resources.into();
    version
}

/// A resource from a server's own aggregated discovery. Old clients need a `responseKind` everywhere.
fn with_kinds(mut row: Value) -> Value {
    if row.is_object() && row["responseKind"].is_null() {
        row["responseKind"] = json!({"group": "", "version": "", "kind": ""});
    }
    if let Some(subresources) = row["subresources"].as_array() {
        let subresources = subresources.iter().filter(|one| one.is_object()).cloned();
        row["subresources"] = subresources.map(with_kinds).collect();
    }
    row
}

fn resource(row: &Value, kind: Value) -> Value {
    let mut resource = json!({
        "resource": row["name"],
        "responseKind": kind,
        "scope": if row["namespaced"] == true { "Namespaced" } else { "Cluster" },
        "singularResource": row["singularName"],
        "verbs": row["verbs"],
    });
    for name in ["shortNames", "categories"] {
        if row[name].is_array() {
            resource[name] = row[name].clone();
        }
    }
    resource
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::schema::Schema;

    use super::*;
    use mainstay_kube_base::remotes::Described;

    fn remote(group: &str, version: &str, priority: i64) -> Arc<Remote> {
        Arc::new(Remote {
            name: format!("{version}.{group}"),
            group: group.to_owned(),
            version: version.to_owned(),
            group_priority: priority,
            version_priority: 100,
            namespace: String::new(),
            service: String::new(),
            port: 443,
            tls: Arc::default(),
            is_available: true,
            described: Some(Arc::new(Described {
                resources: vec![
                    json!({"name": "things", "namespaced": true, "singularName": "thing",
                           "kind": "Thing", "verbs": ["get"], "shortNames": ["t"]}),
                    json!({"name": "things/status", "kind": "Thing", "verbs": ["get"]}),
                ],
                open_api: None,
            })),
        })
    }

    #[test]
    fn a_server_is_current_once_its_own_discovery_has_been_read() {
        let mut remote = Remote { described: None, ..Remote::clone(&remote("a.test", "v1", 1)) };
        assert_eq!(version(&remote), json!({"version": "v1", "freshness": "Stale"}));
        let resources = vec![json!({"resource": "things", "verbs": ["get"]})];
        remote.described = Some(Arc::new(Described { resources, open_api: None }));
        let kind = json!({"group": "", "version": "", "kind": ""});
        let things = json!({"resource": "things", "verbs": ["get"], "responseKind": kind});
        let expected = json!({"version": "v1", "freshness": "Current", "resources": [things]});
        assert_eq!(version(&remote), expected);
    }

    #[test]
    fn aggregated_groups_are_ordered_by_priority() {
        let remotes = [
            remote("a.test", "v1beta1", 100),
            remote("a.test", "v1", 100),
            remote("b.test", "v1", 17_790),
            remote("apps", "v9", 1),
        ];
        let discovery = Discovery::new(
            mainstay_machinery::release::Release::DEFAULT,
            Schema::builtin().resources(),
            "a:1",
        )
        .with_remotes(&remotes);
        let read =
            |document: &Document| -> Value { serde_json::from_slice(&document.bytes).unwrap() };
        let list = read(&discovery.document("/apis").unwrap());
        let names: Vec<&str> = list["groups"]
            .as_array()
            .unwrap()
            .iter()
            .map(|group| group["name"].as_str().unwrap())
            .collect();
        assert_eq!(names[..4], ["apiregistration.k8s.io", "apps", "b.test", "events.k8s.io"]);
        assert_eq!(names.last(), Some(&"a.test"));
        let group = read(&discovery.document("/apis/a.test").unwrap());
        assert_eq!(group["preferredVersion"]["version"], "v1");
        assert_eq!(group["versions"][1]["groupVersion"], "a.test/v1beta1");
        let apps = read(&discovery.document("/apis/apps").unwrap());
        assert_eq!(apps["versions"][1]["version"], "v9");
        assert_eq!(apps["preferredVersion"]["version"], "v1");

        let all = read(&discovery.aggregated("/apis").unwrap());
        let item = all["items"].as_array().unwrap().last().unwrap();
        let expected = json!({
            "resource": "things", "scope": "Namespaced", "singularResource": "thing",
            "responseKind": {"group": "", "version": "", "kind": "Thing"},
            "verbs": ["get"], "shortNames": ["t"],
            "subresources": [{
                "subresource": "status", "verbs": ["get"],
                "responseKind": {"group": "", "version": "", "kind": "Thing"},
            }],
        });
        assert_eq!(item["versions"][0]["resources"][0], expected);
    }
}
