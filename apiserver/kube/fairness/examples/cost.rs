//! Measures the cost of an uncontended request: `cargo run --release -p mainstay-fairness --example
//! cost`

use std::time::Instant;

use mainstay_fairness::classify::{RequestAttributes, RequestTarget, flow_hash};
use mainstay_fairness::config::{FlowSchemaSpec, Queuing};
use mainstay_fairness::estimate::Seats;
use mainstay_fairness::queues::{Discipline, Queues, Verdict};
use serde_json::json;

const REQUESTS: u64 = 2_000_000;

/// A FlowSchema that matches all resource requests of a group.
fn schema(group: &str) -> FlowSchemaSpec {
    let rule = json!({
        "subjects": [{"kind": "Group", "group": {"name": group}}],
        "resourceRules": [{
            "verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"],
            "clusterScope": true,
        }],
    });
    let spec = json!({"distinguisherMethod": {"type": "ByUser"}, "rules": [rule]});
    serde_json::from_value(spec).expect("a good schema")
}

fn main() {
    // As many schemas as a new cluster has. The last one matches.
    let others = (0..10).map(|number| schema(&format!("system:others-{number}")));
    let schemas: Vec<FlowSchemaSpec> = others.chain([schema("system:authenticated")]).collect();
    let queuing = Queuing { queues: 128, hand_size: 6, queue_length_limit: 50 };
    let mut queues = Queues::new(Discipline::Queue(queuing), 49, 0);
    let groups = ["developers".to_owned(), "system:authenticated".to_owned()];
    let about =
        RequestTarget::Resource { group: "", resource: "pods", subresource: "", namespace: "n" };
    let begun = Instant::now();
    for now_us in 0..REQUESTS {
        let request = RequestAttributes { user: "somebody", groups: &groups, verb: "get", about };
        let schema = schemas.iter().find(|schema| request.matches(schema)).expect("the last one");
        let hash = flow_hash("global-default", request.distinguisher(schema));
        match queues.arrive(now_us, Seats::ONE, hash, ()) {
            Verdict::Runs(id) => queues.finish(now_us, id),
            other => panic!("there is room, but {other:?}"),
        }
    }
    let each = begun.elapsed().as_nanos() as u64 / REQUESTS;
    println!("{each} ns per request to classify, queue, run and release it");
}
