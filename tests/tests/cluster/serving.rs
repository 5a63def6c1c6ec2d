//! What a member serves in each of its lasting states. The short ones are covered by the clients that
//! connect at a member's first moment.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use mainstay_etcd::{Method, gateway_paths};
use mainstay_proto::health::{HealthCheckRequest, HealthCheckResponse, ServingStatus};
use mainstay_proto::kv::{RangeRequest, RangeResponse};
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::one_at_a_time;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::grpc::{Client, block_on, frame};
use mainstay_tests::http;
use mainstay_tests::migration::{refused, text, tool};
use mainstay_tests::process::Directory;
use serde_json::json;

use crate::slow_links::write_megabytes;
use crate::support::{put, wait_for, wait_for_voters};

const UNAVAILABLE: u32 = 14;
const CATCHING_UP: &str = "this member is catching up with its cluster";
const INCOMPLETE: &str = "its own data is incomplete";
const OLD: &str = "its data may be old";
const CONFIG_MAPS: &str = "/api/v1/namespaces/default/configmaps";

/// Slow enough that no test sees the end of a catch-up, and fast enough for heartbeats.
const TRICKLE: usize = 100_000;

fn three_members(kubernetes: bool) -> Cluster {
    let network = NetworkKind::Proxies;
    let cluster = Cluster::start(Options { kubernetes, network, ..Options::three(Kind::Mainstay) });
    for member in 0..3 {
        wait_for("the start is announced", || cluster.log(member).contains("ready to serve"));
    }
    cluster
}

fn throttle_all_links_to(cluster: &Cluster, member: usize) {
    (0..3).for_each(|from| drop(cluster.network().throttle(from, member, TRICKLE)));
}

#[track_caller]
pub(crate) fn wait_for_state(cluster: &Cluster, member: usize, state: &str) {
    let address = cluster.client(member);
    let line = format!("serving_state{{state=\"{state}\"}} 1");
    wait_for(&format!("member {member} is {state}"), || {
        TcpStream::connect(address).is_ok() && http::get(address, "/metrics").body.contains(&line)
    });
}

/// Opens a connection as a gRPC client does, which uses it once the server has sent its SETTINGS.
fn dial(address: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").unwrap();
    stream.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
    stream
}

fn is_usable(stream: &mut TcpStream) -> bool {
    stream.read(&mut [0]).is_ok_and(|count| count == 1)
}

fn grpc_health(cluster: &Cluster, member: usize) -> i32 {
    let health: Option<Result<HealthCheckResponse, _>> =
        cluster.ask(member, "/grpc.health.v1.Health/Check", &HealthCheckRequest::default());
    health.unwrap().unwrap().status
}

/// Tries every gRPC method, every route of the gateway and every endpoint.
#[track_caller]
fn assert_serves_only_probes(cluster: &Cluster, member: usize, reason: &str) {
    let address = cluster.client(member);
    for method in Method::ALL.iter().filter(|method| !method.service().contains("health")) {
        let path = format!("/{}/{}", method.service(), method.name());
        let failure = cluster.ask::<(), ()>(member, &path, &()).unwrap().unwrap_err();
        assert!(
            failure.code == UNAVAILABLE && failure.message.contains(reason),
            "{path}: {failure:?}"
        );
    }
    let others = ["/usage", "/debug/pprof/"].map(|path| (path, http::get(address, path)));
    let gateway = gateway_paths().iter().map(|path| (*path, http::post(address, path, "{}")));
    for (path, response) in gateway.chain(others) {
        assert!(response.status == 503 && response.body.contains(reason), "{path}: {response:?}");
    }
    for path in ["/livez", "/health?serializable=true", "/version", "/metrics"] {
        assert_eq!(http::get(address, path).status, 200, "{path}");
    }
    assert_eq!(http::get(address, "/health").status, 503);
    let ready = http::get(address, "/readyz");
    assert!(ready.status == 503 && ready.body.contains(reason), "{ready:?}");
    assert_eq!(grpc_health(cluster, member), i32::from(ServingStatus::NotServing));
    assert!(!is_usable(&mut dial(address)), "a gRPC client would use this member");

    let directory = Directory::new();
    let endpoint = format!("--endpoints=http://{address}");
    let backup = directory.path().join("backup");
    assert!(refused(&["backup", &endpoint, text(&backup)]).contains(reason));
    assert!(!backup.exists());
}

