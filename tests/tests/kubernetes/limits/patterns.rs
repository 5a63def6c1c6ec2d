//! Patterns take little memory, and only Kubernetes' cost limits how many an expression may use.

use mainstay_tests::wait::wait_for;
use serde_json::{Map, json};

use super::{MAPS, metric};
use crate::support::Server;

const CACHED: &str = r#"mainstay_cache_bytes{cache="patterns"}"#;

#[test]
fn patterns_are_compiled_once_and_only_to_match() {
    const POLICY: &str = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let patterns = Vec::from_iter((0..20).map(|number| format!(r"^key{number}_\pL{{1,1000}}$")));
    let expression =
        format!("object.data.all(k, !{patterns:?}.exists(p, object.data[k].matches(p)))");
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]});
    let validation = json!({"expression": expression, "message": "has a key"});
    let policy =
        json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]});
    let binding = json!({"policyName": "a", "validationActions": ["Deny"]});
    for (suffix, spec) in [("ies", policy), ("ybindings", binding)] {
        client.create(
            &format!("{POLICY}{suffix}"),
            &json!({"metadata": {"name": "a"}, "spec": spec}),
        );
    }
    let with_values = |value: &str| {
        let data: Map<_, _> = (0..15).map(|number| (format!("k{number}"), value.into())).collect();
        json!({"metadata": {"generateName": "a"}, "data": data})
    };
    let refusal = wait_for("the policy applies", || {
        Some(client.post(MAPS, &with_values("key19_é"))).filter(|response| response.status != 201)
    });
    assert!(refusal.message().contains("has a key"), "{}", refusal.message());
    let cached = metric(&server, CACHED);
    assert!(0.0 < cached && cached < 1e6, "{cached}");
    client.create(MAPS, &with_values("harmless"));

    let terms = Vec::from_iter((700..1000).map(|count| format!(r"'a'.matches(r'\pL{{{count}}}')")));
    let exactly =
        json!({"deviceClassName": "a", "selectors": [{"cel": {"expression": terms.join("||")}}]});
    let claim = json!({"metadata": {"name": "a"}, "spec": {"devices": {"requests": [{"name": "a", "exactly": exactly}]}}});
    client.create("/apis/resource.k8s.io/v1/namespaces/default/resourceclaims", &claim);
    assert_eq!(metric(&server, CACHED), cached);
}
