//! `/debug/top` and `mainstayctl top`.

use std::process::Command;

use mainstay_proto::kv::{RangeRequest, RangeStreamResponse};
use mainstay_tests::api::Connection;
use mainstay_tests::etcdctl::{self, Etcdctl};
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::wait::wait_for;
use mainstay_tests::{http, users};
use serde_json::{Value, json};

use crate::support::{Server, read_events};

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const MASTERS: &[&str] = &["system:masters"];

/// The output, or the error.
fn top(flags: &str) -> Result<String, String> {
    let output = Command::new(mainstayctl()).arg("top").args(flags.split(' ')).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

fn rows(report: &Value) -> &[Value] {
    report["tables"][0]["rows"].as_array().unwrap_or_else(|| panic!("{report}"))
}

/// The row of the first table that has these fields.
#[track_caller]
fn row(report: &Value, fields: Value) -> &Value {
    let has = |row: &&Value| fields.as_object().unwrap().iter().all(|(key, one)| row[key] == *one);
    rows(report).iter().find(has).unwrap_or_else(|| panic!("no {fields} in {report}"))
}

fn figure(row: &Value, field: &str) -> f64 {
    row[field].as_f64().unwrap_or_else(|| panic!("no {field} in {row}"))
}

fn report(admin: &mut Connection, query: &str) -> Value {
    admin.get(&format!("/debug/top?limit=1000&{query}")).json()
}

#[test]
fn requests_bytes_watches_and_stored_size_go_to_their_user_agent_and_resource() {
    let server = Server::start(&["--cores=2"]);
    let mut admin = server.api.connect();
    let mut watch = server.api.connect_as("watcher", MASTERS);
    let path = format!("{MAPS}?watch=1&fieldSelector=metadata.name=large");
    watch.begin("GET", &path, "User-Agent: informer\r\n", 0).unwrap();
    wait_for("it watches", || report(&mut admin, "by=user")["total"]["watches"] == 1);
    let body = json!({"metadata": {"name": "large"}, "data": {"a": "a".repeat(100_000)}});
    let mut writer = server.api.connect_as("writer", MASTERS);
    let lines = "User-Agent: deployer\r\nContent-Type: application/json\r\n";
    let created = writer.ask("POST", MAPS, lines, Some(body.to_string()));
    assert_eq!(writer.ask("POST", MAPS, lines, Some(body.to_string())).status, 409);
    assert_eq!(writer.get("/apis/apps/v1/deployments").status, 200);
    read_events(&mut watch, 1);

    let all = report(&mut admin, "by=user,agent,resource");
    let wrote = row(&all, json!({"user": "writer", "agent": "deployer", "resource": "configmaps"}));
    assert_eq!(wrote["requests"], 2);
    assert_eq!(wrote["receivedBytes"], 2 * body.to_string().len());
    assert!(figure(wrote, "sentBytes") > created.body.len() as f64, "{wrote}");
    assert!((100_000.0..102_000.0).contains(&figure(wrote, "writtenBytes")), "{wrote}");
    row(&all, json!({"user": "writer", "resource": "deployments.apps", "requests": 1}));
    // The watch's core may count the event after the client has it.
    wait_for("the event is counted", || {
        let all = report(&mut admin, "by=user,agent");
        let watched = row(&all, json!({"user": "watcher", "agent": "informer", "watches": 1}));
        figure(watched, "sentBytes") > 100_000.0 && figure(watched, "cpuSeconds") > 0.0
    });
    assert!(figure(&all["total"], "cpuSeconds") < figure(&all, "processCpuSeconds"), "{all}");

    let stored = report(&mut admin, "by=resource&sort=stored");
    assert!(figure(row(&stored, json!({"resource": "configmaps"})), "storedBytes") > 100_000.0);
    row(&stored, json!({"resource": "clusterroles.rbac.authorization.k8s.io"}));

    // A period has the open watches, but nothing that came before it.
    let period = report(&mut admin, "by=user&seconds=1");
    row(&period, json!({"user": "watcher", "watches": 1, "requests": 0}));
    let has_written = |row: &Value| row["user"] == "writer" && row["writtenBytes"] != 0;
    assert!(!rows(&period).iter().any(has_written), "{period}");
    drop(watch);
    wait_for("the watch is closed", || report(&mut admin, "by=user")["total"]["watches"] == 0);
}

#[test]
fn a_user_pays_for_work_on_other_threads() {
    let server = Server::start(&[]);
    let mut admin = server.api.connect();
    let mut heavy = server.api.connect_as("heavy", MASTERS);
    let data: serde_json::Map<_, _> =
        (0..20_000).map(|key| (format!("k{key}"), "".into())).collect();
    let before = report(&mut admin, "by=user");
    for _ in 0..3 {
        let map = json!({"metadata": {"name": "wide"}, "data": data});
        heavy.create(&format!("{MAPS}?dryRun=All"), &map);
    }
    let after = report(&mut admin, "by=user");
    let used = figure(&after, "processCpuSeconds") - figure(&before, "processCpuSeconds");
    let paid = row(&after, json!({"user": "heavy", "writtenBytes": 0}));
    assert!(figure(paid, "cpuSeconds") > used / 3.0, "{paid} of {used}");
}

#[test]
fn invented_agents_add_few_rows_and_hide_nobody() {
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect_as("tenant", &[]);
    let mut get =
        |agent: &str| client.ask("GET", "/version", &format!("User-Agent: {agent}\r\n"), None);
    (0..200).for_each(|_| drop(get("steady")));
    server.api.connect_as("quiet", &[]).get("/version");
    (0..1600).for_each(|number| drop(get(&format!("{number}{}", "x".repeat(1000)))));
    let mut admin = server.api.connect();
    let all = report(&mut admin, "by=user,agent&sort=requests");
    assert!(rows(&all).len() < 700 && rows(&all)[0]["agent"] == "(other)", "{all}");
    assert!(rows(&all).iter().all(|row| row["agent"].as_str().unwrap().len() <= 160));
    row(&all, json!({"user": "tenant", "agent": "steady", "requests": 200}));
    row(&all, json!({"user": "quiet", "requests": 1}));
    row(&report(&mut admin, "by=user"), json!({"user": "tenant", "requests": 1800}));
}

#[test]
fn the_command_needs_permission_and_escapes_names() {
    let api = TestServer::open(&[]);
    let callers =
        [Caller::nobody(), api.user("a\x1b[2J", &[]), api.user("b", &["system:monitoring"])];
    assert_eq!(callers.map(|caller| api.get(&caller, "/debug/top").code), [403; 3]);
    let data = format!("--data-dir={}", api.directory.path().join("data").display());
    let text = top(&format!("{data} --total --limit=1000")).unwrap();
    assert!(text.contains("  a\\u{1b}[2J\n") && !text.contains('\x1b'), "{text}");
    assert!(
        ["USER\n", "AGENT\n", "STORED  RESOURCE\n"].iter().all(|one| text.contains(one)),
        "{text}"
    );
    let text = top(&format!("{data} --interval=1s --by=user,agent")).unwrap();
    assert!(text.contains("REQUESTS/s") && text.contains("mainstayctl/"), "{text}");

    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    api.create(accounts, json!({"metadata": {"name": "viewer"}}));
    let path = format!("{accounts}/viewer/token");
    let token = api.create(&path, json!({"spec": {}}))["status"]["token"].clone();
    let cluster = json!({"server": format!("https://{}", api.address()), "certificate-authority": "data/pki/ca.crt"});
    let file = api.directory.path().join("viewer.kubeconfig");
    let config = json!({
        "current-context": "c", "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": {"token": token}}],
    });
    std::fs::write(&file, config.to_string()).unwrap();
    let viewer = format!("--kubeconfig={} --total -o json", file.display());
    wait_for("it is refused", || {
        top(&viewer).unwrap_err().contains("needs `get` on the non-resource URL")
    });
    let rules = json!([{"nonResourceURLs": ["/debug/top"], "verbs": ["get"]}]);
    api.allow("system:serviceaccount:default:viewer", "", rules);
    wait_for("it is allowed", || {
        top(&viewer).is_ok_and(|json| json.contains("\"processCpuSeconds\":"))
    });

    for (flags, expected) in [
        (format!("{data} --by=verb"), "must be user, agent, resource"),
        (format!("{data} --interval=1m"), "from 1s to 30s"),
        (format!("{data} --by=user --sort=stored"), "only resources have a stored size"),
        (format!("{data}/missing"), "--data-dir, --kubeconfig or --endpoints"),
        (format!("{data} --user=root:rp"), "add --endpoints"),
    ] {
        let error = top(&flags).unwrap_err();
        assert!(error.contains(expected), "{flags}: {error}");
    }
}

