//! The choice of the I/O back end, and cores beyond the number of CPUs.

use std::process::Command;

use mainstay_proto::kv;
use mainstay_tests::cpu_time::wait_until_idle;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay, binary, deny_io_uring};

fn store_without_io_uring(directory: &Directory, backend: &str) -> Command {
    let mut command = Command::new(binary());
    command.arg("store").arg("--data-dir").arg(directory.path());
    command.args(["--listen-client-urls=http://127.0.0.1:0", "--cores=8", "--io-backend", backend]);
    deny_io_uring(&mut command);
    command
}

fn put(server: &Mainstay) {
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let request = kv::PutRequest { key: "key".into(), ..kv::PutRequest::default() };
        let _: kv::PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await.unwrap();
    });
}

#[test]
fn server_falls_back_to_threads_where_io_uring_is_refused() {
    let directory = Directory::new();
    let server = Mainstay::spawn(store_without_io_uring(&directory, "auto"));
    put(&server);
    let metrics = http::get(&server.etcd, "/metrics").body;
    assert!(metrics.contains("mainstay_io_backend{backend=\"threads\"} 1\n"), "{metrics}");
    assert_eq!(metrics.matches("mainstay_core_busy_seconds_total{core=").count(), 8, "{metrics}");
    assert_eq!(server.stderr().matches("threads I/O back end").count(), 1, "{}", server.stderr());
    assert!(server.stop().success());
}

#[test]
fn requested_io_uring_is_not_replaced() {
    let directory = Directory::new();
    let output = store_without_io_uring(&directory, "io_uring").output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && stderr.contains("io_uring is not available"), "{stderr}");
}

#[test]
fn polling_mode_works_where_io_uring_is_refused() {
    let directory = Directory::new();
    let mut command = store_without_io_uring(&directory, "auto");
    command.arg("--io-polling");
    let server = Mainstay::spawn(command);
    put(&server);
    assert!(server.stop().success());
}

/// The kernel's threads that serve the rings are threads of the process, and count too.
#[test]
fn a_polling_server_sleeps_when_it_is_idle() {
    for flags in [&["--io-polling"][..], &["--io-polling", "--io-uring-sqpoll"]] {
        let directory = Directory::new();
        let server = Mainstay::store(directory.path(), flags);
        put(&server);
        wait_until_idle(server.pid());
        if http::get(&server.etcd, "/metrics").body.contains("{backend=\"threads\"} 1\n") {
            break;
        }
    }
}

/// An operation on a ring keeps its socket open for a while after the process has ended.
#[test]
fn a_killed_server_leaves_no_listener() {
    let directory = Directory::new();
    for _ in 0..3 {
        let server = Mainstay::store(directory.path(), &[]);
        put(&server);
        let port: u16 = server.etcd.rsplit(':').next().unwrap().parse().unwrap();
        let listeners = || {
            let table = std::fs::read_to_string("/proc/net/tcp").unwrap();
            let own = format!("0100007F:{port:04X} 00000000:0000 0A");
            let inode = |line: &str| line.split_whitespace().nth(9).unwrap().to_owned();
            table.lines().filter(|line| line.contains(&own)).map(inode).collect::<Vec<_>>()
        };
        let before = listeners();
        server.kill();
        // Another test may have taken the port.
        assert!(listeners().iter().all(|inode| !before.contains(inode)));
    }
}

/// The default number of executors rests on these sizes.
#[test]
fn each_core_locks_only_the_buffers_of_glommio() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=8"]);
    put(&server);
    let has_threads =
        http::get(&server.etcd, "/metrics").body.contains("{backend=\"threads\"} 1\n");
    if has_threads || server.stderr().contains("sockets use epoll") {
        return mainstay_tests::skip("rings per core", "sockets do not use io_uring");
    }
    let path = |name| format!("/proc/{}/{name}", server.pid());
    let files = std::fs::read_dir(path("fd")).unwrap().flatten();
    let names = files.filter_map(|file| std::fs::read_link(file.path()).ok());
    assert_eq!(names.filter(|name| name.ends_with("anon_inode:[io_uring]")).count(), 8 * 4);
    let status = std::fs::read_to_string(path("status")).unwrap();
    let pinned = status.lines().find_map(|line| line.strip_prefix("VmPin:")?.strip_suffix("kB"));
    assert!(pinned.unwrap().trim().parse::<u32>().unwrap() <= 512 + 8 * 192, "{status}");
    assert!(server.stop().success());
}
