use std::assert_matches;

use super::super::origins::Origins;
use super::super::timeline::Item;
use super::super::timeline::tests::timeline;
use super::*;
use crate::kube::discovery::Resource;

const PREFIX: &str = "bench-run-";
const SERVED: [(&str, &str, bool); 13] = [
    ("v1", "pods", true),
    ("v1", "configmaps", true),
    ("v1", "secrets", true),
    ("v1", "serviceaccounts", true),
    ("v1", "namespaces", false),
    ("v1", "nodes", false),
    ("v1", "persistentvolumes", false),
    ("apps/v1", "deployments", true),
    ("coordination.k8s.io/v1", "leases", true),
    ("rbac.authorization.k8s.io/v1", "rolebindings", true),
    ("rbac.authorization.k8s.io/v1", "clusterrolebindings", false),
    ("admissionregistration.k8s.io/v1", "validatingwebhookconfigurations", false),
    ("example.com/v1", "widgets", true),
];

fn catalog(allowed: &[&str]) -> Result<Catalog, String> {
    let served = SERVED.map(|(api_version, plural, namespaced)| {
        (api_version.to_owned(), Resource::example(api_version, plural, namespaced))
    });
    Catalog::new(&served, &allowed.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>())
}

fn translate(events: &[Value]) -> Vec<Result<Call, Skip>> {
    let origins = || Origins::new(timeline(events.to_vec()), Duration::MAX);
    let translator = Translator {
        names: Names { prefix: PREFIX.to_owned() },
        catalog: catalog(&[]).unwrap(),
        survey: Survey::of(origins()).unwrap(),
        impersonates: true,
        speed: 10.0,
    };
    let mut origins = origins();
    let calls = std::iter::from_fn(|| origins.next().unwrap()).map(|(_, item)| match item {
        Item::Request(request) => translator.call(&request),
        Item::WatchEnd(_) => panic!("no watch starts"),
    });
    calls.collect()
}

fn event(verb: &str, resource: &str, namespace: &str, name: &str) -> Value {
    let (resource, subresource) = resource.split_once('/').unwrap_or((resource, ""));
    let api_version = SERVED.iter().find(|served| served.1 == resource).unwrap().0;
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    json!({"verb": verb, "objectRef": {"apiGroup": group, "apiVersion": version, "name": name,
        "resource": resource, "subresource": subresource, "namespace": namespace}})
}

fn body(call: &Result<Call, Skip>) -> Value {
    let Ok(Call { action: Action::Write(_, _, body), .. }) = call else { panic!("{call:?}") };
    serde_json::from_str(body).unwrap()
}

#[test]
fn no_log_makes_it_write_what_is_not_its_own() {
    let mut events = Vec::new();
    for (_, resource, _) in SERVED {
        for subresource in ["", "/status", "/eviction", "/exec", "/proxy", "/finalize", "/../.."] {
            for verb in ["create", "update", "patch", "delete", "deletecollection", "get", "proxy"]
            {
                for namespace in ["", "kube-system", "kube-node-lease", "../default"] {
                    for name in ["", "real", "..", "../../x", "a?b#c", "%2e%2e"] {
                        events.push(event(
                            verb,
                            &[resource, subresource].concat(),
                            namespace,
                            name,
                        ));
                    }
                }
            }
        }
    }
    let mut writes = 0;
    for call in translate(&events).iter().flatten() {
        let path = call.path.split('?').next().unwrap();
        assert!(
            !["/exec", "/proxy", "/finalize", "..", "#"].iter().any(|text| path.contains(text)),
            "{path}"
        );
        if matches!(call.action, Action::Read) {
            continue;
        }
        writes += 1;
        let forbidden = ["rbac", "admissionregistration", "persistentvolumes", "widgets"];
        assert!(!forbidden.iter().any(|text| path.contains(text)), "{path}");
        let created = match &call.action {
            Action::Write(Method::POST, _, body) => serde_json::from_str(body).unwrap(),
            _ => Value::Null,
        };
        let name = created["metadata"]["name"].as_str().unwrap_or_default();
        assert!(path.contains(&format!("/{PREFIX}")) || name.starts_with(PREFIX), "{call:?}");
    }
    assert!(writes > 300, "{writes}");
}

