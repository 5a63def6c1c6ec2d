//! The serving certificates of kubelets under the generated CA: which are approved, and which are accepted.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_tests::api::ApiServer;
use mainstay_tests::kubelet::Kubelet;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{Authority, Identity};
use mainstay_tests::wait::wait_for;
use rcgen::{CertificateParams, DistinguishedName, DnType, KeyPair};
use serde_json::json;

const REQUESTS: &str = "/apis/certificates.k8s.io/v1/certificatesigningrequests";

fn register(api: &ApiServer, name: &str, addresses: &[&str], port: u16) {
    let addresses = Vec::from_iter(
        addresses.iter().map(|address| json!({"type": "InternalIP", "address": address})),
    );
    let status =
        json!({"addresses": addresses, "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}});
    let response =
        api.post("/api/v1/nodes", &json!({"metadata": {"name": name}, "status": status}));
    assert_eq!(response.status, 201, "{}", response.text());
}

#[test]
fn a_node_gets_a_serving_certificate_only_for_addresses_that_are_nobody_elses() {
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--tls-san=api.example.com"]);
    let api = ApiServer::of(&server, directory.path());
    register(
        &api,
        "one",
        &[
            "192.0.2.1",
            "192.0.2.2",
            "10.0.0.1",
            "10.0.0.50",
            "hook.default",
            "api.example.com",
            "one",
        ],
        10250,
    );
    register(&api, "two", &["192.0.2.2"], 10250);
    let request = |name: &str, user: &str, names: &[&str]| {
        let mut parameters =
            CertificateParams::new(Vec::from_iter(names.iter().map(|it| (*it).to_owned())))
                .unwrap();
        parameters.distinguished_name = DistinguishedName::new();
        parameters.distinguished_name.push(DnType::OrganizationName, "system:nodes");
        parameters.distinguished_name.push(DnType::CommonName, "system:node:one");
        let pem =
            parameters.serialize_request(&KeyPair::generate().unwrap()).unwrap().pem().unwrap();
        let spec = json!({"request": STANDARD.encode(pem), "signerName": "kubernetes.io/kubelet-serving", "usages": ["digital signature", "server auth"]});
        let mut connection =
            if user.is_empty() { api.connect() } else { api.connect_as(user, &["system:nodes"]) };
        connection.create(REQUESTS, &json!({"metadata": {"name": name}, "spec": spec}));
    };
    let refused = [
        ("of-another", "system:node:one", "192.0.2.2"),
        ("of-the-service", "system:node:one", "10.0.0.1"),
        ("of-a-service", "system:node:one", "10.0.0.50"),
        ("named-as-a-service", "system:node:one", "hook.default"),
        ("of-the-server", "system:node:one", "api.example.com"),
        ("unlisted", "system:node:one", "192.0.2.3"),
        ("by-another", "", "192.0.2.1"),
    ];
    refused.iter().for_each(|(name, user, address)| request(name, user, &["one", address]));
    request("own", "system:node:one", &["one", "192.0.2.1"]);
    let status = |name: &str| api.get(&format!("{REQUESTS}/{name}")).json()["status"].clone();
    wait_for("the certificate", || status("own")["certificate"].is_string());
    let is_explained =
        |name: &&str| api.text("/api/v1/events").contains(&format!("not approved: \\\"{name}\\\""));
    let forbidden = ["192.0.2.2", "10.0.0.1", "10.0.0.50", "hook.default", "api.example.com"];
    wait_for("the Events", || forbidden.iter().all(is_explained));
    refused.iter().for_each(|(name, ..)| assert!(status(name)["conditions"].is_null(), "{name}"));

    assert_eq!(api.connect().ask("DELETE", "/api/v1/nodes/two", "", None).status, 200);
    wait_for("the address is free", || status("of-another")["certificate"].is_string());
}

#[test]
fn only_a_nodes_own_certificate_passes_for_its_kubelet() {
    for is_verified in [true, false] {
        let directory = Directory::new();
        let flags = [
            "--disable-admission-plugins=ServiceAccount",
            &format!("--kubelet-insecure-tls={}", !is_verified),
        ];
        let server = Mainstay::serve(directory.path(), &flags);
        let api = ApiServer::of(&server, directory.path());
        let keys = mainstay_pki::Shared::read(directory.path()).unwrap().unwrap();
        let signer =
            mainstay_pki::signing::Signer::new(keys.authority(), keys.authority_key()).unwrap();
        let issue = |node| {
            let names = vec!["127.0.0.1".to_owned()];
            let (certificate, key) = signer
                .issue_kubelet(node, names, time::Duration::DAY, time::OffsetDateTime::now_utc())
                .unwrap();
            Identity { certificate, key }
        };
        let stranger = Authority::new("other").sign("system:node:stranger", &["127.0.0.1"], 1);
        for (node, identity, is_own) in [
            ("own", issue("own"), true),
            ("moved", issue("own"), false),
            ("stranger", stranger, false),
        ] {
            let kubelet = Kubelet::start(&identity, keys.authority());
            register(&api, node, &["127.0.0.1"], kubelet.address.port());
            let spec = json!({"nodeName": node, "containers": [{"name": "server", "image": "a"}]});
            api.connect().create(
                "/api/v1/namespaces/default/pods",
                &json!({"metadata": {"name": node}, "spec": spec}),
            );
            let log = api.get(&format!("/api/v1/namespaces/default/pods/{node}/log")).text();
            assert_eq!(log.contains("certificate"), is_verified && !is_own, "{node}: {log}");
            assert_eq!(log.contains("asked for"), is_own || !is_verified, "{node}: {log}");
        }
    }
}