#[test]
fn etcd_clients_are_shown_to_root() {
    if !etcdctl::is_present() {
        return etcdctl::skipped("top of etcd clients");
    }
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &users::FLAGS);
    let anyone = Etcdctl::new(&server.etcd);
    anyone.ok(&["put", "/early/a", "1"]);
    users::set_up(&anyone);
    let bob = users::as_user(&anyone, "bob:bp");
    let _watch = bob.start(&["watch", "--prefix", "b/"]);
    let flags = format!("--endpoints=http://{} --total -o json -n 1000", server.etcd);
    let by = |labels: &str| -> Value {
        serde_json::from_str(&top(&format!("{flags} --user=root:rp --by={labels}")).unwrap())
            .unwrap()
    };
    wait_for("it watches", || by("user")["total"]["watches"] == 1);
    bob.ok(&["put", "b/key", &"v".repeat(10_000)]);
    let own = json!({"user": "etcd:bob", "resource": "b/", "watches": 1, "writtenBytes": 10_005});
    wait_for("the event is sent", || {
        figure(row(&by("user,resource"), own.clone()), "sentBytes") > 10_000.0
    });
    let early = json!({"user": "etcd:127.0.0.1", "resource": "/early/", "requests": 1});
    let all = by("user,agent,resource");
    assert!(row(&all, early)["agent"].as_str().unwrap().contains("grpc"), "{all}");
    row(&by("resource"), json!({"resource": "b/", "storedBytes": 10_005}));

    assert!(top(&format!("{flags} --user=bob:bp")).unwrap_err().contains("needs etcd's root user"));
    assert_eq!(http::get(&server.etcd, "/debug/top").status, 403);
}

