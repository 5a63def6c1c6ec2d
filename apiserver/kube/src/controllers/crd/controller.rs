//! The CRD controller: accepts names, establishes CRDs, and deletes the objects of a terminating
//! CRD. It runs on one core.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use mainstay_engine::runtime::timer;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{object, value};

use crate::catalog::{Entry, Target};
use crate::client::Client;
use crate::crd::conditions::{NonStructural, condition};
use crate::crd::definition::{is_true, storage_row};
use crate::crd::{CLEANUP_FINALIZER, approval, conditions, names};
use crate::limits::LIST_CHUNK_RECORDS;
use crate::lister::Read;
use crate::storage::Stored;
use crate::write_context::WriteContext;

/// The field manager of status writes.
const MANAGER: &str = "kube-apiserver";

/// Tracks all CRDs and reconciles those with pending work.
pub(super) struct CrdController<'a> {
    client: &'a dyn Client,
    /// The catalog entry of CRDs.
    entry: Rc<Entry>,
    /// All CRDs by name, without their large fields.
    outlines: BTreeMap<String, Object>,
    /// The names of CRDs with pending work.
    open: BTreeSet<String>,
    /// The pending changes of `NonStructuralSchema` conditions, by name.
    non_structural: BTreeMap<String, NonStructural>,
}

