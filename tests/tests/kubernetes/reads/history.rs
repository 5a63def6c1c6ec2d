//! Random gets, lists, pages and watches agree with the store's history, at any server and while members
//! of the store fail.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicUsize, Ordering::SeqCst};
use std::time::Duration;

use mainstay_proto::EventType;
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};
use mainstay_tests::api::{ApiServer, Connection, Response};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::fuzz::mutate::Random;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::history::seed;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::MERGE;

const DIRECTORY: &str = "/registry/podtemplates/";
const NAMESPACES: [&str; 2] = ["default", "kube-public"];
const COLORS: [&str; 3] = ["red", "green", "blue"];
/// Names in each namespace. Together they are enough for an index.
const NAMES: usize = 70;
/// The writes, and the reads, before and after each fault.
const STEPS: usize = 40;
/// The name of the objects that tell the watchers to stop.
const LAST: &str = "last";

/// A version of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Version {
    /// `namespace/name`
    path: String,
    revision: i64,
    color: String,
}

impl Version {
    fn of(object: &Value, revision: i64) -> Version {
        let metadata = &object["metadata"];
        let text = |value: &Value| value.as_str().unwrap_or_else(|| panic!("{object}")).to_owned();
        let path = format!("{}/{}", text(&metadata["namespace"]), text(&metadata["name"]));
        Version { path, revision, color: text(&metadata["labels"]["color"]) }
    }

    fn served(object: &Value) -> Version {
        Version::of(object, revision_of(object))
    }
}

fn revision_of(object: &Value) -> i64 {
    let version = object["metadata"]["resourceVersion"].as_str();
    version.and_then(|text| text.parse().ok()).unwrap_or_else(|| panic!("{object}"))
}

#[derive(Debug, Clone, Copy, Default)]
struct Scope {
    namespace: Option<&'static str>,
    color: Option<&'static str>,
}

impl Scope {
    fn random(random: &mut Random) -> Scope {
        let namespace = NAMESPACES.get(random.below(4)).copied();
        Scope { namespace, color: COLORS.get(random.below(5)).copied() }
    }

    fn url(self, query: &str) -> String {
        let namespace =
            self.namespace.map(|name| format!("namespaces/{name}/")).unwrap_or_default();
        let selector = self.color.map(|color| format!("color%3D{color}")).unwrap_or_default();
        format!("/api/v1/{namespace}podtemplates?labelSelector={selector}&{query}")
    }

    fn has(self, version: &Version) -> bool {
        self.namespace.is_none_or(|name| version.path.starts_with(name))
            && self.color.is_none_or(|color| version.color == color)
    }
}

/// What a client saw. `least` is the oldest revision that it may be of.
#[derive(Debug)]
enum Seen {
    Get { path: String, least: i64, found: Option<Version> },
    List { scope: Scope, least: i64, revision: i64, items: Vec<Version> },
    Watch { scope: Scope, after: i64, until: i64, events: Vec<(String, Version)> },
}

/// What the clients of one run share.
#[derive(Default)]
struct Run {
    servers: Vec<ApiServer>,
    /// The highest revision of an acknowledged write.
    acknowledged: AtomicI64,
    writes: AtomicUsize,
    reads: AtomicUsize,
    is_over: AtomicBool,
    has_failed: AtomicBool,
}

/// Ends all clients when one of them panics.
struct Failing<'a>(&'a Run);

impl Drop for Failing<'_> {
    fn drop(&mut self) {
        self.0.has_failed.fetch_or(std::thread::panicking(), SeqCst);
    }
}

/// A client that sends each request to a random server.
struct User<'a> {
    run: &'a Run,
    random: Random,
    connections: BTreeMap<usize, Connection>,
    seen: Vec<Seen>,
    _failing: Failing<'a>,
}

