//! `mainstayctl import --follow` against a real etcd.

use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use mainstay_engine::Record;
use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_engine::effect::{Change, Effect};
use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse};
use mainstay_tests::cluster::free_port;
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::http;
use mainstay_tests::migration::{
    compact_and_go_on, events, fill, keys_at, look, look_at, refused, text, tool,
};
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};
use mainstay_tests::tls::Authority;
use mainstay_tests::wait::Wait;
use serde_json::Value;

/// Only ends a test that hangs.
const TIMEOUT: Duration = Duration::from_secs(120);

/// A running `import --follow`, killed on drop.
struct Follower {
    child: Child,
    data: PathBuf,
}

impl Follower {
    fn start(endpoint: &str, data: &Path, flags: &[&str]) -> Follower {
        let log = std::fs::File::create(data.with_extension("log")).unwrap();
        let mut command = Command::new(mainstayctl());
        command.args(["import", "--follow", "--endpoints", endpoint, "--data-dir", text(data)]);
        command.args(flags).stdout(log.try_clone().unwrap()).stderr(log);
        Follower { child: command.spawn().unwrap(), data: data.to_owned() }
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.data.with_extension("log")).unwrap()
    }

    #[track_caller]
    fn until(&mut self, condition: impl Fn(&Value, &str) -> bool) -> Value {
        Wait::SLOW.until("the import reaches the state", || {
            let arguments = ["import", "--status", "-o", "json", "--data-dir", text(&self.data)];
            let output = Command::new(mainstayctl()).args(arguments).output().unwrap();
            let status = serde_json::from_slice(&output.stdout).unwrap_or(Value::Null);
            assert_eq!(output.status.success(), status["state"] == "ready", "{status}");
            if condition(&status, &self.log()) {
                return Ok(status);
            }
            let found = format!("{status}: {}", self.log());
            assert!(self.child.try_wait().unwrap().is_none(), "{found}");
            Err(found)
        })
    }

    #[track_caller]
    fn ready_at(&mut self, revision: i64) -> Value {
        self.until(|status, _| status["state"] == "ready" && status["revision"] == revision)
    }

    /// Returns everything that it has printed.
    #[track_caller]
    fn finish(mut self) -> String {
        let report =
            tool(&["import", "--finish", "--quiet-period=0s", "--data-dir", text(&self.data)]);
        assert!(report.contains("verified against the source"), "{report}");
        assert!(self.child.wait().unwrap().success(), "{}", self.log());
        self.log()
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

async fn put(client: &Client, key: &str, lease: i64) -> i64 {
    let request =
        PutRequest { key: key.to_owned().into(), value: "v".into(), lease, ..Default::default() };
    let response: PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await.unwrap();
    response.header.unwrap().revision
}

fn put_at(address: &str, key: &str) -> i64 {
    block_on(async { put(&Client::connect(address).await, key, 0).await })
}

/// Starts a server on `data`, which must have the source's state, and its history after `since`.
#[track_caller]
fn assert_copied(source: &str, data: &Path, since: i64) -> Mainstay {
    let verified = tool(&["log", "verify", "--data-dir", text(data)]);
    assert!(verified.contains("the log is intact"), "{verified}");
    let server = Mainstay::store(data, &["--cores=2"]);
    block_on(async {
        let source = Client::connect(source).await;
        let copy = Client::connect(&server.etcd).await;
        let state = look(&source).await;
        assert!(look(&copy).await == state, "the keys or leases differ");
        let old = async |client| keys_at(client, since).await.unwrap().kvs;
        assert!(old(&copy).await == old(&source).await, "the keys at revision {since} differ");
        let history = async |client| events(client, since + 1, state.revision).await;
        assert!(history(&copy).await == history(&source).await, "the events differ");
    });
    server
}

#[test]
fn a_busy_etcd_is_followed_until_its_clients_stop() {
    if !etcd::is_present("a live import") {
        return;
    }
    let work = Directory::new();
    // A socket's path is shorter than this.
    let data = work.path().join("long".repeat(30));
    let etcd = Etcd::start(&work.path().join("etcd"));
    let address = &etcd.address;
    let etcdctl = Etcdctl::new(&etcd.address);
    let revoked = etcdctl.ok(&["lease", "grant", "9000"]).split(' ').nth(1).unwrap().to_owned();
    etcdctl.ok(&["put", "revoked", "v", "--lease", &revoked]);

    let is_stopped = AtomicBool::new(false);
    let mut follower = Follower::start(address, &data, &[]);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            block_on(async {
                let client = Client::connect(address).await;
                let deadline = Instant::now() + TIMEOUT;
                while !is_stopped.load(Ordering::Relaxed) && Instant::now() < deadline {
                    put(&client, "/busy", 0).await;
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            });
        });
        follower.until(|status, _| status["state"] == "ready");
        etcdctl.ok(&["lease", "revoke", &revoked]);
        block_on(async {
            let client = Client::connect(address).await;
            fill(&client).await;
            let request = LeaseGrantRequest { id: 5, ttl: 2 };
            let _: LeaseGrantResponse =
                client.unary("/etcdserverpb.Lease/LeaseGrant", &request).await.unwrap();
            let request = PutRequest { key: "/expires".into(), lease: 5, ..Default::default() };
            // On a stalled machine the lease is gone already.
            let _: Result<PutResponse, _> = client.unary("/etcdserverpb.KV/Put", &request).await;
        });

        let printed =
            refused(&["import", "--finish", "--quiet-period=1m", "--data-dir", text(&data)]);
        assert!(printed.contains("still write to the source, last the key /"), "{printed}");
        let printed =
            refused(&["import", "--follow", "--endpoints", address, "--data-dir", text(&data)]);
        assert!(printed.contains("another import is following"), "{printed}");
        let early = Command::new(binary())
            .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir", text(&data)])
            .output();
        assert!(String::from_utf8_lossy(&early.unwrap().stderr).contains("is incomplete"));
        is_stopped.store(true, Ordering::Relaxed);
    });
    follower.until(|_, _| !etcdctl.ok(&["lease", "list"]).contains("0000000000000005"));
    let before = look_at(address);
    let status = follower.ready_at(before.revision);
    assert_eq!((&status["lag_revisions"], &status["keys"]), (&0.into(), &before.keys.len().into()));

    // Of megabytes of keys, finishing reads none.
    let sent = || -> f64 {
        let page = http::get(address, "/metrics").body;
        let name = "etcd_network_client_grpc_sent_bytes_total ";
        page.lines().find_map(|line| line.strip_prefix(name)).unwrap().parse().unwrap()
    };
    let sent_before = sent();
    let log = follower.finish();
    assert!(sent() - sent_before < 50_000.0, "{} bytes", sent() - sent_before);
    assert!(!log.contains("copying again") && log.contains(" keys verified, "), "{log}");
    assert!(look_at(address) == before, "the source has changed");

    let server = assert_copied(address, &data, 1);
    // The refusal alone took three seconds of this lease.
    let lease = Etcdctl::new(&server.etcd).ok(&["lease", "timetolive", "7", "-w", "json"]);
    let lease: Value = serde_json::from_str(&lease).unwrap();
    assert!((3000..3600).contains(&lease["ttl"].as_i64().unwrap()), "{lease}");
    assert_eq!(put_at(&server.etcd, "/next"), before.revision + 1);
}

