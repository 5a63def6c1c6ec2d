//! Concurrent writers of one object, quota or allocation all succeed, and bulk deletions finish.

use mainstay_tests::api::{ApiServer, Connection, Response};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

use crate::support::{APPLY, MERGE, Server, patch};

const CLIENTS: usize = 48;
const DEFAULT: &str = "/api/v1/namespaces/default";

/// Sends one request per client at the same moment, spread over `servers`, and returns the sorted codes.
fn at_once(
    servers: &[ApiServer],
    request: impl Fn(&mut Connection, usize) -> Response + Sync,
) -> Vec<u16> {
    let barrier = &std::sync::Barrier::new(CLIENTS);
    let request = &request;
    let mut codes: Vec<u16> = std::thread::scope(|threads| {
        let spawn = |client: usize| {
            let mut connection = servers[client % servers.len()].connect();
            assert_eq!(connection.get("/version").status, 200);
            threads.spawn(move || {
                barrier.wait();
                request(&mut connection, client).status
            })
        };
        let clients: Vec<_> = (0..CLIENTS).map(spawn).collect();
        clients.into_iter().map(|client| client.join().unwrap()).collect()
    });
    codes.sort_unstable();
    codes
}

fn pod(name: &str) -> Value {
    json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
}

fn every_verb_succeeds(servers: &[ApiServer]) {
    let mut client = servers[0].connect();
    // The handshake is lazy, and on a busy machine would time out before the first use.
    assert_eq!(client.get("/version").status, 200);
    let maps = format!("{DEFAULT}/configmaps");
    let shared = format!("{maps}/shared");
    let applied = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "shared"}});
    let codes =
        at_once(servers, |one, _| patch(one, &format!("{shared}?fieldManager=m"), APPLY, &applied));
    assert_eq!(codes, [vec![200; CLIENTS - 1], vec![201]].concat(), "applies that create");

    let codes = at_once(servers, |one, n| {
        patch(one, &shared, MERGE, &json!({"data": {format!("k{n}"): "v"}}))
    });
    assert_eq!(codes, [200; CLIENTS], "patches");
    assert_eq!(client.get(&shared).json()["data"].as_object().unwrap().len(), CLIENTS);

    let replaced = |n: usize| json!({"metadata": {"name": "shared"}, "data": {"k": n.to_string()}});
    assert_eq!(
        at_once(servers, |one, n| one.put(&shared, &replaced(n))),
        [200; CLIENTS],
        "updates"
    );

    let mut current = client.get(&shared).json();
    current["data"]["k"] = "conditional".into();
    let codes = at_once(servers, |one, _| one.put(&shared, &current));
    assert_eq!(codes, [vec![200], vec![409; CLIENTS - 1]].concat(), "conditional updates");

    let quotas = format!("{DEFAULT}/resourcequotas");
    let hard = json!({"count/secrets": (CLIENTS - 3).to_string(), "count/limitranges": "0"});
    client.create(&quotas, &json!({"metadata": {"name": "q"}, "spec": {"hard": hard}}));
    // Admission reads each server's cache, which a write through another server reaches later.
    let probe = json!({"metadata": {"name": "probe"}, "spec": {"limits": []}});
    for server in servers {
        wait_for("the server knows the quota", || {
            let response =
                server.connect().post(&format!("{DEFAULT}/limitranges?dryRun=All"), &probe);
            response.text().contains("exceeded quota")
        });
    }
    let secret = |n: usize| json!({"metadata": {"name": format!("s{n}")}});
    let codes = at_once(servers, |one, n| one.post(&format!("{DEFAULT}/secrets"), &secret(n)));
    assert_eq!(codes, [vec![201; CLIENTS - 3], vec![403; 3]].concat(), "creates under a quota");

    let services = format!("{DEFAULT}/services");
    let service = |n: usize| {
        let ports = json!([{"port": 80, "nodePort": 31_000 + n}]);
        json!({"metadata": {"name": format!("s{n}")}, "spec": {"type": "NodePort", "ports": ports}})
    };
    for round in 0..2 {
        assert_eq!(
            at_once(servers, |one, n| one.post(&services, &service(n))),
            [201; CLIENTS],
            "{round}"
        );
        let delete =
            |one: &mut Connection, n| one.ask("DELETE", &format!("{services}/s{n}"), "", None);
        assert_eq!(at_once(servers, delete), [200; CLIENTS], "{round}");
    }
    let addresses = client.get("/apis/networking.k8s.io/v1/ipaddresses").json();
    assert_eq!(
        addresses["items"].as_array().unwrap().len(),
        1,
        "only the kubernetes Service is left"
    );
}

#[test]
fn concurrent_writers_all_succeed() {
    let server = Server::start(&[]);
    every_verb_succeeds(std::slice::from_ref(&server.api));
}

#[test]
fn concurrent_writers_all_succeed_on_two_servers_that_share_a_store() {
    let directories = [Directory::new(), Directory::new(), Directory::new()];
    let store = Mainstay::store(directories[2].path(), &[]);
    let url = format!("http://{}", store.etcd);
    let servers = [0, 1].map(|one: usize| Mainstay::apiserver(directories[one].path(), &url, &[]));
    every_verb_succeeds(
        &[0, 1].map(|one: usize| ApiServer::of(&servers[one], directories[one].path())),
    );
}

