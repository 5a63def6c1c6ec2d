//! Requests that wait for the CPU stay within the budget.

use futures_util::FutureExt as _;
use futures_util::future::join_all;
use h2::client::{ResponseFuture, SendRequest};
use mainstay_tests::grpc::block_on;
use serde_json::{Value, json};

use super::{MAPS, metric};
use crate::support::Server;

const HELD_BYTES: usize = 16 << 20;

async fn get_as(user: &str, client: &SendRequest<bytes::Bytes>, path: &str) -> ResponseFuture {
    let request = http::Request::get(format!("https://localhost{path}"));
    let request = request.header("impersonate-user", user).header("accept", "application/yaml");
    client.clone().ready().await.unwrap().send_request(request.body(()).unwrap(), true).unwrap().0
}

#[test]
fn a_burst_waits_within_the_budget_and_other_users_are_served() {
    check_burst("", 10_000);
}

#[test]
fn waiting_requests_pay_for_their_queries() {
    check_burst(&"a=b&".repeat(4000), 1000);
}

fn check_burst(query: &str, requests: usize) {
    let limit = format!("--max-held-bytes={HELD_BYTES}");
    let server = Server::start(&["--cores=1", "--authorization-mode=AlwaysAllow", &limit]);
    let data = Value::from_iter((0..800).map(|index| (format!("k{index}"), "v")));
    server.api.connect().create(MAPS, &json!({"metadata": {"name": "wide"}, "data": data}));
    let path = format!("{MAPS}/wide?{query}");
    block_on(async {
        let mut clients = join_all((0..101).map(|_| server.api.connect_http2())).await;
        let other = clients.pop().unwrap();
        let mut burst = Vec::new();
        for client in clients.iter().cycle().take(requests) {
            let status = get_as("tenant", client, &path).await.map(|done| done.unwrap().status());
            burst.push(tokio::spawn(status));
        }
        for user in 0..20 {
            let response = get_as(&format!("other-{user}"), &other, &path).await;
            assert_eq!(response.await.unwrap().status(), 200);
            assert!(metric(&server, "mainstay_held_bytes") < 1.25 * HELD_BYTES as f64);
        }
        let statuses = join_all(burst).await.into_iter().map(|status| status.unwrap().as_u16());
        assert_eq!(std::collections::BTreeSet::from_iter(statuses), [200, 429].into());
    });
}
