//! What a server tells about itself: traces, `/statusz`, `/flagz` and metrics.

use mainstay_tests::collector::{Collector, Span};
use mainstay_tests::grpc::{self, Client};
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::process::{Directory, Mainstay, binary, refusal};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Webhook, base64, verdict};
use serde_json::{Value, json};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const PARENT_ID: &str = "b7ad6b7169203331";

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The header of a sampled trace.
fn traceparent(trace: u32) -> String {
    format!("00-{trace:032x}-{PARENT_ID}-01")
}

fn is_in(span: &Span, trace: u32) -> bool {
    hex(&span.trace_id) == format!("{trace:032x}")
}

#[test]
fn an_administrators_trace_continues_through_webhooks_and_the_store() {
    let collector = Collector::start();
    let directory = Directory::new();
    let file = directory.path().join("tracing.yaml");
    let content = format!("kind: TracingConfiguration\nendpoint: 127.0.0.1:{}\n", collector.port);
    std::fs::write(&file, content).unwrap();
    let server = TestServer::open(&[&format!("--tracing-config-file={}", file.display())]);
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| verdict(review, true, &Value::Null));
    let url = format!("https://127.0.0.1:{}", webhook.port);
    let hook = json!({
        "name": "a.test.example", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"url": url, "caBundle": base64(&webhook.authority)},
        "objectSelector": {"matchLabels": {"traced": "yes"}},
        "rules": [{
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"],
        }],
    });
    let hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    server.create(hooks, json!({"metadata": {"name": "a"}, "webhooks": [hook]}));

    // The rate is 0, and an ordinary user cannot raise it.
    let alice = server.user("alice", &[]).saying("traceparent", &traceparent(1));
    assert_eq!(server.get(&alice, "/version").code, 200);
    let map = json!({"metadata": {"generateName": "a", "labels": {"traced": "yes"}}}).to_string();
    let mut trace = 1;
    wait_for("the webhook is called", || {
        trace += 1;
        let admin = server.admin().clone().saying("traceparent", &traceparent(trace));
        assert_eq!(server.ask(&admin, "POST", MAPS, &map).code, 201);
        !webhook.asked().is_empty()
    });
    let find = |name: &str| collector.find(|span| is_in(span, trace) && span.name == name);
    let request = find("POST /api/v1/namespaces/{:namespace}/configmaps");
    let call = find("HTTP POST");
    let commit = find("Commit");
    assert_eq!(hex(&request.parent_id), PARENT_ID);
    assert_eq!((&call.parent_id, &commit.parent_id), (&request.id, &request.id));
    assert_eq!(request.attribute("audit-id").len(), 36);
    assert!(0 < request.start_ns && request.start_ns < request.end_ns);
    let passed_on = format!("00-{trace:032x}-{}-01", hex(&call.id));
    assert_eq!(webhook.asked()[0].1["traceparent"], passed_on);

    // The last spans are exported at shutdown.
    server.get(&server.admin().clone().saying("traceparent", &traceparent(1 << 20)), "/version");
    assert!(server.server.stop().success());
    collector.find(|span| is_in(span, 1 << 20));
    let traces = || (2..=trace).chain([1 << 20]);
    assert!(collector.spans().iter().all(|span| traces().any(|trace| is_in(span, trace))));
}

#[test]
fn etcd_calls_are_traced() {
    let collector = Collector::start();
    let directory = Directory::new();
    let address = format!("--distributed-tracing-address=127.0.0.1:{}", collector.port);
    let flags = [
        "--experimental-enable-distributed-tracing",
        &address,
        "--distributed-tracing-instance-id=a",
    ];
    let mut command = std::process::Command::new(mainstay_tests::process::binary());
    command.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"]);
    command.arg(directory.path()).args(flags);
    command.env("OTEL_EXPORTER_OTLP_HEADERS", "authorization=Bearer%20a,tenant=b");
    let store = Mainstay::spawn(command);
    grpc::block_on(async {
        let client = Client::connect(&store.etcd).await;
        let parent = traceparent(7);
        let headers = [("content-type", "application/grpc"), ("traceparent", parent.as_str())];
        // A range without a key is invalid.
        client.raw("/etcdserverpb.KV/Range", &headers, grpc::frame(&())).await;
    });
    let span = collector.find(|span| is_in(span, 7));
    assert_eq!(
        (span.name.as_str(), hex(&span.parent_id).as_str()),
        ("etcdserverpb.KV/Range", PARENT_ID)
    );
    let attributes = ["service.name", "service.instance.id", "rpc.grpc.status_code"];
    assert_eq!(attributes.map(|key| span.attribute(key)), ["etcd", "a", "3"]);
    let headers = ["header.authorization", "header.tenant"];
    assert_eq!(headers.map(|key| span.attribute(key)), ["Bearer a", "b"]);
}

#[test]
fn invalid_settings_for_tracing_are_refused() {
    let directory = Directory::new();
    let file = directory.path().join("tracing.yaml");
    std::fs::write(&file, "samplingRate: 1\n").unwrap();
    let mut server = std::process::Command::new(binary());
    server.args(["--secure-port=0", "--listen-client-urls=http://127.0.0.1:0"]);
    server.args(["--enable-distributed-tracing", "--distributed-tracing-sampling-rate=all"]);
    server.arg("--tracing-config-file").arg(&file).current_dir(directory.path());
    let errors = refusal(server);
    assert!(errors.contains("unknown field \"samplingRate\""), "{errors}");
    assert!(errors.contains("sampling-rate: must be a whole number from 0 to 1000000"), "{errors}");
}