#[test]
fn concurrent_evictions_use_a_budget_exactly() {
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    wait_for("the service account exists", || {
        client.get(&format!("{DEFAULT}/serviceaccounts/default")).status == 200
    });
    let running = json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}});
    for n in 0..CLIENTS {
        client.create(&format!("{DEFAULT}/pods"), &pod(&format!("p{n}")));
        assert_eq!(
            patch(&mut client, &format!("{DEFAULT}/pods/p{n}/status"), MERGE, &running).status,
            200
        );
    }
    let budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
    client.create(
        budgets,
        &json!({"metadata": {"name": "b"}, "spec": {"minAvailable": 5, "selector": {}}}),
    );
    let status = json!({"status": {"observedGeneration": 1, "disruptionsAllowed": CLIENTS - 5}});
    assert_eq!(patch(&mut client, &format!("{budgets}/b/status"), MERGE, &status).status, 200);
    let codes = at_once(std::slice::from_ref(&server.api), |one, n| {
        one.post(
            &format!("{DEFAULT}/pods/p{n}/eviction"),
            &json!({"metadata": {"name": format!("p{n}")}}),
        )
    });
    assert_eq!(codes, [vec![201; CLIENTS - 5], vec![429; 5]].concat());
    let condition = &client.get(&format!("{budgets}/b")).json()["status"]["conditions"][0];
    assert_eq!(
        [&condition["type"], &condition["reason"]],
        ["DisruptionAllowed", "InsufficientPods"]
    );
}

#[test]
fn collections_and_dependents_of_several_pages_are_deleted() {
    const EACH: usize = 25;
    let server = Server::start(&[]);
    let mut client = server.api.connect();
    let maps = format!("{DEFAULT}/configmaps");
    let secrets = format!("{DEFAULT}/secrets");
    let uid =
        client.create(&maps, &json!({"metadata": {"name": "owner"}}))["metadata"]["uid"].clone();
    let owners = json!([{"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid, "blockOwnerDeletion": true}]);
    let fill = || {
        at_once(std::slice::from_ref(&server.api), |one, n| {
            for m in 0..EACH {
                let metadata =
                    json!({"name": format!("s-{n:02}-{m:02}"), "ownerReferences": owners});
                one.create(&secrets, &json!({"metadata": metadata}));
            }
            one.get("/version")
        })
    };
    let count = |list: Response| list.json()["items"].as_array().unwrap().len();

    fill();
    let page = client.ask("DELETE", &format!("{secrets}?limit=7"), "", None);
    assert!(page.json()["metadata"]["continue"].is_string());
    assert_eq!(count(page), 7);
    assert_eq!(count(client.ask("DELETE", &secrets, "", None)), CLIENTS * EACH - 7);
    assert_eq!(count(client.get(&secrets)), 0);

    fill();
    let owner = format!("{maps}/owner");
    assert_eq!(
        client.ask("DELETE", &format!("{owner}?propagationPolicy=Foreground"), "", None).status,
        200
    );
    wait_for("the owner is gone", || client.get(&owner).status == 404);
    assert_eq!(count(client.get(&secrets)), 0);
}

#[test]
fn a_queued_write_is_given_up_at_its_deadline() {
    let hook = Webhook::start(&["localhost"], |_, review| {
        std::thread::sleep(std::time::Duration::from_millis(200));
        let response = json!({"uid": review["request"]["uid"], "allowed": true});
        Act::Answer(
            json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response}),
        )
    });
    let server = Server::start(&["--cores=1"]);
    let mut client = server.api.connect();
    let secret = format!("{DEFAULT}/secrets/shared");
    client.create(&format!("{DEFAULT}/secrets"), &json!({"metadata": {"name": "shared"}}));
    let webhook = json!({
        "name": "slow.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["secrets"]}],
        "clientConfig": {"url": format!("https://localhost:{}", hook.port), "caBundle": base64(&hook.authority)},
    });
    let hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    client.create(hooks, &json!({"metadata": {"name": "slow"}, "webhooks": [webhook]}));
    let key = |name: String| json!({"stringData": {name: "v"}});
    wait_for("the webhook is called", || {
        patch(&mut client, &format!("{secret}?dryRun=All"), MERGE, &key("probe".to_owned()));
        !hook.asked().is_empty()
    });

    let codes = at_once(std::slice::from_ref(&server.api), |one, n| {
        patch(one, &format!("{secret}?timeout=1s"), MERGE, &key(format!("k{n}")))
    });
    assert!(
        codes.contains(&504) && codes.iter().all(|code| [200, 504].contains(code)),
        "{codes:?}"
    );
    // This write queues behind all that are still waiting.
    let last = patch(&mut client, &secret, MERGE, &key("last".to_owned())).json();
    let written = last["data"].as_object().unwrap().len();
    assert!(written < CLIENTS / 2, "{written} writes, of which one second has room for five");
}