#[test]
fn it_survives_kills_compactions_and_a_wrong_copy() {
    if !etcd::is_present("an interrupted live import") {
        return;
    }
    let work = Directory::new();
    let data = work.path().join("data");
    let etcd = Etcd::start(&work.path().join("etcd"));
    let address = &etcd.address;
    let etcdctl = Etcdctl::new(&etcd.address);
    // Each follower is killed at the end of its call.
    let follow_to = |revision| {
        let mut follower = Follower::start(address, &data, &[]);
        follower.ready_at(revision);
        follower.log()
    };
    let format = || std::fs::read(data.join("incomplete/data/FORMAT")).unwrap();
    block_on(async { fill(&Client::connect(address).await).await });
    put_at(address, "/registry/namespaces/kube-system");
    follow_to(put_at(address, "/a"));
    let printed = refused(&["import", "--finish", "--data-dir", text(&data)]);
    assert!(printed.contains("repeat its command with --follow"), "{printed}");

    // A new copy would have another salt.
    let first = format();
    follow_to(put_at(address, "/b"));
    assert_eq!(format(), first);

    // The source compacts a deletion that the copy lacks.
    etcdctl.ok(&["del", "/a"]);
    etcdctl.ok(&["compact", "--physical", &look_at(address).revision.to_string()]);
    let log = follow_to(put_at(address, "/c"));
    assert!(log.contains("note: the source is compacted up to revision"), "{log}");

    let revision = put_at(address, "/d");
    let mut builder = DirectoryBuilder::resume(&data.join("incomplete/data"), |_| {}).unwrap();
    let record = Record::new(b"/d", b"wrong", revision, revision, 1, 0);
    builder.effect(Effect { revision, changes: vec![Change { record, previous: None }] }).unwrap();
    builder.finish(0).unwrap();
    let log = follow_to(revision);
    assert!(log.contains("the key /d differs between the source and the copy"), "{log}");

    // It was killed while it moved the copy into place.
    std::fs::write(data.join("incomplete/moving"), "").unwrap();
    std::fs::rename(data.join("incomplete/data/member"), data.join("member")).unwrap();
    put_at(address, "/e");
    let both = ["--follow", "--finish", "--quiet-period=0s", "--endpoints", address];
    let printed = tool(&[&["import", "--data-dir", text(&data)], &both[..]].concat());
    assert!(!printed.contains("copying again"), "{printed}");
    assert!(printed.contains("came without its certificate authority"), "{printed}");
    assert_copied(address, &data, revision);
}

