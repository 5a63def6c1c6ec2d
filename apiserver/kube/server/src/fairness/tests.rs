use http::Method;
use mainstay_machinery::request::path;
use mainstay_resources::flow_control_defaults::{Named, levels, schemas};

use super::*;

fn configured<T: serde::de::DeserializeOwned>(defaults: &[Named]) -> Vec<Configured<T>> {
    let one = |(name, spec): &Named| {
        let spec = mainstay_json::from_value(spec.clone()).unwrap();
        Configured { name: name.to_string(), uid: String::new(), spec }
    };
    defaults.iter().map(one).collect()
}

#[test]
fn the_class_follows_the_priority_level_and_not_the_object() {
    const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    let fairness = Fairness::new(Shared::new(Default::default()));
    fairness.configure(configured(levels()), configured(schemas()));
    let lease = &*format!("{LEASES}/a");
    for (name, group, method, path, expected) in [
        ("system:node:a", "system:nodes", Method::PUT, lease, Class::Urgent),
        ("system:node:a", "system:nodes", Method::PATCH, "/api/v1/nodes/a/status", Class::Urgent),
        ("system:node:a", "system:nodes", Method::GET, "/api/v1/nodes", Class::Bulk),
        (
            "system:node:a",
            "system:nodes",
            Method::GET,
            "/api/v1/namespaces/a/pods/b",
            Class::Ordinary,
        ),
        ("system:kube-scheduler", "", Method::PUT, lease, Class::Urgent),
        ("tenant", "", Method::PUT, lease, Class::Ordinary),
        ("tenant", "", Method::DELETE, LEASES, Class::Bulk),
        ("admin", "system:masters", Method::PUT, lease, Class::Ordinary),
    ] {
        let groups = vec![group.to_owned(), "system:authenticated".to_owned()];
        let user = User { name: name.to_owned(), groups, ..User::default() };
        let info = path::parse(&method, path, false, None);
        assert_eq!(
            fairness.classify(&info, &Query::default(), &user).1,
            expected,
            "{name}: {method} {path}"
        );
    }
}

#[test]
fn what_a_new_pod_needs_is_not_bulk_work() {
    let fairness = Fairness::new(Shared::new(Default::default()));
    fairness.configure(configured(levels()), configured(schemas()));
    let kubelet = User { name: "system:node:a".to_owned(), ..User::default() };
    for (resource, name, query, expected) in [
        ("configmaps", Some("a"), "resourceVersion=0", Class::Ordinary),
        ("configmaps", Some("a"), "watch=true&sendInitialEvents=true", Class::Ordinary),
        (
            "pods",
            None,
            "watch=true&fieldSelector=spec.nodeName=a&resourceVersion=7",
            Class::Ordinary,
        ),
        ("configmaps", Some("a"), "watch=true&resourceVersion=7", Class::Bulk),
        ("configmaps", Some("a"), "resourceVersion=7", Class::Bulk),
        ("configmaps", None, "watch=true&sendInitialEvents=true", Class::Bulk),
        ("pods", None, "watch=true&fieldSelector=spec.nodeName=", Class::Bulk),
        ("pods", None, "fieldSelector=spec.nodeName=a", Class::Bulk),
    ] {
        let is_watch = query.starts_with("watch");
        let info = path::parse(&Method::GET, &format!("/api/v1/{resource}"), is_watch, name);
        let class = fairness.classify(&info, &Query::parse(query), &kubelet).1;
        assert_eq!(class, expected, "{resource} {name:?} {query}");
    }
}
