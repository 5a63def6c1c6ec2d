//! API versions and features that are off by default, and Service addresses from several ranges.

use mainstay_tests::kube::TestServer;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

fn list(version: &str, plural: &str, namespaced: bool) -> String {
    let scope = if namespaced { "namespaces/default/" } else { "" };
    format!("/apis/{version}/{scope}{plural}")
}

/// Polls an object until the condition holds.
#[track_caller]
fn wait_for_object(api: &TestServer, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
    wait_for(path, || {
        let object = api.get(api.admin(), path).json();
        if condition(&object) { Ok(object) } else { Err(object) }
    })
}

#[test]
fn disabled_versions_can_be_enabled() {
    let gate = "--feature-gates=CBORServingAndStorage=true";
    let api = TestServer::open(&["--emulated-version=1.36", "--runtime-config=api/all=true", gate]);
    let gang = json!({"gang": {"minCount": 2}});
    for (version, plural, namespaced, name, spec) in [
        (
            "coordination.k8s.io/v1beta1",
            "leasecandidates",
            true,
            "c",
            json!({"leaseName": "l", "binaryVersion": "1.36.0", "emulationVersion": "1.36.0",
                   "strategy": "OldestEmulationVersion"}),
        ),
        (
            "scheduling.k8s.io/v1alpha2",
            "workloads",
            true,
            "w",
            json!({"podGroupTemplates": [{"name": "t", "schedulingPolicy": gang}]}),
        ),
        (
            "scheduling.k8s.io/v1alpha2",
            "podgroups",
            true,
            "g",
            json!({"schedulingPolicy": gang, "podGroupTemplateRef": {
                "workload": {"workloadName": "w", "podGroupTemplateName": "t"}}}),
        ),
        (
            "resource.k8s.io/v1beta2",
            "devicetaintrules",
            false,
            "d",
            json!({"taint": {"key": "k", "effect": "NoSchedule"}}),
        ),
        (
            "resource.k8s.io/v1alpha3",
            "resourcepoolstatusrequests",
            false,
            "r",
            json!({"driver": "d.example.com"}),
        ),
        ("internal.apiserver.k8s.io/v1alpha1", "storageversions", false, "apps.d", json!({})),
        (
            "storagemigration.k8s.io/v1beta1",
            "storageversionmigrations",
            false,
            "m",
            json!({"resource": {"group": "apps", "resource": "deployments"}}),
        ),
    ] {
        let path = list(version, plural, namespaced);
        let created = api.create(&path, json!({"metadata": {"name": name}, "spec": spec}));
        assert_eq!(created["apiVersion"], version);
        for accept in ["application/vnd.kubernetes.protobuf", "application/cbor"] {
            let caller = api.admin().clone().saying("accept", accept);
            let response = api.get(&caller, &path);
            assert!(response.code == 200 && response.text.contains(name), "{path} as {accept}");
        }
    }
    // The same object in two versions with different field names.
    let request = json!({"name": "r", "deviceClassName": "c"});
    let claim = json!({"metadata": {"name": "c"}, "spec": {"devices": {"requests": [request]}}});
    api.create(&list("resource.k8s.io/v1beta1", "resourceclaims", true), claim);
    let newer = list("resource.k8s.io/v1", "resourceclaims/c", true);
    let newer = api.get(api.admin(), &newer).json();
    assert_eq!(newer["spec"]["devices"]["requests"][0]["exactly"]["deviceClassName"], "c");
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"});
    let scaler = json!({"metadata": {"name": "a"}, "spec": {
        "scaleTargetRef": target, "maxReplicas": 3, "targetCPUUtilizationPercentage": 70}});
    api.create(&list("autoscaling/v1", "horizontalpodautoscalers", true), scaler);
    let newer = list("autoscaling/v2", "horizontalpodautoscalers/a", true);
    let metric = &api.get(api.admin(), &newer).json()["spec"]["metrics"][0];
    assert_eq!(metric["resource"]["target"]["averageUtilization"], 70);
}

#[test]
fn services_have_addresses_of_both_families_and_of_further_ranges() {
    const SERVICES: &str = "/api/v1/namespaces/default/services";
    const RANGES: &str = "/apis/networking.k8s.io/v1/servicecidrs";
    const ADDRESSES: &str = "/apis/networking.k8s.io/v1/ipaddresses";
    let api = TestServer::open(&["--service-cluster-ip-range=10.0.0.0/24,fd00::/112"]);
    let service = |name: &str, more: Value| {
        let mut spec = json!({"ports": [{"port": 80}]});
        spec.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        json!({"metadata": {"name": name}, "spec": spec})
    };
    let both = api.create(SERVICES, service("both", json!({"ipFamilyPolicy": "PreferDualStack"})));
    assert_eq!(both["spec"]["ipFamilies"], json!(["IPv4", "IPv6"]));
    let second = both["spec"]["clusterIPs"][1].as_str().unwrap().to_owned();
    let address = format!("{ADDRESSES}/{second}");
    assert_eq!(api.get(api.admin(), &address).json()["spec"]["parentRef"]["name"], "both");
    // Switching to single-stack releases the second address.
    let patcher = api.admin().clone().saying("content-type", "application/merge-patch+json");
    let one = r#"{"spec": {"ipFamilyPolicy": "SingleStack"}}"#;
    let one = api.ask(&patcher, "PATCH", &format!("{SERVICES}/both"), one).json();
    assert_eq!(one["spec"]["clusterIPs"], json!([both["spec"]["clusterIP"]]));
    assert_eq!(api.get(api.admin(), &address).code, 404);

    let elsewhere = service("elsewhere", json!({"clusterIP": "192.168.0.2"}));
    let refused = api.ask(api.admin(), "POST", SERVICES, &elsewhere.to_string());
    assert_eq!(refused.code, 422, "{}", refused.text);
    let range = json!({"metadata": {"name": "more"}, "spec": {"cidrs": ["192.168.0.0/29"]}});
    api.create(RANGES, range);
    let path = format!("{RANGES}/more");
    wait_for_object(&api, &path, |range| range["status"]["conditions"][0]["status"] == "True");
    api.create(SERVICES, elsewhere);
    // The range is not deleted while a Service uses it.
    api.delete(&path);
    let held =
        wait_for_object(&api, &path, |range| range["status"]["conditions"][0]["status"] == "False");
    assert_eq!(held["status"]["conditions"][0]["reason"], "Terminating");
}