#[test]
fn history_that_the_source_compacts_leaves_the_copy() {
    if !etcd::is_present("compaction during a live import") {
        return;
    }
    let work = Directory::new();
    let data = work.path().join("data");
    let etcd = Etcd::start(&work.path().join("etcd"));
    let old = work.path().join("old");
    drop(Mainstay::serve(&old, &["--cores=1"]));
    let flags = ["--history-bytes=1000", "--keys", text(&old)];
    let mut follower = Follower::start(&etcd.address, &data, &flags);
    follower.ready_at(1);
    block_on(async { fill(&Client::connect(&etcd.address).await).await });
    follower.ready_at(look_at(&etcd.address).revision);
    let compacted =
        block_on(async { compact_and_go_on(&Client::connect(&etcd.address).await).await });
    follower.until(|_, log| log.contains("compacting"));
    put_at(&etcd.address, "/later");
    let log = follower.finish();
    assert!(log.contains(&format!("compacted up to {compacted};")), "{log}");
    assert!(!log.contains("copying again"), "{log}");
    let key = |data_dir: &Path| std::fs::read(data_dir.join("pki/ca.key")).unwrap();
    assert!(key(&data) == key(&old), "the keys came along");
    let server = assert_copied(&etcd.address, &data, compacted);
    let older =
        block_on(async { keys_at(&Client::connect(&server.etcd).await, compacted - 1).await });
    assert!(older.unwrap_err().message.contains("compacted"));
}

#[test]
fn users_that_appear_meanwhile_are_imported_over_tls() {
    if !etcd::is_present("a live import with users") {
        return;
    }
    let work = Directory::new();
    let authority = Authority::new("etcd");
    let identity = authority.sign("server", &["127.0.0.1"], 1);
    let etcd = Etcd::start_with_tls(work.path(), &authority, &identity);
    let tls = [("cacert", "ca.crt"), ("cert", "server.crt"), ("key", "server.key")]
        .map(|(flag, file)| format!("--{flag}={}", text(&work.path().join(file))));
    let url = format!("https://{}", etcd.address);
    let data = work.path().join("copy");
    let mut follower = Follower::start(&url, &data, &tls.each_ref().map(String::as_str));
    follower.ready_at(1);
    Etcdctl::new(&url).with(tls.to_vec()).ok(&["user", "add", "app:secret"]);
    let log = follower.finish();
    assert_eq!(log.matches("note: the source's users or roles have changed").count(), 1, "{log}");
    let server = Mainstay::store(&data, &["--cores=1"]);
    assert_eq!(Etcdctl::new(&server.etcd).ok(&["user", "list"]), "app\n");
}

#[test]
fn a_source_that_stops_or_is_replaced_costs_no_copy() {
    let work = Directory::new();
    let data = work.path().join("data");
    let address = format!("127.0.0.1:{}", free_port());
    let follow = ["import", "--follow", "--endpoints", &address, "--data-dir", text(&data)];
    let listen = format!("--listen-client-urls=http://{address}");
    let start = |name: &str| Mainstay::store(&work.path().join(name), &[&listen, "--cores=1"]);
    assert!(refused(&follow).contains(&format!("asking {address}")) && !data.exists());
    let printed = refused(&["import", "--status", "--data-dir", text(&data)]);
    assert!(printed.contains("no import is following"), "{printed}");

    let source = start("source");
    let mut follower = Follower::start(&address, &data, &[]);
    let first = put_at(&address, "/a");
    follower.ready_at(first);
    assert!(source.stop().success());
    follower.until(|status, _| status["state"] == "disconnected");
    let printed = refused(&["import", "--finish", "--data-dir", text(&data)]);
    assert!(printed.contains("etcd must run until the import has finished"), "{printed}");
    let source = start("source");
    follower.ready_at(put_at(&address, "/b"));
    drop((follower, source));

    let empty = start("empty");
    assert!(refused(&follow).contains("The copy is kept"));
    drop(empty);
    let _source = start("source");
    let mut follower = Follower::start(&address, &data, &[]);
    follower.ready_at(put_at(&address, "/c"));
    assert!(!follower.finish().contains("copying again"));
    assert_copied(&address, &data, first);
    assert!(refused(&follow).contains("is not empty"));
}
