//! `--emulated-version`, and moving a data directory between releases. The differential test compares a
//! release with the real one.

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

const TEMPLATES: &str = "/api/v1/namespaces/default/podtemplates";
const BUNDLES: &str = "/apis/certificates.k8s.io/v1/clustertrustbundles";
const CLASSES: &str = "/apis/resource.k8s.io/v1/deviceclasses";
const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies";
const TAINT_RULES: &str = "/apis/resource.k8s.io/v1/devicetaintrules";

fn start(directory: &Directory, flags: &[&str]) -> (Mainstay, ApiServer) {
    let server = Mainstay::serve(directory.path(), &[&["--cores=1"], flags].concat());
    let api = ApiServer::new(directory.path());
    api.until(|reply| reply.status == 200, |api| api.get("/api/v1/namespaces/default"));
    (server, api)
}

/// A pod template with a field that is on from 1.35, and an alpha field of 1.37.
fn template(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "PodTemplate", "metadata": {"name": name},
        "template": {"spec": {
            "hostnameOverride": "host", "containers": [{"name": "c", "image": "i"}],
            "volumes": [{"name": "v", "emptyDir": {"mode": 448}}],
        }},
    })
}

/// The two fields of [`template`].
fn new_fields(template: &Value) -> Value {
    let spec = &template["template"]["spec"];
    json!([spec["hostnameOverride"], spec["volumes"][0]["emptyDir"]["mode"]])
}

#[test]
fn each_release_has_its_own_api() {
    for (flag, minor, policies, bundles, fields) in [
        ("--emulated-version=kube=1.34", "34", 404, 404, json!([null, null])),
        ("--emulated-version=1.35", "35", 404, 404, json!(["host", null])),
        (
            "--emulated-version=1.36 --feature-gates=HostnameOverride=false",
            "36",
            200,
            404,
            json!([null, null]),
        ),
        ("--emulated-version=", "37", 200, 200, json!(["host", null])),
        ("--emulated-version=1.38", "38", 200, 200, json!(["host", null])),
    ] {
        let directory = Directory::new();
        let (_server, api) = start(&directory, &Vec::from_iter(flag.split(' ')));
        let version = api.get("/version").json();
        assert_eq!([&version["minor"], &version["emulationMinor"]], [minor; 2]);
        assert_eq!([api.get(POLICIES).status, api.get(BUNDLES).status], [policies, bundles]);

        let created = api.post(TEMPLATES, &template("t"));
        assert_eq!(new_fields(&created.json()), fields, "{flag}: {}", created.text());
        let knows_mode = minor >= "37";
        assert_eq!(created.warnings().len(), usize::from(!knows_mode), "{:?}", created.warnings());
        let strict = api.post(&format!("{TEMPLATES}?fieldValidation=Strict"), &template("u"));
        let unknown = r#"unknown field "template.spec.volumes[0].emptyDir.mode""#;
        assert_eq!(strict.message().ends_with(unknown), !knows_mode, "{}", strict.text());

        let document = api.get("/openapi/v3/apis/storage.k8s.io/v1").json();
        assert_eq!(document["info"]["version"], version["gitVersion"]);
        let driver = &document["components"]["schemas"]["io.k8s.api.storage.v1.CSIDriverSpec"];
        let is_described = driver["properties"]["serviceAccountTokenInSecrets"].is_object();
        assert_eq!(is_described, minor != "34");
        let document = api.get("/openapi/v3/apis/batch/v1").json();
        let rule = &document["components"]["schemas"]["io.k8s.api.batch.v1.PodFailurePolicyRule"];
        assert_eq!(rule["properties"]["name"].is_object(), minor == "38");
    }
}

#[test]
fn every_kind_of_write_treats_a_later_field_as_unknown() {
    let directory = Directory::new();
    let (_server, api) = start(&directory, &["--emulated-version=1.36"]);
    let path = format!("{TEMPLATES}/t");
    let sent = template("t");
    assert_eq!(api.post(TEMPLATES, &sent).status, 201);
    let strict = format!("{path}?fieldValidation=Strict&fieldManager=m");
    assert_eq!(api.put(&strict, &sent).status, 400);
    assert_eq!(api.merge(&strict, &sent).status, 422);
    let applied = api.call("PATCH", &strict, "application/apply-patch+yaml", &sent);
    assert!(
        applied.message().ends_with("mode: field not declared in schema"),
        "{}",
        applied.text()
    );
    for reply in [api.put(&path, &sent), api.merge(&path, &sent)] {
        assert_eq!(new_fields(&reply.json()), json!(["host", null]));
        assert!(!reply.text().contains("f:mode"), "{}", reply.text());
        assert!(
            matches!(&reply.warnings()[..], [one] if one.contains("unknown field")),
            "{reply:?}"
        );
    }
}

