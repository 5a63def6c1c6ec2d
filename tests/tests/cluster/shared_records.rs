//! Writers at several servers share a quota, the node ports, the addresses, a disruption budget and one
//! object. The histories that watchers see must be exact, and no server may starve.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::simulation::random::Random;
use mainstay_tests::users;
use serde_json::{Value, json};

use crate::support::wait_for;
use crate::workload::{
    Namespace, at_once, delete, merge, pod, service, set_round_trip, start, version_of,
};

const CLIENTS: usize = 24;
const REQUESTS: usize = 25;
const CPUS: usize = 20;
const PORTS: usize = 8;
const DISRUPTIONS: usize = 13;
const SMALL_RANGES: [&str; 2] =
    ["--service-node-port-range=30000-30007", "--service-cluster-ip-range=10.96.0.0/28"];

/// The objects that successful writes returned, by resourceVersion.
type Responses = Vec<(u64, Value)>;

/// One random request. Names repeat, so that some transactions in the middle of a group fail.
fn request(client: &mut Connection, space: &Namespace, random: &mut Random) -> Option<Value> {
    let name = format!("o{}", random.below(20));
    let map = space.path("configmaps/shared");
    let mut remove = |plural| {
        let status = delete(client, &space.path(&format!("{plural}/{name}?gracePeriodSeconds=0")));
        assert!(matches!(status, 200 | 404), "{status}");
        None
    };
    let (response, refusals) = match random.weighted(&[2, 1, 5, 3, 3, 1]) {
        0 => return remove("pods"),
        1 => return remove("services"),
        2 => (
            client.post(&space.path("pods"), &pod(&name, random.between(1, 3))),
            &["already exists", "exceeded quota"][..],
        ),
        3 => (
            client.post(&space.path("services"), &service(&name)),
            &["already exists", "range is full"][..],
        ),
        4 => {
            let key = format!("k{}", random.below(80));
            let response = merge(client, &map, &json!({"data": {&key: "v"}}));
            assert_eq!(response.json()["data"][key], "v", "{}", response.text());
            (response, &[][..])
        }
        _ => {
            // The key names the version that this patch has to follow.
            let version = version_of(&client.get(&map).json()).to_string();
            let patch = json!({"metadata": {"resourceVersion": version}, "data": {&version: "v"}});
            (merge(client, &map, &patch), &["has been modified"][..])
        }
    };
    let text = response.text();
    assert!(response.status < 300 || refusals.iter().any(|one| text.contains(one)), "{text}");
    (response.status < 300).then(|| response.json())
}

/// The events of a resource up to now. Each has a resourceVersion of its own.
fn history(client: &mut Connection, space: &Namespace, plural: &str) -> Vec<Value> {
    let list = client.get(&space.path(plural)).json();
    let name = list["items"][0]["metadata"]["name"].as_str().unwrap();
    let label = json!({"metadata": {"labels": {"last": ""}}});
    let last = version_of(&merge(client, &space.path(&format!("{plural}/{name}")), &label).json());
    let mut events = Vec::new();
    let mut version = space.version;
    wait_for("the watch has all events", || {
        let path = format!("{plural}?watch=1&timeoutSeconds=1&resourceVersion={version}");
        for line in client.get(&space.path(&path)).text().lines() {
            let event: Value = serde_json::from_str(line).unwrap();
            assert!(version_of(&event["object"]) > version, "{event}");
            version = version_of(&event["object"]);
            events.push(event);
        }
        version == last
    });
    events.pop();
    events
}

/// The values at `pointer` of all objects, after each event.
fn states(events: &[Value], pointer: &str) -> Vec<Vec<String>> {
    let mut objects = BTreeMap::new();
    let apply = |event: &Value| {
        let name = event["object"]["metadata"]["name"].to_string();
        let value = event["object"].pointer(pointer).unwrap().to_string().replace('"', "");
        if event["type"] == "DELETED" {
            objects.remove(&name)
        } else {
            objects.insert(name, value)
        };
        objects.values().cloned().collect()
    };
    events.iter().map(apply).collect()
}

