//! A server and a few helpers for tests that speak plain HTTP to it.

use mainstay_tests::api::{ApiServer, Connection, Response};
use mainstay_tests::kube::TestServer;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::Value;

pub(crate) const MERGE: &str = "application/merge-patch+json";
pub(crate) const APPLY: &str = "application/apply-patch+yaml";

/// `mainstay serve` on a fresh directory.
pub(crate) struct Server {
    pub api: ApiServer,
    pub process: Mainstay,
    pub directory: Directory,
}

impl Server {
    pub(crate) fn start(flags: &[&str]) -> Server {
        Server::start_in(Directory::new(), flags)
    }

    /// Like [`start`](Self::start), with another program or environment.
    pub(crate) fn start_command(command: std::process::Command, flags: &[&str]) -> Server {
        Server::start_command_in(Directory::new(), command, flags)
    }

    pub(crate) fn start_command_in(
        directory: Directory,
        mut command: std::process::Command,
        flags: &[&str],
    ) -> Server {
        command.arg("serve").arg("--data-dir").arg(directory.path());
        command.args(["--secure-port=0", "--listen-client-urls=http://127.0.0.1:0"]).args(flags);
        let process = Mainstay::spawn(command);
        Server { api: ApiServer::of(&process, directory.path()), process, directory }
    }

    /// An API server on the store at an address.
    pub(crate) fn on_external(address: &str) -> Server {
        let directory = Directory::new();
        let process =
            Mainstay::apiserver(directory.path(), &format!("http://{address}"), &["--cores=2"]);
        Server { api: ApiServer::of(&process, directory.path()), process, directory }
    }

    pub(crate) fn start_in(directory: Directory, flags: &[&str]) -> Server {
        let process = Mainstay::serve(directory.path(), flags);
        Server { api: ApiServer::of(&process, directory.path()), process, directory }
    }
}

pub(crate) fn patch(
    client: &mut Connection,
    path: &str,
    content_type: &str,
    body: &Value,
) -> Response {
    client.ask("PATCH", path, &format!("Content-Type: {content_type}\r\n"), Some(body.to_string()))
}

/// The values of the series whose name and labels contain both texts.
pub(crate) fn metric(client: &mut Connection, name: &str, label: &str) -> Vec<usize> {
    let page = client.get("/metrics").text();
    let lines = page.lines().filter(|line| line.starts_with(name) && line.contains(label));
    lines.map(|line| line.rsplit(' ').next().unwrap().parse().unwrap()).collect()
}

/// Reads a chunked watch response from its first chunk on, until it has this many events.
pub(crate) fn read_events(watch: &mut Connection, count: usize) -> Vec<Value> {
    let line = |watch: &mut Connection| {
        let mut bytes = Vec::new();
        while !bytes.ends_with(b"\r\n") {
            bytes.extend(watch.receive(1).unwrap());
        }
        String::from_utf8(bytes).unwrap().trim().to_owned()
    };
    while !line(watch).is_empty() {}
    let mut body = Vec::new();
    let mut lines = 0;
    while lines < count {
        let length = usize::from_str_radix(&line(watch), 16).unwrap();
        assert!(length > 0, "the watch ended after {lines} events");
        let chunk = watch.receive(length).unwrap();
        lines += chunk.iter().filter(|byte| **byte == b'\n').count();
        body.extend(chunk);
        line(watch);
    }
    serde_json::Deserializer::from_slice(&body)
        .into_iter()
        .take(count)
        .map(Result::unwrap)
        .collect()
}

/// The values of a metric's series whose labels contain `labels`.
pub(crate) fn samples(server: &TestServer, name: &str, labels: &str) -> Vec<f64> {
    let page = server.get(server.admin(), "/metrics").text;
    let series = page.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix('{'));
    let matching = series.filter(|line| line.contains(labels));
    matching.map(|line| line.rsplit(' ').next().unwrap().parse().unwrap()).collect()
}
