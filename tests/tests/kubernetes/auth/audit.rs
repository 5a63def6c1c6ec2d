//! Audit events, written to a file and sent to a webhook.

use std::path::Path;
use std::time::Duration;

use mainstay_tests::api::ApiServer;
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const SECRETS: &str = "/api/v1/namespaces/default/secrets";

const POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitManagedFields: true
rules:
- {level: None, users: [system:apiserver]}
- {level: None, userGroups: ['system:serviceaccounts:kube-system']}
- {level: Metadata, resources: [{group: '', resources: [secrets]}]}
- {level: RequestResponse, resources: [{group: '', resources: [configmaps]}]}
- {level: RequestResponse, resources: [{group: coordination.k8s.io, resources: [leases]}]}
";

/// Waits for `count` events for `uri` and returns them.
fn events(log: &Path, uri: &str, count: usize) -> Vec<Value> {
    let found = wait_for(&format!("{count} events for {uri}"), || {
        let text = std::fs::read_to_string(log).expect("the log is there");
        // The last line may still be being written.
        let lines = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        let all = lines.map(|line| serde_json::from_str(line).expect("JSON"));
        let found: Vec<Value> = all.filter(|event: &Value| event["requestURI"] == uri).collect();
        if found.len() >= count { Ok(found) } else { Err(format!("{found:?}")) }
    });
    assert_eq!(found.len(), count, "{found:?}");
    found
}

#[test]
fn requests_leave_events() {
    let directory = Directory::new();
    let policy = directory.path().join("policy.yaml");
    let log = directory.path().join("audit.log");
    std::fs::write(&policy, POLICY).expect("a file");
    let flags = [
        "--cores=1".to_owned(),
        format!("--audit-policy-file={}", policy.display()),
        format!("--audit-log-path={}", log.display()),
    ];
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let server = Mainstay::serve(directory.path(), &flags);
    let api = ApiServer::of(&server, directory.path());
    let mut administrator = api.connect();
    administrator.create(MAPS, &json!({"metadata": {"name": "c"}, "data": {"a": "<b>"}}));
    let [received, complete] = &events(&log, MAPS, 2)[..] else { unreachable!() };
    assert_eq!(
        (&received["stage"], &received["verb"]),
        (&json!("RequestReceived"), &json!("create"))
    );
    assert!(received.get("responseStatus").is_none());
    assert_eq!(complete["stage"], "ResponseComplete");
    assert_eq!(complete["auditID"], received["auditID"]);
    assert_eq!(complete["user"]["username"], "kubernetes-admin");
    assert_eq!(complete["responseStatus"], json!({"metadata": {}, "code": 201}));
    let reference =
        json!({"resource": "configmaps", "namespace": "default", "name": "c", "apiVersion": "v1"});
    assert_eq!(complete["objectRef"], reference);
    let object = json!({
        "kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": "c"}, "data": {"a": "<b>"},
    });
    assert_eq!(complete["requestObject"], object);
    assert_eq!(complete["responseObject"]["data"], object["data"]);
    assert!(complete["responseObject"]["metadata"].get("managedFields").is_none());
    let annotations =
        json!({"authorization.k8s.io/decision": "allow", "authorization.k8s.io/reason": ""});
    assert_eq!(complete["annotations"], annotations);

    // A denied request by another user. The event contains no Secret data.
    let secret = format!("{SECRETS}/s");
    assert_eq!(api.connect_as("jane", &[]).get(&secret).status, 403);
    let refused = &events(&log, &secret, 2)[1];
    assert_eq!(refused["impersonatedUser"]["username"], "jane");
    assert_eq!(refused["responseStatus"]["reason"], "Forbidden");
    assert_eq!(refused["annotations"]["authorization.k8s.io/decision"], "forbid");
    assert!(refused.get("responseObject").is_none());

    // A list is logged when it has been sent, and a watch when it starts and when it ends.
    administrator.get(MAPS);
    assert_eq!(events(&log, MAPS, 4)[3]["responseObject"]["items"][0]["metadata"]["name"], "c");
    let watch = format!("{MAPS}?watch=1&timeoutSeconds=1");
    administrator.get(&watch);
    let stages: Vec<Value> =
        events(&log, &watch, 3).iter().map(|event| event["stage"].clone()).collect();
    assert_eq!(stages, ["RequestReceived", "ResponseStarted", "ResponseComplete"]);

    // The first heartbeat is an ordinary update, the second is parsed, and later ones take the fast
    // path.
    let leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    let path = format!("{leases}/l");
    // A Lease without fields would have no manager and never take the fast path.
    let first = json!({"metadata": {"name": "l"}, "spec": {"holderIdentity": "l"}});
    let mut lease = administrator.create(leases, &first);
    for beat in 1..=4 {
        lease["spec"]["renewTime"] = format!("2026-01-01T00:00:0{beat}.000000Z").into();
        let renewed = administrator.put(&path, &lease).json();
        let event = &events(&log, &path, 2 * beat)[2 * beat - 1];
        for name in ["uid", "resourceVersion"] {
            assert_eq!(event["objectRef"][name], lease["metadata"][name]);
            assert_eq!(event["responseObject"]["metadata"][name], renewed["metadata"][name]);
        }
        assert_eq!(event["requestObject"]["spec"], lease["spec"]);
        lease = renewed;
    }
    let metrics = administrator.get("/metrics").text();
    assert!(metrics.contains("\nmainstay_heartbeats_recognized_total 2\n"), "{metrics}");
}