fn check_limits(client: &mut Connection, space: &Namespace, mut responses: Responses) {
    // Whatever is left can be had, and no more.
    for n in 0..=CPUS {
        let name = format!("rest{n}");
        for (plural, object) in [("pods", pod(&name, 1)), ("services", service(&name))] {
            let created =
                Some(client.post(&space.path(plural), &object)).filter(|one| one.status == 201);
            responses.extend(created.map(|one| (version_of(&one.json()), one.json())));
        }
    }
    let [pods, services, maps] =
        ["pods", "services", "configmaps"].map(|one| history(client, space, one));
    let sum = |all: &Vec<String>| all.iter().map(|one| one.parse::<usize>().unwrap()).sum();
    let used: Vec<usize> =
        states(&pods, "/spec/containers/0/resources/requests/cpu").iter().map(sum).collect();
    assert_eq!([used.iter().max(), used.last()], [Some(&CPUS); 2], "{used:?}");
    let count = |kind: &str| pods.iter().filter(|event| event["type"] == kind).count();
    assert_eq!(count("MODIFIED"), count("DELETED"), "each pod is marked before its removal");
    for pointer in ["/spec/ports/0/nodePort", "/spec/clusterIP"] {
        let states = states(&services, pointer);
        assert!(states.iter().all(|all| BTreeSet::from_iter(all).len() == all.len()), "{states:?}");
        assert_eq!(states.last().unwrap().len(), PORTS);
    }
    let addresses = client.get("/apis/networking.k8s.io/v1/ipaddresses").json();
    assert_eq!(addresses["items"].as_array().unwrap().len(), PORTS + 1);
    for pair in maps.windows(2) {
        let [old, new] = [0, 1].map(|one: usize| pair[one]["object"]["data"].as_object().unwrap());
        let added: Vec<_> = new.keys().filter(|key| !old.contains_key(*key)).collect();
        assert_eq!((added.len(), new.len()), (1, old.len() + 1));
        assert!(
            added[0].starts_with('k') || added[0].parse() == Ok(version_of(&pair[0]["object"]))
        );
    }
    // Every response is a committed version, and nothing was written without one.
    let created = pods.iter().chain(&services).filter(|event| event["type"] == "ADDED");
    let written: BTreeMap<_, _> = created
        .chain(&maps[1..])
        .map(|event| (version_of(&event["object"]), &event["object"]))
        .collect();
    responses.iter().for_each(|(version, object)| assert_eq!(written.get(version), Some(&object)));
    assert_eq!(BTreeMap::from_iter(responses).len(), written.len());
}

fn check_evictions(apis: &[ApiServer], client: &mut Connection) {
    let space = Namespace::create(client);
    space.add_budget(client, CLIENTS, DISRUPTIONS);
    // Two clients evict each pod, which costs one disruption.
    let statuses = at_once(apis, 2 * CLIENTS, |client, n| (n / 2, space.evict(client, n / 2)));
    assert!(statuses.iter().all(|(_, status)| matches!(status, 201 | 429)), "{statuses:?}");
    let evicted = statuses.iter().filter(|(_, status)| *status == 201);
    let evicted: BTreeSet<_> = evicted.map(|(n, _)| format!("p{n}")).collect();
    let budget = client.get(&format!("{}/b", space.budgets())).json();
    let charged = budget["status"]["disruptedPods"].as_object().unwrap().keys().cloned().collect();
    assert_eq!((&evicted, evicted.len()), (&charged, DISRUPTIONS));
    let events = history(client, &space, "pods").split_off(2 * CLIENTS);
    assert_eq!(events.len(), 2 * DISRUPTIONS);
    for name in evicted {
        let own = events
            .iter()
            .map(|event| &event["object"])
            .filter(|pod| pod["metadata"]["name"] == name);
        let steps = own.map(|pod| {
            ["DisruptionTarget", "deletionTimestamp"].map(|part| pod.to_string().contains(part))
        });
        assert_eq!(Vec::from_iter(steps), [[true, false], [true, true]], "{name}");
    }
}

/// A namespace with a quota that all servers know, and the ConfigMap `shared`.
fn prepare(apis: &[ApiServer], cpus: usize) -> Namespace {
    let mut client = apis[0].connect();
    let space = Namespace::create(&mut client);
    space.add_quota(&mut client, cpus);
    client.create(
        &space.path("configmaps"),
        &json!({"metadata": {"name": "shared"}, "data": {"first": ""}}),
    );
    for api in apis {
        wait_for("the server knows the quota", || {
            api.connect().post(&space.path("pods?dryRun=All"), &pod("p", cpus + 1)).status == 403
        });
    }
    space
}

fn random_writes_are_exact(apis: &[ApiServer]) {
    let fresh = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    let seed =
        std::env::var("MAINSTAY_TEST_SEED").map_or_else(|_| fresh(), |text| text.parse().unwrap());
    eprintln!("MAINSTAY_TEST_SEED={seed}");
    let space = prepare(apis, CPUS);
    let responses = at_once(apis, CLIENTS, |client, n| -> Responses {
        let mut random = Random::new(seed ^ ((n as u64) << 32));
        let objects = (0..REQUESTS).filter_map(|_| request(client, &space, &mut random));
        objects.map(|object| (version_of(&object), object)).collect()
    });
    let mut client = apis[0].connect();
    check_limits(&mut client, &space, responses.concat());
    check_evictions(apis, &mut client);
}