#[test]
fn objects_survive_moves_between_releases() {
    let directory = Directory::new();
    let path = format!("{TEMPLATES}/t");
    let class = format!("{CLASSES}/c");
    let newest = ["--emulated-version=1.37", "--feature-gates=EmptyDirVolumeMode=true"];
    let (server, api) = start(&directory, &newest);
    let rule = json!({"taint": {"key": "k", "effect": "NoSchedule"}});
    let service = json!({"metadata": {"name": "1st"}, "spec": {"ports": [{"port": 1}]}});
    for (collection, object) in [
        (TEMPLATES, template("t")),
        (TAINT_RULES, json!({"metadata": {"name": "r"}, "spec": rule})),
        (CLASSES, json!({"metadata": {"name": "c"}, "spec": {"extendedResourceName": "a.b/c"}})),
        ("/api/v1/namespaces/default/services", service),
    ] {
        let reply = api.post(collection, &object);
        assert_eq!(reply.status, 201, "{}", reply.text());
    }
    assert!(server.stop().success());

    let (server, api) = start(&directory, &["--emulated-version=1.34"]);
    let kept = "1 stored devicetaintrules.resource.k8s.io are kept, but are not served";
    server.wait_for_log(kept);
    server.wait_for_log("--emulated-version=1.37 has them");
    let label = json!({"metadata": {"labels": {"a": "b"}}});
    for path in [&path, &class, "/api/v1/namespaces/default/services/1st"] {
        let reply = api.merge(&format!("{path}?fieldValidation=Strict"), &label);
        assert_eq!((reply.status, &reply.warnings()[..]), (200, &[][..]), "{}", reply.text());
    }
    let replaced = api.put(&format!("{path}?fieldValidation=Strict"), &api.get(&path).json());
    assert_eq!(new_fields(&replaced.json()), json!(["host", 448]), "{}", replaced.text());
    // A client of 1.34 does not know the field, and leaves it out.
    let mut known = replaced.json();
    known["template"]["spec"]["volumes"][0]["emptyDir"] = json!({});
    let warnings = api.put(&format!("{path}?dryRun=All"), &known).warnings();
    let removal = "removes template.spec.volumes[0].emptyDir.mode";
    assert!(matches!(&warnings[..], [one] if one.contains(removal)), "{warnings:?}");
    assert!(server.stop().success());

    let (_server, api) = start(&directory, &newest);
    assert_eq!(new_fields(&api.get(&path).json()), json!(["host", 448]));
    assert_eq!(api.get(&format!("{TAINT_RULES}/r")).json()["spec"]["taint"]["key"], "k");
    let listed = &api.get(CLASSES).json()["items"][0];
    assert_eq!(listed["spec"]["extendedResourceName"], "a.b/c");
    assert_eq!(listed["metadata"]["labels"]["a"], "b");
    assert_eq!(api.get(&class).json()["apiVersion"], "resource.k8s.io/v1");
}

#[test]
fn stored_objects_get_the_defaults_of_a_later_release_without_a_change() {
    let directory = Directory::new();
    let (server, api) = start(&directory, &["--emulated-version=1.36"]);
    let labels = json!({"a": "b"});
    let pod = json!({"containers": [{"name": "c", "image": "i"}]});
    let template = json!({"metadata": {"labels": labels}, "spec": pod});
    let kinds = [
        (
            "/apis/apps/v1/namespaces/default/statefulsets",
            json!({"selector": {"matchLabels": labels}, "template": template}),
            "/spec/updateStrategy/rollingUpdate/maxUnavailable",
            json!(1),
        ),
        (
            "/apis/storage.k8s.io/v1/csidrivers",
            json!({}),
            "/spec/preventPodSchedulingIfMissing",
            json!(false),
        ),
    ];
    let generations = kinds.each_ref().map(|(collection, spec, field, _)| {
        let created = api.post(collection, &json!({"metadata": {"name": "a"}, "spec": spec}));
        assert_eq!(created.status, 201, "{}", created.text());
        assert_eq!(created.json().pointer(field), None);
        created.json()["metadata"]["generation"].clone()
    });
    assert!(server.stop().success());

    let (_server, api) = start(&directory, &["--emulated-version=1.37"]);
    for ((collection, _, field, default), generation) in kinds.iter().zip(generations) {
        assert_eq!(api.get(collection).json()["items"][0].pointer(field), Some(default));
        let label = json!({"metadata": {"labels": labels}});
        let labelled = api.merge(&format!("{collection}/a"), &label).json();
        assert_eq!(labelled["metadata"]["generation"], generation, "{collection}");
    }
}

#[test]
fn an_equal_quantity_in_another_notation_is_no_change_of_an_immutable_field() {
    let directory = Directory::new();
    let (_server, api) = start(&directory, &[]);
    let claims = "/api/v1/namespaces/default/persistentvolumeclaims";
    let claim = |storage: &str| {
        let resources = json!({"requests": {"storage": storage}});
        json!({"metadata": {"name": "a"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": resources}})
    };
    assert_eq!(api.post(claims, &claim("1Ki")).status, 201);
    for (storage, status) in [("1024", 200), ("1025", 422)] {
        let reply = api.merge(&format!("{claims}/a"), &claim(storage));
        assert_eq!(reply.status, status, "{}", reply.text());
    }
}

#[test]
fn a_consumed_counter_has_a_value_or_takes_one_from_the_claim() {
    let gates = "--feature-gates=DRAPartitionableDevices=true,DRASharedConsumableCapacity=true";
    for (flags, sent, stored) in [
        (&["--emulated-version=1.37"][..], json!({}), json!({"value": "0"})),
        (
            &["--emulated-version=1.38", gates],
            json!({"valueFrom": {"capacityName": "a"}}),
            json!({"valueFrom": {"capacityName": "a"}}),
        ),
    ] {
        let directory = Directory::new();
        let (_server, api) = start(&directory, flags);
        let consumed = json!([{"counterSet": "s", "counters": {"c": sent}}]);
        let slice = json!({"metadata": {"name": "a"}, "spec": {
            "driver": "a.example.com", "nodeName": "n", "pool": {"name": "p", "resourceSliceCount": 1},
            "devices": [{"name": "d", "consumesCounters": consumed}],
        }});
        let reply = api.post("/apis/resource.k8s.io/v1/resourceslices", &slice);
        let counter = &reply.json()["spec"]["devices"][0]["consumesCounters"][0]["counters"]["c"];
        assert_eq!(counter, &stored, "{}", reply.text());
    }
}
