//! What etcd's clients rely on in errors and in the order of requests at different members.

use mainstay_proto::kv::{
    Compare, PutRequest, PutResponse, RangeRequest, Request, RequestOp, Response, TxnRequest,
    TxnResponse,
};
use mainstay_proto::maintenance::{AlarmAction, AlarmRequest, AlarmResponse, AlarmType};
use mainstay_tests::cluster::Cluster;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::grpc::{Client, block_on};

use crate::support::{put, start, try_put};

fn alarm(cluster: &Cluster, member: usize, action: AlarmAction, kind: AlarmType) -> usize {
    let request = AlarmRequest { action: action.into(), member_id: 123, alarm: kind.into() };
    let response: AlarmResponse = block_on(async {
        let client = Client::connect(cluster.client(member)).await;
        client.unary("/etcdserverpb.Maintenance/Alarm", &request).await.unwrap()
    });
    response.alarms.len()
}

#[test]
fn an_alarm_holds_at_every_member_once_it_is_acknowledged() {
    let _exclusive = one_at_a_time();
    let cluster = start(3);
    for (kind, text) in [(AlarmType::NoSpace, "space exceeded"), (AlarmType::Corrupt, "corrupt")] {
        for at in 0..3 {
            let next = (at + 1) % 3;
            let last = (at + 2) % 3;
            assert_eq!(alarm(&cluster, at, AlarmAction::Activate, kind), 1);
            let refusal = try_put(cluster.client(next), "a", "1").expect_err("the alarm is raised");
            assert!(refusal.message.contains(text), "{refusal:?}");
            assert_eq!(alarm(&cluster, next, AlarmAction::Get, kind), 1);
            assert_eq!(alarm(&cluster, last, AlarmAction::Deactivate, kind), 1);
            try_put(cluster.client(next), "a", "2").expect("the alarm is disarmed");
        }
    }
}

#[test]
fn a_write_that_a_deposed_leader_may_still_commit_times_out() {
    let _exclusive = one_at_a_time();
    let cluster = start(3);
    let (leader, followers) = cluster.roles();
    let request = PutRequest { key: "a".into(), ..PutRequest::default() };
    let outcome: Result<PutResponse, _> = block_on(async {
        let client = Client::connect(cluster.client(leader)).await;
        followers.iter().for_each(|follower| cluster.pause(*follower));
        client.unary("/etcdserverpb.KV/Put", &request).await
    });
    followers.iter().for_each(|follower| cluster.resume(*follower));
    assert_eq!(outcome.expect_err("no quorum").message, "etcdserver: request timed out");
}

#[test]
fn a_serializable_transaction_needs_no_quorum() {
    let _exclusive = one_at_a_time();
    let mut cluster = start(3);
    let (leader, followers) = cluster.roles();
    put(cluster.client(followers[0]), "a", "1");
    let revision = put(cluster.client(followers[0]), "b", "2");
    cluster.kill(leader);
    cluster.kill(followers[1]);
    let read = |key: &'static str| {
        let range = RangeRequest { key: key.into(), serializable: true, ..RangeRequest::default() };
        RequestOp { request: Some(Request::Range(range)) }
    };
    // The default comparison holds for a key that does not exist.
    for (compared, expected) in [("absent", vec!["1", "2"]), ("a", vec!["2"])] {
        let request = TxnRequest {
            compare: vec![Compare { key: compared.into(), ..Compare::default() }],
            success: vec![read("a"), read("b")],
            failure: vec![read("b")],
        };
        let response: Option<Result<TxnResponse, _>> =
            cluster.ask(followers[0], "/etcdserverpb.KV/Txn", &request);
        let response = response.expect("a response without a quorum").unwrap();
        assert_eq!(response.header.unwrap().revision, revision);
        let values = response.responses.into_iter().map(|one| match one.response {
            Some(Response::Range(range)) => range.kvs[0].value.clone(),
            other => panic!("{other:?}"),
        });
        assert_eq!(values.collect::<Vec<_>>(), expected);
    }
}
