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

/// Lets all nodes and then `user` start watches at the same moment: the nodes resume theirs, and `user` sends the
/// path that `path_of_user` makes of theirs. Returns how many watches started before the user's last.
fn started_before(user: &str, path_of_user: impl Fn(&str) -> String) -> usize {
    let directory = Directory::new();
    let policy = directory.path().join("policy");
    let log = directory.path().join("audit.log");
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
    let resuming = format!("{MAPS}?watch=1&resourceVersion={version}");

    block_on(async {
        let mut clients = Vec::new();
        let mut watches = Vec::new();
        for user in (0..NODES).map(|node| format!("system:node:n{node}")).chain([user.into()]) {
            let client = Client { user, sender: server.api.connect_http2().await };
            assert_eq!(client.get(MAPS).await.await.unwrap().status(), 200);
            clients.push(client);
        }
        server.process.signal("STOP");
        for client in &clients {
            let path = if client.user == user { path_of_user(&resuming) } else { resuming.clone() };
            watches.extend(join_all((0..WATCHES_EACH).map(|_| client.get(&path))).await);
            tokio::task::yield_now().await;
        }
        server.process.signal("CONT");
        for response in join_all(watches).await {
            assert_eq!(response.unwrap().status(), 200);
        }
    });

    wait_for("the audit events of all watches", || {
        let text = std::fs::read_to_string(&log).unwrap();
        let starts = Vec::from_iter(text.lines().filter(|line| line.contains("ResponseStarted")));
        let last = starts.iter().rposition(|line| line.contains(user));
        last.filter(|_| starts.len() == (NODES + 1) * WATCHES_EACH)
    })
}

#[test]
fn the_controller_manager_does_not_wait_for_the_watches_of_all_kubelets() {
    let before = started_before(MANAGER, str::to_owned);
    assert!(before < NODES * WATCHES_EACH / 2, "{before} watches started before its last one");
}

#[test]
fn the_config_map_of_a_new_pod_does_not_wait_for_the_watches_that_resume() {
    let first_read = |_: &str| format!("{MAPS}?watch=1&fieldSelector=metadata.name=m");
    let before = started_before("system:node:with-new-pods", first_read);
    assert!(before < NODES * WATCHES_EACH / 2, "{before} watches started before its last one");
}
