//! Harmful user-supplied targets and expressions: addresses that only the server can reach, and
//! expressions with unbounded cost. Misbehaving webhooks are tested in `kubernetes/admission/webhooks.rs`.

use std::net::TcpListener;
use std::time::Duration;

use mainstay_tests::cpu_time::Reading;
use mainstay_tests::kube::TestServer;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

const CORE: &str = "/api/v1/namespaces/default";
/// Far longer than a rejection takes, and far shorter than an unbounded evaluation.
const REJECTION_CPU_TIME: Duration = Duration::from_secs(20);

/// A user who can write a pod's status controls the target of `proxy`.
#[test]
fn proxies_lead_to_nothing_that_only_the_server_reaches() {
    let api = TestServer::open(&[]);
    let secret = TcpListener::bind("127.0.0.1:0").expect("a free port");
    secret.set_nonblocking(true).expect("a socket");
    let port = secret.local_addr().expect("an address").port();
    // Both lead to that listener. The unit test of `proxy::locate` has the other refused addresses.
    for (number, address) in ["127.0.0.1", "::ffff:127.0.0.1"].into_iter().enumerate() {
        let name = format!("p{number}");
        let spec = json!({"nodeName": "n", "containers": [{"name": "c", "image": "i"}]});
        let pod = json!({"metadata": {"name": name}, "spec": spec});
        let mut pod = api.create(&format!("{CORE}/pods"), pod);
        pod["status"] = json!({"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]});
        let path = format!("{CORE}/pods/{name}");
        let written = api.ask(api.admin(), "PUT", &format!("{path}/status"), &pod.to_string());
        // Validation already rejects some of these as pod IPs.
        if written.code != 200 {
            assert_eq!(written.code, 422, "{address}: {}", written.text);
            continue;
        }
        for scheme in ["", "https:"] {
            let path = format!("{CORE}/pods/{scheme}{name}:{port}/proxy/");
            let refused = api.get(api.admin(), &path);
            assert_eq!(refused.code, 400, "{address}: {}", refused.text);
            assert!(refused.text.contains("address not allowed"), "{address}: {}", refused.text);
        }
    }
    let reached = secret.accept();
    assert!(reached.is_err(), "somebody has reached what is only for this machine: {reached:?}");
}

fn rule(expression: &str) -> Value {
    json!([{"expression": expression}])
}

/// Nested `all` calls, each of which multiplies the cost by the list's length.
fn nested(list: &str, levels: usize) -> String {
    let open: String = (0..levels).map(|level| format!("{list}.all(x{level}, ")).collect();
    let sum: Vec<String> = (0..levels).map(|level| format!("x{level}")).collect();
    format!("{open}{} != 'none'{}", sum.join(" + "), ")".repeat(levels))
}

#[test]
fn expressions_end_however_they_are_written() {
    let api = TestServer::open(&[]);
    // A CRD with an unbounded rule is rejected by cost estimation.
    let list = json!({"type": "array", "items": {"type": "string"}});
    let definition = |rules: &str| {
        let spec = json!({"type": "object", "properties": {"list": list},
            "x-kubernetes-validations": [{"rule": rules}]});
        json!({
            "metadata": {"name": "things.example.com"},
            "spec": {"group": "example.com", "scope": "Namespaced",
                "names": {"plural": "things", "kind": "Thing"},
                "versions": [{"name": "v1", "served": true, "storage": true, "schema": {
                    "openAPIV3Schema": {"type": "object", "properties": {"spec": spec}},
                }}]},
        })
    };
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let begun = Reading::of(api.server.pid());
    let costly = definition(&nested("self.list", 4)).to_string();
    let refused = api.ask(api.admin(), "POST", definitions, &costly);
    assert_eq!(refused.code, 422, "{}", refused.text);
    assert!(refused.text.contains("exceeds budget"), "{}", refused.text);
    let deep = definition(&format!("{}true{}", "(".repeat(50_000), ")".repeat(50_000)));
    let refused = api.ask(api.admin(), "POST", definitions, &deep.to_string());
    assert_eq!(refused.code, 422, "{}", refused.text.chars().take(200).collect::<String>());
    assert!(begun.used_since() < REJECTION_CPU_TIME, "{:?}", begun.used_since());

    // A policy's input size is unknown in advance, so it is stopped at run time.
    let group = "/apis/admissionregistration.k8s.io/v1";
    let matching = json!({"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"],
        "operations": ["CREATE"], "resources": ["configmaps"]}]});
    let policy = json!({"metadata": {"name": "bomb"}, "spec": {
        "matchConstraints": matching, "validations": rule(&nested("object.data", 5)),
    }});
    api.create(&format!("{group}/validatingadmissionpolicies"), policy);
    let binding = json!({"metadata": {"name": "bomb"},
        "spec": {"policyName": "bomb", "validationActions": ["Deny"]}});
    api.create(&format!("{group}/validatingadmissionpolicybindings"), binding);
    let data: serde_json::Map<String, Value> =
        (0..200).map(|number| (format!("k{number}"), "v".into())).collect();
    // Each core learns about the policy independently.
    let map = json!({"metadata": {"generateName": "m"}, "data": data}).to_string();
    let refusal = wait_for("the policy applies", || {
        let begun = Reading::of(api.server.pid());
        let response = api.ask(api.admin(), "POST", &format!("{CORE}/configmaps"), &map);
        assert!(begun.used_since() < REJECTION_CPU_TIME, "{:?}", begun.used_since());
        if response.code == 422 { Ok(response.text) } else { Err(response.text) }
    });
    assert!(refusal.contains("cost limit exceeded"), "{refusal}");
}
