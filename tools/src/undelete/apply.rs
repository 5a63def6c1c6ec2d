//! Creates the objects that are missing, and then links them to their owners.

use std::time::Duration;

use http::Method;
use mainstay_json::{Value, json};

use super::api::{Api, Error};
use super::convert::{check_fields, served_form};
use super::differences::differences;
use super::plan::{Item, list, text};
use crate::failure::Failure;
use crate::history::manifest::remove;
use crate::report::{Losses, note};

/// Marks an object that this command has created and not yet completed, so that it can be run again after
/// an interruption. Its value is the old uid.
const UNFINISHED: &str = "mainstay/undeleting";

/// A controller that has not yet seen a patch of the status overwrites it, normally within this time.
const STATUS_PAUSE: Duration = Duration::from_millis(500);
/// More would not help against a controller that has finished the rollout.
const STATUS_ATTEMPTS: usize = 4;

struct Run<'a> {
    api: &'a Api,
    namespace: &'a str,
    items: &'a [Item],
    is_dry: bool,
    losses: &'a Losses,
}

pub(super) fn run(
    api: &Api,
    namespace: Item,
    items: &[Item],
    is_dry: bool,
    losses: &Losses,
) -> Result<(), Failure> {
    let run = Run { api, namespace: namespace.name(), items, is_dry, losses };
    let failed = |error| Failure::other(format!("{namespace}: {error}"));
    let own = run.create(&namespace).map_err(failed)?;
    let mut created = Vec::new();
    let mut failures = 0;
    let mut report = |item: &Item, result| match result {
        Err(error @ Error::Unreachable(_)) => {
            Err(Failure::other(format!("{item}: {error}. Run the command again to go on")))
        }
        result => {
            failures += usize::from(
                result.inspect_err(|error| losses.add(format!("{item} failed: {error}"))).is_err(),
            );
            Ok(())
        }
    };
    for item in items {
        if let Some(reason) = item.omission() {
            println!("{item} left out: {reason}");
        } else if own.is_some()
            && item.kind() == ("v1", "ServiceAccount")
            && item.name() == "default"
        {
            report(item, run.default_account(item))?;
        } else {
            report(item, run.create(item).map(|uid| created.extend(uid.map(|uid| (item, uid)))))?;
        }
    }
    for (item, uid) in created.into_iter().chain(own.map(|uid| (&namespace, uid))) {
        match run.link(item, uid.clone()) {
            Err(_) if run.is_replaced(item, &uid) => {
                println!("{item} has since been removed or replaced")
            }
            result => report(item, result)?,
        }
    }
    match failures {
        0 => Ok(()),
        _ if is_dry => Err(Failure::other(format!("{failures} object(s) cannot be restored now"))),
        _ => Err(Failure::other(format!(
            "{failures} object(s) were not fully restored. Remove the causes, and run the command again"
        ))),
    }
}

