//! A request stops where it passes a limit, and holds up nobody else until then.

use mainstay_tests::cpu_time::wait_until_idle;
use mainstay_tests::http;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::{
    BUDGET_BYTES, MAPS, TABLE, THINGS, any_fields, config_map, define, definition_of_things,
    metric, peak_bytes, start_with_tenants, thing,
};
use crate::support::{MERGE, Server, patch, read_events};

const PODS: &str = "/api/v1/namespaces/default/pods";

#[test]
fn errors_that_quote_the_object_are_shortened() {
    let server = start_with_tenants();
    let used = Vec::from_iter((0..1500).map(|number| json!({"name": format!("x{number}")})));
    let claims = Vec::from_iter(
        (0..1000).map(|number| json!({"name": format!("c{number:060}"), "resourceClaimName": "a"})),
    );
    let container = json!({"name": "a", "image": "a", "resources": {"claims": used}});
    let pod = json!({"metadata": {"name": "a"}, "spec": {"containers": [container], "resourceClaims": claims}});
    let refused = server.api.connect_as("tenant", &[]).patiently().post(PODS, &pod);
    assert!(
        refused.status == 422 && refused.body.len() < 4 << 20,
        "{} {}",
        refused.status,
        refused.body.len()
    );
    let first = refused.json()["details"]["causes"][0].to_string();
    assert!(first.contains(&format!("c{:060}", 999)), "the first error is whole");
}

#[test]
fn a_body_is_charged_for_its_tree_however_it_is_written() {
    let server = start_with_tenants();
    let body = "metadata:\r name: a\rspec:\r containers:\r".to_owned() + &" -\r".repeat(900_000);
    let mut tenant = server.api.connect_as("tenant", &[]).patiently();
    let refused = tenant.ask("POST", PODS, "Content-Type: application/yaml\r\n", Some(body));
    assert!(
        refused.status == 413 && refused.message().contains("--max-held-bytes"),
        "{:.300}",
        refused.text()
    );
    assert!(peak_bytes(&server) < BUDGET_BYTES);
    wait_for("its memory is released", || metric(&server, "mainstay_held_bytes") < 4e6);
}