#[test]
fn the_event_of_a_write_has_the_response_that_was_sent() {
    let directory = Directory::new();
    let policy = directory.path().join("policy.yaml");
    let log = directory.path().join("audit.log");
    std::fs::write(
        &policy,
        POLICY.replace("omitManagedFields: true", "omitStages: [RequestReceived]"),
    )
    .unwrap();
    let flags = [
        format!("--audit-policy-file={}", policy.display()),
        format!("--audit-log-path={}", log.display()),
    ];
    let server = Mainstay::serve(directory.path(), &[&flags[0], &flags[1]]);
    let mut client = ApiServer::of(&server, directory.path()).connect();
    let table = "Accept: application/json;as=Table;g=meta.k8s.io;v=v1\r\n";
    let patch = "Content-Type: application/merge-patch+json\r\n";
    // The long value is written on the background executor.
    let long = "x".repeat(200_000);
    for (method, path, headers, value, code) in [
        ("POST", "?dryRun=All", "", "<a>", 201),
        ("POST", "?new", "", "<a>", 201),
        ("POST", "?exists", "", "<a>", 409),
        ("PUT", "/c?unchanged", "", "<a>", 200),
        ("PUT", "/c?table", table, "b", 200),
        ("PUT", "/c?long", "", &long, 200),
        ("PATCH", "/c?pretty=true", patch, "c", 200),
        ("DELETE", "/c?marked", "", "", 200),
    ] {
        let map =
            json!({"metadata": {"name": "c", "finalizers": ["a.example/b"]}, "data": {"k": value}});
        let uri = format!("{MAPS}{path}");
        let body = (method != "DELETE").then(|| map.to_string());
        let response = client.ask(method, &uri, headers, body);
        assert_eq!(response.status, code, "{uri}");
        assert_eq!(events(&log, &uri, 1)[0]["responseObject"], response.json(), "{uri}");
    }
    // A `Status` of success is recorded at every level.
    client.create(SECRETS, &json!({"metadata": {"name": "s"}}));
    let secret = format!("{SECRETS}/s");
    client.ask("DELETE", &secret, "Accept: application/vnd.kubernetes.protobuf\r\n", None);
    assert_eq!(events(&log, &secret, 1)[0]["responseStatus"]["status"], "Success");
}

