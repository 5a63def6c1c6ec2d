//! The mandatory and suggested flow schemas and priority levels.

use mainstay_fairness::config::{CATCH_ALL, EXEMPT};
use mainstay_json::{Value, json};
use mainstay_request::Lazy;

const ANYBODY: [&str; 2] = ["system:unauthenticated", "system:authenticated"];

/// Queue count and hand size, or `None` for a level that rejects instead of queueing.
type Queues = Option<(u32, u32)>;

/// Name, shares, percent that may be lent, and queues.
const LIMITED: [(&str, u32, u32, Queues); 7] = [
    ("system", 30, 33, Some((64, 6))),
    ("node-high", 40, 25, Some((64, 6))),
    ("leader-election", 10, 0, Some((16, 4))),
    ("workload-high", 40, 50, Some((128, 6))),
    ("workload-low", 100, 90, Some((128, 6))),
    ("global-default", 20, 50, Some((128, 6))),
    (CATCH_ALL, 5, 0, None),
];

/// A name, and the spec of the object that has it.
pub type Named = (&'static str, Value);

/// All levels.
pub fn levels() -> &'static [Named] {
    static ALL: Lazy<Vec<Named>> = Lazy::new(make_levels);
    &ALL
}

/// All schemas.
pub fn schemas() -> &'static [Named] {
    static ALL: Lazy<Vec<Named>> = Lazy::new(make_schemas);
    &ALL
}

fn make_levels() -> Vec<Named> {
    let limited = LIMITED.iter().map(|(name, shares, lendable, queues)| {
        let response = match queues {
            Some((queues, hand)) => json!({"type": "Queue", "queuing": {
                "queues": queues, "handSize": hand, "queueLengthLimit": 50,
            }}),
            None => json!({"type": "Reject"}),
        };
        let limited = json!({
            "nominalConcurrencyShares": shares, "lendablePercent": lendable,
            "limitResponse": response,
        });
        (*name, json!({"type": "Limited", "limited": limited}))
    });
    let exempt = json!({"nominalConcurrencyShares": 0, "lendablePercent": 0});
    limited.chain([(EXEMPT, json!({"type": "Exempt", "exempt": exempt}))]).collect()
}

fn groups(names: &[&str]) -> Vec<Value> {
    names.iter().map(|name| json!({"kind": "Group", "group": {"name": name}})).collect()
}

fn users(names: &[&str]) -> Vec<Value> {
    names.iter().map(|name| json!({"kind": "User", "user": {"name": name}})).collect()
}

fn system_accounts() -> Value {
    json!({"kind": "ServiceAccount", "serviceAccount": {"namespace": "kube-system", "name": "*"}})
}

/// Everything that these subjects do.
fn everything(subjects: Vec<Value>) -> Value {
    json!({
        "subjects": subjects,
        "resourceRules": [resources(&["*"], "*", &["*"], true)],
        "nonResourceRules": [{"verbs": ["*"], "nonResourceURLs": ["*"]}],
    })
}

fn resources(verbs: &[&str], group: &str, resources: &[&str], cluster_scope: bool) -> Value {
    let mut rule = json!({
        "verbs": verbs, "apiGroups": [group], "resources": resources, "namespaces": ["*"],
    });
    if cluster_scope {
        rule["clusterScope"] = true.into();
    }
    rule
}

fn make_schemas() -> Vec<Named> {
    let controllers = "system:kube-controller-manager";
    let scheduler = "system:kube-scheduler";
    let mut leaders = users(&[controllers, scheduler]);
    leaders.push(system_accounts());
    let probes = json!({
        "subjects": groups(&ANYBODY),
        "nonResourceRules": [
            {"verbs": ["get"], "nonResourceURLs": ["/healthz", "/readyz", "/livez"]},
        ],
    });
    let elections = json!({
        "subjects": leaders,
        "resourceRules": [
            resources(&["get", "create", "update"], "coordination.k8s.io", &["leases"], false),
        ],
    });
    let health_of_nodes = json!({
        "subjects": groups(&["system:nodes"]),
        "resourceRules": [
            resources(&["*"], "", &["nodes", "nodes/status"], true),
            resources(&["*"], "coordination.k8s.io", &["leases"], false),
        ],
    });
    let by_user = "ByUser";
    let by_namespace = "ByNamespace";
    let masters = groups(&["system:masters"]);
    let accounts = groups(&["system:serviceaccounts"]);
    [
        (EXEMPT, EXEMPT, 1, "", everything(masters)),
        ("probes", EXEMPT, 2, "", probes),
        ("system-leader-election", "leader-election", 100, by_user, elections),
        ("system-node-high", "node-high", 400, by_user, health_of_nodes),
        ("system-nodes", "system", 500, by_user, everything(groups(&["system:nodes"]))),
        (
            "kube-controller-manager",
            "workload-high",
            800,
            by_namespace,
            everything(users(&[controllers])),
        ),
        ("kube-scheduler", "workload-high", 800, by_namespace, everything(users(&[scheduler]))),
        (
            "kube-system-service-accounts",
            "workload-high",
            900,
            by_namespace,
            everything(vec![system_accounts()]),
        ),
        ("service-accounts", "workload-low", 9000, by_user, everything(accounts)),
        ("global-default", "global-default", 9900, by_user, everything(groups(&ANYBODY))),
        (CATCH_ALL, CATCH_ALL, 10_000, by_user, everything(groups(&ANYBODY))),
    ]
    .into_iter()
    .map(|(name, level, precedence, method, rule)| {
        let mut spec = json!({
            "priorityLevelConfiguration": {"name": level},
            "matchingPrecedence": precedence,
            "rules": [rule],
        });
        if !method.is_empty() {
            spec["distinguisherMethod"] = json!({"type": method});
        }
        (name, spec)
    })
    .collect()
}

/// Whether the name is one of the two mandatory objects.
pub fn is_mandatory(name: &str) -> bool {
    matches!(name, EXEMPT | CATCH_ALL)
}
