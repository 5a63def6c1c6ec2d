//! No client and no amount of data takes the server down.

mod background;
mod generated;
mod growth;
mod heads;
mod memory;
mod slow_clients;
mod stalls;
mod trees;

use mainstay_tests::http;
use serde_json::{Value, json};

use crate::support::Server;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";

fn metric(server: &Server, name: &str) -> f64 {
    let page = http::get(&server.process.etcd, "/metrics").body;
    let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    line.unwrap_or_else(|| panic!("{name} is not served")).parse().unwrap()
}

fn config_map(name: &str, bytes: usize) -> Value {
    json!({"metadata": {"name": name}, "data": {"filler": "x".repeat(bytes)}})
}
