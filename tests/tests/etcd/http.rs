//! The etcd API's plain HTTP endpoints, malformed input, and process startup and shutdown.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use mainstay_tests::cluster::free_port;
use mainstay_tests::process::{Directory, Mainstay, binary};

/// Sends raw bytes and reads until the server closes the connection. It leaves a silent one open.
fn exchange(server: &Mainstay, sent: &[u8]) -> String {
    let mut stream = TcpStream::connect(&server.etcd).expect("the server listens");
    let timeout = Duration::from_secs(if sent.is_empty() { 1 } else { 20 });
    stream.set_read_timeout(Some(timeout)).expect("a socket");
    stream.write_all(sent).expect("sent");
    let mut received = Vec::new();
    let mut buffer = [0; 4096];
    while let Ok(length @ 1..) = stream.read(&mut buffer) {
        received.extend_from_slice(&buffer[..length]);
    }
    String::from_utf8_lossy(&received).into_owned()
}

fn get(server: &Mainstay, path: &str) -> String {
    exchange(
        server,
        format!("GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").as_bytes(),
    )
}

#[test]
fn endpoints() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    for (path, status, content_type, body) in [
        ("/health", "200 OK", "text/plain; charset=utf-8", "{\"health\":\"true\",\"reason\":\"\"}"),
        ("/health?serializable=true", "200 OK", "text/plain", "{\"health\":\"true\""),
        ("/livez", "200 OK", "text/plain; charset=utf-8", "\r\n\r\nok\n"),
        ("/readyz", "200 OK", "text/plain; charset=utf-8", "\r\n\r\nok\n"),
        ("/readyz?verbose", "200 OK", "text/plain", "[+]linearizable_read ok\n"),
        ("/readyz/serializable_read", "200 OK", "text/plain", "ok\n"),
        ("/readyz/nope", "404 Not Found", "text/plain", "404 page not found\n"),
        ("/version", "200 OK", "application/json", "{\"etcdserver\":\"3.7."),
        ("/metrics", "200 OK", "text/plain; version=0.0.4", "\netcd_server_has_leader 1\n"),
        ("/metrics", "200 OK", "text/plain", "\netcd_debugging_mvcc_current_revision 1\n"),
        ("/", "404 Not Found", "text/plain", "404 page not found\n"),
        ("/etcdserverpb.KV/Range", "415 Unsupported Media Type", "text/plain", "application/grpc"),
    ] {
        let response = get(&server, path);
        assert!(response.starts_with(&format!("HTTP/1.1 {status}\r\n")), "{path}: {response}");
        assert!(response.contains(&format!("content-type: {content_type}")), "{path}: {response}");
        assert!(response.contains(body), "{path}: {response}");
    }
    let response = exchange(
        &server,
        b"POST /health HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\nConnection: close\r\n\r\n",
    );
    assert!(response.starts_with("HTTP/1.1 405 ") && response.contains("allow: GET"), "{response}");
}

#[test]
fn malformed_input_closes_only_its_connection() {
    let directory = Directory::new();
    let mut server = Mainstay::store(directory.path(), &["--cores=2"]);
    let preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    let huge = [b"GET / HTTP/1.1\r\nX: ".as_slice(), &vec![b'x'; 600_000], b"\r\n\r\n"].concat();
    // These idle connections stay open for the whole test.
    let silent: Vec<_> =
        (0..20).map(|_| TcpStream::connect(&server.etcd).expect("a slot")).collect();
    for (sent, expected) in [
        (b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03".to_vec(), "HTTP/1.1 400 "),
        (b"NONSENSE\r\n\r\n".to_vec(), "HTTP/1.1 400 "),
        (vec![0; 100], "HTTP/1.1 400 "),
        (huge, "HTTP/1.1 431 "),
        ([preface.as_slice(), &[0xff; 64]].concat(), ""),
        ([preface.as_slice(), b"\0\0\0\x00\0\0\0\0\x01"].concat(), ""),
        (b"PRI * HTTP/2.0\r\n\r\nXX".to_vec(), "HTTP/1.1 "),
        (Vec::new(), ""),
    ] {
        let response = exchange(&server, &sent);
        assert!(response.contains(expected), "{:?}: {response}", &sent[..sent.len().min(20)]);
        assert!(server.is_running(), "{}", server.stderr());
        assert!(get(&server, "/health").contains("\"true\""));
    }
    drop(silent);
}

#[test]
fn version_startup_errors_and_shutdown() {
    let version = Command::new(binary()).arg("--version").output().expect("it runs");
    let version = String::from_utf8_lossy(&version.stdout).into_owned();
    assert!(version.starts_with("mainstay 0."), "{version}");
    assert!(version.contains("\netcd Version: 3.7."), "{version}");

    let directory = Directory::new();
    let taken = format!("http://127.0.0.1:{}", free_port());
    let listen = format!("--listen-client-urls={taken}");
    let server = Mainstay::store(directory.path(), &["--cores=2", "--name=me", &listen]);
    let data = directory.path().display().to_string();
    assert!(server.banner.contains(&data), "{}", server.banner);

    let other = Directory::new();
    let other_path = other.path().display().to_string();
    let file = other.path().join("a-file");
    std::fs::write(&file, "").expect("a file");
    let file = file.display().to_string();
    for (flags, expected) in [
        (
            vec!["store", "--data-dir", &other_path, "--listen-client-urls", &taken],
            "Another process has it",
        ),
        (
            vec!["store", "--data-dir", &data, "--listen-client-urls", "http://127.0.0.1:0"],
            data.as_str(),
        ),
        (
            vec!["store", "--data-dir", &file, "--listen-client-urls", "http://127.0.0.1:0"],
            "a-file",
        ),
        (vec!["store", "--data-dri", "x"], "--data-dir"),
    ] {
        let output = Command::new(binary()).args(&flags).output().expect("it runs");
        let message = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{flags:?}");
        assert!(message.contains(expected), "{flags:?}: {message}");
    }

    // An open idle connection does not prevent shutdown.
    let mut idle = TcpStream::connect(&server.etcd).expect("the server listens");
    idle.write_all(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n").expect("sent");
    let mut first = [0; 1];
    idle.read_exact(&mut first).expect("a response");
    assert_eq!(server.stop().code(), Some(0));

    // The port can be bound again while that connection is in TIME_WAIT.
    let again = Mainstay::store(directory.path(), &[&listen]);
    assert_eq!(format!("http://{}", again.etcd), taken);
}

#[test]
fn clients_that_keep_trying_do_not_keep_a_server_from_starting() {
    let directory = Directory::new();
    let address = format!("127.0.0.1:{}", free_port());
    let flag = format!("--listen-client-urls=http://{address}");
    let trying = AtomicBool::new(true);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            while trying.load(Ordering::Relaxed) {
                // Most attempts are refused, and the rest are closed immediately.
                drop(TcpStream::connect(&address));
            }
        });
        let restarts = std::panic::catch_unwind(|| {
            for _ in 0..8 {
                let server = Mainstay::store(directory.path(), &[&flag]);
                assert!(server.stop().success());
            }
        });
        trying.store(false, Ordering::Relaxed);
        restarts.expect("every start succeeds");
    });
}
