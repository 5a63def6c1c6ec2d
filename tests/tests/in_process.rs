//! A `TestServer` gives back what it took. This is a program of its own, because it counts the
//! descriptors and threads of the whole process.

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use mainstay_apiserver::testing::TestServer;
use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::http;
use mainstay_tests::wait::wait_for;
use serde_json::json;

/// The targets of the descriptors, and the names of the threads.
fn resources() -> Vec<String> {
    let list = |folder| std::fs::read_dir(folder).expect("/proc is mounted").flatten();
    let files = list("/proc/self/fd").filter_map(|entry| std::fs::read_link(entry.path()).ok());
    let threads = list("/proc/self/task")
        .filter_map(|entry| std::fs::read_to_string(entry.path().join("comm")).ok());
    files.map(|path| path.display().to_string()).chain(threads).collect()
}

/// Counts the bytes on the heap.
struct Counting(AtomicUsize);

#[global_allocator]
static HEAP: Counting = Counting(AtomicUsize::new(0));

#[allow(unsafe_code)]
// SAFETY: both functions pass their arguments on to the system's allocator.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        self.0.fetch_add(layout.size(), Relaxed);
        // SAFETY: the caller's guarantees are those that `System` needs.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        self.0.fetch_sub(layout.size(), Relaxed);
        // SAFETY: as above.
        unsafe { System.dealloc(pointer, layout) }
    }
}

static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());

fn connect(server: &TestServer) -> Connection {
    ApiServer::at(server.kubernetes_url().trim_start_matches("https://"), server.data_dir())
        .connect()
}

/// Makes a server start its background executor and its standby thread.
fn exercise(server: &TestServer) {
    let large = json!({"metadata": {"name": "a"}, "data": {"a": "x".repeat(900_000)}});
    connect(server).create("/api/v1/namespaces/default/configmaps", &large);
    assert_eq!(connect(server).get("/livez").status, 200);
    let etcd = server.etcd_url().trim_start_matches("http://");
    assert_eq!(http::post(etcd, "/v3/kv/put", r#"{"key":"YQ=="}"#).status, 200);
}

#[test]
fn two_servers_have_their_own_limits_and_metrics() {
    let _exclusive = ONE_AT_A_TIME.lock();
    let first = TestServer::with_flags(["--max-memory-bytes=1000000000"]).expect("it starts");
    // The test's own memory is not a server's.
    let _ballast = std::hint::black_box(vec![1_u8; 200_000_000]);
    let second = TestServer::with_flags(["--max-memory-bytes=200000000"]).expect("it starts");
    exercise(&second);
    let pages = [&first, &second].map(|server| connect(server).get("/metrics").text());
    for (name, expected) in [
        ("mainstay_memory_budget_bytes", [1e9, 2e8]),
        ("mainstay_held_limit_bytes", [2.5e8, 5e7]),
        ("etcd_mvcc_put_total", [0.0, 1.0]),
        ("apiserver_request_total{code=\"201\"", [0.0, 1.0]),
    ] {
        let sums = pages.each_ref().map(|page| {
            let lines = page.lines().filter(|line| line.starts_with(name));
            lines.map(|line| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap()).sum::<f64>()
        });
        assert_eq!(sums, expected, "{name}");
    }
}

#[test]
fn dropped_servers_leave_no_descriptor_thread_or_memory() {
    let _exclusive = ONE_AT_A_TIME.lock();
    const SERVERS: usize = 6;
    let run =
        |cores| exercise(&TestServer::with_flags([format!("--cores={cores}")]).expect("it starts"));
    // The first one starts what the process shares, such as the schema.
    run(1);
    let before = resources();
    let bytes_before = HEAP.0.load(Relaxed);
    let left_by_each = || HEAP.0.load(Relaxed).saturating_sub(bytes_before) / SERVERS;
    (0..SERVERS).for_each(|number| run(1 + number % 2));
    wait_for("everything is released", || {
        let after = resources();
        let bytes = left_by_each();
        (after.len() <= before.len() && bytes <= 32 << 10)
            .then_some(())
            .ok_or_else(|| format!("before: {before:?}, after: {after:?} and {bytes} bytes each"))
    });
}
