//! The CRD controller: accepts names, establishes CRDs, and deletes the objects of a terminating
//! CRD. It runs on one core.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::limits::deletions_in_flight;
use futures_util::StreamExt as _;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::crd::conditions::{self, NonStructural};
use mainstay_kube_base::crd::definition::{INHERITED, is_true};
use mainstay_kube_base::crd::{CLEANUP_FINALIZER, approval, names};
use mainstay_kube_base::derived::{Share, copy_of};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::cache::Holding;
use mainstay_runtime::timer;

use super::writer::{Writer, has_finalizer};

/// Tracks all CRDs and reconciles those with pending work.
pub(super) struct CrdController<'a> {
    writer: Writer<'a>,
    /// The cleanups in progress, each of which yields its CRD's name, and those names.
    cleanups: FuturesUnordered<LocalBoxFuture<'a, String>>,
    cleaning: BTreeSet<String>,
    /// The CRD whose cleanup began last. The next ones follow it, so that all get their turn.
    last_cleaned: String,
    /// All CRDs by name, without their large fields.
    outlines: BTreeMap<String, Object>,
    /// The stored size of each, and the memory of its outline.
    sizes: BTreeMap<String, (usize, Holding)>,
    /// The names of CRDs with pending work.
    open: BTreeSet<String>,
    /// The pending changes of `NonStructuralSchema` conditions, by name.
    non_structural: BTreeMap<String, NonStructural>,
}

impl<'a> CrdController<'a> {
    pub(super) fn new(client: &'a dyn Client, entry: &Rc<Entry>) -> CrdController<'a> {
        let writer = Writer { client, entry: entry.clone() };
        let (cleanups, cleaning, outlines, open, non_structural) = Default::default();
        let (last_cleaned, sizes) = Default::default();
        CrdController {
            writer,
            cleanups,
            cleaning,
            last_cleaned,
            outlines,
            sizes,
            open,
            non_structural,
        }
    }

    /// Records the current state of a CRD.
    pub(super) fn set(&mut self, name: &str, definition: Object, stored_bytes: usize) {
        match NonStructural::of(&definition) {
            Some(change) => self.non_structural.insert(name.to_owned(), change),
            None => self.non_structural.remove(name),
        };
        let outline = outline(definition);
        let (outline, memory) = Share::Definitions.hold(|| copy_of(&outline));
        self.sizes.insert(name.to_owned(), (stored_bytes, memory));
        if is_reconciled(&outline) && !self.non_structural.contains_key(name) {
            self.open.remove(name)
        } else {
            self.open.insert(name.to_owned())
        };
        self.outlines.insert(name.to_owned(), outline);
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.outlines.remove(name);
        self.sizes.remove(name);
        self.non_structural.remove(name);
        self.open.remove(name);
    }

    /// Reconciles all pending CRDs. Returns whether any needs a retry soon.
    pub(super) async fn reconcile(&mut self) -> bool {
        let now = Now::new(timer::wall_clock());
        let (mut leaving, open): (Vec<_>, Vec<_>) = self
            .open
            .iter()
            .cloned()
            .partition(|name| object::is_being_deleted(&self.outlines[name]));
        // Each cleanup holds its whole definition.
        let largest_bytes = leaving.iter().map(|name| self.sizes[name].0).max().unwrap_or(0);
        let served = leaving.partition_point(|name| *name <= self.last_cleaned);
        leaving.rotate_left(served);
        let mut busy = false;
        for name in leaving {
            busy |= self.cleaning.len() >= deletions_in_flight(largest_bytes)
                || self.begin_cleanup(name, now);
        }
        for name in open {
            if let Err(error) = self.accept_names(&name, now).await {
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
            self.last_cleaned.clone_from(&name);
            let writer = self.writer.clone();
            let outline = outline.clone();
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

/// Strips a CRD of its schemas, including the copy in kubectl's annotation, and of the lists in its metadata.
fn outline(mut definition: Object) -> Object {
    object::map_mut(&mut definition, "spec").remove("versions");
    let metadata = object::metadata_mut(&mut definition);
    for field in ["managedFields", "labels", "ownerReferences"] {
        metadata.remove(field);
    }
    if let Some(Value::Array(finalizers)) = metadata.get_mut("finalizers") {
        finalizers.retain(|one| one == CLEANUP_FINALIZER);
    }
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
