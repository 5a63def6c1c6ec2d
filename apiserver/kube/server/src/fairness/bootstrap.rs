//! The default flow schemas and priority levels: two mandatory ones of each, and suggested ones
//! that operators may change.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::try_join_all;
use mainstay_access::authn::User;
use mainstay_fairness::config::{EXEMPT, FlowSchemaSpec, LevelSpec};
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_resources::flow_control_defaults::{Named, is_mandatory, levels, schemas};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use super::Configured;
use super::controller::{GROUP, LEVELS, SCHEMAS};
use super::level::Level;

const MANAGER: &str = "api-priority-and-fairness-config-producer-v1";
/// The annotation that says whether the server keeps an object's spec up to date.
const AUTO_UPDATE: &str = "apf.kubernetes.io/autoupdate-spec";
const INTERVAL: Duration = Duration::from_secs(60);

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
    // Only the level named `exempt` may be exempt, and it must be.
    known.retain(|level| level.spec.is_exempt() == (level.name == EXEMPT));
    known.extend(missing(&known, levels()));
    known
}

/// The schemas whose level exists, plus the mandatory ones.
pub(super) fn with_mandatory_schemas(
    mut known: Vec<Configured<FlowSchemaSpec>>,
    levels: &BTreeMap<String, Rc<Level>>,
) -> Vec<Configured<FlowSchemaSpec>> {
    known.retain(|schema| levels.contains_key(&schema.spec.priority_level_configuration.name));
    known.extend(missing(&known, schemas()));
    known
}

/// Creates what is missing and updates what is to be kept up to date.
pub(crate) async fn ensure(client: &dyn Client) -> Result<(), ApiError> {
    let all = |plural, kind: &'static str, specs: &'static [Named]| {
        specs.iter().cloned().map(move |(name, spec)| ensure_one(client, plural, kind, name, spec))
    };
    try_join_all(all(LEVELS, "PriorityLevelConfiguration", levels())).await?;
    try_join_all(all(SCHEMAS, "FlowSchema", schemas())).await?;
    Ok(())
}

/// Maintains the default objects until shutdown, unless `--runtime-config` disables their resources.
pub(crate) async fn keep(client: &dyn Client, shutdown: &Shutdown) {
    if [LEVELS, SCHEMAS].iter().any(|plural| target(client, plural, "").is_err()) {
        return;
    }
    while timer::wait_timeout(INTERVAL, shutdown.requested()).await.is_none() {
        let result = match ensure(client).await {
            Ok(()) => remove_outdated(client).await,
            failed => failed,
        };
        if let Err(error) = result {
            tracing::warn!(%error, "cannot maintain the default flow control objects");
        }
    }
}

fn target(client: &dyn Client, plural: &str, name: &str) -> Result<Target, ApiError> {
    let entry = client.catalog().entry(GROUP, "v1", plural).ok_or_else(ApiError::no_such_path)?;
    Ok(Target {
        entry: entry.clone(),
        namespace: "".into(),
        name: name.into(),
        subresource: "".into(),
    })
}

async fn ensure_one(
    client: &dyn Client,
    plural: &str,
    kind: &str,
    name: &str,
    spec: Value,
) -> Result<(), ApiError> {
    let target = target(client, plural, name)?;
    let context = WriteContext {
        options: WriteOptions::default(),
        field_manager: MANAGER.to_owned(),
        now: Now::new(timer::wall_clock()),
        warnings: Default::default(),
        user: User::server().into(),
    };
    let Some((current, _)) = client.find(&target).await? else {
        let object = json!({
            "apiVersion": format!("{GROUP}/v1"), "kind": kind,
            "metadata": {"name": name, "annotations": {AUTO_UPDATE: "true"}},
            "spec": spec,
        });
        return match client.create(&target, into_object(object), &context).await {
            Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
            result => result,
        };
    };
    let Some(revised) = revise(&current, &spec, is_mandatory(name)) else { return Ok(()) };
    match client.update(&target, revised, &context).await {
        // The next round resolves a conflict.
        Err(error) if error.code() == http::StatusCode::CONFLICT => Ok(()),
        result => result,
    }
}

fn auto_update(object: &Object) -> Option<bool> {
    match object::text_at(object, &["metadata", "annotations", AUTO_UPDATE]) {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

/// The corrected object, or `None` if it is current. A suggested object that an operator changed is
/// kept and annotated accordingly.
fn revise(current: &Object, spec: &Value, mandatory: bool) -> Option<Object> {
    let annotated = auto_update(current);
    let untouched =
        || object::metadata(current).is_some_and(|one| one.get("generation") == Some(&1.into()));
    let updates = mandatory || annotated.unwrap_or_else(untouched);
    let differs = updates && !covers(current.get("spec").unwrap_or(&Value::Null), spec);
    if annotated == Some(updates) && !differs {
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

/// Compares two specs, treating absent and zero as equal.
fn covers(current: &Value, expected: &Value) -> bool {
    match (current, expected) {
        (Value::Object(current), Value::Object(expected)) => {
            let names = current.keys().chain(expected.keys());
            let of = |object: &Object, name: &str| object.get(name).cloned().unwrap_or_default();
            names.into_iter().all(|name| covers(&of(current, name), &of(expected, name)))
        }
        (Value::Null, other) | (other, Value::Null) => match other {
            Value::Null => true,
            Value::Bool(truth) => !truth,
            Value::Number(number) => number.as_f64() == Some(0.0),
            Value::String(text) => text.is_empty(),
            Value::Array(list) => list.is_empty(),
            Value::Object(_) => false,
        },
        (current, expected) => current == expected,
    }
}

/// Deletes what an earlier version of this server suggested and kept up to date.
async fn remove_outdated(client: &dyn Client) -> Result<(), ApiError> {
    for (plural, expected) in [(SCHEMAS, schemas()), (LEVELS, levels())] {
        let entry = target(client, plural, "")?.entry;
        let mut outdated = Vec::new();
        let note = |object: Object| {
            let name = object::name(&object);
            if auto_update(&object) == Some(true) && expected.iter().all(|(own, _)| *own != name) {
                outdated.push(name.to_owned());
            }
        };
        client.lister().read_each(&entry, note).await?;
        for name in outdated {
            let target = target(client, plural, &name)?;
            let now = Now::new(timer::wall_clock());
            match client.delete(&target, &DeleteOptions::default(), now).await {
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
            let outcome = revised.as_ref().map(|revised| {
                let annotated = object::text_at(revised, &["metadata", "annotations", AUTO_UPDATE]);
                (revised["spec"]["a"].as_i64().unwrap(), annotated)
            });
            assert_eq!(outcome, expected, "{current:?}");
        }
    }
}