impl<'a> CrdController<'a> {
    pub(super) fn new(client: &'a dyn Client, entry: &Rc<Entry>) -> CrdController<'a> {
        let entry = entry.clone();
        let (outlines, open, non_structural) = Default::default();
        CrdController { client, entry, outlines, open, non_structural }
    }

    /// Records the current state of a CRD.
    pub(super) fn set(&mut self, name: &str, definition: Object) {
        match NonStructural::of(&definition) {
            Some(change) => self.non_structural.insert(name.to_owned(), change),
            None => self.non_structural.remove(name),
        };
        let outline = outline(definition);
        match is_reconciled(&outline) && !self.non_structural.contains_key(name) {
            true => self.open.remove(name),
            false => self.open.insert(name.to_owned()),
        };
        self.outlines.insert(name.to_owned(), outline);
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.outlines.remove(name);
        self.non_structural.remove(name);
        self.open.remove(name);
    }

    /// Reconciles all pending CRDs. Returns whether any needs a retry soon.
    pub(super) async fn reconcile(&mut self) -> bool {
        let now = Now::new(timer::wall_clock());
        let open: Vec<String> = self.open.iter().cloned().collect();
        let mut busy = false;
        for name in open {
            let done = match object::is_being_deleted(&self.outlines[&name]) {
                true => self.clean_up(&name, now).await,
                false => self.accept_names(&name, now).await.map(|()| true),
            };
            if let Err(error) = &done {
                tracing::warn!(%error, %name, "cannot reconcile a CustomResourceDefinition");
            }
            busy |= !matches!(done, Ok(true));
        }
        busy
    }

    async fn accept_names(&mut self, name: &str, now: Now) -> Result<(), ApiError> {
        let outline = &self.outlines[name];
        let group = object::text_at(outline, &["spec", "group"]);
        let others: Vec<&Object> = self
            .outlines
            .iter()
            .filter(|(other, one)| {
                *other != name && object::text_at(one, &["spec", "group"]) == group
            })
            .map(|(_, one)| one)
            .collect();
        let mut status = names::status(outline, &others, &now.seconds());
        if let Some(change) = self.non_structural.get(name) {
            change.apply(&mut status, &now.seconds());
        }
        if object::map(outline, "status") == Some(&status) {
            return Ok(());
        }
        self.save_status(outline, &status, now).await?;
        // Later CRDs of this pass must see the accepted names before the watch delivers them.
        if let Some(outline) = self.outlines.get_mut(name) {
            outline.insert("status", Value::Object(status));
            if is_reconciled(outline) {
                self.open.remove(name);
            }
        }
        Ok(())
    }

    async fn save_status(
        &self,
        outline: &Object,
        status: &Object,
        now: Now,
    ) -> Result<(), ApiError> {
        let target = self.target(object::name(outline), "status");
        // A concurrent change produces its own event, which triggers another pass.
        let Some((mut new, _)) = self.client.find(&target).await? else { return Ok(()) };
        if !is_same_version(&new, outline) {
            return Ok(());
        }
        new.insert("status", Value::Object(status.clone()));
        let context = WriteContext {
            options: WriteOptions::default(),
            field_manager: MANAGER.to_owned(),
            now,
            warnings: Default::default(),
            user: crate::authn::User::server().into(),
        };
        match self.client.update(&target, new, &context).await {
            Err(error) if error.status().reason == "Conflict" => Ok(()),
            Err(error) if error.code() == http::StatusCode::NOT_FOUND => Ok(()),
            result => result,
        }
    }

    fn target(&self, name: &str, subresource: &str) -> Target {
        Target {
            entry: self.entry.clone(),
            namespace: "".into(),
            name: name.into(),
            subresource: subresource.into(),
        }
    }

    /// Deletes the objects of a terminating CRD, then removes its finalizer. Returns whether that
    /// is complete.
    async fn clean_up(&self, name: &str, now: Now) -> Result<bool, ApiError> {
        let outline = &self.outlines[name];
        if !object::finalizers(outline).iter().any(|own| own == CLEANUP_FINALIZER) {
            return Ok(true);
        }
        let mut status = object::map(outline, "status").cloned().unwrap_or_default();
        let begun = condition(
            "Terminating",
            true,
            "InstanceDeletionInProgress",
            "CustomResource deletion is in progress",
        );
        conditions::set(&mut status, begun, &now.seconds());
        // A webhook that refuses the condition must not prevent the deletion.
        if object::map(outline, "status") != Some(&status)
            && let Err(error) = self.save_status(outline, &status, now).await
        {
            tracing::warn!(name, %error, "cannot update the status of a CustomResourceDefinition");
        }
        let target = self.target(name, "");
        let Some((mut current, stored)) = self.client.find(&target).await? else {
            return Ok(true);
        };
        if object::uid(&current) != object::uid(outline) {
            return Ok(false);
        }
        let Some((reason, message)) = self.delete_instances(&current, now).await? else {
            return Ok(false);
        };
        let ended = condition("Terminating", false, reason, message);
        conditions::set(object::map_mut(&mut current, "status"), ended, &now.seconds());
        let mut finalizers = object::finalizers(&current);
        finalizers.retain(|own| own != CLEANUP_FINALIZER);
        let bytes = match finalizers.is_empty() {
            true => None,
            false => {
                let list = mainstay_json::json!(finalizers);
                object::metadata_mut(&mut current).insert("finalizers", list);
                Some(value::encode(&self.entry.to_stored(current)))
            }
        };
        self.client.overwrite(&stored, bytes).await
    }

    /// Deletes the objects of a CRD. Returns the reason and message of its last `Terminating`
    /// condition, or `None` if objects may remain.
    async fn delete_instances(
        &self,
        definition: &Object,
        now: Now,
    ) -> Result<Option<(&'static str, &'static str)>, ApiError> {
        // The storage version needs no conversion, and has objects even if no version is served.
        let Some(row) = storage_row(definition) else {
            return Ok(Some(("NeverEstablished", "resource was never established")));
        };
        let mut built_in = self.client.catalog().entries().iter();
        if built_in.any(|entry| entry.resource.storage_prefix == row.resource.storage_prefix) {
            return Ok(Some((
                "OverlappingBuiltInResource",
                "instances overlap with built-in resources in storage",
            )));
        }
        let is_empty = delete_objects(self.client, Rc::new(Entry::of_custom(row)), now).await?;
        Ok(is_empty.then_some(("InstanceDeletionCompleted", "removed all instances")))
    }
}

/// Strips a CRD of its schemas, including the copy in kubectl's annotation.
fn outline(mut definition: Object) -> Object {
    object::map_mut(&mut definition, "spec").remove("versions");
    let metadata = object::metadata_mut(&mut definition);
    metadata.remove("managedFields");
    if let Some(Value::Object(annotations)) = metadata.get_mut("annotations") {
        annotations.retain(|key, _| approval::is_annotation(key));
    }
    definition
}

/// Whether a CRD has no pending work.
fn is_reconciled(outline: &Object) -> bool {
    !object::is_being_deleted(outline)
        && is_true(outline, "NamesAccepted")
        && has_approval_condition(outline)
        && is_true(outline, "Established")
        && object::at(outline, &["spec", "names"])
            == object::at(outline, &["status", "acceptedNames"])
}

fn has_approval_condition(outline: &Object) -> bool {
    let conditions = object::list_at(outline, &["status", "conditions"]);
    approval::state(outline).is_none_or(|(_, message)| {
        conditions
            .iter()
            .any(|one| one["type"] == approval::CONDITION && one["message"] == message.as_str())
    })
}

fn is_same_version(left: &Object, right: &Object) -> bool {
    let version = |object| object::meta_text(object, "resourceVersion");
    version(left) == version(right)
}

/// Deletes all objects of a resource. Returns true if there were none.
async fn delete_objects(client: &dyn Client, entry: Rc<Entry>, now: Now) -> Result<bool, ApiError> {
    let all = Target {
        entry: entry.clone(),
        namespace: "".into(),
        name: "".into(),
        subresource: "".into(),
    };
    let (directory, mut start) = (entry.directory(""), Vec::new());
    loop {
        let page =
            client.records().range(&directory, &start, LIST_CHUNK_RECORDS, Read::Quorum).await?;
        for stored in &page.items {
            delete_object(client, &all, stored, now).await?;
        }
        match page.items.last() {
            Some(last) if page.remaining > 0 => start = [&last.key[..], b"\0"].concat(),
            last => return Ok(last.is_none() && start.is_empty()),
        }
    }
}

async fn delete_object(
    client: &dyn Client,
    all: &Target,
    stored: &Stored,
    now: Now,
) -> Result<(), ApiError> {
    let object = client.lister().decode(&all.entry, stored)?;
    let one = Target {
        name: object::name(&object).into(),
        namespace: object::namespace(&object).into(),
        ..all.clone()
    };
    match client.delete(&one, &DeleteOptions::default(), now).await {
        Err(error) if error.code() != http::StatusCode::NOT_FOUND => Err(error),
        _ => Ok(()),
    }
}