impl User<'_> {
    fn new(run: &Run, seed: u64) -> User<'_> {
        let (connections, seen) = Default::default();
        User { run, random: Random::new(seed), connections, seen, _failing: Failing(run) }
    }

    /// `None` if the server is down or cannot serve the request now.
    fn send(&mut self, method: &str, url: &str, body: Option<Value>) -> Option<Response> {
        let server = self.random.below(self.run.servers.len());
        let known = self.connections.remove(&server);
        let content_type = if method == "PATCH" { MERGE } else { "application/json" };
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        let exchange = || {
            let mut connection =
                known.map_or_else(|| self.run.servers[server].try_connect(), Ok)?;
            connection.begin(
                method,
                url,
                &format!("Content-Type: {content_type}\r\n"),
                body.len(),
            )?;
            connection.send(&body)?;
            connection.answer().map(|response| (connection, response))
        };
        match exchange() {
            Ok((connection, response)) if response.status < 429 => {
                assert!(
                    matches!(response.status, 200 | 201 | 404 | 409 | 410),
                    "{}",
                    response.text()
                );
                self.connections.insert(server, connection);
                Some(response)
            }
            _ => {
                std::thread::sleep(Duration::from_millis(20));
                None
            }
        }
    }

    fn get(&mut self, url: &str) -> Option<Value> {
        self.send("GET", url, None).filter(|response| response.status == 200).map(|one| one.json())
    }

    /// Returns whether the object exists now.
    fn create(&mut self, namespace: &str, name: &str, color: &str) -> bool {
        let template = json!({"spec": {"containers": [{"name": "c", "image": "i"}]}});
        let object =
            json!({"metadata": {"name": name, "labels": {"color": color}}, "template": template});
        let url = format!("/api/v1/namespaces/{namespace}/podtemplates");
        self.write("POST", &url, Some(object)).is_some_and(|status| matches!(status, 201 | 409))
    }

    fn write(&mut self, method: &str, url: &str, body: Option<Value>) -> Option<u16> {
        let response = self.send(method, url, body)?;
        if response.status < 300 {
            // A deletion returns the object with the revision of its removal, or a status.
            if let Some(object) = Some(response.json()).filter(|body| body["kind"] != "Status") {
                self.run.acknowledged.fetch_max(revision_of(&object), SeqCst);
            }
            self.run.writes.fetch_add(1, SeqCst);
        }
        Some(response.status)
    }

    /// Half of the requests are about a few objects.
    fn pick(&mut self) -> (&'static str, String) {
        let among = [3, NAMES][self.random.below(2)];
        (NAMESPACES[self.random.below(2)], format!("t{}", self.random.below(among)))
    }

    fn write_once(&mut self) {
        let (namespace, name) = self.pick();
        let color = COLORS[self.random.below(3)];
        let url = format!("/api/v1/namespaces/{namespace}/podtemplates/{name}");
        match self.random.below(8) {
            0 => drop(self.write("DELETE", &url, None)),
            1..3 => drop(self.create(namespace, &name, color)),
            // The store advances while the resource does not.
            3 => {
                let map = json!({"metadata": {"generateName": "m-"}});
                self.write("POST", "/api/v1/namespaces/default/configmaps", Some(map));
            }
            _ => drop(self.write(
                "PATCH",
                &url,
                Some(json!({"metadata": {"labels": {"color": color}}})),
            )),
        }
        std::thread::sleep(Duration::from_millis(5));
    }

    fn read_once(&mut self) -> Option<()> {
        let scope = Scope::random(&mut self.random);
        let least = self.run.acknowledged.load(SeqCst);
        match self.random.below(6) {
            0 | 1 => {
                let (namespace, name) = self.pick();
                let url = format!("/api/v1/namespaces/{namespace}/podtemplates/{name}");
                let response = self.send("GET", &url, None)?;
                let found = (response.status == 200).then(|| Version::served(&response.json()));
                self.seen.push(Seen::Get { path: format!("{namespace}/{name}"), least, found });
            }
            2 => drop(self.list(scope, "resourceVersion=0", 0)?),
            3 => {
                let exact = least - self.random.below(20) as i64;
                let query = format!("resourceVersionMatch=Exact&resourceVersion={exact}");
                assert_eq!(self.list(scope, &query, exact)?, exact);
            }
            _ => drop(self.list(scope, "", least)?),
        }
        self.run.reads.fetch_add(1, SeqCst);
        Some(())
    }

    /// Lists in pages of a random size, and returns the revision.
    fn list(&mut self, scope: Scope, query: &str, least: i64) -> Option<i64> {
        let limit = [0, 15, 50][self.random.below(3)];
        let mut page = self.get(&scope.url(&format!("limit={limit}&{query}")))?;
        let revision = revision_of(&page);
        let mut items = Vec::new();
        let mut totals = Vec::new();
        loop {
            assert_eq!(revision_of(&page), revision, "all pages are of one revision");
            items.extend(page["items"].as_array().unwrap().iter().map(Version::served));
            let remaining = page["metadata"]["remainingItemCount"].as_u64();
            totals.extend(remaining.map(|remaining| items.len() + remaining as usize));
            let Some(token) = page["metadata"]["continue"].as_str() else { break };
            page = self.get(&scope.url(&format!("limit={limit}&continue={token}")))?;
        }
        assert!(totals.iter().all(|total| *total == items.len()), "{totals:?} of {}", items.len());
        self.seen.push(Seen::List { scope, least, revision, items });
        Some(revision)
    }

    /// Lists and watches as an informer does, until it has seen the last object.
    fn inform(&mut self, scope: Scope) {
        let is_last = |version: &Version| version.path.contains(LAST);
        let mut position = None;
        while !self.run.has_failed.load(SeqCst) {
            let Some(after) = position else {
                position = self.list(scope, "", self.run.acknowledged.load(SeqCst));
                match self.seen.last() {
                    Some(Seen::List { items, .. }) if items.iter().any(is_last) => return,
                    _ => continue,
                }
            };
            // Only a watch of more than two seconds ends with a bookmark.
            let seconds =
                if self.run.is_over.load(SeqCst) { 1 } else { [1, 1, 3][self.random.below(3)] };
            let query = format!(
                "watch=1&allowWatchBookmarks=true&timeoutSeconds={seconds}&resourceVersion={after}"
            );
            let Some(response) = self.send("GET", &scope.url(&query), None) else { continue };
            assert_eq!(response.status, 200, "{}", response.text());
            let mut events = Vec::new();
            let mut until = after;
            position = Some(after);
            for event in serde_json::Deserializer::from_slice(&response.body).into_iter::<Value>() {
                let event = event.unwrap();
                let kind = event["type"].as_str().unwrap();
                let object = &event["object"];
                if kind == "ERROR" {
                    position = position.filter(|_| object["code"] != 410);
                    break;
                }
                assert!(revision_of(object) >= until, "{event} after {until}");
                until = revision_of(object);
                position = Some(until);
                events.extend(
                    (kind != "BOOKMARK").then(|| (kind.to_owned(), Version::served(object))),
                );
            }
            let is_done = events.iter().any(|(_, version)| is_last(version));
            self.seen.push(Seen::Watch { scope, after, until, events });
            if is_done {
                return;
            }
        }
    }
}

