//! Alarms and the quota.

use bytes::Bytes;
use mainstay_proto::kv::*;
use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse};
use mainstay_proto::maintenance::*;
use mainstay_tests::grpc::{Client, Failure, block_on};
use mainstay_tests::http::{get, post};
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::{wait_for, wait_for_async};
use serde_json::json;

use crate::support::{COMPACT, DELETE, RANGE, delete, failure, put, status};

const TXN: &str = "/etcdserverpb.KV/Txn";
const ALARM: &str = "/etcdserverpb.Maintenance/Alarm";

fn no_space() -> Failure {
    failure(8, "etcdserver: mvcc: database space exceeded")
}

async fn alarm(
    client: &Client,
    action: AlarmAction,
    member_id: u64,
    alarm: AlarmType,
) -> Vec<AlarmMember> {
    let request = AlarmRequest { action: action.into(), member_id, alarm: alarm.into() };
    let response: AlarmResponse = client.unary(ALARM, &request).await.expect("a response");
    assert!(response.header.expect("a header").revision > 0);
    response.alarms
}

#[test]
fn alarms_are_raised_persisted_and_cleared() {
    use AlarmAction::{Activate, Deactivate, Get};
    use AlarmType::{Corrupt, NoSpace, None};
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "k", 1).await.expect("a put");
        let space = AlarmMember { member_id: 7, alarm: NoSpace.into() };
        assert_eq!(alarm(&client, Get, 0, None).await, []);
        assert_eq!(alarm(&client, Activate, 7, None).await, []);
        assert_eq!(alarm(&client, Activate, 7, NoSpace).await, [space]);
        assert_eq!(alarm(&client, Activate, 7, NoSpace).await, [space]);
        assert_eq!(alarm(&client, Get, 0, None).await, [space]);
        assert_eq!(alarm(&client, Get, 0, Corrupt).await, []);
        assert_eq!(status(&client).await.errors, ["memberID:7 alarm:NOSPACE"]);
        assert_eq!(put(&client, "k", 1).await, Err(no_space()));
        assert_eq!(delete(&client, "k").await.deleted, 1);
    });
    // The alarm survives a restart and applies on every core.
    server.stop();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        for _ in 0..8 {
            let client = Client::connect(&server.etcd).await;
            assert_eq!(put(&client, "k", 1).await, Err(no_space()));
        }
        let unhealthy = "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}";
        for (path, code, text) in [
            ("/health", 503, unhealthy),
            ("/health?exclude=CORRUPT", 503, unhealthy),
            ("/health?exclude=NOSPACE", 200, "{\"health\":\"true\",\"reason\":\"\"}"),
            ("/health?exclude=NOSPACE&serializable=true", 200, "\"true\""),
            ("/readyz", 200, "ok\n"),
            ("/metrics", 200, "etcd_debugging_server_alarms{alarm_type=\"NOSPACE\""),
        ] {
            let response = get(&server.etcd, path);
            assert_eq!(response.status, code, "{path}");
            assert!(response.body.contains(text), "{path}: {}", response.body);
        }
        let client = Client::connect(&server.etcd).await;
        assert_eq!(alarm(&client, Deactivate, 8, NoSpace).await, []);
        assert_eq!(alarm(&client, Deactivate, 7, NoSpace).await.len(), 1);
        assert_eq!(alarm(&client, Deactivate, 7, NoSpace).await, []);
        put(&client, "k", 1).await.expect("a put");

        let corrupt = failure(15, "etcdserver: corrupt cluster");
        assert_eq!(alarm(&client, Activate, 0, Corrupt).await.len(), 1);
        assert_eq!(status(&client).await.errors, ["alarm:CORRUPT"]);
        assert_eq!(put(&client, "k", 1).await, Err(corrupt.clone()));
        let request = DeleteRangeRequest { key: "k".into(), ..Default::default() };
        let response = client.unary::<_, DeleteRangeResponse>(DELETE, &request).await;
        assert_eq!(response, Err(corrupt.clone()));
        let request = CompactionRequest { revision: 1, physical: false };
        let response = client.unary::<_, CompactionResponse>(COMPACT, &request).await;
        assert_eq!(response, Err(corrupt));
        let request = RangeRequest { key: "k".into(), ..Default::default() };
        let read: RangeResponse = client.unary(RANGE, &request).await.expect("reads go on");
        assert_eq!(read.count, 1);
        for (path, code, text) in [
            ("/readyz", 503, "[-]data_corruption failed: alarm activated: CORRUPT\n"),
            ("/readyz?exclude=data_corruption", 200, "ok\n"),
            ("/readyz/data_corruption", 503, "[-]data_corruption failed: alarm activated: CORRUPT"),
            ("/livez", 200, "ok\n"),
            ("/health", 503, "ALARM CORRUPT"),
        ] {
            let response = get(&server.etcd, path);
            assert_eq!(response.status, code, "{path}");
            assert!(response.body.contains(text), "{path}: {}", response.body);
        }
        assert_eq!(alarm(&client, Deactivate, 0, Corrupt).await.len(), 1);
        assert_eq!(get(&server.etcd, "/readyz").status, 200);
    });
}

