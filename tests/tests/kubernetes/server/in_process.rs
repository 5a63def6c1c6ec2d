//! Servers that run in one process share no settings.

use mainstay_apiserver::testing::TestServer;
use mainstay_tests::api::ApiServer;
use serde_json::json;

const PODS: &str = "/api/v1/namespaces/default/pods";

#[test]
fn servers_differ_in_gates_resources_and_privileges() {
    let changed = TestServer::with_flags([
        "--feature-gates=CBORServingAndStorage=true,ContainerStopSignals=true",
        "--runtime-config=batch/v1=false",
        "--allow-privileged=false",
    ]);
    for (server, is_changed) in [(changed.unwrap(), true), (TestServer::start().unwrap(), false)] {
        let api = ApiServer::new(server.data_dir());
        let status = |if_changed, otherwise| if is_changed { if_changed } else { otherwise };

        assert_eq!(api.get("/apis/batch/v1/jobs").status, status(404, 200));
        for document in ["/apis", "/openapi/v3"] {
            assert_eq!(api.text(document).contains("batch/v1"), !is_changed, "{document}");
        }

        let cbor = api.send("POST", PODS, ["application/cbor", "application/json"], "");
        assert_eq!(cbor.status, status(400, 415), "{}", cbor.text());

        let container = json!({"name": "c", "image": "i", "lifecycle": {"stopSignal": "SIGUSR1"}});
        let spec = json!({"os": {"name": "linux"}, "containers": [container]});
        let pod = api.post(PODS, &json!({"metadata": {"name": "p"}, "spec": spec})).json();
        assert_eq!(pod["kind"], "Pod", "{pod}");
        assert_eq!(pod["spec"]["containers"][0]["lifecycle"].is_object(), is_changed);

        let container = json!({"name": "d", "image": "i", "securityContext": {"privileged": true}});
        let pod = json!({"metadata": {"name": "q"}, "spec": {"containers": [&container]}});
        assert_eq!(api.post(PODS, &pod).status, status(422, 201));
        let patch = json!({"spec": {"ephemeralContainers": [container]}});
        let patched = api.merge(&format!("{PODS}/p/ephemeralcontainers"), &patch);
        assert_eq!(patched.status, status(422, 200), "{}", patched.text());
    }
}
