//! A server stops without waiting for a timeout.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_tests::cluster::scenario::{announce, judge, one_at_a_time, options};
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::history::{Load, Run};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::wait_for;

fn takes_writes(cluster: &Cluster, member: usize) -> bool {
    let request = PutRequest { key: "a".into(), value: "1".into(), ..PutRequest::default() };
    matches!(cluster.ask(member, "/etcdserverpb.KV/Put", &request), Some(Ok(PutResponse { .. })))
}

/// Core 0 needs the other cores to step down. If one has left, it waits for five seconds.
#[test]
fn a_leader_with_several_cores_stops_without_waiting_for_a_timeout() {
    let _exclusive = one_at_a_time();
    let flags = vec!["--cores=4".to_owned()];
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    for _ in 0..6 {
        wait_for("all members take writes", || (0..3).all(|member| takes_writes(&cluster, member)));
        let leader = cluster.leader();
        let begun = Instant::now();
        cluster.stop(leader);
        assert!(begun.elapsed() < Duration::from_millis(4500), "{:?}", begun.elapsed());
        cluster.start_member(leader);
        cluster.wait_member_healthy(leader);
    }
}

/// The last member to stop has no quorum. Its pending requests must fail and it must exit promptly.
#[test]
fn members_stop_promptly_without_a_quorum() {
    const STOP_TIMEOUT: Duration = Duration::from_secs(4);
    let _exclusive = one_at_a_time();
    let Some(options) = options("a stop of all", NetworkKind::Direct) else { return };
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load::usual());
    run.wait_for_responses(200);
    let begun = Instant::now();
    for member in 0..3 {
        let requested = Instant::now();
        cluster.stop(member);
        announce(&format!("member {member} stopped within {:?}", requested.elapsed()));
        assert!(requested.elapsed() < STOP_TIMEOUT, "member {member}: {:?}", requested.elapsed());
    }
    (0..3).for_each(|member| cluster.start_member(member));
    cluster.wait_healthy();
    announce(&format!("all stopped and served again within {:?}", begun.elapsed()));
    run.wait_for_responses(100);
    judge("a stop of all", &run.finish(&cluster));
}

#[test]
fn an_idle_connection_does_not_delay_a_stop() {
    let _exclusive = one_at_a_time();
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    let mut idle = TcpStream::connect(&server.etcd).expect("the server listens");
    idle.write_all(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n").expect("sent");
    idle.read_exact(&mut [0]).expect("a response");
    let begun = Instant::now();
    assert_eq!(server.stop().code(), Some(0));
    assert!(begun.elapsed() < Duration::from_secs(10), "{:?}", begun.elapsed());
}