#[test]
fn a_quota_refuses_growth_and_nothing_else() {
    let directory = Directory::new();
    let server =
        Mainstay::store(directory.path(), &["--cores=2", "--quota-backend-bytes=10000000"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        let mut keys = 0;
        let refused = loop {
            match put(&client, &format!("q/{keys}"), 500_000).await {
                Ok(_) => keys += 1,
                Err(refused) => break refused,
            }
            assert!(keys < 100, "the quota holds nobody up");
        };
        assert_eq!(refused, no_space());
        assert_eq!(keys, 19, "keys of half a megabyte in ten");
        let own = status(&client).await;
        assert_eq!(own.db_size_quota, 10_000_000);
        let member = own.header.expect("a header").member_id;
        assert_eq!(own.errors, [format!("memberID:{member} alarm:NOSPACE")]);

        // Reads, deletions, compactions and transactions without puts succeed. Lease grants and
        // puts fail.
        let lease = LeaseGrantRequest { ttl: 60, id: 0 };
        let response =
            client.unary::<_, LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", &lease).await;
        assert_eq!(response, Err(no_space()));
        let key = || Bytes::from_static(b"q/0");
        let op = |request| RequestOp { request: Some(request) };
        let puts = op(Request::Put(PutRequest { key: key(), ..Default::default() }));
        let deletes =
            op(Request::DeleteRange(DeleteRangeRequest { key: key(), ..Default::default() }));
        let writes = TxnRequest { failure: vec![puts], ..Default::default() };
        assert_eq!(client.unary::<_, TxnResponse>(TXN, &writes).await, Err(no_space()));
        let writes = TxnRequest { success: vec![deletes], ..Default::default() };
        client.unary::<_, TxnResponse>(TXN, &writes).await.expect("a transaction");
        let request = CompactionRequest { revision: 2, physical: true };
        client.unary::<_, CompactionResponse>(COMPACT, &request).await.expect("a compaction");

        let page = get(&server.etcd, "/usage?depth=1&top=1");
        assert_eq!(page.status, 200, "{}", page.body);
        let usage: serde_json::Value = serde_json::from_str(&page.body).expect("JSON");
        assert_eq!(usage["quotaBytes"], 10_000_000);
        assert_eq!(usage["prefixes"][0]["keys"], keys - 1, "{usage}");
        assert!(usage["bytes"].as_u64().is_some_and(|bytes| bytes > 5_000_000), "{usage}");

        // The alarm clears automatically once there is space.
        for number in 1..keys / 2 {
            delete(&client, &format!("q/{number}")).await;
        }
        wait_for_async("the alarm clears", async || put(&client, "again", 1000).await.is_ok())
            .await;
        assert_eq!(status(&client).await.errors, [""; 0]);
    });
    server.wait_for_log("writes are accepted again");
}

