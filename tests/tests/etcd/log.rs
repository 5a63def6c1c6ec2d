//! The server's log: formats, destinations, and outputs that block or close.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use mainstay_tests::http::get;
use mainstay_tests::process::{Directory, Mainstay, binary};
use serde_json::Value;

#[test]
fn every_line_has_a_time_and_a_level() {
    let directory = Directory::new();
    let text = directory.path().join("text.log");
    let json = directory.path().join("json.log");
    for (file, format) in [(&text, "--log-format=console"), (&json, "--logging-format=json")] {
        let outputs = format!("--log-outputs=stderr,{}", file.display());
        let flags = [format, &outputs, "--snapshot-count=1"];
        assert!(Mainstay::store(&directory.path().join("data"), &flags).stop().success());
    }
    let text = std::fs::read_to_string(text).unwrap();
    assert!(text.contains("Z warning: --snapshot-count has no effect"), "{text}");
    assert!(
        text.lines().all(|line| line.as_bytes()[10] == b'T' && &line[26..28] == "Z "),
        "{text}"
    );
    let json = std::fs::read_to_string(json).unwrap();
    let lines: Vec<Value> = json.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(lines.iter().all(|line| line["ts"].is_string() && line["level"].is_string()));
    assert!(lines.iter().any(|line| line["msg"] == "serving client requests"), "{json}");
}

#[test]
fn a_fatal_error_is_logged() {
    let output = Command::new(binary())
        .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--log-outputs=/nowhere/log"])
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && stderr.contains("--log-outputs: /nowhere/log"), "{stderr}");
}

#[test]
fn a_blocked_or_closed_log_does_not_stop_the_server() {
    for is_closed in [false, true] {
        let directory = Directory::new();
        let mut server = Command::new(binary())
            .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--v=4", "--data-dir"])
            .arg(directory.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let _unread = server.stderr.take().filter(|_| !is_closed);
        let mut banner = BufReader::new(server.stdout.take().unwrap()).lines();
        let line = banner.find(|line| line.as_ref().unwrap().contains("etcd v3:"));
        let address = line.unwrap().unwrap().rsplit('/').next().unwrap().to_owned();
        let checked = std::panic::catch_unwind(|| {
            // Each logs about 100 bytes, and a pipe holds 64 KiB.
            for _ in 0..1500 {
                let mut stream = TcpStream::connect(&address).unwrap();
                stream.write_all(b"not HTTP\r\n\r\n").unwrap();
                stream.set_read_timeout(Some(std::time::Duration::from_secs(20))).unwrap();
                BufReader::new(stream).read_line(&mut String::new()).unwrap();
            }
            assert_eq!(get(&address, "/health").status, 200);
        });
        let signal = if checked.is_ok() { "-TERM" } else { "-KILL" };
        Command::new("kill").args([signal, &server.id().to_string()]).status().unwrap();
        assert!(server.wait().unwrap().success(), "closed: {is_closed}");
    }
}

#[test]
fn a_switch_for_tests_is_a_warning() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--log-level=warn"]);
    let log = server.stderr();
    assert!(log.contains("MAINSTAY_TEST_UNCHECKED is set, which is only for tests"), "{log}");
}