/// The changes of the resource, as the store's own watch gives them. A deletion has no version.
struct History(Vec<(i64, String, Option<Version>)>);

impl History {
    async fn read(address: &str, until: i64) -> History {
        let create = WatchCreateRequest {
            key: DIRECTORY.into(),
            range_end: format!("{DIRECTORY}~").into(),
            start_revision: 1,
            ..Default::default()
        };
        let request = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
        let client = Client::connect(address).await;
        let mut stream = client.stream_with("/etcdserverpb.Watch/Watch", &request).await;
        let mut changes = Vec::<(i64, String, Option<Version>)>::new();
        while changes.last().is_none_or(|(revision, ..)| *revision < until) {
            let response: WatchResponse = stream.next().await.expect("the watch stays open");
            assert!(!response.canceled, "{response:?}");
            for event in response.events {
                let pair = event.kv.unwrap();
                let version = (event.kind != i32::from(EventType::Delete)).then(|| {
                    Version::of(&serde_json::from_slice(&pair.value).unwrap(), pair.mod_revision)
                });
                let path = String::from_utf8(pair.key[DIRECTORY.len()..].to_vec()).unwrap();
                changes.push((pair.mod_revision, path, version));
            }
        }
        History(changes)
    }

    fn at(&self, revision: i64) -> BTreeMap<&str, Option<&Version>> {
        let changes = self.0.iter().take_while(|(own, ..)| *own <= revision);
        changes.map(|(_, path, version)| (path.as_str(), version.as_ref())).collect()
    }