#[track_caller]
fn assert_kubernetes_serves_only_probes(cluster: &Cluster, member: usize, reason: &str) {
    let api = ApiServer::at(cluster.kubernetes(member).unwrap(), cluster.data(member));
    wait_for("the port is open", || api.try_connect().is_ok());
    let responses = [
        api.get("/api"),
        api.get(&format!("{CONFIG_MAPS}?resourceVersion=0")),
        api.get(&format!("{CONFIG_MAPS}?watch=1")),
        api.post(CONFIG_MAPS, &json!({"metadata": {"name": "a"}})),
        api.delete(&format!("{CONFIG_MAPS}/a")),
    ];
    for response in responses {
        assert!(response.status == 503 && response.text().contains(reason), "{}", response.text());
        assert_eq!(response.header("retry-after").as_deref(), Some("1"));
    }
    assert_eq!(api.get("/livez").status, 200);
    assert!(api.get("/readyz").status >= 500);
}

/// The revision of a serializable read, and the response's warning. `None` if it is not served.
fn read_locally(address: &str) -> Option<(i64, Option<String>)> {
    let request = RangeRequest { key: "a".into(), serializable: true, ..RangeRequest::default() };
    block_on(async {
        let client = Client::try_connect(address).await?;
        let path = "/etcdserverpb.KV/Range";
        let response: RangeResponse = client.try_unary(path, &request).await?.ok()?;
        let raw = client.raw(path, &[("content-type", "application/grpc")], frame(&request)).await;
        let warning = raw.headers.get("mainstay-warning");
        Some((response.header?.revision, warning.map(|text| text.to_str().unwrap().to_owned())))
    })
}

#[test]
fn a_returning_member_serves_only_probes_until_it_has_caught_up() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(true);
    cluster.stop(2);
    let revision = write_megabytes(cluster.client(0), 10);
    throttle_all_links_to(&cluster, 2);
    cluster.start_member(2);
    wait_for_state(&cluster, 2, "behind");
    assert_serves_only_probes(&cluster, 2, CATCHING_UP);
    assert_kubernetes_serves_only_probes(&cluster, 2, CATCHING_UP);
    let address = cluster.client(2).to_owned();
    assert!(http::get(&address, "/readyz").body.contains("known entries"));
    assert!(!http::get(&address, "/metrics").body.contains("catch_up_remaining_entries 0"));

    // It knows that it is behind, so a lost leader does not make its data good enough.
    cluster.network().isolate(2, 3);
    wait_for_state(&cluster, 2, "waiting-for-quorum");
    assert_serves_only_probes(&cluster, 2, INCOMPLETE);
    assert_kubernetes_serves_only_probes(&cluster, 2, INCOMPLETE);

    // Nor does a restart.
    cluster.kill(2);
    cluster.start_member(2);
    wait_for_state(&cluster, 2, "waiting-for-quorum");

    let mut held = dial(&address);
    cluster.network().heal();
    let (first, warning) = wait_for("a read", || read_locally(&address));
    assert!(first >= revision && warning.is_none(), "{first} of {revision}: {warning:?}");
    wait_for("the held connection is served", || is_usable(&mut held));
    assert_eq!(grpc_health(&cluster, 2), i32::from(ServingStatus::Serving));
    let api = ApiServer::at(cluster.kubernetes(2).unwrap(), cluster.data(2));
    wait_for("Kubernetes is served", || {
        api.try_connect().is_ok_and(|mut connection| connection.get("/readyz").status == 200)
    });
}

#[test]
fn the_first_response_after_a_restart_is_current() {
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    cluster.stop(2);
    let revision = write_megabytes(cluster.client(0), 20);
    cluster.start_member(2);
    let deadline = std::time::Instant::now() + crate::support::TIMEOUT;
    let mut attempts = std::iter::repeat_with(|| read_locally(cluster.client(2)))
        .take_while(|_| std::time::Instant::now() < deadline);
    assert_eq!(attempts.find_map(|read| read), Some((revision, None)));
}

