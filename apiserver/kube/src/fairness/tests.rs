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
        assert_eq!(fairness.classify(&info, &user).1, expected, "{name}: {method} {path}");
    }
}
