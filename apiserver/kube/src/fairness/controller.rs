//! Watches flow schemas and priority levels. Every core applies them, and one maintains each
//! schema's `Dangling` condition.

use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_json::{Value, json};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;
use serde::de::DeserializeOwned;

use super::{Configured, Fairness};
use crate::authn::User;
use crate::catalog::{Entry, Target};
use crate::client::Client;
use crate::write_context::WriteContext;

pub(crate) const GROUP: &str = "flowcontrol.apiserver.k8s.io";
pub(crate) const SCHEMAS: &str = "flowschemas";
pub(crate) const LEVELS: &str = "prioritylevelconfigurations";
const MANAGER: &str = "api-priority-and-fairness-config-consumer-v1";
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Watches both kinds until shutdown, and updates statuses if `updates_status` is set.
pub(crate) async fn run(
    client: &dyn Client,
    fairness: &Fairness,
    shutdown: &Shutdown,
    updates_status: bool,
) {
    let entry = |plural| client.catalog().entry(GROUP, "v1", plural).cloned();
    let (Some(schemas), Some(levels)) = (entry(SCHEMAS), entry(LEVELS)) else { return };
    let [mut of_levels, mut of_schemas] =
        [&levels, &schemas].map(|entry| client.lister().informer(&entry.directory("")));
    let syncing = async {
        loop {
            select(pin!(of_levels.changed()), pin!(of_schemas.changed())).await;
            while let Err(error) = sync(client, fairness, [&levels, &schemas], updates_status).await
            {
                tracing::warn!(%error, "cannot apply the flow control objects, retrying");
                timer::sleep(RETRY_AFTER).await;
            }
        }
    };
    select(pin!(syncing), pin!(shutdown.requested())).await;
}

/// Reads all objects of both kinds, of which there are few, and applies them.
async fn sync(
    client: &dyn Client,
    fairness: &Fairness,
    [levels, schemas]: [&Rc<Entry>; 2],
    updates_status: bool,
) -> Result<(), ApiError> {
    let level_objects = client.lister().read_all(levels).await?;
    let schema_objects = client.lister().read_all(schemas).await?;
    fairness.configure(configured(&level_objects), configured(&schema_objects));
    if updates_status {
        update_statuses(client, schemas, &level_objects, &schema_objects).await?;
    }
    Ok(())
}

/// Parses the objects' specs, skipping invalid ones with a warning.
fn configured<T: DeserializeOwned>(objects: &[Object]) -> Vec<Configured<T>> {
    let read = |object: &Object| {
        let name = object::name(object).to_owned();
        match mainstay_json::from_value(object.get("spec").cloned().unwrap_or_default()) {
            Ok(spec) => Some(Configured { name, uid: object::uid(object).to_owned(), spec }),
            Err(error) => {
                let kind = object::text(object, "kind");
                tracing::warn!(%error, "{kind} {name} has no effect, its spec can't be used");
                None
            }
        }
    };
    objects.iter().filter_map(read).collect()
}

/// Brings the statuses up to date.
async fn update_statuses(
    client: &dyn Client,
    entry: &Rc<Entry>,
    levels: &[Object],
    schemas: &[Object],
) -> Result<(), ApiError> {
    for schema in schemas {
        let level = object::text_at(schema, &["spec", "priorityLevelConfiguration", "name"]);
        let exists = levels.iter().any(|one| object::name(one) == level);
        let expected = condition(level, exists);
        if has_condition(schema, &expected) {
            continue;
        }
        match update_status(client, entry, object::name(schema), expected).await {
            Err(error) if error.code() != http::StatusCode::NOT_FOUND => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

fn condition(level: &str, exists: bool) -> Value {
    let (status, reason, end) = match exists {
        true => ("False", "Found", "and it exists"),
        false => ("True", "NotFound", "but there is no such object"),
    };
    let message = format!(
        "This FlowSchema references the PriorityLevelConfiguration object named {} {end}",
        mainstay_machinery::status::quoted(level)
    );
    json!({"type": "Dangling", "status": status, "reason": reason, "message": message})
}

fn has_condition(schema: &Object, expected: &Value) -> bool {
    let conditions = object::list_at(schema, &["status", "conditions"]);
    let same = |one: &&Value| {
        ["type", "status", "reason", "message"].iter().all(|field| one[*field] == expected[*field])
    };
    conditions.iter().any(|one| same(&one))
}

async fn update_status(
    client: &dyn Client,
    entry: &Rc<Entry>,
    name: &str,
    mut condition: Value,
) -> Result<(), ApiError> {
    let target = Target {
        entry: entry.clone(),
        namespace: "".into(),
        name: name.into(),
        subresource: "status".into(),
    };
    let now = Now::new(timer::wall_clock());
    condition["lastTransitionTime"] = now.seconds().into();
    let context = WriteContext {
        options: WriteOptions { force: true, ..WriteOptions::default() },
        field_manager: MANAGER.to_owned(),
        now,
        warnings: Default::default(),
        user: User::server().into(),
    };
    let status = json!({
        "apiVersion": format!("{GROUP}/v1"), "kind": "FlowSchema", "metadata": {"name": name},
        "status": {"conditions": [condition]},
    });
    client.apply(&target, status.to_string().as_bytes(), &context).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statuses_are_written_when_they_say_something_else() {
        let found = condition("a", true);
        let mut schema = json!({"status": {"conditions": [found]}});
        schema["status"]["conditions"][0]["lastTransitionTime"] = "long ago".into();
        let schema = mainstay_machinery::object::into_object(schema);
        assert!(has_condition(&schema, &condition("a", true)));
        assert!(!has_condition(&schema, &condition("a", false)));
        assert!(!has_condition(&schema, &condition("b", true)));
        assert!(!has_condition(&Object::new(), &condition("a", true)));
    }
}