#[test]
fn a_new_member_without_keys_serves_its_probes_and_nothing_else() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(true);
    write_megabytes(cluster.client(0), 10);
    throttle_all_links_to(&cluster, 3);
    let replica = cluster.add_read_replica(0);
    wait_for_state(&cluster, replica, "behind");
    assert_serves_only_probes(&cluster, replica, CATCHING_UP);

    cluster.kill(replica);
    cluster.network().isolate(replica, 3);
    cluster.join_member(replica);
    wait_for_state(&cluster, replica, "waiting-for-quorum");
    assert_serves_only_probes(&cluster, replica, INCOMPLETE);
    cluster.network().heal();
    wait_for_state(&cluster, replica, "serving");
}

#[test]
fn a_running_member_that_falls_behind_sends_its_clients_elsewhere() {
    let _exclusive = one_at_a_time();
    let cluster = three_members(true);
    let (leader, followers) = cluster.roles();
    throttle_all_links_to(&cluster, followers[0]);
    write_megabytes(cluster.client(leader), 10);
    wait_for_state(&cluster, followers[0], "behind");
    assert_serves_only_probes(&cluster, followers[0], CATCHING_UP);
    assert_kubernetes_serves_only_probes(&cluster, followers[0], CATCHING_UP);
    cluster.network().heal();
    wait_for_state(&cluster, followers[0], "serving");
    put(cluster.client(followers[0]), "a", "1");
}

/// As when its name still resolves to its last address.
#[test]
fn a_returning_member_that_the_others_cannot_dial_is_behind() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(false);
    cluster.stop(2);
    assert!(!cluster.data(2).join("member/catching-up").exists(), "it had served");
    cluster.network().refuse_dials(2);
    cluster.start_member(2);
    wait_for_state(&cluster, 2, "behind");
    std::thread::sleep(Duration::from_secs(4));
    assert_serves_only_probes(&cluster, 2, "which does not reach this one");

    // It has missed an unknown number of entries, and remembers that.
    (0..2).for_each(|member| cluster.kill(member));
    wait_for_state(&cluster, 2, "waiting-for-quorum");
    cluster.stop(2);
    cluster.start_member(2);
    wait_for_state(&cluster, 2, "waiting-for-quorum");
}

#[test]
fn a_marker_that_cannot_be_written_is_written_later() {
    let _exclusive = one_at_a_time();
    let cluster = three_members(false);
    let (leader, followers) = cluster.roles();
    let marker = cluster.data(followers[0]).join("member/catching-up");
    wait_for("its data is complete", || !marker.exists());
    let obstacle = marker.with_extension("tmp");
    std::fs::create_dir(&obstacle).unwrap();
    throttle_all_links_to(&cluster, followers[0]);
    write_megabytes(cluster.client(leader), 10);
    wait_for("a failure", || {
        cluster.log(followers[0]).contains("cannot update member/catching-up")
    });
    std::fs::remove_dir(&obstacle).unwrap();
    wait_for("the marker", || marker.exists());
}

/// As after a loss of power, no connection is closed.
#[test]
fn the_survivor_of_silent_peers_keeps_serving_its_data() {
    let _exclusive = one_at_a_time();
    let cluster = three_members(false);
    put(cluster.client(0), "a", "1");
    // The peers' pongs are to report the leader.
    std::thread::sleep(Duration::from_secs(2));
    (1..3).for_each(|member| cluster.pause(member));
    wait_for("the reads have a warning", || {
        read_locally(cluster.client(0)).expect("the survivor serves").1.is_some()
    });
    (1..3).for_each(|member| cluster.resume(member));
}