#[test]
fn endless_work_delays_no_other_user_and_ends_with_its_request() {
    let server = start_with_tenants();
    let connect = |user| server.api.connect_as(user, &[]).patiently();
    let path = format!(".spec{0}['a','a'].l[?(@{0})]", ".. ".repeat(6));
    let columns =
        json!({"additionalPrinterColumns": [{"name": "a", "type": "string", "jsonPath": path}]});
    define(&mut connect("tenant"), &definition_of_things(&any_fields(), &columns));
    let nested = |name: &str, inner: Value| (0..30).fold(inner, |inner, _| json!({name: inner}));
    connect("tenant").create(THINGS, &thing(nested("a", json!({"l": [nested("b", json!(1))]}))));

    let readers = ["", "/a", "?watch=1"].map(|rest| {
        let mut reader = connect("tenant");
        reader.begin("GET", &format!("{THINGS}{rest}"), TABLE, 0).unwrap();
        reader
    });
    let created =
        connect("other").post(&format!("{MAPS}?timeout=20s"), &config_map("large", 900_000));
    assert_eq!(created.status, 201);
    drop(readers);
    // The user's own work waits for the earlier one.
    let created =
        connect("tenant").post(&format!("{MAPS}?timeout=20s"), &config_map("own", 900_000));
    assert_eq!(created.status, 201);
    // Users who take all threads leave those of the priority users alone.
    let binding = json!({"metadata": {"name": "all"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [{"kind": "Group", "name": "all"}]});
    let mut admin = server.api.connect().patiently();
    admin.create(&format!("{}/clusterrolebindings", super::RBAC), &binding);
    let readers = Vec::from_iter((0..9).map(|user| {
        let mut reader = server.api.connect_as(&format!("u{user}"), &["all"]);
        reader.begin("GET", THINGS, TABLE, 0).unwrap();
        reader
    }));
    assert_eq!(
        admin.post(&format!("{MAPS}?timeout=30s"), &config_map("admin", 200_000)).status,
        201
    );
    drop(readers);
    assert_eq!(
        connect("tenant").ask("GET", &format!("{THINGS}?timeout=1s"), TABLE, None).status,
        504
    );
    wait_until_idle(server.process.pid());
}

#[test]
fn a_transaction_whose_ranges_do_not_fit_changes_nothing() {
    let server = start_with_tenants();
    let transact = |operations: Vec<Value>| {
        http::post(&server.process.etcd, "/v3/kv/txn", &json!({"success": operations}).to_string())
    };
    let assert_refused = |operations| {
        let refused = transact(operations).body;
        assert!(
            refused.contains("nothing was") && refused.contains("--max-memory-bytes"),
            "{refused:.300}"
        );
    };
    let put = |key: String| json!({"request_put": {"key": base64(&key)}});
    for batch in 0..16 {
        assert_eq!(
            transact((0..125).map(|key| put(format!("k{batch}-{key}"))).collect()).status,
            200
        );
    }
    let range = |revision: i64| json!({"request_range": {"key": base64("k"), "range_end": base64("l"), "revision": revision}});
    let served: Value = serde_json::from_str(&transact(vec![range(0); 10]).body).unwrap();
    assert_eq!(served["responses"][9]["response_range"]["kvs"].as_array().unwrap().len(), 2000);
    for revision in [0, served["header"]["revision"].as_str().unwrap().parse().unwrap()] {
        let reads = vec![json!({"request_txn": {"success": vec![range(revision); 60]}}); 60];
        for operations in [reads.clone(), [reads, vec![put("written".to_owned())]].concat()] {
            assert_refused(operations);
        }
    }
    // Few keys can be large, too.
    let large = json!({"key": base64("large"), "value": base64(&"x".repeat(1_200_000))});
    assert_eq!(transact(vec![json!({"request_put": large})]).status, 200);
    let often = |read: Value| vec![json!({"request_txn": {"success": vec![read; 110]}}); 4];
    let reads = often(json!({"request_range": {"key": base64("large")}}));
    assert_refused([reads.clone(), vec![put("written".to_owned())]].concat());
    // The store need not have them at present.
    let deleted = transact(vec![json!({"request_delete_range": {"key": base64("large")}})]).body;
    let revision: i64 = serde_json::from_str::<Value>(&deleted).unwrap()["header"]["revision"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    let old_reads =
        often(json!({"request_range": {"key": base64("large"), "revision": revision - 1}}));
    assert_refused([old_reads, vec![put("written".to_owned())]].concat());
    assert_refused(
        [vec![json!({"request_put": large}), put("written".to_owned())], reads].concat(),
    );
    let read = transact(vec![json!({"request_range": {"key": base64("written")}})]);
    assert!(read.status == 200 && !read.body.contains("kvs"), "{}", read.body);
    assert!(peak_bytes(&server) < BUDGET_BYTES);
}

#[test]
fn a_deletion_at_the_gateway_returns_values_that_are_as_large_as_the_clients_memory() {
    let server = Server::start(&["--cores=1", "--max-held-bytes=33554432"]);
    let address = &server.process.etcd;
    let value = base64(&"x".repeat(1_000_000));
    for number in 0..30 {
        let body = format!(r#"{{"key": "{}", "value": "{value}"}}"#, base64(&format!("a{number}")));
        assert_eq!(http::post(address, "/v3/kv/put", &body).status, 200);
    }
    let request = json!({"key": base64("a"), "range_end": base64("b"), "prev_kv": true});
    let deleted = http::post(address, "/v3/kv/deleterange", &request.to_string()).body;
    assert_eq!(deleted.matches(&value).count(), 30, "{deleted:.300}");
}

#[test]
fn slow_downloads_at_the_gateway_leave_room_for_other_clients() {
    let server = Server::start(&["--cores=1", "--max-held-bytes=67108864"]);
    let address = &server.process.etcd;
    let value = base64(&"x".repeat(1_000_000));
    for number in 0..30 {
        let body = format!(r#"{{"key": "{}", "value": "{value}"}}"#, base64(&format!("a{number}")));
        assert_eq!(http::post(address, "/v3/kv/put", &body).status, 200);
    }
    let begin = |limit: usize| {
        let range =
            json!({"key": base64("a"), "range_end": base64("b"), "limit": limit}).to_string();
        let mut stream = std::net::TcpStream::connect(address).unwrap();
        let head =
            format!("POST /v3/kv/range HTTP/1.1\r\nhost: a\r\ncontent-length: {}", range.len());
        std::io::Write::write_all(&mut stream, format!("{head}\r\n\r\n{range}").as_bytes())
            .unwrap();
        let mut status = [0; 12];
        std::io::Read::read_exact(&mut stream, &mut status).unwrap();
        (String::from_utf8_lossy(&status[9..]).into_owned(), stream)
    };
    let large = [30; 3].map(begin);
    assert_eq!(large.each_ref().map(|(status, _)| status), ["200", "429", "429"]);
    let small = [4; 30].map(begin);
    for (status, _) in &small {
        assert!(status == "200" || status == "429", "{status}");
    }
    assert_eq!(http::get(address, "/health").status, 200);
}

#[test]
fn simultaneous_writes_share_the_room_for_their_responses() {
    let server = start_with_tenants();
    let post = |method: &str, body: Value| {
        http::post(&server.process.etcd, &format!("/v3/kv/{method}"), &body.to_string())
    };
    let value = base64(&"x".repeat(1_000_000));
    assert_eq!(post("put", json!({"key": base64("large"), "value": value})).status, 200);
    let write = |number: usize| {
        let key = json!({"key": base64(&number.to_string())});
        let mut operations = vec![json!({"request_range": {"key": base64("large")}}); 20];
        operations.push(json!({"request_put": key}));
        let response = post("txn", json!({"success": operations}));
        let is_written = post("range", key).body.contains("kvs");
        assert_eq!(response.body.len() > 20 * value.len(), is_written, "{:.300}", response.body);
        is_written
    };
    let written = std::thread::scope(|scope| {
        let writers = Vec::from_iter((0..16).map(|number| scope.spawn(move || write(number))));
        Vec::from_iter(writers.into_iter().map(|writer| writer.join().unwrap()))
    });
    assert!(written.contains(&true), "all were refused");
    assert!(peak_bytes(&server) < BUDGET_BYTES);
}

/// The count is interrupted while it watches the store.
#[test]
fn a_long_count_for_a_quota_moves_once() {
    let server = start_with_tenants();
    let mut client = server.api.connect().patiently();
    let quotas = "/api/v1/namespaces/default/resourcequotas";
    let hard = json!({"pods": "1"});
    client.create(quotas, &json!({"metadata": {"name": "a"}, "spec": {"hard": hard}}));
    let status = json!({"status": {"hard": hard, "used": {"pods": "0"}}});
    assert_eq!(patch(&mut client, &format!("{quotas}/a/status"), MERGE, &status).status, 200);
    let pod = |name: &str, variables| {
        let variables =
            Vec::from_iter((0..variables).map(|number| json!({"name": format!("a{number}")})));
        json!({"metadata": {"name": name}, "spec": {"containers": [{"name": "a", "image": "a", "env": variables}]}})
    };
    client.create(PODS, &pod("a", 200));
    let moved = || {
        crate::support::metric(
            &mut server.api.connect(),
            "mainstay_background_writes_total",
            "pods",
        )
        .iter()
        .sum::<usize>()
    };
    let moves = [0, 60, 1].map(|changes| {
        for number in 0..changes {
            let labels = json!({"metadata": {"labels": {"a": number.to_string()}}});
            assert_eq!(patch(&mut client, &format!("{PODS}/a"), MERGE, &labels).status, 200);
        }
        let before = moved();
        assert_eq!(client.post(PODS, &pod("b", 1)).status, 403);
        moved() - before
    });
    assert_eq!(moves[1..], [1, 0]);
}

#[test]
fn a_watch_sends_events_that_defaults_enlarge_a_few_at_a_time() {
    let server = start_with_tenants();
    let mut client = server.api.connect().patiently();
    let definition = |text: Value| {
        definition_of_things(
            &json!({"type": "array", "items": {"type": "object", "properties": {"a": text}}}),
            &json!({}),
        )
    };
    define(&mut client, &definition(json!({"type": "string"})));
    let version = client.get(THINGS).json()["metadata"]["resourceVersion"].take();
    let mut object = thing(vec![json!({}); 50].into());
    let names = Vec::from_iter((0..200).map(|number| format!("a{number}")));
    for name in &names {
        object["metadata"]["name"] = name.clone().into();
        client.create(THINGS, &object);
    }
    let longer = definition(json!({"type": "string", "default": "x".repeat(20_000)}));
    assert_eq!(
        patch(&mut client, &format!("{}/things.example.com", super::DEFINITIONS), MERGE, &longer)
            .status,
        200
    );
    client
        .begin(
            "GET",
            &format!("{THINGS}?watch=1&resourceVersion={}", version.as_str().unwrap()),
            "",
            0,
        )
        .unwrap();
    let events = read_events(&mut client, 6);
    assert!(
        events
            .iter()
            .zip(&names)
            .all(|(event, name)| event["object"]["metadata"]["name"] == **name)
    );
    assert!(peak_bytes(&server) < 150 << 20, "{} bytes", peak_bytes(&server));
}

#[test]
fn a_policy_that_copies_a_string_for_each_item_is_stopped() {
    const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies";
    let server = start_with_tenants();
    let mut client = server.api.connect_as("tenant", &[]).patiently();
    let expression = "[JSONPatch{op: 'add', path: '/spec/containers/0/args', \
        value: object.spec.containers[0].args.map(a, object.metadata.annotations.a)}]";
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]});
    client.create(
        POLICIES,
        &json!({"metadata": {"name": "a"}, "spec": {
            "reinvocationPolicy": "Never", "matchConstraints": {"resourceRules": [rule]},
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": expression}}],
        }}),
    );
    client.create(
        &POLICIES.replace("ies", "ybindings"),
        &json!({"metadata": {"name": "a"}, "spec": {"policyName": "a"}}),
    );
    let pod = json!({
        "metadata": {"name": "a", "annotations": {"a": "x".repeat(200_000)}},
        "spec": {"containers": [{"name": "a", "image": "a", "args": vec!["a"; 4000]}]},
    });
    assert_eq!(client.post(PODS, &pod).status, 413);
    assert!(peak_bytes(&server) < BUDGET_BYTES);
}

#[test]
fn a_table_counts_the_pairs_of_endpoints_without_building_them() {
    const ENDPOINTS: &str = "/api/v1/namespaces/default/endpoints";
    let server = start_with_tenants();
    let mut client = server.api.connect().patiently();
    let ports =
        Vec::from_iter((0..4000).map(|number| json!({"name": format!("a{number}"), "port": 80})));
    let subset = json!({"addresses": vec![json!({"ip": "192.0.2.1"}); 4000], "ports": ports});
    client.create(ENDPOINTS, &json!({"metadata": {"name": "a"}, "subsets": [subset]}));
    assert!(
        client
            .ask("GET", ENDPOINTS, TABLE, None)
            .text()
            .contains("192.0.2.1:80 + 15999997 more...")
    );
    assert!(peak_bytes(&server) < BUDGET_BYTES);
}
