//! A `TestServer` gives back what it took. This is a program of its own, because it counts the
//! descriptors and threads of the whole process.

use std::time::{Duration, Instant};

use mainstay_apiserver::testing::TestServer;

/// The targets of the descriptors, and the names of the threads.
fn resources() -> Vec<String> {
    let list = |folder| std::fs::read_dir(folder).expect("/proc is mounted").flatten();
    let files = list("/proc/self/fd").filter_map(|entry| std::fs::read_link(entry.path()).ok());
    let threads = list("/proc/self/task")
        .filter_map(|entry| std::fs::read_to_string(entry.path().join("comm")).ok());
    files.map(|path| path.display().to_string()).chain(threads).collect()
}

#[test]
fn dropped_servers_leave_no_descriptor_and_no_thread() {
    const SERVERS: usize = 6;
    let run =
        |cores| drop(TestServer::with_flags([format!("--cores={cores}")]).expect("it starts"));
    // The first one starts what the process shares, such as the watchdog.
    run(1);
    let before = resources();
    (0..SERVERS).for_each(|number| run(1 + number % 2));
    let deadline = Instant::now() + Duration::from_secs(60);
    while resources().len() > before.len() {
        assert!(Instant::now() < deadline, "before: {before:?}, after: {:?}", resources());
        std::thread::sleep(Duration::from_millis(100));
    }
}
