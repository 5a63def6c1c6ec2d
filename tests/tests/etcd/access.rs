//! Who may use the etcd API without credentials: web pages and other local users.

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use mainstay_tests::http::{get, get_as, post};
use mainstay_tests::process::{Directory, Mainstay, binary};

#[test]
fn web_pages_need_cors_and_a_known_host() {
    let directory = Directory::new();
    let flags = ["--cors=https://console.test", "--host-whitelist=x"];
    let server = Mainstay::store(directory.path(), &flags);
    let foreign = get_as(&server.etcd, "/version", "Origin: https://other.test\r\n");
    assert!(foreign.status == 403 && foreign.body.contains("--cors"), "{foreign:?}");
    let listed = get_as(&server.etcd, "/version", "Origin: https://console.test\r\n");
    assert!(
        listed.head.contains("access-control-allow-origin: https://console.test"),
        "{listed:?}"
    );
    drop(server);
    let server = Mainstay::store(directory.path(), &["--host-whitelist=localhost"]);
    assert_eq!(post(&server.etcd, "/v3/kv/put", r#"{"key":"YQ=="}"#).status, 421);
}

#[test]
fn the_gateway_can_be_turned_off() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--enable-grpc-gateway=false"]);
    assert_eq!(post(&server.etcd, "/v3/kv/put", r#"{"key":"YQ=="}"#).status, 404);
    assert_eq!(get(&server.etcd, "/health").status, 200);
}

/// A server with the default listener, in a network namespace of its own.
struct Isolated(Child);

impl Isolated {
    fn start(directory: &Directory) -> Option<Isolated> {
        let probe =
            Command::new("unshare").args(["--net", "ip", "link", "set", "lo", "up"]).output();
        probe.ok().filter(|probe| probe.status.success())?;
        let child = Command::new("unshare")
            .args(["--net", "sh", "-c", r#"ip link set lo up && exec "$0" store --data-dir "$1""#])
            .args([binary(), directory.path()])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let mut server = Isolated(child.unwrap());
        let mut banner = BufReader::new(server.0.stdout.take().unwrap()).lines();
        assert!(banner.any(|line| line.unwrap().contains("ready to serve")));
        Some(server)
    }

    /// The HTTP status of a gateway call by user `uid`.
    fn call(&self, uid: &str, path: &str, json: &str, header: &str) -> String {
        let output = Command::new("nsenter")
            .args(["--net", "--target", &self.0.id().to_string(), "--setuid", uid])
            .args(["curl", "-qs", "--noproxy", "*", "-m20", "-o/dev/null", "-w%{http_code}"])
            .args(["-d", json, "-H", header, &format!("http://127.0.0.1:2379/v3/{path}")])
            .output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    }
}

impl Drop for Isolated {
    fn drop(&mut self) {
        let _gone = self.0.kill();
        let _reaped = self.0.wait();
    }
}

#[test]
fn the_default_listener_reserves_kubernetes_keys() {
    let directory = Directory::new();
    let Some(server) = Isolated::start(&directory) else {
        return mainstay_tests::skip("the default listener", "cannot create a network namespace");
    };
    let (root, nobody) = ("0", "65534");
    // The key is /registry/a.
    let secret = r#"{"key":"L3JlZ2lzdHJ5L2E=","lease":7}"#;
    // The key is compact_rev_key.
    let compaction = r#"{"key":"Y29tcGFjdF9yZXZfa2V5"}"#;
    for (uid, path, json, expected) in [
        (root, "lease/grant", r#"{"ID":7,"TTL":600}"#, "200"),
        (root, "kv/put", secret, "200"),
        (nobody, "kv/put", r#"{"key":"YQ=="}"#, "200"),
        (nobody, "kv/range", r#"{"key":"YQ=="}"#, "200"),
        (nobody, "maintenance/status", "{}", "200"),
        (nobody, "kv/put", secret, "403"),
        (nobody, "kv/range", secret, "403"),
        (nobody, "kv/range", r#"{"key":"AA==","range_end":"AA=="}"#, "403"),
        (nobody, "kv/txn", &format!(r#"{{"failure":[{{"request_range":{secret}}}]}}"#), "403"),
        (root, "kv/put", compaction, "200"),
        (nobody, "kv/range", compaction, "200"),
        (nobody, "kv/put", compaction, "403"),
        (nobody, "kv/deleterange", r#"{"key":"Yw==","range_end":"ZA=="}"#, "403"),
        (nobody, "kv/txn", &format!(r#"{{"success":[{{"request_put":{compaction}}}]}}"#), "403"),
        (nobody, "lease/revoke", r#"{"ID":7}"#, "403"),
        (nobody, "maintenance/snapshot", "{}", "403"),
        (nobody, "auth/user/add", r#"{"name":"root","password":"x"}"#, "403"),
        (nobody, "cluster/member/add", r#"{"peerURLs":["http://127.0.0.1:1"]}"#, "403"),
    ] {
        assert_eq!(server.call(uid, path, json, "Accept: */*"), expected, "{uid} {path} {json}");
    }
    assert_eq!(server.call(root, "kv/range", secret, "Host: rebound.test:2379"), "421");
    assert_eq!(server.call(root, "kv/range", secret, "Origin: https://other.test"), "403");
}
