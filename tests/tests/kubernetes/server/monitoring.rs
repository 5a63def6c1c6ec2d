//! Metrics, the shipped alert rules and dashboard, and the status page.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use mainstay_tests::http;
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use crate::support::Server;

fn shipped(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../tools/monitoring").join(name)
}

pub(super) fn is_installed(program: &str, what: &str) -> bool {
    let is_there = Command::new(program).arg("--version").output().is_ok();
    if !is_there {
        mainstay_tests::skip(what, format!("needs {program}"));
    }
    is_there
}

/// A server that has served a write at each API, and a watch.
fn used_server(flags: &[&str]) -> TestServer {
    let api = TestServer::open(flags);
    let maps = "/api/v1/namespaces/default/configmaps";
    let created = api.create(maps, json!({"metadata": {"name": "a"}}));
    api.delete(&format!("{maps}/a"));
    let version = created["metadata"]["resourceVersion"].as_str().unwrap();
    api.get(api.admin(), &format!("{maps}?watch=1&timeoutSeconds=1&resourceVersion={version}"));
    // The key is /<b>/x.
    let put = json!({"key": "LzxiPi94", "value": "AAAA".repeat(100_000)}).to_string();
    assert_eq!(http::post(&api.server.etcd, "/v3/kv/put", &put).status, 200);
    api
}

