//! The owners of memory explain what the process uses.

use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::{MAPS, RBAC, config_map, metric};
use crate::support::{self, Server};

#[test]
fn the_parts_add_up_to_the_whole() {
    let server = Server::start(&["--cores=2", "--max-memory-bytes=1073741824"]);
    let mut client = server.api.connect().patiently();
    for number in 0..800 {
        client.create(MAPS, &config_map(&format!("a{number}"), 100_000));
    }
    wait_for("the owners explain four fifths", || {
        let owners = support::metric(&mut client, "mainstay_memory_owned_bytes", "");
        let used = metric(&server, "mainstay_memory_used_bytes");
        let free = metric(&server, "mainstay_memory_owned_bytes{owner=\"allocator\"}");
        eprintln!("{owners:?} of {used}");
        let named = owners.iter().sum::<usize>() as f64 - owned(&server, "other");
        (0.8..1.05).contains(&(named / used)) && free < used - 80e6
    });
}

fn owned(server: &Server, owner: &str) -> f64 {
    metric(server, &format!("mainstay_memory_owned_bytes{{owner=\"{owner}\"}}"))
}

#[test]
fn data_counts_once_after_a_restart() {
    let flags = ["--cores=2", "--max-memory-bytes=1073741824"];
    let server = Server::start(&flags);
    let mut client = server.api.connect().patiently();
    for number in 0..1600 {
        client.create(MAPS, &config_map(&format!("a{number}"), 50_000));
    }
    let Server { process, directory, .. } = server;
    process.stop();
    let server = Server::start_in(directory, &flags);
    wait_for("the owners add up to the whole", || {
        let owners = support::metric(&mut server.api.connect(), "mainstay_memory_owned_bytes", "");
        let used = metric(&server, "mainstay_memory_used_bytes");
        eprintln!("{owners:?} of {used}");
        owned(&server, "data") > 80e6 && (owners.iter().sum::<usize>() as f64) < 1.1 * used
    });
}

#[test]
fn roles_and_bindings_have_an_owner_and_their_memory_returns() {
    // With a larger budget, huge pages keep free memory resident.
    let server = Server::start(&["--cores=2", "--max-memory-bytes=1000000000"]);
    let mut client = server.api.connect().patiently();
    let used_before = metric(&server, "mainstay_memory_used_bytes");
    let names = Value::from_iter((0..100_000).map(|number| format!("{number}")));
    let rules = json!([{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"], "resourceNames": names}]);
    let subjects = Value::from_iter(
        (0..10_000).map(|number| json!({"kind": "User", "name": format!("{number}")})),
    );
    let collections =
        ["roles", "rolebindings"].map(|plural| format!("{RBAC}/namespaces/default/{plural}"));
    for number in 0..20 {
        let metadata = json!({"name": format!("a{number}")});
        let role = json!({"kind": "Role", "name": metadata["name"]});
        client.create(&collections[0], &json!({"metadata": metadata, "rules": rules}));
        client.create(
            &collections[1],
            &json!({"metadata": metadata, "roleRef": role, "subjects": subjects}),
        );
    }
    assert!(owned(&server, "rbac") > 80e6 && owned(&server, "other") < 40e6);
    for collection in &collections {
        assert_eq!(client.ask("DELETE", collection, "", None).status, 200);
    }
    wait_for("the memory returns", || {
        let kept = metric(&server, "mainstay_memory_used_bytes") - used_before;
        // The built-in roles stay.
        let is_back = owned(&server, "rbac") < 1e6 && kept < owned(&server, "history") + 60e6;
        let owners = support::metric(&mut client, "mainstay_memory_owned_bytes", "");
        is_back.then_some(()).ok_or(format!("{kept} bytes are kept; the owners have {owners:?}"))
    });
}

#[test]
fn a_decoded_object_counts_with_its_tree() {
    let server = Server::start(&["--cores=1", "--max-memory-bytes=4294967296"]);
    // A core has each cache once, with the limit that the manual gives.
    let limit = metric(&server, "mainstay_cache_limit_bytes{cache=\"written_objects\"}");
    assert_eq!(limit, f64::from(256 << 10));
    let mut client = server.api.connect();
    let secrets = Value::from_iter((0..300).map(|number| json!({"name": format!("a{number}")})));
    let account = json!({"metadata": {"name": "a"}, "imagePullSecrets": secrets});
    let stored = client.create("/api/v1/namespaces/default/serviceaccounts", &account).to_string();
    let cached = || metric(&server, "mainstay_cache_bytes{cache=\"admission_objects\"}");
    let before = cached();
    let spec = json!({"serviceAccountName": "a", "containers": [{"name": "a", "image": "a"}]});
    client.create(
        "/api/v1/namespaces/default/pods",
        &json!({"metadata": {"name": "a"}, "spec": spec}),
    );
    assert!(cached() - before > 3.0 * stored.len() as f64, "{} after {before}", cached());
}

#[test]
fn no_cache_keeps_the_pods_that_a_kubelet_has_deleted() {
    const PODS: &str = "/api/v1/namespaces/default/pods";
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let mut kubelet = server.api.connect_as("system:node:a", &["system:nodes"]);
    let mut run_pod = |number: usize| {
        let spec = json!({"nodeName": "a", "containers": [{"name": "a", "image": "a"}]});
        client.create(PODS, &json!({"metadata": {"name": format!("a{number}")}, "spec": spec}));
        let path = format!("{PODS}/a{number}?gracePeriodSeconds=0");
        let response = kubelet.ask("DELETE", &path, "", None);
        assert_eq!(response.status, 200, "{}", response.text());
    };
    let cached = || metric(&server, "mainstay_cache_bytes{cache=\"admission_objects\"}");
    // The first pod brings its namespace and its service account into the cache.
    run_pod(0);
    let before = cached();
    (1..50).for_each(run_pod);
    // A pod would take 7 KB. The server's own first writes may still add a small object.
    assert!(cached() - before < 20_000.0, "{} after {before}", cached());
}