/// Starts a server that audits only ConfigMaps, to a webhook.
fn sending(webhook: &Webhook, flags: &[&str]) -> (Directory, Mainstay) {
    let directory = Directory::new();
    let policy = "{apiVersion: audit.k8s.io/v1, kind: Policy, omitStages: [RequestReceived], \
                  rules: [{level: RequestResponse, resources: [{resources: [configmaps]}]}]}";
    let port = webhook.port;
    let authority = base64(&webhook.authority);
    let kubeconfig = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "a", "user": "u"}}],
        "clusters": [{"name": "a", "cluster": {
            "server": format!("https://127.0.0.1:{port}/events"),
            "certificate-authority-data": authority,
        }}],
        "users": [{"name": "u", "user": {"token": "t"}}],
    });
    let file = |name: &str, content: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, content).expect("a file");
        path.display().to_string()
    };
    let own = [
        "--cores=2".to_owned(),
        format!("--audit-policy-file={}", file("policy.yaml", policy)),
        format!("--audit-webhook-config-file={}", file("webhook.json", &kubeconfig.to_string())),
        "--audit-webhook-initial-backoff=100ms".to_owned(),
        // Their ConfigMaps would be in the batches too.
        "--controllers=-*".to_owned(),
    ];
    let flags: Vec<&str> = own.iter().map(String::as_str).chain(flags.iter().copied()).collect();
    let server = Mainstay::serve(&directory.path().join("data"), &flags);
    (directory, server)
}

/// The ConfigMap names in each received batch.
fn batches(webhook: &Webhook) -> Vec<Vec<String>> {
    let name = |event: &Value| event["objectRef"]["name"].as_str().unwrap_or("").to_owned();
    let requested = webhook.asked();
    let all = requested.iter().map(|(path, list)| {
        assert_eq!((path.as_str(), &list["kind"]), ("/events", &json!("EventList")));
        list["items"].as_array().expect("a list").iter().map(name).collect()
    });
    all.collect()
}

fn map(name: &str, bytes: usize) -> Value {
    json!({"metadata": {"name": name}, "data": {"text": "x".repeat(bytes)}})
}

/// A test's server ends if a request grows by more than 12 MiB without a check of its memory.
#[test]
fn large_responses_are_recorded_with_memory_that_is_accounted_for() {
    const COUNT: usize = 16;
    let directory = Directory::new();
    let policy = directory.path().join("policy.yaml");
    let log = directory.path().join("audit.log");
    let without_writes = "- {level: None, verbs: [create]}\n- {level: None, users:";
    std::fs::write(&policy, POLICY.replace("- {level: None, users:", without_writes)).unwrap();
    let flags = [
        format!("--audit-policy-file={}", policy.display()),
        format!("--audit-log-path={}", log.display()),
    ];
    let server = Mainstay::serve(directory.path(), &[&flags[0], &flags[1]]);
    let mut client = ApiServer::of(&server, directory.path()).connect().patiently();
    for number in 0..COUNT {
        let mut map = map(&format!("m{number}"), 1_000_000);
        map["metadata"]["labels"] = json!({"large": "yes"});
        client.create(MAPS, &map);
    }
    for (name, method, headers) in [
        ("plain", "GET", ""),
        ("compressed", "GET", "Accept-Encoding: gzip\r\n"),
        ("deletion", "DELETE", ""),
    ] {
        let uri = format!("{MAPS}?labelSelector=large&case={name}");
        assert_eq!(client.ask(method, &uri, headers, None).status, 200, "{name}");
        let complete = &events(&log, &uri, 2)[1];
        let items = complete["responseObject"]["items"].as_array().map(Vec::len);
        assert_eq!(items, Some(COUNT), "{name}");
    }
    assert_eq!(client.get("/livez").status, 200);
}