#[test]
fn status_and_flags_are_served_without_secrets() {
    let server = TestServer::open(&[
        "--event-ttl=30m",
        "-v=2",
        "--feature-gates=CBORServingAndStorage=true",
        "--discovery-password=hunter2",
        "--discovery-user=root:hunter2",
        "--initial-cluster-token=hunter2",
        "--discovery-proxy=http://root:hunter2@proxy.invalid",
    ]);
    let get = |path: &str, accept: &str| {
        server.get(&server.admin().clone().saying("Accept", accept), path)
    };
    let object = |kind: &str| format!("application/json;g=config.k8s.io;v=v1beta1;as={kind}");
    let status = get("/statusz", &object("Statusz")).json();
    assert_eq!(
        (&status["kind"], &status["metadata"]["name"]),
        (&json!("Statusz"), &json!("apiserver"))
    );
    assert_eq!(
        (&status["binaryVersion"], &status["emulationVersion"]),
        (&json!("1.37.3"), &json!("1.37"))
    );
    assert!(status["uptimeSeconds"].is_u64() && status["paths"][0] == "/flagz", "{status}");
    let flags =
        get("/flagz", &format!("text/plain;q=0.5, {}", object("Flagz"))).json()["flags"].take();
    for (name, value) in [
        ("event-ttl", "30m"),
        ("v", "2"),
        ("authorization-mode", "[Node,RBAC]"),
        ("allow-privileged", "true"),
        ("audit-log-path", ""),
        ("discovery-proxy", "http://CLASSIFIED@proxy.invalid"),
    ] {
        assert_eq!(flags[name], value, "{name}");
    }
    let text = get("/flagz", "application/json, */*").text;
    assert!(
        text.starts_with("\napiserver flagz\n") && text.contains("\nevent-ttl: 30m\n"),
        "{text}"
    );
    assert!(!text.contains("hunter2"), "{text}");
    let yaml = get("/statusz", "application/yaml;g=config.k8s.io;v=v1alpha1;as=Statusz").text;
    assert!(yaml.starts_with("apiVersion: config.k8s.io/v1alpha1\n"), "{yaml}");
    for path in ["/statusz", "/flagz"] {
        assert_eq!(get(path, "application/json").code, 406);
        assert_eq!(get(path, &object("Pod")).code, 406);
        let cbor =
            object(if path == "/flagz" { "Flagz" } else { "Statusz" }).replace("json", "cbor");
        assert_eq!(get(path, &cbor).code, 200);
        assert_eq!(server.get(&Caller::nobody(), path).code, 403);
        assert_eq!(server.get(&server.user("alice", &[]), path).code, 403);
        let monitor = server.user("monitor", &["system:monitoring"]);
        wait_for("the monitoring role", || server.get(&monitor, path).code == 200);
    }
}

#[test]
fn the_metrics_of_watches_are_as_clusterloader2_queries_them() {
    const TEMPLATES: &str = "/api/v1/namespaces/default/podtemplates";
    let server = TestServer::open(&["--controllers=-*"]);
    let template = json!({"spec": {"containers": [{"name": "c", "image": "i"}]}});
    let [_, last] = ["a", "b"].map(|name| {
        server.create(TEMPLATES, json!({"metadata": {"name": name}, "template": template}))
    });
    let query =
        "watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true";
    let events = server.get(server.admin(), &format!("{TEMPLATES}?{query}&timeoutSeconds=2")).text;
    assert!(events.contains("k8s.io/initial-events-end"), "{events}");
    let value = |name: &str, labels: &str| -> Option<u64> {
        let series = format!("apiserver_{name}{{group=\"\",resource=\"podtemplates\"{labels}}} ");
        let page = server.get(server.admin(), "/metrics").text;
        page.lines().find_map(|line| line.strip_prefix(&series)?.parse().ok())
    };
    let version = ",version=\"v1\"";
    assert_eq!(value("init_events_total", version), Some(2));
    let scope = format!(",scope=\"namespace\"{version}");
    assert_eq!(value("watch_list_duration_seconds_count", &scope), Some(1));
    // The cache follows a resource for as long as it has a watch, and a while longer.
    let revision = last["metadata"]["resourceVersion"].as_str().unwrap().parse().ok();
    wait_for("the watch cache has the last change", || {
        server.get(server.admin(), &format!("{TEMPLATES}?watch=1&timeoutSeconds=1"));
        value("watch_cache_resource_version", "") >= revision
    });
    for name in ["initializations_total", "initialization_duration_seconds_count"] {
        wait_for(name, || value(&format!("watch_cache_{name}"), version) >= Some(1));
    }
}

#[test]
fn the_metrics_of_objects_and_the_version_are_as_clusterloader2_queries_them() {
    let server = TestServer::open(&["--disabled-metrics=apiserver_request_duration_seconds"]);
    server.create("/api/v1/namespaces/default/secrets", json!({"metadata": {"name": "a"}}));
    let page = server.get(server.admin(), "/metrics").text;
    let value = |series: &str| -> f64 {
        let line = page.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' '));
        line.unwrap_or_else(|| panic!("no {series}")).parse().unwrap()
    };
    let labels = "{group=\"\",resource=\"secrets\"}";
    assert_eq!(value(&format!("apiserver_resource_objects{labels}")), 1.0);
    assert!(value(&format!("apiserver_resource_size_estimate_bytes{labels}")) > 50.0);
    assert!(page.contains(",major=\"1\",minor=\"37\"} 1\n"));
    assert!(page.contains("\napiserver_request_sli_duration_seconds_bucket{"));
    assert!(!page.contains("apiserver_request_duration_seconds"));
}
