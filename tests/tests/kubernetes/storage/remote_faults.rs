//! An API server keeps serving when its watchers stall or members of its store fail.

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use crate::support::read_events;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";

struct Frontend {
    api: ApiServer,
    _process: Mainstay,
    _directory: Directory,
}

fn frontend(urls: &str, flags: &[&str]) -> Frontend {
    let directory = Directory::new();
    let process = Mainstay::apiserver(directory.path(), urls, flags);
    Frontend {
        api: ApiServer::of(&process, directory.path()),
        _process: process,
        _directory: directory,
    }
}

fn creates(client: &mut Connection) -> bool {
    client.post(MAPS, &json!({"metadata": {"generateName": "m-"}})).status == 201
}

#[test]
fn stalled_watchers_share_an_etcd_watch_block_nobody_and_miss_nothing() {
    const WATCHERS: usize = 24;
    const UPDATES: usize = 60;
    if !etcd::is_present("stalled watchers of an external etcd") {
        return;
    }
    let directory = Directory::new();
    let etcd = Etcd::start(directory.path());
    let server = frontend(&format!("http://{}", etcd.address), &["--cores=4", "--controllers=-*"]);
    let etcd_watches = || {
        let page = http::get(&etcd.address, "/metrics").body;
        let count =
            page.lines().find_map(|line| line.strip_prefix("etcd_debugging_mvcc_watcher_total "));
        // A chunk of the page may end within this line.
        count?.parse::<usize>().ok()
    };
    let mut client = server.api.connect();
    let created = client.create(MAPS, &json!({"metadata": {"name": "m"}}));
    let version = created["metadata"]["resourceVersion"].as_str().unwrap();
    let watch = || {
        let mut watch = server.api.connect();
        watch.begin("GET", &format!("{MAPS}?watch=1&resourceVersion={version}"), "", 0).unwrap();
        watch.send("").unwrap();
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        watch
    };
    let mut watchers: Vec<Connection> = (0..2 * WATCHERS).map(|_| watch()).collect();
    // The server's own informers share it too.
    wait_for("one etcd watch is left", || etcd_watches() == Some(1));
    watchers.truncate(WATCHERS);

    let filler = "x".repeat(200_000);
    for turn in 0..UPDATES {
        let map = json!({"metadata": {"name": "m"}, "data": {"turn": turn.to_string(), "filler": filler}});
        assert_eq!(client.put(&format!("{MAPS}/m"), &map).status, 200, "update {turn}");
    }
    // One stalled watcher resumes, and a new one starts far behind the cache.
    for mut watcher in [watchers.pop().unwrap(), watch()] {
        let events = read_events(&mut watcher, UPDATES);
        let turns = events.iter().map(|event| {
            event["object"]["data"]["turn"].as_str().unwrap().parse::<usize>().unwrap()
        });
        assert_eq!(turns.collect::<Vec<_>>(), (0..UPDATES).collect::<Vec<_>>());
    }
}

#[test]
fn silent_members_are_avoided_and_stale_reads_need_no_quorum() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let urls: Vec<String> =
        cluster.clients().iter().map(|client| format!("http://{client}")).collect();
    let server = frontend(&urls.join(","), &["--cores=1"]);
    let mut client = server.api.connect();
    client.create(MAPS, &json!({"metadata": {"name": "kept"}}));
    let accounts = "/api/v1/namespaces/default/serviceaccounts";
    client.create(accounts, &json!({"metadata": {"name": "pod"}}));
    let ranges = "/api/v1/namespaces/kube-public/limitranges";
    // One of the members has the etcd watch.
    for (member, name) in ["a", "b", "c"].into_iter().enumerate() {
        let mut watch = server.api.connect();
        let path = format!("{ranges}?watch=1&fieldSelector=metadata.name={name}");
        watch.begin("GET", &path, "", 0).unwrap();
        watch.send("").unwrap();
        assert_eq!(watch.receive(12).unwrap(), b"HTTP/1.1 200");
        cluster.pause(member);
        wait_for("six writes in a row succeed", || (0..6).all(|_| creates(&mut client)));
        client.create(ranges, &json!({"metadata": {"name": name}}));
        assert_eq!(read_events(&mut watch, 1)[0]["object"]["metadata"]["name"], name);
        cluster.resume(member);
        cluster.wait_healthy();
    }

    let (leader, followers) = cluster.roles();
    let embedded = ApiServer::at(cluster.kubernetes(leader).unwrap(), cluster.data(leader));
    let issued = client.create(&format!("{accounts}/pod/token"), &json!({"spec": {}}));
    let mut clients = [client, embedded.connect()];
    assert_eq!(clients[1].get(&format!("{MAPS}/kept")).status, 200);
    cluster.kill(followers[0]);
    cluster.kill(followers[1]);
    for client in &mut clients {
        wait_for("the server has lost its quorum", || client.get("/readyz").status == 500);
        for path in [MAPS.to_owned(), format!("{MAPS}/kept")] {
            let response = client.get(&format!("{path}?resourceVersion=0"));
            assert!(
                response.status == 200 && response.text().contains("kept"),
                "{}",
                response.text()
            );
        }
    }
    // A member refuses reviews then, as `losses::a_member_without_a_quorum_answers_no_review` shows.
    let review = json!({"spec": {"token": issued["status"]["token"]}});
    let reviewed = clients[0].create("/apis/authentication.k8s.io/v1/tokenreviews", &review);
    assert_eq!(reviewed["status"]["authenticated"], true, "{reviewed}");
}