impl Run<'_> {
    fn path(&self, item: &Item) -> Result<String, Error> {
        self.api.path(item.kind(), self.namespace, item.name())
    }

    /// Returns the new uid, if the object is this command's.
    fn create(&self, item: &Item) -> Result<Option<Value>, Error> {
        let path = self.path(item)?;
        let current = match self.api.get(&path)? {
            None if self.has_live_workload(item)? => {
                println!("{item} left out: its owner exists, and decides which version runs");
                return Ok(None);
            }
            None => {
                let (served, _) = self.api.served(item.kind())?;
                let stored = item.kind().0;
                if served != stored {
                    note(format!(
                        "{item} comes back as {served}, since {stored} is no longer served"
                    ));
                }
                for difference in differences(self.api, item)? {
                    self.losses.add(format!("{item} {difference}"));
                }
                check_fields(self.api, item, self.namespace, self.losses)?;
                if self.is_dry {
                    for owner in item.owners().filter(|owner| self.planned(owner).is_none()) {
                        self.find_owner(item, owner)?;
                    }
                    println!("{item} would be created");
                    return Ok(None);
                }
                self.post(item)?
            }
            Some(current) => current,
        };
        let metadata = &current["metadata"];
        if !metadata["deletionTimestamp"].is_null() {
            return Err(Error::Other("it is still being deleted".to_owned()));
        }
        if self.is_dry || metadata["annotations"][UNFINISHED] != item.uid() {
            println!("{item} exists, and is left as it is");
            if item.is_replaced_by(&current) {
                self.losses.add(format!(
                    "{item} is another object than the deleted one, and has other content. To get \
                     the deleted one back, delete this one and run the command again"
                ));
            }
            return Ok(None);
        }
        // Without a status subresource, a custom object has its status already.
        let has_status = item.is_finished_job() || !item.new["status"].is_null();
        if has_status && self.api.has_status(item.kind())? {
            let source = if item.is_finished_job() {
                item.old.clone()
            } else {
                served_form(self.api, item)?.0
            };
            let patch = json!({"metadata": {"uid": metadata["uid"]}, "status": source["status"]});
            self.api.send(Method::PATCH, &format!("{path}/status"), &patch)?;
        }
        if item.is_rolling_out() {
            self.set_current_revision(item, &metadata["uid"])?;
        }
        println!("{item} created");
        Ok(Some(metadata["uid"].clone()))
    }

    /// Whether the controller of a Pod or ReplicaSet exists, and is not this command's.
    fn has_live_workload(&self, item: &Item) -> Result<bool, Error> {
        let Some(owner) = item.workload().and_then(|owner| self.planned(owner)) else {
            return Ok(false);
        };
        let found = match self.path(owner) {
            Err(Error::NotServed(_)) => None,
            path => self.api.get(&path?)?,
        };
        Ok(found.is_some_and(|it| it["metadata"]["annotations"][UNFINISHED] != owner.uid()))
    }

    /// Whether a Pod or ReplicaSet is gone again, as when its controller goes on with a rollout.
    fn is_replaced(&self, item: &Item, uid: &Value) -> bool {
        item.workload().is_some()
            && self
                .path(item)
                .and_then(|path| self.api.get(&path))
                .is_ok_and(|found| found.is_none_or(|it| it["metadata"]["uid"] != *uid))
    }

    /// Gives a StatefulSet the revision from which it replaces pods below its partition.
    fn set_current_revision(&self, item: &Item, uid: &Value) -> Result<(), Error> {
        let path = self.path(item)?;
        let revision = &item.old["status"]["currentRevision"];
        let patch = json!({"metadata": {"uid": uid}, "status": {"currentRevision": revision}});
        for _ in 0..STATUS_ATTEMPTS {
            self.api.send(Method::PATCH, &format!("{path}/status"), &patch)?;
            std::thread::sleep(STATUS_PAUSE);
            if self.api.get(&path)?.is_some_and(|it| it["status"]["currentRevision"] == *revision) {
                return Ok(());
            }
        }
        self.losses.add(format!("{item} does not keep its current revision {revision}, so new pods get the newest template"));
        Ok(())
    }

    /// Returns the new object, or the one that a controller has made meanwhile.
    fn post(&self, item: &Item) -> Result<Value, Error> {
        let (mut new, query) = served_form(self.api, item)?;
        let collection = self.api.path(item.kind(), self.namespace, "")? + query;
        new["metadata"]["annotations"][UNFINISHED] = item.uid().into();
        // Each repetition has one field less.
        loop {
            match self.api.send(Method::POST, &collection, &new) {
                Err(error @ Error::Refused(409, _)) => {
                    return self.api.get(&self.path(item)?)?.ok_or(error);
                }
                Err(Error::Refused(422 | 500, reason))
                    if item.kind() == ("v1", "Service")
                        && give_up_allocation(&mut new, &reason) =>
                {
                    self.losses
                        .add(format!("{item} gets a new address or node port, because {reason}"));
                }
                result => return result,
            }
        }
    }

    /// A controller gives a new namespace an empty one at once, which then gets the old one's fields.
    fn default_account(&self, item: &Item) -> Result<(), Error> {
        let uid = self.post(item)?["metadata"]["uid"].clone();
        self.api.send(Method::PATCH, &self.path(item)?, &item.new)?;
        println!("{item} created");
        self.link(item, uid)
    }

    /// The item that brings an owner back.
    fn planned(&self, owner: &Value) -> Option<&Item> {
        self.items.iter().find(|one| owner["uid"] == one.uid() && one.omission().is_none())
    }

    /// The object that now has an owner's name. One that is being deleted would take `item` with it.
    fn find_owner(&self, item: &Item, owner: &Value) -> Result<Option<Value>, Error> {
        let kind = (text(&owner["apiVersion"]), text(&owner["kind"]));
        let name = text(&owner["name"]);
        let planned = self.planned(owner);
        let found = match self.api.path(planned.map_or(kind, Item::kind), self.namespace, name) {
            Err(Error::NotServed(_)) => None,
            path => self.api.get(&path?)?,
        };
        match (found.filter(|it| it["metadata"]["deletionTimestamp"].is_null()), planned) {
            (None, Some(planned)) => {
                Err(Error::Other(format!("its owner {planned} is not back yet")))
            }
            (None, None) => {
                self.losses.add(format!("{item} is no longer owned by the {:?} {name:?}, which is gone or being deleted",
                    kind.1));
                Ok(None)
            }
            (found, _) => Ok(found),
        }
    }

    /// Gives an object its owners and its field managers. The uid in the patches keeps them from changing
    /// another object of that name.
    fn link(&self, item: &Item, uid: Value) -> Result<(), Error> {
        let mut owners = Vec::new();
        let mut managers = Vec::from_iter(list(&item.old["metadata"]["managedFields"]).cloned());
        for owner in item.owners() {
            let Some(found) = self.find_owner(item, owner)? else { continue };
            let [old, new] =
                [owner, &found["metadata"]].map(|it| format!(r#"k:{{"uid":{}}}"#, it["uid"]));
            for manager in &mut managers {
                let path = ["fieldsV1", "f:metadata", "f:ownerReferences"];
                let keys = path
                    .into_iter()
                    .try_fold(manager, |value, name| value.as_object_mut()?.get_mut(name));
                if let Some(keys) = keys.and_then(Value::as_object_mut)
                    && let Some(fields) = keys.remove(&old)
                {
                    keys.insert(new.as_str(), fields);
                }
            }
            let mut owner = owner.clone();
            owner["uid"] = found["metadata"]["uid"].clone();
            // The garbage collector cannot follow a version that is not served.
            owner["apiVersion"] = found["apiVersion"].clone();
            owners.push(owner);
        }
        let patch = |mut patch: Value| {
            patch["metadata"]["uid"] = uid.clone();
            self.api.send(Method::PATCH, &self.path(item)?, &patch).map(drop)
        };
        if !owners.is_empty() {
            patch(json!({"metadata": {"ownerReferences": owners}}))?;
        }
        if item.is_finished_job() {
            patch(json!({"spec": {"suspend": item.old["spec"]["suspend"]}}))?;
        }
        // The managers come last, since this command would own any field that the same patch sets.
        patch(json!({"metadata": {"annotations": {(UNFINISHED): null}, "managedFields": managers}}))
    }
}

/// Removes the addresses or node ports of a Service that a refusal names. Returns whether there were any.
fn give_up_allocation(service: &mut Value, refusal: &str) -> bool {
    let before = service.clone();
    let refusal = refusal.to_lowercase().replace(' ', "");
    let Some(spec) = service["spec"].as_object_mut() else { return false };
    if refusal.contains("spec.clusterip") && before["spec"]["clusterIP"] != "None" {
        remove(spec, &[], &["clusterIP", "clusterIPs"]);
    }
    if refusal.contains("healthchecknodeport") {
        remove(spec, &[], &["healthCheckNodePort"]);
    }
    let ports = spec.get_mut("ports").and_then(Value::as_array_mut).into_iter().flatten();
    for (number, port) in ports.filter_map(Value::as_object_mut).enumerate() {
        if refusal.contains(&format!("spec.ports[{number}].nodeport")) {
            remove(port, &[], &["nodePort"]);
        }
    }
    *service != before
}