    fn after(&self, revision: i64) -> impl Iterator<Item = &(i64, String, Option<Version>)> {
        self.0.iter().skip_while(move |(own, ..)| *own <= revision)
    }

    fn check(&self, seen: &Seen) {
        match seen {
            Seen::Get { path, least, found } => {
                let first = self.at(*least).get(path.as_str()).copied().flatten();
                let mut later = self.after(*least).filter(|(_, own, _)| own == path);
                assert!(first == found.as_ref() || later.any(|(.., one)| one == found), "{seen:?}");
            }
            Seen::List { scope, least, revision, items } => {
                assert!(revision >= least, "a list at {revision} after a write at {least}");
                let all = self.at(*revision).into_values().flatten();
                let expected: Vec<Version> = all.filter(|one| scope.has(one)).cloned().collect();
                assert_eq!(*items, expected, "{scope:?} at {revision}");
            }
            Seen::Watch { scope, after, until, events } => {
                let mut state = self.at(*after);
                let mut expected = Vec::new();
                for (revision, path, new) in self.after(*after).take_while(|one| one.0 <= *until) {
                    let old = state.insert(path, new.as_ref()).flatten();
                    let [old, new] =
                        [old, new.as_ref()].map(|one| one.filter(|one| scope.has(one)));
                    let (kind, version) = match (old, new) {
                        (None, None) => continue,
                        (None, Some(new)) => ("ADDED", new),
                        (Some(_), Some(new)) => ("MODIFIED", new),
                        (Some(old), None) => ("DELETED", old),
                    };
                    expected.push((
                        kind.to_owned(),
                        Version { revision: *revision, ..version.clone() },
                    ));
                }
                assert_eq!(*events, expected, "{scope:?} from {after} to {until}");
            }
        }
    }
}

/// Runs the clients during `faults`, which gets a function that waits for further writes and reads.
fn check(
    mut cluster: Cluster,
    servers: Vec<ApiServer>,
    faults: impl FnOnce(&mut Cluster, &dyn Fn()),
) {
    let seed = seed();
    eprintln!("MAINSTAY_TEST_SEED={seed} repeats it");
    for server in &servers {
        let is_ready = |mut connection: Connection| connection.get("/readyz").status == 200;
        wait_for("the server is ready", || server.try_connect().is_ok_and(is_ready));
    }
    // A creation in this namespace is a transaction on two keys.
    let quota =
        json!({"metadata": {"name": "q"}, "spec": {"hard": {"count/podtemplates": "1000"}}});
    servers[0].connect().create("/api/v1/namespaces/default/resourcequotas", &quota);
    let run = &Run { servers, ..Run::default() };
    let user = move |number: u64| User::new(run, seed.wrapping_add(number));
    std::thread::scope(|threads| {
        for part in 0..10 {
            threads.spawn(move || {
                let mut user = user(100 + part as u64);
                for number in (part..2 * NAMES).step_by(10) {
                    let namespace = NAMESPACES[number % 2];
                    let name = format!("t{}", number / 2);
                    wait_for("it is created", || user.create(namespace, &name, COLORS[number % 3]));
                }
            });
        }
    });
    let seen: Vec<Seen> = std::thread::scope(|threads| {
        let mut main = user(0);
        let clients = [1, 2, 3, 4].map(|number| {
            threads.spawn(move || {
                let mut user = user(number);
                while !run.is_over.load(SeqCst) && !run.has_failed.load(SeqCst) {
                    match number {
                        1 | 2 => user.write_once(),
                        _ => drop(user.read_once()),
                    }
                }
                user.seen
            })
        });
        let scopes =
            [Scope::default(), Scope::random(&mut main.random), Scope::random(&mut main.random)];
        let informers = (5..).zip(scopes).map(|(number, scope)| {
            threads.spawn(move || {
                let mut user = user(number);
                user.inform(scope);
                user.seen
            })
        });
        let informers: Vec<_> = informers.collect();
        let advance = || {
            let goals = [&run.writes, &run.reads].map(|count| (count, count.load(SeqCst) + STEPS));
            wait_for("the clients make progress", || {
                assert!(!run.has_failed.load(SeqCst), "a client has failed");
                goals.iter().all(|(count, goal)| count.load(SeqCst) >= *goal)
            });
        };
        advance();
        faults(&mut cluster, &advance);
        advance();
        run.is_over.store(true, SeqCst);
        let mut seen: Vec<Seen> = clients.into_iter().flat_map(|one| one.join().unwrap()).collect();
        for (namespace, color) in NAMESPACES.iter().flat_map(|one| COLORS.map(|color| (one, color)))
        {
            wait_for("it is created", || main.create(namespace, &format!("{LAST}-{color}"), color));
        }
        seen.extend(informers.into_iter().flat_map(|one| one.join().unwrap()));
        seen
    });
    let last = "/api/v1/namespaces/kube-public/podtemplates/last-blue";
    let last = revision_of(&run.servers[0].connect().get(last).json());
    let history = block_on(History::read(cluster.client(cluster.leader()), last));
    seen.iter().for_each(|one| history.check(one));
    let events = seen.iter().map(|one| match one {
        Seen::Watch { events, .. } => events.len(),
        _ => 0,
    });
    let events: usize = events.sum();
    eprintln!(
        "{} responses with {events} events agree with {} changes",
        seen.len(),
        history.0.len()
    );
    assert!(events > 0);
}

