//! No client and no amount of data takes the server down.

mod abandoned;
mod background;
mod bursts;
mod definitions;
mod derived;
mod enlarged;
mod generated;
mod growth;
mod heads;
mod interruption;
mod large_bursts;
mod memory;
mod metered;
mod ordinary_work;
mod owners;
mod patterns;
mod policies;
mod slow_clients;
mod stalls;
mod trees;
mod watch_starts;

use std::path::Path;
use std::process::Command;

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::process::binary;
use mainstay_tests::wait::wait_for;
use serde_json::{Value, json};

use crate::support::Server;

const MAPS: &str = "/api/v1/namespaces/default/configmaps";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";

fn metrics<const N: usize>(server: &Server, names: [&str; N]) -> [f64; N] {
    let page = http::get(&server.process.etcd, "/metrics").body;
    names.map(|name| {
        let line = page.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        line.unwrap_or_else(|| panic!("{name} is not served")).parse().unwrap()
    })
}

fn metric(server: &Server, name: &str) -> f64 {
    metrics(server, [name])[0]
}

const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const THINGS: &str = "/apis/example.com/v1/things";
const TABLE: &str = "Accept: application/json;as=Table;g=meta.k8s.io;v=v1\r\n";
const BUDGET_BYTES: usize = 512 << 20;

/// A server with one core and a budget of 512 MiB, on which the users `tenant` and `other` may do anything.
/// Unlike `system:masters`, they have no priority.
fn start_with_tenants() -> Server {
    start_with_tenants_from(binary())
}

fn start_with_tenants_from(program: &Path) -> Server {
    let budget = format!("--max-memory-bytes={BUDGET_BYTES}");
    let flags = ["--cores=1", &budget, "--disable-admission-plugins=ServiceAccount"];
    let server = Server::start_command(Command::new(program), &flags);
    let subjects = ["tenant", "other"].map(|name| json!({"kind": "User", "name": name}));
    let role = json!({"kind": "ClusterRole", "name": "cluster-admin"});
    let binding = json!({"metadata": {"name": "tenants"}, "roleRef": role, "subjects": subjects});
    server.api.connect().create(&format!("{RBAC}/clusterrolebindings"), &binding);
    server
}

/// The most memory that the process has had, without the pages of its program.
fn peak_bytes(server: &Server) -> usize {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.process.pid())).unwrap();
    let kib = |name| status.split_once(name)?.1.split_whitespace().next()?.parse::<usize>().ok();
    (kib("VmHWM:").expect("the process has ended") - kib("RssFile:").unwrap()) << 10
}

/// The definition of things in the versions v1 and v2. `version` has further fields of both.
fn definition_of_things(spec: &Value, version: &Value) -> Value {
    let versions = ["v1", "v2"].map(|name| {
        let mut version = version.clone();
        version["schema"] =
            json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": spec}}});
        version["name"] = json!(name);
        version["served"] = json!(true);
        version["storage"] = json!(name == "v1");
        version
    });
    let names = json!({"plural": "things", "kind": "Thing"});
    let spec =
        json!({"group": "example.com", "scope": "Cluster", "names": names, "versions": versions});
    json!({"metadata": {"name": "things.example.com"}, "spec": spec})
}

fn define(client: &mut Connection, definition: &Value) {
    assert_eq!(client.post(DEFINITIONS, definition).status, 201);
    wait_for("things are served", || client.get(THINGS).status == 200);
}

fn any_fields() -> Value {
    json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
}

fn thing(spec: Value) -> Value {
    json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "a"}, "spec": spec})
}

fn config_map(name: &str, bytes: usize) -> Value {
    json!({"metadata": {"name": name}, "data": {"filler": "x".repeat(bytes)}})
}
