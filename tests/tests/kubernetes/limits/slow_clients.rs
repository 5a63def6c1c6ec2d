//! Clients that do not read bear the pressure that they cause.

use mainstay_tests::api::Connection;
use mainstay_tests::cpu_time::wait_until_idle;
use mainstay_tests::raw::{self, flag, kind};
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::{MAPS, config_map, metric};
use crate::support::Server;

const BUDGET: usize = 32 << 20;
const OBJECT_BYTES: usize = 900_000;

fn start() -> Server {
    let budget = format!("--max-held-bytes={BUDGET}");
    Server::start(&["--cores=2", "--authorization-mode=AlwaysAllow", &budget])
}

/// Opens a watch over HTTP/2 whose window never grows.
fn slow_watch(server: &Server, user: &str, query: &str) -> Connection {
    let path = format!("{MAPS}?watch=1&{query}");
    let fields = [
        (":method", "GET"),
        (":scheme", "https"),
        (":authority", "localhost"),
        (":path", &path),
        ("impersonate-user", user),
    ];
    let literal = |(name, value): (&str, &str)| {
        [&[0, name.len() as u8], name.as_bytes(), &[value.len() as u8], value.as_bytes()].concat()
    };
    let block = fields.map(literal).concat();
    let request = raw::frame(kind::HEADERS, flag::END_HEADERS | flag::END_STREAM, 1, &block);
    let mut watch = server.api.connect();
    watch
        .send([b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec(), raw::settings(&[]), request].concat())
        .unwrap();
    // Wait for the head of the response, or for its refusal.
    loop {
        let head = watch.receive(9).unwrap();
        watch.receive(u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize).unwrap();
        if matches!(head[3], kind::HEADERS | kind::RST_STREAM) {
            return watch;
        }
    }
}

#[test]
fn an_event_that_many_watchers_wait_for_is_charged_once() {
    let server = start();
    let mut admin = server.api.connect();
    let list = admin.get(MAPS).json();
    let query =
        format!("resourceVersion={}", list["metadata"]["resourceVersion"].as_str().unwrap());
    let watches: Vec<_> = (0..60).map(|_| slow_watch(&server, "tenant", &query)).collect();
    admin.create(MAPS, &config_map("large", OBJECT_BYTES));
    wait_until_idle(server.process.pid());
    assert_eq!(server.api.connect().get("/livez/ping").status, 200);
    assert_eq!(server.api.connect_as("tenant", &[]).get(MAPS).status, 200);
    let held = metric(&server, "mainstay_held_bytes");
    assert!(held < (BUDGET / 2) as f64, "{held} bytes for {} watchers", watches.len());
    assert_eq!(metric(&server, "mainstay_shed_responses_total"), 0.0);
}

#[test]
fn the_user_who_holds_most_is_refused_and_others_are_served() {
    let server = start();
    let mut admin = server.api.connect();
    admin.create(MAPS, &config_map("large", OBJECT_BYTES));
    // Each watch gets its own copy of the initial state.
    let query = "fieldSelector=metadata.name=large";
    let mut watches = vec![slow_watch(&server, "bystander", query)];
    let mut tenant = server.api.connect_as("system:serviceaccount:shop:other", &[]);
    while tenant.get(&format!("{MAPS}?fieldSelector=metadata.name=none")).status != 429 {
        assert!(watches.len() < 500, "the tenant is never refused");
        let account = format!("system:serviceaccount:shop:account-{}", watches.len());
        watches.push(slow_watch(&server, &account, query));
    }
    assert_eq!(server.api.connect().get("/livez/ping").status, 200);
    server.api.connect().create(MAPS, &config_map("of-the-administrator", OBJECT_BYTES));
    assert_eq!(server.api.connect_as("bystander", &[]).get(&format!("{MAPS}?{query}")).status, 200);
    let leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
    tenant.create(leases, &json!({"metadata": {"name": "leader"}}));
    assert!(metric(&server, "mainstay_held_bytes") <= BUDGET as f64);
    wait_for("the tenant loses a stream", || {
        server.process.stderr().contains("system:serviceaccount:shop")
    });
    assert!(metric(&server, "mainstay_shed_responses_total") > 0.0);
    let log = server.process.stderr();
    assert!(
        !log.lines().any(|line| line.contains("ended a response") && line.contains("bystander")),
        "{log}"
    );
}

#[test]
fn a_paused_list_gives_up_its_seats_and_goes_on() {
    const PATH: &str = "/api/v1/namespaces/kube-public/secrets";
    let server = crate::support::Server::start(&["--cores=1", "--authorization-mode=AlwaysAllow"]);
    let mut client = server.api.connect();
    for _ in 0..40 {
        client.create(PATH, &serde_json::json!({"metadata": {"generateName": "a"}, "data": {"a": "A".repeat(600_000)}}));
    }
    let mut paused = server.api.connect_as("reader", &[]);
    paused.begin("GET", &format!("{PATH}?timeout=5s"), "", 0).unwrap();
    for expected in [1, 0] {
        wait_for("the list begins, and then gives up its seats", || {
            let name = "apiserver_flowcontrol_current_executing_requests";
            crate::support::metric(&mut client, name, "global-default").iter().sum::<usize>()
                == expected
        });
    }
    assert_eq!(paused.answer().unwrap().json()["items"].as_array().unwrap().len(), 40);
}
