//! A server on a disk that is late, stalled or broken: on both back ends, as root and as an
//! ordinary user.

use std::process::Command;
use std::time::Duration;

use mainstay_proto::kv::{PutRequest, PutResponse, RangeRequest, RangeResponse};
use mainstay_tests::cluster::FaultyDisk;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::wait::wait_for;

const TIMEOUT: Duration = Duration::from_secs(30);

const ROOT: u32 = 0;
const NOBODY: u32 = 65534;

const SETUPS: [(&str, u32); 4] =
    [("io_uring", ROOT), ("io_uring", NOBODY), ("threads", ROOT), ("threads", NOBODY)];

fn disk(what: &str) -> Option<FaultyDisk> {
    FaultyDisk::new().map_err(|reason| mainstay_tests::skip(what, reason)).ok()
}

fn start(disk: &FaultyDisk, (backend, user): (&str, u32), flags: &[&str]) -> Mainstay {
    println!("--io-backend={backend} as user {user}");
    let mut command = Command::new("setpriv");
    command.args([format!("--reuid={user}"), format!("--regid={user}"), "--clear-groups".into()]);
    // The user may not be allowed to search the binary's parent directories.
    let binary = binary().canonicalize().unwrap();
    command.current_dir(binary.parent().unwrap());
    command.arg(std::path::Path::new(".").join(binary.file_name().unwrap()));
    command.arg("store").arg("--data-dir").arg(disk.path().join("data"));
    command.args(["--listen-client-urls=http://127.0.0.1:0", "--io-backend", backend]).args(flags);
    Mainstay::spawn(command)
}

/// Returns whether the write was acknowledged.
fn put(address: &str, key: &str) -> bool {
    let request = PutRequest { key: key.to_owned().into(), ..PutRequest::default() };
    let response: Option<Result<PutResponse, _>> = block_on(async {
        Client::connect(address).await.try_unary("/etcdserverpb.KV/Put", &request).await
    });
    matches!(response, Some(Ok(_)))
}

fn put_in_background(address: &str, key: &'static str) -> std::thread::JoinHandle<bool> {
    let address = address.to_owned();
    std::thread::spawn(move || put(&address, key))
}

/// A serializable read.
fn has(address: &str, key: &str) -> bool {
    let key = key.to_owned().into();
    let serializable = true;
    let request = RangeRequest { key, serializable, ..RangeRequest::default() };
    let read =
        async { Client::connect(address).await.unary("/etcdserverpb.KV/Range", &request).await };
    let response = block_on(async { tokio::time::timeout(TIMEOUT, read).await });
    let response: RangeResponse = response.expect("a read gets a response").unwrap();
    response.count == 1
}

/// With threads, a killed process does not end before its writes do.
#[test]
fn successor_waits_for_the_write_of_a_killed_server() {
    for setup in [("io_uring", ROOT), ("io_uring", NOBODY)] {
        let Some(disk) = disk("a write that outlives its server") else { return };
        let logs = Directory::new();
        let log = logs.path().join("log");
        std::fs::write(&log, "").unwrap();
        std::os::unix::fs::chown(&log, Some(setup.1), None).unwrap();
        let first = start(&disk, setup, &[]);
        assert!(put(&first.etcd, "first"));

        let second = std::thread::scope(|scope| {
            let held = disk.hold_writes_of(b"never-acknowledged");
            let late = put_in_background(&first.etcd, "never-acknowledged");
            wait_for("the write reaches the disk", || held.has_request());
            first.signal("KILL");
            assert!(!late.join().unwrap());
            let lock = std::fs::File::open(disk.path().join("data/LOCK")).unwrap();
            wait_for("the process ends", || lock.try_lock().is_ok());
            lock.unlock().unwrap();
            let flag = format!("--log-outputs=stderr,{}", log.display());
            let disk = &disk;
            let second = scope.spawn(move || start(disk, setup, &[&flag]));
            wait_for("the successor says that it waits", || {
                assert!(!second.is_finished(), "it starts while the write is in flight");
                std::fs::read_to_string(&log).unwrap().contains("a write of the previous process")
            });
            drop(held);
            second.join().unwrap()
        });
        let keys = ["first", "a", "b", "c"];
        assert!(keys[1..].iter().all(|key| put(&second.etcd, key)));
        second.kill();
        let third = start(&disk, setup, &[]);
        assert!(keys.iter().all(|key| has(&third.etcd, key)));
    }
}

#[test]
fn stalled_device_stalls_only_writes() {
    for setup in SETUPS {
        let Some(disk) = disk("a stalled device") else { return };
        let server = start(&disk, setup, &["--election-timeout=500"]);
        // With the segment's modification time in the journal's open transaction.
        assert!((0..5).all(|_| put(&server.etcd, "before")));

        let stalled = disk.stall();
        let mut commit = Command::new("sync").arg(disk.path()).spawn().unwrap();
        wait_for("the journal's commit is stalled", || stalled.has_request());
        let during = put_in_background(&server.etcd, "during");
        wait_for("the stall is reported", || {
            assert!(has(&server.etcd, "before") && !has(&server.etcd, "during"));
            http::get(&server.etcd, "/health").body.contains("DISK STALLED")
        });
        assert_eq!(http::get(&server.etcd, "/livez").status, 200);
        assert_eq!(http::get(&server.etcd, "/metrics").status, 200);

        drop(stalled);
        assert!(commit.wait().unwrap().success());
        // It may have timed out.
        during.join().unwrap();
        wait_for("the write completes", || has(&server.etcd, "during"));
        assert!(put(&server.etcd, "after"));
    }
}

#[test]
fn failed_flush_is_a_clear_exit() {
    for setup in SETUPS {
        let Some(disk) = disk("a failed flush") else { return };
        let mut server = start(&disk, setup, &[]);
        assert!(put(&server.etcd, "before"));
        disk.fail_flushes();
        assert!(!put(&server.etcd, "lost"));
        wait_for("it exits", || !server.is_running());
        wait_for("it says why", || server.stderr().contains("Input/output error"));
        let stderr = server.stderr();
        assert!(stderr.contains("check the disk") && !stderr.contains("panicked"), "{stderr}");
        assert_eq!(server.end().code(), Some(1), "{stderr}");
    }
}
