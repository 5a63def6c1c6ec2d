//! Label and field indexes return the same results as the store, whichever member is written to or
//! read from.

use std::collections::BTreeMap;

use futures_util::future::join_all;
use mainstay_proto::kv::{DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse};
use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::fuzz::mutate::Random;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::history::seed;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

use crate::support::{Server, metric};

/// Writes a pod through the etcd API, which can even change its node. The label `node` repeats
/// that. Returns the revision.
async fn put(store: &Client, path: &str, spec: Value) -> i64 {
    let (namespace, name) = path.split_once('/').expect("a namespace");
    let metadata =
        json!({"name": name, "namespace": namespace, "labels": {"node": spec["nodeName"]}});
    let value =
        format!(r#"{{"kind":"Pod","apiVersion":"v1","metadata":{metadata},"spec":{spec}}}"#);
    let key = format!("/registry/pods/{path}").into();
    let put = PutRequest { key, value: value.into(), ..PutRequest::default() };
    let response: PutResponse = store.unary("/etcdserverpb.KV/Put", &put).await.expect("a put");
    response.header.expect("a header").revision
}

/// Deletes all pods whose path starts with `prefix`.
async fn delete(store: &Client, prefix: &str) {
    let [key, range_end] = ["", "~"].map(|end| format!("/registry/pods/{prefix}{end}").into());
    let delete = DeleteRangeRequest { key, range_end, ..Default::default() };
    let _: DeleteRangeResponse =
        store.unary("/etcdserverpb.KV/DeleteRange", &delete).await.expect("a deletion");
}

fn versions(list: &Value) -> Vec<i64> {
    let items = list["items"].as_array().unwrap_or_else(|| panic!("{list}")).iter();
    items
        .map(|pod| {
            pod["metadata"]["resourceVersion"]
                .as_str()
                .expect("a version")
                .parse()
                .expect("a number")
        })
        .collect()
}

fn indexed(admin: &mut Connection) -> usize {
    let metrics = admin.get("/metrics").text();
    let count = metrics.lines().find_map(|line| line.strip_prefix("mainstay_lists_indexed_total "));
    count.expect("the metric").parse().expect("a number")
}

#[test]
fn a_write_at_one_member_is_in_the_next_list_of_another() {
    const STEPS: usize = 300;
    let seed = seed();
    eprintln!("MAINSTAY_TEST_SEED={seed} repeats it");
    let mut random = Random::new(seed);
    let flags = vec!["--cores=2".to_owned()];
    let cluster =
        Cluster::start(Options { kubernetes: true, flags, ..Options::three(Kind::Mainstay) });
    let mut apis = [0, 1, 2]
        .map(|at| ApiServer::at(cluster.kubernetes(at).unwrap(), cluster.data(at)).connect());
    let leader = cluster.leader();
    let mut model = BTreeMap::<String, (&str, i64)>::new();
    block_on(async {
        let store = Client::connect(cluster.client(leader)).await;
        // A few pods would be scanned.
        for namespace in ["default", "kube-system"] {
            let paths: Vec<_> = (0..101).map(|number| format!("{namespace}/z{number}")).collect();
            join_all(paths.iter().map(|path| put(&store, path, json!({"nodeName": "other"}))))
                .await;
        }
        for step in 0..STEPS {
            let path =
                format!("{}/p{}", ["default", "kube-system"][random.below(2)], random.below(20));
            if random.below(5) == 0 {
                delete(&store, &path).await;
                model.retain(|other, _| !other.starts_with(&path));
            } else {
                let node = ["", "a", "ab"][random.below(3)];
                let revision = put(&store, &path, json!({"nodeName": node})).await;
                model.insert(path, (node, revision));
            }
            let (scope, prefix) = [("", ""), ("namespaces/default/", "default/")][random.below(2)];
            let api = &mut apis[random.below(3)];
            let node = ["a", "ab"][random.below(2)];
            let selector = match random.below(3) {
                0 => format!("fieldSelector=spec.nodeName%3D{node}"),
                1 => format!("labelSelector=node%3D{node}"),
                _ => format!("labelSelector=node,node+in+({node},absent)"),
            };
            let path = format!("/api/v1/{scope}pods?{selector}");
            let list = api.get(&path).json();
            let own =
                model.iter().filter(|(path, (on, _))| *on == node && path.starts_with(prefix));
            let expected: Vec<i64> = own.map(|(_, (_, revision))| *revision).collect();
            assert_eq!(versions(&list), expected, "step {step}");
            // Compare with a scan of the store at the list's resource version.
            let version = list["metadata"]["resourceVersion"].as_str().unwrap();
            let exact = format!(
                "/api/v1/{scope}pods?fieldSelector={}&resourceVersionMatch=Exact&resourceVersion={version}",
                ["", "a", "ab", "other"]
                    .iter()
                    .filter(|other| **other != node)
                    .map(|other| format!("spec.nodeName!%3D{other}"))
                    .collect::<Vec<_>>()
                    .join(","),
            );
            assert_eq!(api.get(&exact).json(), list, "step {step}");
        }
    });
    let count: usize = apis.iter_mut().map(indexed).sum();
    assert!((STEPS * 9 / 10..=STEPS).contains(&count), "{count} by the index");
}

#[test]
fn crowded_nodes_pages_watches_and_the_rights_of_nodes() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1", "--cores=2"]);
    let api = ApiServer::of(&server, directory.path());
    let of = |node: &str| format!("/api/v1/pods?fieldSelector=spec.nodeName%3D{node}");
    let pulling = |node, secret| json!({"nodeName": node, "imagePullSecrets": [{"name": secret}]});
    block_on(async {
        let store = Client::connect(&server.etcd).await;
        let paths: Vec<_> = (0..501).map(|number| format!("default/p{number}")).collect();
        for paths in paths.chunks(100) {
            join_all(paths.iter().map(|path| put(&store, path, pulling("crowded", "theirs"))))
                .await;
        }
        let own = [
            put(&store, "default/z", pulling("a", "own")).await,
            put(&store, "kube-system/z", pulling("a", "elsewhere")).await,
        ];
        let mut admin = api.connect();
        assert_eq!(versions(&admin.get(&of("crowded")).json()).len(), 501);
        let first = admin.get(&of("a&limit=1")).json();
        let token = first["metadata"]["continue"].as_str().unwrap();
        let second = admin.get(&of(&format!("a&limit=1&continue={token}"))).json();
        assert_eq!([versions(&first), versions(&second)].concat(), own);
        assert_eq!(indexed(&mut admin), 3);

        // A later page shows the first page's revision, which the index no longer has.
        let added = put(&store, "kube-system/y", pulling("a", "late")).await;
        // The index applies a write after its response. A consistent list waits for that.
        assert_eq!(versions(&admin.get(&of("a")).json()), [own[0], added, own[1]]);
        let again = admin.get(&of(&format!("a&limit=1&continue={token}"))).json();
        assert_eq!((again, indexed(&mut admin)), (second, 4), "after revision {added}");
        delete(&store, "kube-system/y").await;

        let mut kubelet = api.connect_as("system:node:a", &["system:nodes"]);
        assert_eq!(versions(&kubelet.get(&of("a&limit=2")).json()), own);
        assert!(versions(&kubelet.get(&of("a&labelSelector=absent")).json()).is_empty());
        let events = kubelet.get(&of("a&watch=true&timeoutSeconds=1")).text();
        assert_eq!(events.matches("ADDED").count(), 2, "{events}");
        assert_eq!(indexed(&mut admin), 7);

        // The Secrets do not exist, so an authorized read gets 404.
        let mut read =
            |name| kubelet.get(&format!("/api/v1/namespaces/default/secrets/{name}")).status;
        assert_eq!(["own", "theirs", "elsewhere"].map(&mut read), [404, 403, 403]);
        delete(&store, "default/z").await;
        assert_eq!(read("own"), 403);
    });
    assert!(server.stop().success());
}