fn start(members: usize, kubernetes: bool) -> Cluster {
    let flags = vec!["--cores=2".to_owned()];
    Cluster::start(Options { members, kubernetes, flags, ..Options::three(Kind::Mainstay) })
}

fn servers_of(cluster: &Cluster) -> Vec<ApiServer> {
    let server = |member| ApiServer::at(cluster.kubernetes(member).unwrap(), cluster.data(member));
    (0..cluster.size()).map(server).collect()
}

fn replace_leader(cluster: &mut Cluster, advance: &dyn Fn()) {
    let leader = cluster.leader();
    cluster.kill(leader);
    advance();
    cluster.start_member(leader);
    cluster.wait_member_healthy(leader);
}

fn on_external(cluster: Cluster) {
    let urls: Vec<String> = cluster.clients().iter().map(|one| format!("http://{one}")).collect();
    let directories = [Directory::new(), Directory::new()];
    let processes = directories
        .each_ref()
        .map(|one| Mainstay::apiserver(one.path(), &urls.join(","), &["--cores=2"]));
    let servers = [0, 1].map(|one| ApiServer::of(&processes[one], directories[one].path()));
    check(cluster, servers.into(), replace_leader);
}

#[test]
fn reads_of_one_member_agree_with_the_history_across_a_crash() {
    let cluster = start(1, true);
    let servers = servers_of(&cluster);
    check(cluster, servers, |cluster, _| {
        cluster.kill(0);
        cluster.start_member(0);
    });
}

#[test]
fn reads_of_three_members_and_a_read_replica_agree_with_the_history_across_failures() {
    let mut cluster = start(3, true);
    let replica = cluster.add_read_replica(cluster.leader());
    wait_for("the replica has its certificates", || {
        cluster.data(replica).join("admin.kubeconfig").exists()
    });
    let servers = servers_of(&cluster);
    check(cluster, servers.clone(), |cluster, advance| {
        cluster.kill(replica);
        replace_leader(cluster, advance);
        cluster.join_member(replica);
        let lists = |mut one: Connection| one.get(&Scope::default().url("limit=1")).status == 200;
        wait_for("the replica serves again", || servers[replica].try_connect().is_ok_and(lists));
        assert!(cluster.status(replica).is_none_or(|status| status.is_learner));
    });
}

#[test]
fn reads_of_two_servers_agree_with_the_history_of_an_external_cluster_across_a_failover() {
    on_external(start(3, false));
}

/// Versions of etcd that cannot report a watch's progress take another path.
#[test]
fn reads_of_two_servers_agree_with_the_history_of_etcd_across_a_failover() {
    if Kind::Etcd.is_present("random reads of an external etcd") {
        on_external(Cluster::start(Options::three(Kind::Etcd)));
    }
}
