//! Startup errors for an unusable data directory or kernel. A refused start loses no data.

use std::path::{Path, PathBuf};
use std::process::Command;

use bytes::Bytes;
use mainstay_proto::kv;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay, binary};

const KEYS: usize = 40;

fn key(number: usize) -> Bytes {
    Bytes::from(format!("/data/{number:03}"))
}

/// The data directory of a stopped server that holds [`KEYS`] keys.
fn filled() -> Directory {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        for number in 0..KEYS {
            // One request at a time, so that each is a separate frame.
            let request = kv::PutRequest {
                key: key(number),
                value: vec![b'v'; 200].into(),
                ..kv::PutRequest::default()
            };
            let response: Result<kv::PutResponse, _> =
                client.unary("/etcdserverpb.KV/Put", &request).await;
            response.expect("a put");
        }
    });
    assert!(server.stop().success());
    directory
}

fn count(directory: &Path) -> i64 {
    let server = Mainstay::store(directory, &[]);
    let request = kv::RangeRequest {
        key: Bytes::from_static(b"/data/"),
        range_end: Bytes::from_static(b"/data0"),
        count_only: true,
        ..kv::RangeRequest::default()
    };
    let response: kv::RangeResponse = block_on(async {
        Client::connect(&server.etcd).await.unary("/etcdserverpb.KV/Range", &request).await
    })
    .expect("a range");
    assert!(server.stop().success());
    response.count
}

/// The error output of a start that must fail.
fn refusal(directory: &Path) -> String {
    let output = Command::new(binary())
        .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"])
        .arg(directory)
        .output()
        .expect("the binary runs");
    let message = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success(), "it started: {message}");
    message
}

/// The segment and offset that contain the given bytes.
fn locate(directory: &Path, needle: &[u8]) -> (PathBuf, usize) {
    let wal = directory.join("member/wal");
    let files = std::fs::read_dir(&wal).expect("a log").map(|entry| entry.expect("a file").path());
    for file in files.filter(|path| path.extension().is_some_and(|ending| ending == "log")) {
        let bytes = std::fs::read(&file).expect("a segment");
        if let Some(offset) = bytes.windows(needle.len()).position(|window| window == needle) {
            return (file, offset);
        }
    }
    panic!("{needle:?} is not in the log");
}

#[test]
fn damage_in_the_middle_of_the_log_is_refused_by_file_and_offset() {
    const BLOCK: usize = 4096;
    let directory = filled();
    let (file, offset) = locate(directory.path(), &key(KEYS / 2));
    let whole = std::fs::read(&file).expect("a segment");
    let mut damaged = whole.clone();
    damaged[offset + 1] ^= 0x10;
    std::fs::write(&file, &damaged).expect("written");

    let output = refusal(directory.path());
    let name = file.file_name().expect("a name").to_string_lossy().into_owned();
    let frame = (offset / BLOCK * BLOCK).to_string();
    assert!(output.contains(&name) && output.contains(&frame), "{name} at {frame}: {output}");
    assert_eq!(std::fs::read(&file).expect("a segment"), damaged, "a refusal changes nothing");

    std::fs::write(&file, &whole).expect("written");
    assert_eq!(count(directory.path()), KEYS as i64, "after the repair, everything is there");
}

#[test]
fn a_directory_of_a_newer_program_is_refused() {
    let directory = filled();
    let format = directory.path().join("FORMAT");
    let ours = std::fs::read_to_string(&format).expect("FORMAT");
    std::fs::write(&format, ours.replace("mainstay-format 5", "mainstay-format 6"))
        .expect("written");
    let output = refusal(directory.path());
    assert!(output.contains("has format 6") && output.contains("newer"), "{output}");
    std::fs::write(&format, ours).expect("written");
    assert_eq!(count(directory.path()), KEYS as i64);
}

#[test]
fn a_directory_that_cannot_be_written_is_refused() {
    // Use /proc, where even root cannot create directories.
    let output = refusal(Path::new("/proc/mainstay"));
    assert!(output.contains("/proc/mainstay"), "{output}");
}

#[test]
fn too_many_cores_are_refused() {
    let directory = Directory::new();
    let output = Command::new(binary())
        .args(["store", "--cores=1000", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"])
        .arg(directory.path())
        .output()
        .expect("the binary runs");
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && message.contains("--cores=1000"), "{message}");
}

#[test]
fn a_second_server_touches_nothing_of_the_first() {
    let directory = Directory::new();
    let first = Mainstay::serve(directory.path(), &[]);
    let files = ["admin.kubeconfig", "pki/apiserver.crt", "pki/apiserver.key"];
    let read = || files.map(|name| std::fs::read(directory.path().join(name)).expect(name));
    let before = read();
    // A different address would require a new certificate and a new kubeconfig URL.
    let output = Command::new(binary())
        .args(["serve", "--listen-client-urls=http://127.0.0.1:0", "--secure-port=0"])
        .args(["--bind-address=127.0.0.2", "--data-dir"])
        .arg(directory.path())
        .output()
        .expect("the binary runs");
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && message.contains("in use by another process"), "{message}");
    assert!(read() == before, "the first one's files are as they were");
    assert!(first.stop().success());
}

#[test]
fn a_start_with_a_wrong_flag_begins_no_log_and_removes_none() {
    let refused = |directory: &Directory| {
        let output = Command::new(binary())
            .args(["serve", "--listen-client-urls=http://127.0.0.1:0", "--secure-port=0"])
            .args(["--controllers=nobody", "--data-dir"])
            .arg(directory.path())
            .output()
            .expect("the binary runs");
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && message.contains("--controllers"), "{message}");
    };
    let empty = Directory::new();
    refused(&empty);
    // A leftover log would stop the member from joining a new cluster.
    assert_eq!(std::fs::read_dir(empty.path()).expect("a folder").count(), 0);
    assert_eq!(count(empty.path()), 0);

    let filled = filled();
    refused(&filled);
    assert_eq!(count(filled.path()), KEYS as i64);
}

#[test]
fn a_small_server_has_no_huge_pages() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    let huge = server.huge_page_bytes();
    let all = server.memory_bytes();
    if all < 48 << 20 {
        assert_eq!(huge, 0);
    } else {
        mainstay_tests::skip("huge pages", format_args!("{all} bytes are not small"));
    }
    assert!(server.stop().success());
}

#[test]
fn store_command_writes_no_kubeconfig() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--listen-client-urls=https://127.0.0.1:0"]);
    assert!(directory.path().join("pki/ca.crt").exists());
    assert!(!directory.path().join("admin.kubeconfig").exists());
    assert!(server.stop().success());
}
