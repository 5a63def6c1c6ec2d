//! Service allocations while leaders are killed.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use serde_json::json;

use crate::support::wait_for;

const SERVICES: &str = "/api/v1/namespaces/default/services";
const CLIENTS: usize = 6;

#[test]
fn every_service_owns_its_address_after_failovers() {
    let _exclusive = one_at_a_time();
    let flags = vec!["--service-cluster-ip-range=10.96.0.0/16".to_owned()];
    let options = Options { kubernetes: true, flags, ..Options::three(Kind::Mainstay) };
    let mut cluster = Cluster::start(options);
    let apis =
        [0, 1, 2].map(|one| ApiServer::at(cluster.kubernetes(one).unwrap(), cluster.data(one)));
    let service = json!({"metadata": {"generateName": "s-"}, "spec": {"ports": [{"port": 80}]}});
    for _kill in 0..3 {
        let (leader, followers) = cluster.roles();
        let created = AtomicUsize::new(0);
        let is_done = AtomicBool::new(false);
        let create = |member: usize| {
            let mut client = apis[member].connect();
            // Bounded, so that the threads also end when the test fails.
            for _ in (0..2000).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                if client.post(SERVICES, &service).status == 201 {
                    created.fetch_add(1, Ordering::Relaxed);
                }
            }
        };
        let wait_for_more = || {
            let before = created.load(Ordering::Relaxed);
            wait_for("Services are created", || {
                created.load(Ordering::Relaxed) > before + 2 * CLIENTS
            });
        };
        std::thread::scope(|threads| {
            for member in followers.iter().cycle().take(CLIENTS) {
                threads.spawn(|| create(*member));
            }
            wait_for_more();
            cluster.kill(leader);
            wait_for_more();
            is_done.store(true, Ordering::Relaxed);
        });
        // Checked before the member restarts, because its start would repair what is missing.
        let mut client = apis[followers[0]].connect();
        let mut texts = |path: &str, field: &str| -> Vec<String> {
            let list = client.get(path).json();
            let items = list["items"].as_array().unwrap().iter();
            items.map(|item| item.pointer(field).unwrap().to_string()).collect()
        };
        let mut used = texts(SERVICES, "/spec/clusterIP");
        let mut allocated = texts("/apis/networking.k8s.io/v1/ipaddresses", "/metadata/name");
        used.sort();
        allocated.sort();
        assert_eq!(used, allocated);
        cluster.start_member(leader);
        cluster.wait_member_healthy(leader);
    }
}
