//! The CRD controller: accepts names, establishes CRDs, and deletes the objects of a terminating
//! CRD. It runs on one core.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use futures_util::StreamExt as _;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use mainstay_engine::runtime::timer;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::writer::{Writer, has_finalizer};
use crate::catalog::Entry;
use crate::client::Client;
use crate::crd::conditions::{self, NonStructural};
use crate::crd::definition::{INHERITED, is_true};
use crate::crd::{approval, names};

/// Tracks all CRDs and reconciles those with pending work.
pub(super) struct CrdController<'a> {
    writer: Writer<'a>,
    /// The cleanups in progress, each of which yields its CRD's name, and those names.
    cleanups: FuturesUnordered<LocalBoxFuture<'a, String>>,
    cleaning: BTreeSet<String>,
    /// All CRDs by name, without their large fields.
    outlines: BTreeMap<String, Object>,
    /// The names of CRDs with pending work.
    open: BTreeSet<String>,
    /// The pending changes of `NonStructuralSchema` conditions, by name.
    non_structural: BTreeMap<String, NonStructural>,
}

impl<'a> CrdController<'a> {
    pub(super) fn new(client: &'a dyn Client, entry: &Rc<Entry>) -> CrdController<'a> {
        let writer = Writer { client, entry: entry.clone() };
        let (cleanups, cleaning, outlines, open, non_structural) = Default::default();
        CrdController { writer, cleanups, cleaning, outlines, open, non_structural }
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
            if object::is_being_deleted(&self.outlines[&name]) {
                busy |= self.begin_cleanup(name, now);
            } else if let Err(error) = self.accept_names(&name, now).await {
                warn(&name, &error);
                busy = true;
            }
        }
        busy
    }

    /// Starts deleting the objects of a terminating CRD, unless that is under way. Returns whether
    /// the CRD still waits for it.
    fn begin_cleanup(&mut self, name: String, now: Now) -> bool {
        let outline = &self.outlines[&name];
        if has_finalizer(outline) && self.cleaning.insert(name.clone()) {
            let (writer, outline) = (self.writer.clone(), outline.clone());
            self.cleanups.push(Box::pin(async move {
                if let Err(error) = writer.clean_up(&outline, now).await {
                    warn(&name, &error);
                }
                name
            }));
        }
        has_finalizer(outline)
    }

    /// Drives the cleanups, which take long and must not delay other CRDs. Never returns, and is safe
    /// to cancel.
    pub(super) async fn run_cleanups(&mut self) {
        while let Some(name) = self.cleanups.next().await {
            self.cleaning.remove(&name);
        }
        std::future::pending().await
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
        if !is_true(outline, "Established") && self.writer.has_objects(outline).await? {
            let message = "objects of an earlier definition of this name are still stored";
            conditions::set(
                &mut status,
                conditions::condition(INHERITED, true, "Found", message),
                &now.seconds(),
            );
        }
        self.writer.save_status(outline, &status, now).await?;
        // Later CRDs of this pass must see the accepted names before the watch delivers them.
        if let Some(outline) = self.outlines.get_mut(name) {
            outline.insert("status", Value::Object(status));
            if is_reconciled(outline) {
                self.open.remove(name);
            }
        }
        Ok(())
    }
}

fn warn(name: &str, error: &ApiError) {
    tracing::warn!(%error, %name, "cannot reconcile a CustomResourceDefinition");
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
