//! Creates the objects that are missing, and then links them to their owners.

use http::Method;
use mainstay_json::{Value, json};

use super::api::{Api, Error};
use super::convert::served_form;
use super::losses::losses;
use super::plan::{Item, text};
use crate::failure::Failure;
use crate::history::manifest::remove;

/// Marks an object that this command has created and not yet completed, so that it can be run again after
/// an interruption. Its value is the old uid.
const UNFINISHED: &str = "mainstay/undeleting";

struct Run<'a> {
    api: &'a Api,
    namespace: &'a str,
    items: &'a [Item],
    is_dry: bool,
}

pub(super) fn run(api: &Api, namespace: Item, items: &[Item], is_dry: bool) -> Result<(), Failure> {
    let run = Run { api, namespace: namespace.name(), items, is_dry };
    let failed = |error| Failure::other(format!("{namespace}: {error}"));
    let own = run.create(&namespace).map_err(failed)?;
    let (mut created, mut failures) = (Vec::new(), 0);
    let mut report = |item: &Item, result| match result {
        Err(error @ Error::Unreachable(_)) => {
            Err(Failure::other(format!("{item}: {error}. Run the command again to go on")))
        }
        result => {
            failures += usize::from(
                result.inspect_err(|error| eprintln!("{item} failed: {error}")).is_err(),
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
        report(item, run.link(item, uid))?;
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
            None => {
                let losses = losses(self.api, item)?;
                losses.iter().for_each(|loss| eprintln!("warning: {item} {loss}"));
                if self.is_dry {
                    served_form(self.api, item)?;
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
        println!("{item} created");
        Ok(Some(metadata["uid"].clone()))
    }

    /// Returns the new object, or the one that a controller has made meanwhile.
    fn post(&self, item: &Item) -> Result<Value, Error> {
        let (mut new, query) = served_form(self.api, item)?;
        let collection = self.api.path(item.kind(), self.namespace, "")? + query;
        new["metadata"]["annotations"][UNFINISHED] = item.uid().into();
        match self.api.send(Method::POST, &collection, &new) {
            Err(error @ Error::Refused(409, _)) => self.api.get(&self.path(item)?)?.ok_or(error),
            Err(Error::Refused(422, reason))
                if item.kind() == ("v1", "Service") && new["spec"]["clusterIP"] != "None" =>
            {
                let ports = new["spec"]["ports"].as_array_mut().into_iter().flatten();
                ports
                    .filter_map(Value::as_object_mut)
                    .for_each(|port| remove(port, &[], &["nodePort"]));
                new.as_object_mut().into_iter().for_each(|new| {
                    remove(new, &["spec"], &["clusterIP", "clusterIPs", "healthCheckNodePort"])
                });
                let created = self.api.send(Method::POST, &collection, &new)?;
                eprintln!("warning: {item} has new addresses and node ports, because {reason}");
                Ok(created)
            }
            result => result,
        }
    }

    /// A controller gives a new namespace an empty one at once, which then gets the old one's fields.
    fn default_account(&self, item: &Item) -> Result<(), Error> {
        let uid = self.post(item)?["metadata"]["uid"].clone();
        self.api.send(Method::PATCH, &self.path(item)?, &item.new)?;
        println!("{item} created");
        self.link(item, uid)
    }

    /// The uid in the patch keeps it from changing another object of that name.
    fn link(&self, item: &Item, uid: Value) -> Result<(), Error> {
        let mut owners = Vec::new();
        for owner in item.owners() {
            let (kind, name) =
                ((text(&owner["apiVersion"]), text(&owner["kind"])), text(&owner["name"]));
            let planned =
                self.items.iter().find(|one| owner["uid"] == one.uid() && one.omission().is_none());
            let found = match self.api.path(planned.map_or(kind, Item::kind), self.namespace, name)
            {
                Err(Error::NotServed(_)) => None,
                path => self.api.get(&path?)?,
            };
            match (found, planned) {
                (Some(found), _) => {
                    let mut owner = owner.clone();
                    owner["uid"] = found["metadata"]["uid"].clone();
                    // The garbage collector cannot follow a version that is not served.
                    owner["apiVersion"] = found["apiVersion"].clone();
                    owners.push(owner);
                }
                (None, Some(planned)) => {
                    return Err(Error::Other(format!("its owner {planned} is not back yet")));
                }
                (None, None) => eprintln!(
                    "warning: {item} is no longer owned by the {:?} {name:?}, which is gone",
                    kind.1
                ),
            }
        }
        let mut patch = json!({"metadata": {"uid": uid, "annotations": {(UNFINISHED): null}}});
        if !owners.is_empty() {
            patch["metadata"]["ownerReferences"] = json!(owners);
        }
        if item.is_finished_job() {
            patch["spec"] = json!({"suspend": item.old["spec"]["suspend"]});
        }
        self.api.send(Method::PATCH, &self.path(item)?, &patch).map(drop)
    }
}