#[test]
fn random_writes_at_all_members_are_exact() {
    let _exclusive = one_at_a_time();
    // Transactions compare stored values, and each encryption of an object gives another.
    let keys = json!([{"name": "k", "secret": "A".repeat(32)}]);
    let encryption = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["pods", "configmaps"], "providers": [{"aesgcm": {"keys": keys}}]}],
    });
    let directory = Directory::new();
    let file = directory.path().join("encryption.json");
    std::fs::write(&file, encryption.to_string()).unwrap();
    let flag = format!("--encryption-provider-config={}", file.display());
    let (cluster, apis) = start(&[&SMALL_RANGES[..], &[&flag]].concat());
    set_round_trip(&cluster, Duration::from_millis(6));
    random_writes_are_exact(&apis);
}

#[test]
fn random_writes_at_two_servers_of_an_external_etcd_are_exact() {
    if !etcd::is_present("shared records in an external etcd") {
        return;
    }
    let _exclusive = one_at_a_time();
    let directories = [(); 3].map(|()| Directory::new());
    let etcd = Etcd::start(directories[2].path());
    let url = format!("http://{}", etcd.address);
    let flags = [SMALL_RANGES, ["--cores=2", "--controllers=-*"]].concat();
    let servers =
        [0, 1].map(|one: usize| Mainstay::apiserver(directories[one].path(), &url, &flags));
    random_writes_are_exact(
        &[0, 1].map(|one: usize| ApiServer::of(&servers[one], directories[one].path())),
    );
}

#[test]
fn writers_at_the_leader_do_not_starve_those_at_followers() {
    let _exclusive = one_at_a_time();
    let (cluster, apis) = start(&[]);
    let space = prepare(&apis, 999_999);
    let (leader, followers) = cluster.roles();
    set_round_trip(&cluster, Duration::from_millis(100));
    let write = |client: &mut Connection, n: usize, name: String| {
        let response = match n % 2 {
            0 => client.post(&space.path("pods"), &pod(&name, 1)),
            _ => merge(client, &space.path("configmaps/shared"), &json!({"data": {"k": name}})),
        };
        assert!(response.status < 300, "{}", response.text());
    };
    // Longer than a write retries, and bounded so that the threads also end when the test fails.
    let is_done = AtomicBool::new(false);
    let end = Instant::now() + Duration::from_secs(60);
    let goes_on = || !is_done.load(Ordering::Relaxed) && Instant::now() < end;
    std::thread::scope(|threads| {
        threads.spawn(|| {
            at_once(&apis[leader..=leader], 8, |client, n| {
                (0..).take_while(|_| goes_on()).for_each(|m| write(client, n, format!("l{n}-{m}")));
            })
        });
        wait_for("the leader's clients write", || {
            apis[leader].connect().get(&space.path("pods/l0-1")).status == 200
        });
        let distant = [0, 0, 1, 1].map(|one: usize| apis[followers[one]].clone());
        at_once(&distant, 4, |client, n| {
            (0..3).for_each(|m| write(client, n, format!("f{n}-{m}")))
        });
        assert!(goes_on(), "the followers had to wait for the end of the leader's writes");
        is_done.store(true, Ordering::Relaxed);
    });
}

#[test]
fn writers_at_the_leader_do_not_pause_for_a_slow_member() {
    let _exclusive = one_at_a_time();
    let (cluster, apis) = start(&[]);
    let space = prepare(&apis, 1);
    let (leader, followers) = cluster.roles();
    for (from, to) in [(leader, followers[0]), (followers[0], leader)] {
        cluster.network().delay(from, to, Duration::from_millis(750));
    }
    let path = space.path("configmaps/shared");
    let mut near = apis[leader].connect();
    let is_claimed = || {
        block_on(async {
            let client = Client::connect(cluster.client(leader)).await;
            users::read(&client, "/registry/writeclaims/", "/registry/writeclaims0")
                .await
                .unwrap()
                .count
                > 0
        })
    };
    std::thread::scope(|threads| {
        let far = threads.spawn(|| {
            merge(
                &mut apis[followers[0]].connect().patiently(),
                &path,
                &json!({"data": {"far": ""}}),
            )
        });
        let mut count = 0;
        let mut beside_claim = 0;
        while beside_claim < 20 {
            count += 1;
            let written =
                merge(&mut near, &path, &json!({"data": {"near": count.to_string()}})).json();
            if far.is_finished() || !written["data"]["far"].is_null() {
                break;
            }
            beside_claim += usize::from(is_claimed());
        }
        assert_eq!(beside_claim, 20, "the slow member's write came first");
        assert_eq!(far.join().unwrap().status, 200);
    });
    wait_for("the claim ends with its write", || !is_claimed());
}