#[test]
fn a_streamed_range_is_one_request_of_its_prefix() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let request = RangeRequest { key: "/streamed/a".into(), ..RangeRequest::default() };
        let mut stream: Stream<RangeRequest, RangeStreamResponse> =
            client.open("/etcdserverpb.KV/RangeStream", &request).await;
        assert!(stream.next().await.is_some());
        assert_eq!(stream.end().await, None);
    });
    let flags = format!("--endpoints=http://{} --total -o json -n 1000 --by=resource", server.etcd);
    let all: Value = serde_json::from_str(&top(&flags).unwrap()).unwrap();
    assert!(figure(row(&all, json!({"resource": "/streamed/", "requests": 1})), "sentBytes") > 0.0);
    assert!(rows(&all).iter().all(|row| row["resource"] != "etcdserverpb.KV"), "{all}");
}

#[test]
fn a_data_directory_stands_for_its_own_server_whatever_kubectl_has_merged() {
    let [own, other] = [(); 2].map(|()| Server::start(&["--cores=1"]));
    let [file, other_file] =
        [&own, &other].map(|server| server.directory.path().join("admin.kubeconfig"));
    let [text, other_text] =
        [&file, &other_file].map(|file| std::fs::read_to_string(file).unwrap());
    let listed = format!("--total --kubeconfig=absent:{}:{}", file.display(), other_file.display());
    assert_eq!(top(&listed).err(), None);

    let data_dir = format!("--total --data-dir={}", own.directory.path().display());
    std::fs::write(&file, text.replace("current-context: ", "current-context: other #")).unwrap();
    assert_eq!(top(&data_dir).err(), None);
    std::fs::write(&file, other_text).unwrap();
    let error = top(&data_dir).unwrap_err();
    assert!(error.contains("is another cluster's"), "{error}");
}
