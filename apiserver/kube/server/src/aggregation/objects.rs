//! Reads and writes `APIService` objects and the objects that they refer to.

use std::rc::Rc;

use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::derived::{Share, weight, with_metadata};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;

use super::{GROUP, PLURAL};

const MANAGER: &str = "kube-apiserver";

pub(super) fn entry(client: &dyn Client, group: &str, plural: &str) -> Result<Rc<Entry>, ApiError> {
    client.catalog().entry(group, "v1", plural).cloned().ok_or_else(ApiError::no_such_path)
}

/// The APIServices that have room in memory, without most of their metadata.
#[derive(Default)]
pub(super) struct Outlines {
    pub(super) all: Vec<Object>,
    /// Covers these objects and the routes that are made of them.
    pub(super) weight: usize,
    pub(super) lacks_some: bool,
}

/// Lists the APIServices. Undecodable objects are skipped.
pub(super) async fn outlines(client: &dyn Client) -> Result<Outlines, ApiError> {
    let entry = entry(client, GROUP, PLURAL)?;
    let lister = client.lister();
    let mut outlines = Outlines::default();
    for stored in lister.read_records(&entry).await? {
        // A route stays even if there is no room for its object in the background.
        let decoded = lister.decode_any(&entry, &stored).await;
        let Ok(service) = decoded.or_else(|_| lister.decode(&entry, &stored)) else { continue };
        let weight = weight(&service);
        if Share::ApiServices.fits(outlines.weight, weight) {
            outlines.weight += weight;
            outlines
                .all
                .push(with_metadata(&service, &["name", "uid", "resourceVersion", "labels"]));
        } else {
            outlines.lacks_some = true;
        }
    }
    Ok(outlines)
}

fn target(client: &dyn Client, name: &str, subresource: &str) -> Result<Target, ApiError> {
    Ok(Target {
        entry: entry(client, GROUP, PLURAL)?,
        namespace: "".into(),
        name: name.into(),
        subresource: subresource.into(),
    })
}

fn context() -> WriteContext {
    WriteContext {
        options: WriteOptions::default(),
        field_manager: MANAGER.to_owned(),
        now: Now::new(timer::wall_clock()),
        warnings: Default::default(),
        user: User::server().into(),
    }
}

/// Ignores a concurrent change, which triggers another reconciliation.
fn unless_changed(result: Result<(), ApiError>) -> Result<(), ApiError> {
    match result {
        Err(error) if [404, 409].contains(&error.code().as_u16()) => Ok(()),
        result => result,
    }
}

pub(super) async fn create(client: &dyn Client, service: Object) -> Result<(), ApiError> {
    let target = target(client, object::name(&service), "")?;
    unless_changed(client.create(&target, service, &context()).await)
}

pub(super) async fn update(client: &dyn Client, outline: &Object) -> Result<(), ApiError> {
    replace(client, outline, "spec", outline["spec"].clone()).await
}

/// Replaces the spec or the status of an object, unless it has changed since its outline was read.
async fn replace(
    client: &dyn Client,
    outline: &Object,
    field: &'static str,
    value: Value,
) -> Result<(), ApiError> {
    let target = target(client, object::name(outline), if field == "status" { field } else { "" })?;
    let Some((mut service, _)) = client.find(&target).await? else { return Ok(()) };
    let version = object::meta_text(outline, "resourceVersion");
    object::metadata_mut(&mut service).insert("resourceVersion", version.into());
    service.insert(field, value);
    unless_changed(client.update(&target, service, &context()).await)
}

pub(super) async fn delete(client: &dyn Client, service: &Object) -> Result<(), ApiError> {
    let target = target(client, object::name(service), "")?;
    let options = mainstay_json::json!({"preconditions": {"uid": object::uid(service)}});
    let options = DeleteOptions::from_body(&options)?;
    unless_changed(client.delete(&target, &options, Now::new(timer::wall_clock())).await)
}

/// Sets the Available condition if it differs.
pub(super) async fn set_condition(
    client: &dyn Client,
    service: &Object,
    condition: &Condition,
) -> Result<(), ApiError> {
    let now = Now::new(timer::wall_clock()).seconds();
    let Some(status) = condition.status_of(service, &now) else { return Ok(()) };
    replace(client, service, "status", status).await
}

/// An Available condition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Condition {
    pub(super) is_available: bool,
    pub(super) reason: &'static str,
    pub(super) message: String,
}

impl Condition {
    /// The status with this condition; `None` if the object already has it.
    fn status_of(&self, service: &Object, now: &str) -> Option<Value> {
        let conditions = object::list_at(service, &["status", "conditions"]);
        let known = conditions.iter().find(|one| one["type"] == "Available");
        let status = if self.is_available { "True" } else { "False" };
        let same = |name: &str, text: &str| known.is_some_and(|known| known[name] == text);
        if same("status", status) && same("reason", self.reason) && same("message", &self.message) {
            return None;
        }
        let since = if same("status", status) {
            known.map(|known| known["lastTransitionTime"].clone()).unwrap_or_default()
        } else {
            now.into()
        };
        let others = conditions.iter().filter(|one| one["type"] != "Available").cloned();
        let own = mainstay_json::json!({
            "type": "Available", "status": status, "lastTransitionTime": since,
            "reason": self.reason, "message": self.message,
        });
        Some(mainstay_json::json!({"conditions": others.chain([own]).collect::<Vec<_>>()}))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_condition_remembers_since_when() {
        let condition = |is_available, message: &str| Condition {
            is_available,
            reason: "Why",
            message: message.to_owned(),
        };
        let mut service = into_object(json!({}));
        let mut set = |condition: Condition, now: &str| {
            let status = condition.status_of(&service, now)?;
            let since = status["conditions"][0]["lastTransitionTime"].as_str().unwrap().to_owned();
            service.insert("status", status);
            Some(since)
        };
        for (is_available, message, now, expected) in [
            (false, "a", "1", Some("1")),
            (false, "a", "2", None),
            (false, "b", "3", Some("1")),
            (true, "b", "4", Some("4")),
        ] {
            assert_eq!(set(condition(is_available, message), now).as_deref(), expected);
        }
    }
}
