//! The order in which watches start when all clients reconnect at once.

use futures_util::future::join_all;
use h2::client::{ResponseFuture, SendRequest};
use mainstay_tests::grpc::block_on;
use mainstay_tests::process::Directory;
use mainstay_tests::wait::wait_for;
use serde_json::json;

use super::MAPS;
use crate::support::Server;

const MANAGER: &str = "system:kube-controller-manager";
const NODES: usize = 100;
const WATCHES_EACH: usize = 40;

struct Client {
    user: String,
    sender: SendRequest<bytes::Bytes>,
}

impl Client {
    async fn get(&self, path: &str) -> ResponseFuture {
        let group = if self.user == MANAGER { "system:authenticated" } else { "system:nodes" };
        let request = http::Request::get(format!("https://localhost{path}"))
            .header("impersonate-user", &self.user)
            .header("impersonate-group", group);
        let mut sender = self.sender.clone().ready().await.unwrap();
        sender.send_request(request.body(()).unwrap(), true).unwrap().0
    }
}

#[test]
fn the_controller_manager_does_not_wait_for_the_watches_of_all_kubelets() {
    let directory = Directory::new();
    let (policy, log) = (directory.path().join("policy"), directory.path().join("audit.log"));
    let rule = json!({"level": "Metadata", "verbs": ["watch"], "omitStages": ["RequestReceived"]});
    let rules = json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [rule]});
    std::fs::write(&policy, rules.to_string()).unwrap();
    let flags = [
        "--cores=1",
        "--authorization-mode=AlwaysAllow",
        &format!("--audit-policy-file={}", policy.display()),
        &format!("--audit-log-path={}", log.display()),
    ];
    let server = Server::start_in(directory, &flags);
    let map = server.api.connect().create(MAPS, &json!({"metadata": {"name": "m"}}));
    let version = map["metadata"]["resourceVersion"].as_str().unwrap();
    let path = format!("{MAPS}?watch=1&resourceVersion={version}");

    block_on(async {
        let (mut clients, mut watches) = (Vec::new(), Vec::new());
        for user in (0..NODES).map(|node| format!("system:node:n{node}")).chain([MANAGER.into()]) {
            let client = Client { user, sender: server.api.connect_http2().await };
            assert_eq!(client.get(MAPS).await.await.unwrap().status(), 200);
            clients.push(client);
        }
        server.process.signal("STOP");
        for client in &clients {
            watches.extend(join_all((0..WATCHES_EACH).map(|_| client.get(&path))).await);
            tokio::task::yield_now().await;
        }
        server.process.signal("CONT");
        for response in join_all(watches).await {
            assert_eq!(response.unwrap().status(), 200);
        }
    });

    let last = wait_for("the audit events of all watches", || {
        let text = std::fs::read_to_string(&log).unwrap();
        let starts = Vec::from_iter(text.lines().filter(|line| line.contains("ResponseStarted")));
        let last = starts.iter().rposition(|line| line.contains(MANAGER));
        last.filter(|_| starts.len() == (NODES + 1) * WATCHES_EACH)
    });
    assert!(last < NODES * WATCHES_EACH / 2, "{last} watches started before its last one");
}