#[test]
fn renewed_client_certificate_is_used_for_the_next_connection() {
    if !etcd::is_present("a renewed etcd client certificate") {
        return;
    }
    let etcd_directory = Directory::new();
    let files = Directory::new();
    let authority = Authority::new("etcd-ca");
    let identity = authority.sign("etcd", &["localhost", "127.0.0.1"], 1);
    let etcd = Etcd::start_with_tls(etcd_directory.path(), &authority, &identity);
    let install = |client: tls::Identity| {
        [
            ("etcd-cafile", &authority.pem),
            ("etcd-certfile", &client.certificate),
            ("etcd-keyfile", &client.key),
        ]
        .map(|(flag, content)| {
            format!("--{flag}={}", tls::replace(&files.path().join(flag), content).display())
        })
    };
    // The server starts with a certificate that etcd rejects, and is ready only once it uses the new one.
    let flags = install(Authority::new("other-ca").sign("apiserver", &[], 2));
    let url = format!("https://{}", etcd.address);
    std::thread::scope(|threads| {
        let starting = threads.spawn(|| frontend(&url, &flags.each_ref().map(String::as_str)));
        wait_for("etcd has rejected the certificate", || {
            etcd.stderr().contains("unknown authority")
        });
        install(authority.sign("apiserver", &[], 3));
        assert!(creates(&mut starting.join().unwrap().api.connect()));
    });
}

#[test]
fn a_learner_among_the_servers_fails_no_write() {
    let mut cluster = Cluster::start(Options { members: 1, ..Options::three(Kind::Mainstay) });
    let learner = cluster.add_learner(0);
    cluster.wait_member_id(learner);
    let urls = format!("http://{},http://{}", cluster.client(learner), cluster.client(0));
    let server = frontend(&urls, &[]);
    let mut client = server.api.connect();
    assert!((0..20).all(|_| creates(&mut client)));
}

#[test]
fn readiness_includes_the_stores_of_overrides() {
    let directories = [Directory::new(), Directory::new()];
    let [main, events] = directories.each_ref().map(|one| Mainstay::store(one.path(), &[]));
    let apart = format!("--etcd-servers-overrides=/events#http://{}", events.etcd);
    let server = frontend(&format!("http://{}", main.etcd), &[&apart]);
    let mut client = server.api.connect();
    wait_for("the server is ready", || client.get("/readyz").status == 200);
    events.kill();
    assert!(client.get("/readyz").text().contains("[-]etcd-override-readiness-0 failed"));
    assert_eq!(client.get("/readyz?exclude=etcd-override-readiness-0").status, 200);
}

#[test]
fn an_object_whose_json_exceeds_the_request_limit_is_stored() {
    let directory = Directory::new();
    let store = Mainstay::store(directory.path(), &[]);
    let server = frontend(&format!("http://{}", store.etcd), &[]);
    let mut client = server.api.connect();
    let path = format!("{MAPS}/quotes");
    let mut map = json!({"metadata": {"name": "quotes"}, "data": {"a": "\"".repeat(900_000)}});
    client.create(MAPS, &map);
    map["data"]["b"] = "1".into();
    assert_eq!(client.put(&path, &map).status, 200);
    assert!(client.get(&path).json()["data"] == map["data"]);
}