#[test]
fn only_namespaced_resources_outside_rbac_can_be_allowed() {
    assert!(catalog(&["widgets.example.com"]).is_ok());
    for name in [
        "rolebindings.rbac.authorization.k8s.io",
        "validatingwebhookconfigurations.admissionregistration.k8s.io",
        "gadgets.example.com",
    ] {
        assert!(catalog(&[name]).unwrap_err().contains(name));
    }
}

#[test]
fn bodies_take_only_harmless_fields_from_the_log() {
    let spec = json!({"nodeName": "SENSITIVE", "schedulerName": "SENSITIVE", "hostNetwork": true,
        "volumes": [{"name": "SENSITIVE"}], "containers": [{"name": "c", "image": "logged:1"}]});
    let logged = json!({"data": {"key": "SENSITIVE"}, "stringData": {"key": "SENSITIVE"},
        "metadata": {"name": "SENSITIVE", "namespace": "SENSITIVE", "labels": {"app": "web"},
            "annotations": {"a": "SENSITIVE"}, "finalizers": ["SENSITIVE"],
            "ownerReferences": [{"name": "SENSITIVE"}]},
        "spec": {"replicas": 9, "template": {"spec": spec}}});
    let mut events = Vec::new();
    for resource in ["deployments", "secrets", "pods"] {
        for verb in ["create", "patch", "update"] {
            let mut event = event(verb, resource, "n", "x");
            event["requestObject"] = logged.clone();
            if resource == "pods" {
                event["requestObject"]["spec"] = spec.clone();
            }
            events.push(event);
        }
    }
    let calls = translate(&events);
    for call in &calls {
        let text = format!("{:?}", call.as_ref().unwrap());
        assert!(!text.contains("SENSITIVE") && !text.contains("hostNetwork"), "{text}");
        assert!(text.contains("web"), "{text}");
    }
    let deployment = body(&calls[0]);
    assert_eq!(deployment["spec"]["replicas"], 0);
    assert_eq!(deployment["spec"]["template"]["spec"]["containers"][0]["image"], "logged:1");
    assert!(deployment.to_string().len() >= logged.to_string().len());
}

#[test]
fn a_pod_is_bound_to_the_node_that_later_reports_it() {
    let kubelet = json!({"username": "system:node:n1", "groups": [NODES_GROUP]});
    let mut events = [
        event("create", "pods/binding", "n", "p"),
        event("patch", "pods/status", "n", "p"),
        event("watch", "pods", "", ""),
        event("update", "leases", "kube-node-lease", "n1"),
    ];
    events[1..].iter_mut().for_each(|event| event["user"] = kubelet.clone());
    events[2]["requestURI"] = json!(
        "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1%2Cstatus.phase%21%3DFailed&labelSelector=a+in+%28b%29\
         &resourceVersion=77&timeoutSeconds=300&watch=true"
    );
    let calls = translate(&events);
    let node = body(&calls[0])["target"]["name"].as_str().unwrap().to_owned();
    let [_, status, watch, lease] = [0, 1, 2, 3].map(|index| calls[index].as_ref().unwrap());
    let (user, groups) = status.user.as_ref().unwrap();
    assert_eq!(user, &format!("system:node:{node}"));
    assert_eq!(groups, &[NODES_GROUP, "bench-run-replay"]);
    let expected = format!(
        "/api/v1/pods?labelSelector=a%20in%20%28b%29&fieldSelector=spec.nodeName%3D{node}\
         %2Cstatus.phase%21%3DFailed&watch=true&timeoutSeconds=30"
    );
    assert_eq!(watch.path, expected);
    assert_matches!(watch.action, Action::Watch(Some(_)));
    assert_eq!(lease.path, format!("{}/{node}", objects::LEASES));
}
