//! Watches flow schemas and priority levels. Every core applies them, and one maintains each
//! schema's `Dangling` condition.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_channel::mpsc;
use futures_util::StreamExt as _;
use futures_util::future::select;
use mainstay_access::authn::User;
use mainstay_fairness::config::{FlowSchemaSpec, LevelSpec};
use mainstay_fairness::queues::queue_bytes;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::derived::Share;
use mainstay_kube_base::informer::Event;
use mainstay_kube_base::limits::WEIGHT_OBJECT_BYTES;
use mainstay_kube_base::storage::informers::Informers;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use serde::de::DeserializeOwned;

use super::{Configured, Fairness};

pub(crate) const GROUP: &str = "flowcontrol.apiserver.k8s.io";
pub(crate) const SCHEMAS: &str = "flowschemas";
pub(crate) const LEVELS: &str = "prioritylevelconfigurations";
const MANAGER: &str = "api-priority-and-fairness-config-consumer-v1";
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// Watches both kinds until shutdown, and updates statuses if `updates_status` is set.
pub(crate) async fn run(
    client: &dyn Client,
    fairness: &Fairness,
    informers: &Informers,
    shutdown: &Shutdown,
    updates_status: bool,
) {
    let entry = |plural| client.catalog().entry(GROUP, "v1", plural).cloned();
    let (Some(schemas), Some(_)) = (entry(SCHEMAS), entry(LEVELS)) else { return };
    let known = RefCell::<Known>::default();
    let (changed, mut changes) = mpsc::channel(0);
    let changed = RefCell::new(changed);
    let informing =
        client.lister().inform(informers, shutdown, GROUP, &[LEVELS, SCHEMAS], |entry, event| {
            let Known { levels, schemas } = &mut *known.borrow_mut();
            let has_changed = match entry.resource.plural.as_str() {
                LEVELS => levels.apply(event),
                _ => schemas.apply(event),
            };
            if has_changed && levels.is_listed && schemas.is_listed {
                fairness.configure(levels.configured(), schemas.configured());
                let _already_due = changed.borrow_mut().try_send(());
            }
        });
    let updating = async {
        while updates_status && changes.next().await.is_some() {
            while let Err(error) = update_statuses(client, &schemas, &known).await {
                tracing::warn!(%error, "cannot update the status of flow schemas, retrying");
                timer::sleep(RETRY_AFTER).await;
            }
        }
        std::future::pending::<()>().await;
    };
    select(pin!(informing), pin!(updating)).await;
}

#[derive(Default)]
struct Known {
    levels: Objects<LevelSpec>,
    schemas: Objects<FlowSchemaSpec>,
}

/// What this core keeps of one resource.
struct Objects<T> {
    by_name: BTreeMap<String, (Kept<T>, Holding)>,
    is_listed: bool,
}

struct Kept<T> {
    /// `None` if its spec is invalid.
    configured: Option<Configured<T>>,
    /// Of a schema: its level, and whether its status says that this exists.
    level: String,
    is_reported_found: Option<bool>,
}

impl<T> Default for Objects<T> {
    fn default() -> Objects<T> {
        Objects { by_name: BTreeMap::new(), is_listed: false }
    }
}

impl<T: DeserializeOwned + Clone> Objects<T> {
    /// Returns whether the configuration has to be applied again.
    fn apply(&mut self, event: Event<'_>) -> bool {
        match event {
            Event::Found(object) | Event::Set(object) => {
                let path = ["spec", "limited", "limitResponse", "queuing", "queues"];
                let queues = u32::try_from(object::integer_at(object, &path)).unwrap_or(0);
                let (kept, memory) = Share::FlowControl.hold(|| Kept::read(object));
                let memory = memory.and(WEIGHT_OBJECT_BYTES + queue_bytes(queues));
                self.by_name.insert(object::name(object).to_owned(), (kept, memory));
                matches!(event, Event::Set(_))
            }
            // The requests of a schema that is left out get a later one.
            Event::Removed(object) | Event::LeftOut(object) => {
                self.by_name.remove(object::name(object)).is_some()
            }
            Event::Only(names) => {
                self.by_name.retain(|name, _| names.contains(&(String::new(), name.clone())));
                self.is_listed = true;
                true
            }
            Event::Shortage(_) => false,
        }
    }

    fn configured(&self) -> Vec<Configured<T>> {
        self.by_name.values().filter_map(|(kept, _)| kept.configured.clone()).collect()
    }
}

impl<T: DeserializeOwned> Kept<T> {
    /// Warns of an invalid spec.
    fn read(object: &Object) -> Kept<T> {
        let name = object::name(object).to_owned();
        let configured =
            match mainstay_json::from_value(object.get("spec").cloned().unwrap_or_default()) {
                Ok(spec) => Some(Configured { name, uid: object::uid(object).to_owned(), spec }),
                Err(error) => {
                    let kind = object::text(object, "kind");
                    tracing::warn!(%error, "{kind} {name} has no effect, its spec can't be used");
                    None
                }
            };
        let level = object::text_at(object, &["spec", "priorityLevelConfiguration", "name"]);
        let is_reported_found = [true, false]
            .into_iter()
            .find(|exists| has_condition(object, &condition(level, *exists)));
        Kept { configured, level: level.to_owned(), is_reported_found }
    }
}

/// Brings the statuses up to date.
async fn update_statuses(
    client: &dyn Client,
    entry: &Rc<Entry>,
    known: &RefCell<Known>,
) -> Result<(), ApiError> {
    let outdated: Vec<(String, Value)> = {
        let Known { levels, schemas } = &*known.borrow();
        let outdated = schemas.by_name.iter().filter_map(|(name, (schema, _))| {
            let exists = levels.by_name.contains_key(&schema.level);
            (schema.is_reported_found != Some(exists))
                .then(|| (name.clone(), condition(&schema.level, exists)))
        });
        outdated.collect()
    };
    let mut result = Ok(());
    for (name, expected) in outdated {
        match update_status(client, entry, &name, expected).await {
            Err(error) if error.code() != http::StatusCode::NOT_FOUND => result = Err(error),
            _ => {}
        }
    }
    result
}

fn condition(level: &str, exists: bool) -> Value {
    let (status, reason, end) = if exists {
        ("False", "Found", "and it exists")
    } else {
        ("True", "NotFound", "but there is no such object")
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