/// Locks and elections write keys, so the same restrictions apply.
#[test]
fn alarms_and_bounds_hold_for_locks_and_elections() {
    use AlarmAction::{Activate, Deactivate};
    use AlarmType::{Corrupt, NoSpace};
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=2", "--max-request-bytes=10000"]);
    let ask = |path: &str, body: serde_json::Value| -> String {
        let response = post(&server.etcd, path, &body.to_string());
        let response: serde_json::Value = serde_json::from_str(&response.body).expect("JSON");
        response["message"].as_str().unwrap_or("").to_owned()
    };
    let raise = |action, kind| {
        block_on(async { alarm(&Client::connect(&server.etcd).await, action, 1, kind).await });
    };
    let campaign = |value: &str| {
        post(
            &server.etcd,
            "/v3/election/campaign",
            &json!({ "name": "bg==", "value": value }).to_string(),
        )
    };
    let led: serde_json::Value = serde_json::from_str(&campaign("YQ==").body).expect("JSON");
    let leader = led["leader"].clone();
    assert!(leader["key"].is_string(), "{led}");
    let proclaim =
        |value: &str| ask("/v3/election/proclaim", json!({ "leader": leader, "value": value }));
    let resign = || ask("/v3/election/resign", json!({ "leader": leader }));
    let lock = || ask("/v3/lock/lock", json!({ "name": "bG9jaw==" }));
    let stand =
        |value: &str| ask("/v3/election/campaign", json!({ "name": "bQ==", "value": value }));
    assert_eq!(proclaim("Yg=="), "");

    let large = "AAAA".repeat(4000);
    for output in [proclaim(&large), stand(&large)] {
        assert_eq!(output, "etcdserver: request is too large");
    }
    raise(Activate, NoSpace);
    for output in [proclaim("Yg=="), stand("Yg=="), lock()] {
        assert_eq!(output, "etcdserver: mvcc: database space exceeded");
    }
    raise(Deactivate, NoSpace);
    raise(Activate, Corrupt);
    for output in [proclaim("Yg=="), stand("Yg=="), lock(), resign()] {
        assert_eq!(output, "etcdserver: corrupt cluster");
    }
    raise(Deactivate, Corrupt);
    assert_eq!((proclaim("Yg=="), resign()), (String::new(), String::new()));

    for leader in [json!({ "rev": "2" }), json!({ "key": "", "name": "bg==" })] {
        let body = json!({ "leader": leader });
        for path in ["/v3/election/proclaim", "/v3/election/resign"] {
            assert_eq!(ask(path, body.clone()), "etcdserver: key is not provided", "{path}");
        }
    }
}

#[test]
fn an_alarm_of_a_quota_goes_with_the_quota() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &["--cores=1", "--quota-backend-bytes=100000"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "k", 90_000).await.expect("below the quota");
        assert_eq!(put(&client, "l", 20_000).await, Err(no_space()));
        assert_eq!(status(&client).await.errors.len(), 1);
    });
    server.stop();
    let server = Mainstay::store(directory.path(), &["--cores=1"]);
    block_on(async {
        let client = Client::connect(&server.etcd).await;
        put(&client, "l", 20_000).await.expect("there is no quota any more");
        assert_eq!(status(&client).await.errors, [""; 0]);
    });
}

/// Writes through the Kubernetes API also count toward the quota.
#[test]
fn kubernetes_writes_over_quota_raise_the_alarm() {
    if !kubectl::is_present() {
        return kubectl::skipped("a quota that Kubernetes clients reach");
    }
    let directory = Directory::new();
    let flags = ["--cores=2", "--quota-backend-bytes=60000"];
    let server = Mainstay::serve(directory.path(), &flags);
    let kubectl = Kubectl::new(directory.path());
    let literal = format!("--from-literal=value={}", "v".repeat(20_000));
    let refused = (0..9).find_map(|number| {
        let name = format!("map-{number}");
        let output = kubectl.run_with(&["create", "configmap", &name, &literal], "");
        (!output.success).then_some(output)
    });
    let output = refused.expect("the quota holds nobody up").stderr;
    assert!(output.contains("etcdserver: mvcc: database space exceeded"), "{output}");
    assert!(kubectl.run_with(&["get", "namespaces"], "").success, "reads go on");
    let page = wait_for("the alarm", || {
        let page = get(&server.etcd, "/metrics").body;
        let alarm = page.lines().find(|line| line.contains("alarm_type=\"NOSPACE\""));
        if alarm.is_some_and(|line| line.ends_with(" 1")) { Ok(page) } else { Err(page) }
    });
    assert!(page.contains("\nmainstay_store_no_space 1\n"), "{page}");
}

#[test]
fn corrupt_alarm_stops_kubernetes_writes() {
    if !kubectl::is_present() {
        return kubectl::skipped("the CORRUPT alarm in the Kubernetes API");
    }
    let directory = Directory::new();
    let server = Mainstay::serve(directory.path(), &["--cores=2"]);
    let kubectl = Kubectl::new(directory.path());
    kubectl.ok(&["create", "namespace", "before"]);
    let raise = |action| {
        block_on(async {
            alarm(&Client::connect(&server.etcd).await, action, 1, AlarmType::Corrupt).await
        });
    };
    raise(AlarmAction::Activate);
    for arguments in [["create", "namespace", "during"], ["delete", "namespace", "before"]] {
        let output = kubectl.run_with(&arguments, "");
        assert!(!output.success, "{arguments:?}: {output:?}");
        assert!(output.stderr.contains("etcdserver: corrupt cluster"), "{output:?}");
    }
    assert!(kubectl.run_with(&["get", "namespaces", "before"], "").success, "reads go on");
    raise(AlarmAction::Deactivate);
    kubectl.ok(&["create", "namespace", "afterwards"]);
}
