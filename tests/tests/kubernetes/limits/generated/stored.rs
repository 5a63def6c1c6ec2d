//! For every kind in discovery: stores objects whose lists and strings are as long as the API allows, restarts the
//! server, and deletes them. Memory must stay within the budget, and what grows with the data must have an owner.
//!
//! Each long place of a kind gets one object. If memory without an owner is then higher than in an empty server, the
//! store is filled with more of them, which tells growth from the server's fixed buffers. A place from which the
//! server derives more than its size is filled at once. With `MAINSTAY_TEST_EXTENDED`, all are.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;
use std::time::{Duration, Instant};

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::memory::{ConfinedServer, Peak};
use mainstay_tests::process::{Directory, is_optimized};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::resources::{Resource, define_things, discover, has, root_of};
use super::shapes::{long_at, long_places};
use crate::support::{MERGE, Server, patch};

const BUDGET_BYTES: usize = 256 << 20;

/// More memory without an owner than this, beyond an empty server's, has the store filled. The log's buffers take less.
const SUSPECT_BYTES: f64 = 4.5e6;

/// The buffers of the log and of snapshots, and tables that are built at their first use. They take up to 9.5 MB.
const FIXED_BYTES: f64 = 12e6;

/// The owners whose memory is not derived from stored objects, or is dropped when memory is short.
const NOT_DERIVED: [&str; 10] = [
    "background_executors",
    "data",
    "history",
    "raft_log",
    "watch_events",
    "caches",
    "clients",
    "recycled",
    "allocator",
    "other",
];

const AGGREGATED_DISCOVERY: &str =
    "Accept: application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList\r\n";

/// More objects than fill the quota.
const MOST_OBJECTS: usize = 900;

/// A server in its cap, and the faults that it has shown.
struct Trial {
    confined: ConfinedServer,
    server: Option<Server>,
    peak: Peak,
    faults: Vec<String>,
}

impl Trial {
    fn server(&self) -> &Server {
        self.server.as_ref().unwrap()
    }

    fn connect(&self) -> Connection {
        self.server().api.connect().patiently()
    }

    /// Each kind gets an empty store, so that it alone explains the memory.
    fn start_empty(&mut self) {
        self.server = None;
        self.restart();
        define_things(&mut self.connect());
    }

    fn restart(&mut self) {
        let directory = self.server.take().map_or_else(Directory::new, |server| {
            assert!(!server.process.stderr().contains("panicked"));
            server.process.kill();
            server.directory
        });
        let budget = format!("--max-memory-bytes={BUDGET_BYTES}");
        let flags = ["--cores=2", &budget, "--disable-admission-plugins=ServiceAccount"];
        let server =
            Server::start_command_in(directory, Command::new(self.confined.program()), &flags);
        self.peak.follow(server.process.pid());
        self.server = Some(server);
        let mut admin = self.connect();
        wait_for("the server is ready", || admin.get("/readyz").status == 200);
        wait_for("the controllers have listed all objects", || {
            admin.get("/metrics").text().contains("mainstay_controllers_state{state=\"running\"} 1")
        });
    }

    fn owners(&self) -> BTreeMap<String, f64> {
        let page = http::get(&self.server().process.etcd, "/metrics").body;
        let samples = page.lines().filter_map(|line| {
            line.strip_prefix("mainstay_memory_owned_bytes{owner=\"")?.split_once("\"} ")
        });
        samples.map(|(owner, bytes)| (owner.to_owned(), bytes.parse().unwrap())).collect()
    }

    fn derived_bytes(&self) -> f64 {
        let owners = self.owners().into_iter();
        owners
            .filter(|(owner, _)| !NOT_DERIVED.contains(&owner.as_str()))
            .map(|(_, bytes)| bytes)
            .sum()
    }

    /// The memory without an owner. Work in progress has none either, so this waits for a low reading.
    fn unowned_bytes(&self, expected_bytes: f64, patience_seconds: u64) -> f64 {
        let begun = Instant::now();
        let mut least = self.owners()["other"];
        while least > expected_bytes && begun.elapsed() < Duration::from_secs(patience_seconds) {
            std::thread::sleep(Duration::from_millis(50));
            least = least.min(self.owners()["other"]);
        }
        least
    }