/// A request that waits for the index holds its flow control seat meanwhile.
#[test]
fn nodes_are_authorized_after_a_restart_without_waiting_for_the_index() {
    const NODES: usize = 101;
    let directory = Directory::new();
    let flags = ["--bind-address=127.0.0.1", "--cores=1", "--controllers=-*"];
    let server = Mainstay::serve(directory.path(), &flags);
    let mut admin = ApiServer::of(&server, directory.path()).connect();
    block_on(async {
        let store = Client::connect(&server.etcd).await;
        for name in (0..NODES).map(|number| format!("n{number}")) {
            admin.create("/api/v1/nodes", &json!({"metadata": {"name": name}}));
            let spec = json!({"nodeName": name, "imagePullSecrets": [{"name": name}]});
            put(&store, &format!("default/{name}"), spec).await;
        }
    });
    server.kill();

    let server = Mainstay::serve(directory.path(), &flags);
    let api = ApiServer::of(&server, directory.path());
    let lookups = || -> usize {
        metric(&mut api.connect(), "mainstay_cache_hits_total", "indexes").iter().sum()
    };
    // The Secrets do not exist, so an authorized read gets 404.
    let read = |node: usize, secret: usize| {
        let mut kubelet = api.connect_as(&format!("system:node:n{node}"), &["system:nodes"]);
        kubelet.get(&format!("/api/v1/namespaces/default/secrets/n{secret}")).status
    };
    let before = lookups();
    assert_eq!([read(0, 0), read(1, 1), read(100, 100)], [404; 3]);
    assert_eq!(lookups(), before);
    assert_eq!(read(10, 1), 403, "its pod only has a name that begins alike");
    assert_eq!(lookups(), before + 1, "a refusal needs the current pods");
    assert!(server.stop().success());
}

#[test]
fn an_index_serves_more_encrypted_objects_than_a_list_holds_at_once() {
    const MAPS: &str = "/api/v1/namespaces/default/configmaps";
    let directory = Directory::new();
    let keys = json!([{"name": "one", "secret": "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="}]);
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["configmaps"], "providers": [{"aesgcm": {"keys": keys}}]}],
    });
    let file = directory.path().join("encryption");
    std::fs::write(&file, configuration.to_string()).unwrap();
    let flag = format!("--encryption-provider-config={}", file.display());
    let server = Server::start_in(directory, &[&flag]);
    let mut client = server.api.connect();
    let mut large = Vec::new();
    for n in 0..120 {
        let is_large = n % 10 == 0;
        let labels = json!({"large": is_large.to_string()});
        let data = json!({"a": "a".repeat(if is_large { 900_000 } else { 1 })});
        let map = json!({"metadata": {"name": format!("m{n:03}"), "labels": labels}, "data": data});
        let created = client.create(MAPS, &map);
        large.extend(is_large.then(|| [created["metadata"].clone(), data]));
    }
    for (limit, count) in [(0, 12), (2, 2), (11, 11)] {
        let before = indexed(&mut client);
        let list = client.get(&format!("{MAPS}?labelSelector=large%3Dtrue&limit={limit}")).json();
        let items = list["items"].as_array().unwrap().iter();
        let found = items.map(|item| [item["metadata"].clone(), item["data"].clone()]);
        assert!(Vec::from_iter(found) == large[..count], "{limit}");
        assert_eq!(indexed(&mut client), before + 1);
    }
}
