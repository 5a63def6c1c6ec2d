//! Only stored ServiceCIDRs define the ranges of cluster IPs, whatever the flag says at a later start.

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use crate::support::Server;

const SERVICES: &str = "/api/v1/namespaces/default/services";

#[test]
fn addresses_come_from_the_stored_range_and_not_from_the_flag() {
    for (range, prefix) in [("10.96.0.0/24", "10.96.0."), ("fd00::/112", "fd00::")] {
        let directory = Directory::new();
        let server = Mainstay::serve(directory.path(), &["--service-cluster-ip-range", range]);
        let mut api = ApiServer::of(&server, directory.path()).connect();
        assert_eq!(api.ask("DELETE", &format!("{SERVICES}/kubernetes"), "", None).status, 200);
        server.kill();

        let server = Mainstay::serve(directory.path(), &[]);
        let mut api = ApiServer::of(&server, directory.path()).connect();
        let own = api.get(&format!("{SERVICES}/kubernetes")).json();
        assert_eq!(own["spec"]["clusterIP"], format!("{prefix}1"));
        let mut service =
            json!({"metadata": {"generateName": "a"}, "spec": {"ports": [{"port": 80}]}});
        let created = api.create(SERVICES, &service);
        assert!(created["spec"]["clusterIP"].as_str().unwrap().starts_with(prefix), "{created}");
        service["spec"]["clusterIP"] = "10.0.0.9".into();
        assert_eq!(api.post(SERVICES, &service).status, 422, "it is only in the flag's range");
        assert!(server.stderr().contains(&format!("ServiceCIDR, which has {range}")));
    }
}

#[test]
fn a_service_can_ask_for_the_last_address_of_a_large_range() {
    let server = Server::start(&["--cores=1", "--service-cluster-ip-range=fd00::/64"]);
    let spec = json!({"ports": [{"port": 80}], "clusterIP": "fd00::ffff:ffff:ffff:ffff"});
    server.api.connect().create(SERVICES, &json!({"metadata": {"name": "a"}, "spec": spec}));
}

#[test]
fn an_address_with_leading_zeros_is_allocated_where_it_is_accepted() {
    let server = Server::start(&["--cores=1", "--feature-gates=StrictIPCIDRValidation=false"]);
    let mut client = server.api.connect();
    for (name, address, status) in [("a", "10.0.0.011", 201), ("b", "10.0.0.11", 422)] {
        let spec = json!({"ports": [{"port": 80}], "clusterIP": address});
        let response = client.post(SERVICES, &json!({"metadata": {"name": name}, "spec": spec}));
        assert_eq!(response.status, status, "{}", response.text());
    }
}

#[test]
fn a_range_that_cannot_work_is_named_at_startup() {
    let family = "IP family";
    let overlap = "an address of this server";
    let v4 = "203.0.113.1";
    // The ranges at the first start and at the second, when the stored ones count.
    for (ranges, addresses, expected) in [
        (["198.51.100.0/24", "2001:db8:1::/112"], [v4, "2001:db8::1"], [None, Some(family)]),
        (["198.51.100.0/24"; 2], [v4, "2001:db8::1"], [None, Some(family)]),
        (["203.0.113.0/24", "198.51.100.0/24"], [v4; 2], [Some(overlap); 2]),
        (["127.0.0.0/24"; 2], [v4; 2], [Some(overlap); 2]),
        (["198.51.100.0/24", "203.0.113.0/24"], [v4; 2], [None; 2]),
    ] {
        let directory = Directory::new();
        for ((range, address), expected) in ranges.into_iter().zip(addresses).zip(expected) {
            let flags =
                ["--cores=1", "--service-cluster-ip-range", range, "--advertise-address", address];
            let server = Mainstay::serve(directory.path(), &flags);
            expected.inspect(|text| server.wait_for_log(text));
            let log = server.stderr();
            for text in [family, overlap] {
                assert_eq!(log.contains(text), expected == Some(text), "{range}: {log}");
            }
        }
    }
}

#[test]
fn the_stored_range_can_be_replaced() {
    let Server { process, directory, .. } = Server::start(&["--cores=1"]);
    process.kill();
    let server =
        Server::start_in(directory, &["--cores=1", "--service-cluster-ip-range=fd00::/112"]);
    let mut api = server.api.connect();
    let own = format!("{SERVICES}/kubernetes");
    for path in ["/apis/networking.k8s.io/v1/servicecidrs/kubernetes", &own] {
        assert_eq!(api.ask("DELETE", path, "", None).status, 200);
    }
    wait_for("the Service has moved", || api.get(&own).json()["spec"]["clusterIP"] == "fd00::1");
}