    fn expect_no_growth(&mut self, empty_bytes: f64, what: &str) {
        let further_bytes = self.unowned_bytes(empty_bytes + FIXED_BYTES, 30) - empty_bytes;
        eprintln!("{what}: {further_bytes} further bytes without an owner");
        if further_bytes > FIXED_BYTES {
            let fault = format!("{what}: memory without an owner has grown: {:?}", self.owners());
            eprintln!("{fault}");
            self.faults.push(fault);
        }
    }

    /// `empty_bytes` is the memory without an owner in an empty server.
    fn check(&mut self, resource: &Resource, empty_bytes: f64) {
        let kind = format!("{} in {}", resource.plural(), resource.api_version);
        let begun = Instant::now();
        self.start_empty();
        let scope = if resource.row["namespaced"] == true { "/namespaces/default" } else { "" };
        let collection = format!("{}{scope}/{}", root_of(&resource.api_version), resource.plural());
        let mut filler =
            Filler { admin: self.connect(), resource, collection, stored: Vec::new(), bytes: 0 };
        let (mut places, multiplied) = filler.try_places(self);
        assert!(!filler.stored.is_empty(), "objects.txt has no valid object of {kind}");
        let mut repeated = match std::env::var_os("MAINSTAY_TEST_EXTENDED") {
            Some(_) => std::mem::take(&mut places),
            None => multiplied,
        };
        loop {
            filler.fill(repeated);
            self.combine(&filler.collection);
            self.expect_no_growth(empty_bytes, &format!("{kind}, when stored"));
            self.restart();
            let unowned = self.unowned_bytes(empty_bytes + SUSPECT_BYTES, 1) - empty_bytes;
            if unowned <= SUSPECT_BYTES || places.is_empty() {
                break;
            }
            repeated = std::mem::take(&mut places);
            filler.admin = self.connect();
        }
        self.expect_no_growth(empty_bytes, &format!("{kind}, after a start"));
        filler.admin = self.connect();
        filler.delete();
        let peak = self.peak.take_bytes();
        let objects = filler.stored.len();
        let bytes = filler.bytes;
        eprintln!(
            "{kind}: {objects} objects of {bytes} bytes, a peak of {} MiB, {:.1?}",
            peak >> 20,
            begun.elapsed()
        );
        if peak > BUDGET_BYTES {
            self.faults.push(format!("{kind}: the server took {peak} bytes"));
        }
    }

    /// Sends the requests that read many objects at once. The valid objects name the user `a`.
    fn combine(&self, collection: &str) {
        let mut admin = self.connect();
        // The handshake of a connection that waits behind the long requests would time out.
        let user = || self.server().api.connect_as("a", &[]).patiently();
        let review = json!({"spec": {"namespace": "default"}});
        let created = json!({"metadata": {"name": "combined"}});
        for response in [
            admin.get(collection),
            admin.get("/apis"),
            admin.ask("GET", "/apis", AGGREGATED_DISCOVERY, None),
            admin.post("/api/v1/namespaces/default/configmaps?dryRun=All", &created),
            user().post("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", &review),
            user().get(collection),
        ] {
            assert!(response.status < 500, "{}", response.text());
        }
    }
}

/// The objects of one kind.
struct Filler<'a> {
    admin: Connection,
    resource: &'a Resource,
    collection: String,
    /// Their paths.
    stored: Vec<String>,
    bytes: usize,
}

/// A JSON pointer, and the size that the API accepts there.
type Place = (String, usize);

enum Outcome {
    Stored { bytes: usize },
    Invalid,
    NoRoom,
}

