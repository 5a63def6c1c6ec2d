//! A server and a few helpers for tests that speak plain HTTP to it.

use std::time::{Duration, Instant};

use mainstay_tests::api::{ApiServer, Connection, Response};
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

/// Polls a condition for up to a minute.
#[track_caller]
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !holds() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(25));
    }
}