#[test]
fn batches_are_retried_until_accepted() {
    let refusals = std::sync::atomic::AtomicUsize::new(2);
    let webhook = Webhook::start(&["127.0.0.1"], move |_, _| {
        let one_less = |left: usize| left.checked_sub(1);
        let order = std::sync::atomic::Ordering::SeqCst;
        match refusals.try_update(order, order, one_less) {
            Ok(_) => Act::Say(500, String::new(), "not now".to_owned()),
            Err(_) => Act::Say(200, String::new(), String::new()),
        }
    });
    let flags = [
        "--audit-webhook-batch-max-size=3",
        "--audit-webhook-batch-max-wait=1h",
        "--audit-webhook-truncate-enabled=true",
        "--audit-webhook-truncate-max-event-size=3000",
    ];
    let (directory, server) = sending(&webhook, &flags);
    let mut administrator = ApiServer::of(&server, &directory.path().join("data")).connect();
    for (name, bytes) in [("a", 10), ("b", 5000), ("c", 10), ("d", 10)] {
        administrator.create(MAPS, &map(name, bytes));
    }
    // The batch is retried until it is accepted. The fourth event waits for a full batch.
    wait_for("the third time", || webhook.asked().len() == 3);
    assert!(batches(&webhook).iter().all(|batch| batch == &["a", "b", "c"]));
    let events = webhook.asked()[2].1["items"].clone();
    assert_eq!(events[0]["responseObject"]["data"]["text"], "x".repeat(10));
    assert_eq!(events[1]["annotations"]["audit.k8s.io/truncated"], "true");
    assert!(events[1].get("requestObject").is_none());
    // Shutdown flushes the remaining events.
    assert!(server.stop().success());
    assert_eq!(batches(&webhook)[3..], [["d"]]);
}

#[test]
fn blocking_mode_waits_for_the_webhook() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, list| {
        if list.to_string().contains("unwanted") {
            Act::Say(403, String::new(), String::new())
        } else {
            Act::Say(200, String::new(), String::new())
        }
    });
    let (directory, server) = sending(&webhook, &["--audit-webhook-mode=blocking"]);
    let mut administrator = ApiServer::of(&server, &directory.path().join("data")).connect();
    for name in ["a", "b"] {
        administrator.create(MAPS, &map(name, 1));
        assert_eq!(batches(&webhook).concat().last().map(String::as_str), Some(name));
    }
    // Only blocking-strict mode fails the request. This mode counts the lost event.
    administrator.create(MAPS, &map("unwanted", 1));
    let metrics = administrator.get("/metrics").text();
    assert!(metrics.contains("apiserver_audit_error_total{plugin=\"webhook\"} 1\n"));
}

/// A hanging audit webhook cannot stall the server.
#[test]
fn hanging_webhook_does_not_block_requests() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, _| Act::Hang(Duration::from_secs(60)));
    let flags = ["--audit-webhook-batch-max-size=5", "--audit-webhook-batch-buffer-size=20"];
    let (directory, server) = sending(&webhook, &flags);
    let mut administrator = ApiServer::of(&server, &directory.path().join("data")).connect();
    const REQUESTS: usize = 200;
    for _ in 0..REQUESTS {
        assert_eq!(administrator.get(&format!("{MAPS}/absent")).status, 404);
    }
    let metrics = administrator.get("/metrics").text();
    let lost = metrics.lines().find_map(|line| {
        line.strip_prefix("apiserver_audit_error_total{plugin=\"webhook\"} ")?.parse().ok()
    });
    // The buffer is full, and a few batches are in flight.
    let lost: usize = lost.expect("it is counted");
    assert!((REQUESTS - 20 - 4 * 5..=REQUESTS - 20).contains(&lost), "{lost}");
    // The webhook hangs for longer than `stop` waits.
    assert!(server.stop().success());
}

#[test]
fn delete_options_in_protobuf_are_recorded() {
    let directory = Directory::new();
    let policy = directory.path().join("policy.yaml");
    let log = directory.path().join("audit.log");
    std::fs::write(&policy, POLICY).expect("a file");
    let policy = format!("--audit-policy-file={}", policy.display());
    let path = format!("--audit-log-path={}", log.display());
    let server = TestServer::open(&[&policy, &path]);
    let caller =
        server.admin().clone().saying("Content-Type", "application/vnd.kubernetes.protobuf");
    let options = "k8s\0\x0a\x13\x0a\x02v1\x12\x0dDeleteOptions\x12\x02\x08\x07";
    let path = format!("{MAPS}/absent");
    assert_eq!(server.ask(&caller, "DELETE", &path, options).code, 404);
    let expected =
        json!({"kind": "DeleteOptions", "apiVersion": "meta.k8s.io/v1", "gracePeriodSeconds": 7});
    assert_eq!(events(&log, &path, 2)[1]["requestObject"], expected);
}
