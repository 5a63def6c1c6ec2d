//! The tenant's requests. Any response will do, and so will a closed connection.

use std::io;
use std::sync::Mutex;
use std::time::Duration;

use mainstay_tests::api::{Connection, Response};
use mainstay_tests::simulation::random::Random;

use super::super::Choose;
use super::super::resources::{FORMATS, JSON, Resource, root_of};
use super::Round;

/// One action of the tenant.
pub(super) struct Tenant<'a> {
    pub(super) round: &'a Round<'a>,
    action: &'static str,
    random: Mutex<Random>,
}

impl Choose for Tenant<'_> {
    fn below(&self, end: usize) -> usize {
        self.random.lock().unwrap().below(end)
    }
}

pub(super) fn collection_of(resource: &Resource) -> String {
    let scope = if resource.row["namespaced"] == true { "/namespaces/tenant" } else { "" };
    format!("{}{scope}/{}", root_of(&resource.api_version), resource.plural())
}

pub(super) fn exchange(
    connection: Connection,
    method: &str,
    path: &str,
    lines: &str,
    body: &[u8],
) -> io::Result<Response> {
    let mut connection = connection.patiently();
    connection.begin(method, path, lines, body.len())?;
    connection.send(body)?;
    connection.answer()
}

impl<'a> Tenant<'a> {
    /// Its choices depend only on the seed and the action.
    pub(super) fn new(round: &'a Round<'a>, action: &'static str, seed: u64) -> Tenant<'a> {
        let mix = |sum: u64, byte| sum.wrapping_mul(31).wrapping_add(u64::from(byte));
        Tenant { round, action, random: Random::new(action.bytes().fold(seed, mix)).into() }
    }

    pub(super) fn count(&self, status: u16) {
        *self
            .round
            .outcomes
            .lock()
            .unwrap()
            .entry(self.action)
            .or_default()
            .entry(status)
            .or_default() += 1;
    }

    /// From 22 KB to the largest body.
    pub(super) fn bytes(&self) -> usize {
        22_000 << self.below(8)
    }

    pub(super) fn accept(&self) -> String {
        format!(
            "Accept: {}, {JSON}\r\nAccept-Encoding: {}\r\n",
            self.pick(&FORMATS),
            self.pick(&["identity", "gzip"])
        )
    }

    fn connect(&self, member: usize) -> Option<Connection> {
        let apis = &self.round.servers.apis;
        self.round.goes_on().then(|| apis[member % apis.len()].connect_as("tenant", &[]))
    }

    /// Sends a request `times` at once, and returns one of the responses.
    pub(super) fn send_at_once(
        &self,
        times: usize,
        method: &str,
        path: &str,
        lines: &str,
        body: &[u8],
    ) -> Option<Response> {
        let member = self.below(3);
        let send = || {
            let response = exchange(self.connect(member)?, method, path, lines, body).ok();
            self.count(response.as_ref().map_or(0, |response| response.status));
            // Another action has the descriptors or the memory, and this one must not pass meanwhile.
            if response.as_ref().is_none_or(|response| response.status == 429) {
                std::thread::sleep(Duration::from_millis(300));
            }
            response
        };
        std::thread::scope(|threads| {
            (1..times).for_each(|_| drop(threads.spawn(send)));
            send()
        })
    }

    pub(super) fn write(
        &self,
        times: usize,
        method: &str,
        path: &str,
        content_type: &str,
        body: impl AsRef<[u8]>,
    ) {
        let lines = format!("Content-Type: {content_type}\r\n{}", self.accept());
        self.send_at_once(times, method, path, &lines, body.as_ref());
    }

    /// Begins a request for each path, and reads no more than its status.
    pub(super) fn stall(&self, paths: impl Iterator<Item = String>) -> Vec<Connection> {
        let member = self.below(3);
        let begin = |path: String| {
            let mut connection = self.connect(member)?;
            connection
                .begin("GET", &path, &self.accept(), 0)
                .inspect_err(|_| self.count(0))
                .ok()?;
            Some(connection)
        };
        let mut connections: Vec<_> = paths.filter_map(begin).collect();
        for connection in &mut connections {
            let line = connection.receive(12).unwrap_or_default();
            self.count(
                String::from_utf8_lossy(&line).get(9..).map_or(0, |code| code.parse().unwrap()),
            );
        }
        connections
    }
}
