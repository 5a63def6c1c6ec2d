//! A handler that blocks a member's only executor causes no election, and `/livez` still responds.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use mainstay_proto::lease::{LeaseGrantRequest, LeaseGrantResponse};
use mainstay_proto::lease::{LeaseKeepAliveRequest, LeaseKeepAliveResponse};
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::http;
use mainstay_tests::process::wrapped_server;
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::wait::{Wait, wait_for};

fn start(directory: &Directory, kubernetes: bool) -> Cluster {
    let options =
        Options { flags: vec!["--cores=1".into()], kubernetes, ..Options::three(Kind::Mainstay) };
    let server = wrapped_server(directory.path(), "export MAINSTAY_TEST_HOLD=1");
    Cluster::start_from(options, Some(&server))
}

/// A request that blocks an executor.
struct Hold(TcpStream);

impl Hold {
    fn begin(cluster: &Cluster, member: usize, ms: u16) -> Hold {
        let holds = || cluster.log(member).matches("blocking an executor").count();
        let before = holds();
        let mut stream = TcpStream::connect(cluster.client(member)).unwrap();
        let request = format!("GET /hold/{ms} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).unwrap();
        Wait::EAGER.until("the hold begins", || holds() > before);
        Hold(stream)
    }

    fn lasts(&self) -> bool {
        self.0.set_nonblocking(true).unwrap();
        self.0.peek(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
    }

    fn end(mut self) {
        self.0.set_nonblocking(false).unwrap();
        self.0.read_to_end(&mut Vec::new()).unwrap();
    }
}

/// Probes both APIs of a member on new connections: by HTTP/1.1, by HTTP/2, and with TLS.
fn assert_live(cluster: &Cluster, member: usize) {
    let plain = http::get(cluster.client(member), "/livez");
    assert_eq!((plain.status, plain.body.as_str()), (200, "ok\n"));
    let (status, body) = block_on(async {
        let stream = tokio::net::TcpStream::connect(cluster.client(member)).await.unwrap();
        let (mut sender, connection) = h2::client::handshake(stream).await.unwrap();
        tokio::spawn(connection);
        let request = ::http::Request::get("http://x/livez").body(()).unwrap();
        let mut response = sender.send_request(request, true).unwrap().0.await.unwrap();
        (response.status().as_u16(), response.body_mut().data().await.unwrap().unwrap())
    });
    assert_eq!((status, &body[..]), (200, &b"ok\n"[..]));
    let secure = api(cluster, member).connect().get("/livez");
    assert_eq!((secure.status, secure.text().as_str()), (200, "ok"));
}

fn api(cluster: &Cluster, member: usize) -> ApiServer {
    ApiServer::at(cluster.kubernetes(member).unwrap(), cluster.data(member))
}

fn wait_until_live(cluster: &Cluster, member: usize) {
    let is_live = || {
        let connection = api(cluster, member).try_connect();
        connection.is_ok_and(|mut connection| connection.get("/livez").status == 200)
    };
    wait_for(&format!("member {member} is live"), || {
        cluster.log(member).contains("Kubernetes:") && is_live()
    });
    assert_live(cluster, member);
}

fn term(cluster: &Cluster) -> u64 {
    cluster.status(cluster.leader()).unwrap().raft_term
}

#[test]
fn a_held_leader_stays_leader_and_live() {
    let _exclusive = one_at_a_time();
    let directory = Directory::new();
    let cluster = start(&directory, true);
    (0..3).for_each(|member| wait_until_live(&cluster, member));
    let (leader, followers) = cluster.roles();
    let before = term(&cluster);
    // The standby thread repeats what Raft left at its last tick, which must have reached both followers.
    std::thread::sleep(Duration::from_millis(500));
    let grant = LeaseGrantRequest { id: 7, ttl: 5 };
    let granted = cluster.ask(leader, "/etcdserverpb.Lease/LeaseGrant", &grant);
    let _: LeaseGrantResponse = granted.unwrap().unwrap();

    // Longer than the five seconds after which a connection without pongs is closed, and than the lease.
    let hold = Hold::begin(&cluster, leader, 6000);
    let mut other = api(&cluster, leader).connect();
    let other = std::thread::spawn(move || other.get("/api/v1/namespaces/default").status);
    let address = cluster.client(leader).to_owned();
    let plain = std::thread::spawn(move || http::get(&address, "/version").status);
    let address = cluster.client(leader).to_owned();
    let renewal = std::thread::spawn(move || {
        block_on(async {
            let client = Client::connect(&address).await;
            let request = LeaseKeepAliveRequest { id: 7 };
            let renewed = client.unary("/etcdserverpb.Lease/LeaseKeepAlive", &request).await;
            renewed.map(|renewed: LeaseKeepAliveResponse| renewed.ttl).unwrap()
        })
    });
    assert_live(&cluster, leader);
    assert_live(&cluster, followers[0]);
    assert!(hold.lasts(), "the probes waited for the handler");
    hold.end();

    assert_eq!([other.join().unwrap(), plain.join().unwrap()], [200, 200], "other requests wait");
    let logs = || [0, 1, 2].map(|member| cluster.log(member)).join("\n");
    assert_eq!((cluster.leader(), term(&cluster)), (leader, before), "{}", logs());
    assert_eq!(renewal.join().unwrap(), grant.ttl, "a lease gets back the time without renewals");
}

#[test]
fn a_held_follower_keeps_the_quorum_and_does_not_campaign() {
    let _exclusive = one_at_a_time();
    let directory = Directory::new();
    let mut cluster = start(&directory, false);
    let (leader, followers) = cluster.roles();
    cluster.kill(followers[1]);
    let write = || {
        block_on(async {
            let client = Client::connect(cluster.client(followers[0])).await;
            mainstay_tests::users::write(&client, "key").await.unwrap();
        });
    };
    // The standby thread repeats what Raft left at its last tick, which must have known the leader.
    write();
    std::thread::sleep(Duration::from_millis(500));
    write();
    let before = term(&cluster);
    Hold::begin(&cluster, followers[0], 4000).end();
    write();
    assert_eq!((cluster.leader(), term(&cluster)), (leader, before));
}

#[test]
fn a_leader_that_stays_held_is_replaced() {
    let directory = Directory::new();
    let cluster = start(&directory, false);
    let (leader, followers) = cluster.roles();
    let before = term(&cluster);
    let hold = Hold::begin(&cluster, leader, 60_000);
    wait_for("an election", || {
        assert!(hold.lasts(), "no election during the hold");
        cluster.status(followers[0]).is_some_and(|status| status.raft_term != before)
    });
}

#[test]
fn nobody_can_hold_an_ordinary_server() {
    let directory = Directory::new();
    let server = Mainstay::store(directory.path(), &[]);
    assert_eq!(http::get(&server.etcd, "/hold/60000").status, 404);
    assert!(!server.stderr().contains("blocking an executor"));
}