impl Filler<'_> {
    /// Stores one object for each place. Returns the places that can be long, and those of them from which the
    /// server derives more than their size.
    fn try_places(&mut self, trial: &Trial) -> (Vec<Place>, Vec<Place>) {
        let longest_bytes = if is_optimized() { 1_000_000 } else { 240_000 };
        let mut long = Vec::new();
        let mut multiplied = Vec::new();
        for pointer in long_places(&self.resource.valid_object()) {
            let before = trial.derived_bytes();
            for size in [longest_bytes, longest_bytes / 4, longest_bytes / 32] {
                let Outcome::Stored { bytes } = self.create(&pointer, size) else { continue };
                // The server drops the members that a kind does not have.
                if bytes > longest_bytes / 8 {
                    let multiplies = trial.derived_bytes() - before > bytes as f64;
                    multiplied.extend(multiplies.then(|| (pointer.clone(), size)));
                    long.push((pointer, size));
                }
                break;
            }
        }
        (long, multiplied)
    }

    /// Stores objects until each place is refused.
    fn fill(&mut self, mut repeated: Vec<Place>) {
        while !repeated.is_empty() {
            repeated.retain(|(place, size)| {
                matches!(self.create(place, *size), Outcome::Stored { .. })
            });
            assert!(self.stored.len() < MOST_OBJECTS, "no write of {} is refused", self.collection);
        }
    }

    fn create(&mut self, place: &str, size: usize) -> Outcome {
        let mut object = self.resource.valid_object();
        let number = self.stored.len();
        let name = object["metadata"]["name"].as_str().unwrap().to_owned();
        // Some names must end in the group that the object defines.
        if name.ends_with("example.com") {
            let text = object.to_string().replace("example.com", &format!("n{number}.example.com"));
            object = serde_json::from_str(&text).unwrap();
        } else {
            object["metadata"]["name"] = format!("{name}{number}").into();
        }
        let body = long_at(&object, place, size);
        let response = wait_for("the write is not put off", || {
            let response = self.admin.ask("POST", &self.collection, "", Some(body.clone()));
            if response.status == 429 { Err(response.text()) } else { Ok(response) }
        });
        match response.status {
            201 => {
                let path =
                    format!("{}/{}", self.collection, object["metadata"]["name"].as_str().unwrap());
                self.stored.push(path);
                self.bytes += response.body.len();
                Outcome::Stored { bytes: response.body.len() }
            }
            400 | 403 | 413 | 422 => Outcome::Invalid,
            500 if response.text().contains("too large") => Outcome::Invalid,
            500 if response.text().contains("database space exceeded") => Outcome::NoRoom,
            _ => panic!("{} with a long {place}: {:.500}", self.collection, response.text()),
        }
    }

    fn delete(&mut self) {
        for path in &self.stored {
            let response = self.admin.ask("DELETE", path, "", None);
            assert!([200, 202].contains(&response.status), "{:.500}", response.text());
        }
        // Some finalizers are ours, and others are a kube-controller-manager's.
        let release = json!({"metadata": {"finalizers": null}});
        for path in &self.stored {
            wait_for(&format!("{path} is gone"), || {
                patch(&mut self.admin, path, MERGE, &release).status == 404
            });
        }
    }
}

/// Checks every second kind, so that two CPUs can share the work.
fn check_kinds(half: usize) {
    let confined = ConfinedServer::new(BUDGET_BYTES);
    let mut trial = Trial { confined, server: None, peak: Peak::default(), faults: Vec::new() };
    trial.start_empty();
    let mut resources = discover(&mut trial.connect());
    let mut known = BTreeSet::new();
    resources.retain(|one| {
        has(&one.row, "create")
            && has(&one.row, "delete")
            && known.insert(format!("{}.{}", one.plural(), one.group()))
    });
    assert!(resources.len() > 50, "discovery has only {known:?}");
    trial.restart();
    let empty_bytes = trial.unowned_bytes(0.0, 1);
    for resource in resources.iter().skip(half).step_by(2) {
        trial.check(resource, empty_bytes);
    }
    assert!(trial.faults.is_empty(), "{}", trial.faults.join("\n"));
}

#[test]
fn long_objects_of_the_even_kinds_are_within_the_budget() {
    check_kinds(0);
}

#[test]
fn long_objects_of_the_odd_kinds_are_within_the_budget() {
    check_kinds(1);
}
