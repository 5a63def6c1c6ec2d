//! The owners of memory explain what the process uses.

use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use super::{MAPS, config_map, metric};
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
        (0.8..1.05).contains(&(owners.iter().sum::<usize>() as f64 / used)) && free < used - 80e6
    });
}

#[test]
fn a_decoded_object_counts_with_its_tree() {
    let server = Server::start(&["--cores=1"]);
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