#[test]
fn a_restart_without_a_quorum_does_not_undo_authentication() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(false);
    let address = cluster.client(0).to_owned();
    put(&address, "a", "1");
    // The WAL's commit index follows within half a second. It is to have the key, and not what follows.
    std::thread::sleep(Duration::from_millis(1100));
    for (path, body) in [
        ("user/add", r#"{"name": "root", "options": {"no_password": true}}"#),
        ("role/add", r#"{"name": "root"}"#),
        ("user/grant", r#"{"user": "root", "role": "root"}"#),
        ("enable", "{}"),
    ] {
        assert_eq!(http::post(&address, &format!("/v3/auth/{path}"), body).status, 200);
    }
    (0..3).for_each(|member| cluster.kill(member));
    cluster.start_member(0);
    wait_for("the member gives up on a quorum", || {
        cluster.log(0).contains(OLD) || cluster.log(0).contains(INCOMPLETE)
    });
    assert_eq!(read_locally(&address), None);
}

#[test]
fn a_new_member_that_is_killed_never_serves_less_than_it_had() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(false);
    let revision = write_megabytes(cluster.client(0), 10);
    let new = cluster.add_learner(0);
    wait_for("its marker comes and goes", || {
        read_locally(cluster.client(new)).is_some()
            && !cluster.data(new).join("member/catching-up").exists()
    });
    (0..=new).rev().for_each(|member| cluster.kill(member));
    cluster.join_member(new);
    assert_eq!(wait_for("a read", || read_locally(cluster.client(new))).0, revision);
}

#[test]
fn a_second_replacement_restarts_while_it_replays_its_predecessor() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(false);
    for is_second in [false, true] {
        let id = cluster.status(2).unwrap().header.unwrap().member_id;
        cluster.stop(2);
        std::fs::remove_dir_all(cluster.data(2)).unwrap();
        write_megabytes(cluster.client(0), if is_second { 10 } else { 1 });
        let requests = [
            ("remove", json!({"ID": id.to_string()})),
            ("add", json!({"peerURLs": [cluster.peer_url(2)]})),
        ];
        for (path, body) in requests {
            let path = format!("/v3/cluster/member/{path}");
            let body = body.to_string();
            wait_for(&path, || http::post(cluster.client(0), &path, &body).status == 200);
        }
        if is_second {
            // The predecessor was added after 1 MB, and removed after 11.
            (0..2).for_each(|from| cluster.network().stall_after(from, 2, 9_000_000));
            cluster.join_member(2);
            wait_for_state(&cluster, 2, "behind");
            cluster.stop(2);
            cluster.network().heal();
        }
        cluster.join_member(2);
        cluster.wait_member_healthy(2);
        wait_for_voters(&cluster, 0..3, 3);
    }
}

#[test]
fn kubernetes_is_live_while_a_member_that_started_alone_catches_up() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(true);
    cluster.stop(2);
    write_megabytes(cluster.client(0), 10);
    cluster.network().isolate(2, 3);
    cluster.start_member(2);
    wait_for_state(&cluster, 2, "no-quorum");
    cluster.network().heal();
    throttle_all_links_to(&cluster, 2);
    wait_for_state(&cluster, 2, "behind");
    let api = ApiServer::at(cluster.kubernetes(2).unwrap(), cluster.data(2));
    assert_eq!(api.connect_as("prober", &[]).get("/livez").status, 200);
}

#[test]
fn without_a_quorum_own_data_is_served_with_a_warning() {
    let _exclusive = one_at_a_time();
    let mut cluster = three_members(true);
    let revision = put(cluster.client(0), "a", "1");
    (1..3).for_each(|member| cluster.kill(member));
    let directory = Directory::new();
    let address = cluster.client(0).to_owned();
    for start in ["running", "restarted"] {
        // The first backup begins before the member knows that the quorum is lost.
        let backup = directory.path().join(start);
        let endpoint = format!("--endpoints=http://{address}");
        let printed = tool(&["backup", "--accept-loss", &endpoint, text(&backup)]);
        assert!(printed.contains(OLD), "{start}");
        wait_for_state(&cluster, 0, "no-quorum");
        let (read, warning) = read_locally(&address).unwrap();
        assert!(read >= revision && warning.is_some_and(|text| text.contains(OLD)), "{start}");
        assert!(is_usable(&mut dial(&address)));
        assert_eq!(http::get(&address, "/livez").status, 200);
        assert_eq!(http::get(&address, "/readyz").status, 503);
        let api = ApiServer::at(cluster.kubernetes(0).unwrap(), cluster.data(0));
        wait_for("the port is open", || api.try_connect().is_ok());
        assert!(api.get("/version").warnings().concat().contains(OLD), "{start}");

        cluster.kill(0);
        cluster.start_member(0);
        wait_for("it listens", || TcpStream::connect(&address).is_ok());
    }
    cluster.start_member(1);
    wait_for_state(&cluster, 0, "serving");
    assert_eq!(read_locally(&address).unwrap().1, None);
}
