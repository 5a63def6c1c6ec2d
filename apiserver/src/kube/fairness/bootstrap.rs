//! The flow schemas and priority levels that a cluster has from the start: two of each that there always
//! are, and those that are suggested, which operators may change.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::LazyLock;
use std::time::Duration;

use futures_util::future::try_join_all;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_fairness::config::{CATCH_ALL, EXEMPT, FlowSchemaSpec, LevelSpec};
use mainstay_json::{Value, json};

use super::Configured;
use super::follow::{GROUP, LEVELS, SCHEMAS};
use super::level::Level;
use crate::cli::LogLevel;
use crate::kube::authn::User;
use crate::kube::follow;
use crate::kube::object::{self, Object};
use crate::kube::registry::context::{Now, WriteContext};
use crate::kube::registry::{Registry, Target, into_object};
use crate::kube::request::options::{DeleteOptions, WriteOptions};
use crate::kube::status::ApiError;
use crate::log;

const MANAGER: &str = "api-priority-and-fairness-config-producer-v1";
/// Says of an object whether this server keeps it up to date.
const AUTO_UPDATE: &str = "apf.kubernetes.io/autoupdate-spec";
const INTERVAL: Duration = Duration::from_secs(60);

const ANYBODY: [&str; 2] = ["system:unauthenticated", "system:authenticated"];

/// How many queues, and the size of a hand; none where requests don't wait.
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
    static ALL: LazyLock<Vec<Named>> = LazyLock::new(make_levels);
    &ALL
}

/// All schemas.
pub fn schemas() -> &'static [Named] {
    static ALL: LazyLock<Vec<Named>> = LazyLock::new(make_schemas);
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
    let (controllers, scheduler) = ("system:kube-controller-manager", "system:kube-scheduler");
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
    let (by_user, by_namespace) = ("ByUser", "ByNamespace");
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

/// There are always these two, whatever the objects say.
pub fn is_mandatory(name: &str) -> bool {
    matches!(name, EXEMPT | CATCH_ALL)
}

fn missing<T: serde::de::DeserializeOwned>(
    known: &[Configured<T>],
    all: &[Named],
) -> Vec<Configured<T>> {
    let is_missing =
        |name: &str| is_mandatory(name) && !known.iter().any(|known| known.name == name);
    let made = all.iter().filter(|(name, _)| is_missing(name)).cloned().map(|(name, spec)| {
        let spec = mainstay_json::from_value(spec).expect("what is made here can be read");
        Configured { name: name.to_owned(), uid: String::new(), spec }
    });
    made.collect()
}

pub(super) fn with_mandatory_levels(
    mut known: Vec<Configured<LevelSpec>>,
) -> Vec<Configured<LevelSpec>> {
    // One that changes sides can't be taken at its word.
    known.retain(|level| level.spec.is_exempt() == (level.name == EXEMPT));
    known.extend(missing(&known, levels()));
    known
}

/// Those whose level is there, and the mandatory ones.
pub(super) fn with_mandatory_schemas(
    mut known: Vec<Configured<FlowSchemaSpec>>,
    levels: &BTreeMap<String, Rc<Level>>,
) -> Vec<Configured<FlowSchemaSpec>> {
    known.retain(|schema| levels.contains_key(&schema.spec.priority_level_configuration.name));
    known.extend(missing(&known, schemas()));
    known
}

/// Creates what is missing and updates what is to be kept up to date.
pub async fn ensure(registry: &Registry) -> Result<(), ApiError> {
    let all = |plural, kind: &'static str, specs: &'static [Named]| {
        specs
            .iter()
            .cloned()
            .map(move |(name, spec)| ensure_one(registry, plural, kind, name, spec))
    };
    try_join_all(all(LEVELS, "PriorityLevelConfiguration", levels())).await?;
    try_join_all(all(SCHEMAS, "FlowSchema", schemas())).await?;
    Ok(())
}

/// Looks after them until shutdown.
pub async fn keep(registry: &Registry, shutdown: &Shutdown) {
    while timer::timeout(INTERVAL, shutdown.requested()).await.is_none() {
        let kept = match ensure(registry).await {
            Ok(()) => remove_outdated(registry).await,
            failed => failed,
        };
        if let Err(error) = kept {
            log::write(
                LogLevel::Warn,
                format_args!("the system's flow schemas can't be kept up to date: {error}"),
            );
        }
    }
}

fn target(registry: &Registry, plural: &str, name: &str) -> Result<Target, ApiError> {
    let entry = registry.catalog.entry(GROUP, "v1", plural).ok_or_else(ApiError::no_such_path)?;
    Ok(Target {
        entry: entry.clone(),
        namespace: "".into(),
        name: name.into(),
        subresource: "".into(),
    })
}