#[test]
fn rules_and_dashboards_find_their_metrics() {
    let backups = mainstay_tests::process::Directory::new();
    let api =
        used_server(&["--backup-archive", &format!("--backup-dir={}", backups.path().display())]);
    let page = api.get(api.admin(), "/metrics").text;
    let served: BTreeSet<_> =
        page.lines().filter_map(|line| line.split(['{', ' ']).next()).collect();
    let files = ["alerts.yaml", "dashboard.json"]
        .map(|name| std::fs::read_to_string(shipped(name)).unwrap());
    // What the standard etcd and kube-apiserver mixins read besides.
    let mixins = "apiserver_request_sli_duration_seconds_bucket apiserver_request_terminations_total \
        apiserver_client_certificate_expiration_seconds_bucket workqueue_adds_total workqueue_depth \
        workqueue_queue_duration_seconds_bucket go_goroutines process_start_time_seconds \
        etcd_disk_backend_commit_duration_seconds_bucket grpc_server_handling_seconds_bucket";
    let text = format!("{} {} {mixins}", files[0], files[1]);
    let prefixes =
        ["apiserver_", "etcd_", "go_", "grpc_server_", "mainstay_", "process_", "workqueue_"];
    let words = text.split(|character: char| !character.is_alphanumeric() && character != '_');
    for name in words.filter(|word| prefixes.iter().any(|prefix| word.starts_with(prefix))) {
        assert!(
            served.contains(name) || name == "etcd_network_active_peers",
            "{name} is not served"
        );
    }
    let value = |name: &str| -> f64 {
        page.lines().find_map(|line| line.strip_prefix(name)).unwrap().trim().parse().unwrap()
    };
    assert!(value("etcd_mvcc_db_total_size_in_bytes") < value("etcd_server_quota_backend_bytes"));
    assert_eq!(value(r#"apiserver_storage_objects{resource="namespaces"}"#), 4.0);
    assert_eq!(value(r#"etcd_cluster_version{cluster_version="3.7"}"#), 1.0);
    if is_installed("promtool", "the format of /metrics") {
        let mut check = Command::new("promtool");
        let check = check.args(["check", "metrics"]).stdin(Stdio::piped()).stderr(Stdio::piped());
        let mut check = check.spawn().unwrap();
        check.stdin.take().unwrap().write_all(page.as_bytes()).unwrap();
        let output = check.wait_with_output().unwrap();
        // 3 means advice on names, which etcd and Kubernetes have chosen.
        assert!(matches!(output.status.code(), Some(0 | 3)), "{output:?}");
    }
}

#[test]
fn lists_and_watch_events_are_timed() {
    let server = Server::start(&["--controllers=-*"]);
    let mut client = server.api.connect();
    let path = "/api/v1/namespaces/default/podtemplates";
    let count = |name: &str, label: &str| -> u64 {
        let labels = format!(r#"group="",resource="podtemplates",{label},version="v1""#);
        let series = format!("apiserver_{name}_duration_seconds_count{{{labels}}} ");
        let page = server.api.connect().get("/metrics").text();
        page.lines().find_map(|line| line.strip_prefix(&series)?.parse().ok()).unwrap_or(0)
    };
    for _ in 0..3 {
        assert_eq!(client.get(path).status, 200);
    }
    wait_for("each list is counted once", || count("storage_list", r#"streamed="false""#) == 3);

    let mut watch = server.api.connect();
    watch.send(format!("GET {path}?watch=1 HTTP/1.1\r\nHost: localhost\r\n\r\n")).unwrap();
    let template = json!({"spec": {"containers": [{"name": "a", "image": "a"}]}});
    wait_for("both stages are counted", || {
        client.create(path, &json!({"metadata": {"generateName": "a"}, "template": template}));
        [r#"stage="storage_to_cache""#, r#"stage="total""#]
            .iter()
            .all(|stage| count("watch_events_dispatch", stage) > 0)
    });
}

#[test]
fn alert_rules_pass_their_tests() {
    if is_installed("promtool", "alert rules") {
        let mut test = Command::new("promtool");
        let output =
            test.args(["test", "rules"]).arg(shipped("alerts.test.yaml")).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }
}

#[test]
fn the_status_page_is_authorized_like_the_metrics() {
    let api = used_server(&[]);
    for view in ["", "?view=status", "?view=summary"] {
        let path = format!("/metrics{view}");
        let callers = [Caller::nobody(), api.user("a", &[]), api.user("b", &["system:monitoring"])];
        assert_eq!(callers.map(|caller| api.get(&caller, &path).code), [403, 403, 200], "{path}");
    }
    let summary = api.get(api.admin(), "/metrics?view=summary").text;
    assert!(summary.contains("/registry/") && !summary.contains("<b>"), "{summary}");
}

#[test]
fn a_newer_program_is_named_in_the_log_and_on_every_status_page() {
    let api = TestServer::open(&["--emulated-version=1.36"]);
    for (caller, agent) in [
        (Caller::nobody(), "kubelet/v1.37.0"),
        (api.user("a", &[]), "kubectl/v1.37.0"),
        (api.user("a", &[]), "kube-proxy/v1.36.9"),
        (api.user("a", &[]), "kube-scheduler/v1.37.3 (linux/amd64) kubernetes/<b>/scheduler"),
        (api.user("b", &[]), "kube-scheduler/v1.37.4 (linux/amd64) kubernetes/a/leader-election"),
        (api.user("a", &[]), "kube-proxy/v1.37.0"),
    ] {
        api.get(&caller.saying("User-Agent", agent), "/api/v1/pods");
    }
    let expected = ["kube-proxy", "kube-scheduler"].map(|program| {
        format!(
            "{program} 1.37 is newer than this server, which serves Kubernetes 1.36. Unless the program \
             emulates 1.36, it may wait for ever for an API that is missing. Start the server with \
             --emulated-version=1.37, or run {program} 1.36"
        )
    });
    expected.iter().for_each(|warning| api.server.wait_for_log(warning));
    assert_eq!(api.server.stderr().matches("is newer than this server").count(), 2);
    let path = "/metrics?view=summary";
    for summary in [api.get(api.admin(), path).text, http::get(&api.server.etcd, path).body] {
        let summary: serde_json::Value = serde_json::from_str(&summary).unwrap();
        assert_eq!(summary["warnings"], json!(expected));
    }
}

#[test]
fn the_status_page_shows_live_figures() {
    if !is_installed("chromium", "the status page") {
        return;
    }
    let backups = mainstay_tests::process::Directory::new();
    let backups = format!("--backup-dir={}", backups.path().display());
    let api = used_server(&[
        &backups,
        "--max-memory-bytes=3221225472",
        "--quota-backend-bytes=104857600",
    ]);
    wait_for("there is a backup", || {
        !api.get(api.admin(), "/metrics").text.contains("backup_last_success_timestamp_seconds 0")
    });
    http::get_as(&api.server.etcd, "/version", "User-Agent: <i>agent\r\n");
    api.get(&api.admin().clone().saying("User-Agent", "kubelet/v1.45.0"), "/version");
    let output = Command::new("timeout")
        .args(["100", "chromium", "--headless", "--no-sandbox", "--disable-gpu", "--dump-dom"])
        .args([
            "--disable-background-networking",
            "--no-proxy-server",
            "--virtual-time-budget=5000",
        ])
        .arg("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
        .arg(format!("--user-data-dir={}", api.directory.path().join("browser").display()))
        .arg(format!("http://{}/metrics?view=status#total", api.server.etcd))
        .output()
        .unwrap();
    let page = String::from_utf8_lossy(&output.stdout);
    let shown = page.split("<script").next().unwrap();
    for text in
        ["serving, with warnings", "core 1", "leader", "Free on the file system", "/&lt;b&gt;/"]
    {
        assert!(shown.contains(text), "{text} is missing in {shown}");
    }
    for text in [" of 3 GiB<", " of 100 MiB<", ">lag 0<", " s ago<", ">kubelet 1.45 is newer"] {
        assert!(shown.contains(text), "{text} is missing in {shown}");
    }
    for text in ["<td class=\"\">etcd:127.0.0.1<", ">&lt;i&gt;agent<", ">configmaps<", ">Stored<"] {
        assert!(shown.contains(text), "{text} is missing in {shown}");
    }
}