async fn ensure_one(
    registry: &Registry,
    plural: &str,
    kind: &str,
    name: &str,
    spec: Value,
) -> Result<(), ApiError> {
    let target = target(registry, plural, name)?;
    let context = WriteContext {
        options: WriteOptions::default(),
        field_manager: MANAGER.to_owned(),
        now: Now::new(timer::wall_clock()),
        warnings: Default::default(),
        user: User::server().into(),
    };
    let Some((current, _)) = registry.find(&target).await? else {
        let object = json!({
            "apiVersion": format!("{GROUP}/v1"), "kind": kind,
            "metadata": {"name": name, "annotations": {AUTO_UPDATE: "true"}},
            "spec": spec,
        });
        return match registry.create(&target, into_object(object), &context).await {
            Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
            result => result.map(drop),
        };
    };
    let Some(revised) = revise(&current, &spec, is_mandatory(name)) else { return Ok(()) };
    match registry.update(&target, revised, &context).await {
        // Somebody else was faster: the next look is soon.
        Err(error) if error.code() == http::StatusCode::CONFLICT => Ok(()),
        result => result.map(drop),
    }
}

fn auto_update(object: &Object) -> Option<bool> {
    match object::text_at(object, &["metadata", "annotations", AUTO_UPDATE]) {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// The object as it should be; nothing when it is. Operators who changed a suggested one keep it, and the
/// annotation says so from then on.
fn revise(current: &Object, spec: &Value, mandatory: bool) -> Option<Object> {
    let said = auto_update(current);
    let untouched =
        || object::metadata(current).is_some_and(|one| one.get("generation") == Some(&1.into()));
    let updates = mandatory || said.unwrap_or_else(untouched);
    let differs = updates && !covers(current.get("spec").unwrap_or(&Value::Null), spec);
    if said == Some(updates) && !differs {
        return None;
    }
    let mut revised = current.clone();
    if differs {
        revised.insert("spec", spec.clone());
    }
    let annotations = object::map_mut(object::metadata_mut(&mut revised), "annotations");
    annotations.insert(AUTO_UPDATE, updates.to_string().into());
    Some(revised)
}

/// Whether two specs say the same; what is absent is as good as zero.
fn covers(current: &Value, wanted: &Value) -> bool {
    match (current, wanted) {
        (Value::Object(current), Value::Object(wanted)) => {
            let names = current.keys().chain(wanted.keys());
            let of = |object: &Object, name: &str| object.get(name).cloned().unwrap_or_default();
            names.into_iter().all(|name| covers(&of(current, name), &of(wanted, name)))
        }
        (Value::Null, other) | (other, Value::Null) => match other {
            Value::Null => true,
            Value::Bool(truth) => !truth,
            Value::Number(number) => number.as_f64() == Some(0.0),
            Value::String(text) => text.is_empty(),
            Value::Array(list) => list.is_empty(),
            Value::Object(_) => false,
        },
        (current, wanted) => current == wanted,
    }
}

/// Deletes what an earlier version of this server suggested and kept up to date.
async fn remove_outdated(registry: &Registry) -> Result<(), ApiError> {
    for (plural, wanted) in [(SCHEMAS, schemas()), (LEVELS, levels())] {
        let entry = target(registry, plural, "")?.entry;
        for object in follow::read_all(registry, &entry).await? {
            let name = object::name(&object);
            if wanted.iter().any(|(own, _)| *own == name) || auto_update(&object) != Some(true) {
                continue;
            }
            let (target, now) = (target(registry, plural, name)?, Now::new(timer::wall_clock()));
            match registry.delete(&target, &DeleteOptions::default(), now).await {
                Err(error) if error.code() != http::StatusCode::NOT_FOUND => return Err(error),
                _ => {}
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn all_of_them_can_be_read() {
        assert_eq!(levels().len(), 8);
        assert_eq!(schemas().len(), 11);
        let levels: Vec<&str> = levels().iter().map(|(name, _)| *name).collect();
        for (name, spec) in schemas() {
            let spec: FlowSchemaSpec = mainstay_json::from_value(spec.clone()).expect(name);
            assert!(levels.contains(&spec.priority_level_configuration.name.as_str()), "{name}");
        }
    }

    #[test]
    fn operators_keep_what_they_changed() {
        let wanted = json!({"a": 1, "b": false});
        let object = |annotation: Value, generation: i64, a: i64| {
            let metadata =
                json!({"annotations": {AUTO_UPDATE: annotation}, "generation": generation});
            into_object(json!({"metadata": metadata, "spec": {"a": a}}))
        };
        for (current, mandatory, expected) in [
            (object("true".into(), 3, 1), false, None),
            (object("true".into(), 3, 2), false, Some((1, "true"))),
            (object("false".into(), 3, 2), false, None),
            (object("false".into(), 3, 2), true, Some((1, "true"))),
            (object(Value::Null, 1, 2), false, Some((1, "true"))),
            (object(Value::Null, 2, 2), false, Some((2, "false"))),
        ] {
            let revised = revise(&current, &wanted, mandatory);
            let seen = revised.as_ref().map(|revised| {
                let said = object::text_at(revised, &["metadata", "annotations", AUTO_UPDATE]);
                (revised["spec"]["a"].as_i64().unwrap(), said)
            });
            assert_eq!(seen, expected, "{current:?}");
        }
    }
}
