//! The writes of the CRD controller: a status, and the deletion of a terminating CRD's objects.

use std::rc::Rc;

use mainstay_json::Value;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::crd::CLEANUP_FINALIZER;
use mainstay_kube_base::crd::conditions::{self, condition};
use mainstay_kube_base::crd::definition::storage_row;
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::{DeleteOptions, WriteOptions};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::value;

/// The field manager of status writes.
const MANAGER: &str = "kube-apiserver";

#[derive(Clone)]
pub(super) struct Writer<'a> {
    pub(super) client: &'a dyn Client,
    /// The catalog entry of CRDs.
    pub(super) entry: Rc<Entry>,
}

impl Writer<'_> {
    pub(super) async fn save_status(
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
            user: mainstay_access::authn::User::server().into(),
        };
        match self.client.update(&target, new, &context).await {
            Err(error) if error.status().reason == "Conflict" => Ok(()),
            Err(error) if error.code() == http::StatusCode::NOT_FOUND => Ok(()),
            result => result,
        }
    }

    pub(super) async fn has_objects(&self, outline: &Object) -> Result<bool, ApiError> {
        let (plural, group) = object::name(outline).split_once('.').unwrap_or_default();
        let directory =
            mainstay_kube_base::storage::keys::directory(&format!("{group}/{plural}"), "");
        Ok(!self.client.records().range(&directory, b"", 1, Read::Quorum).await?.items.is_empty())
    }

    fn target(&self, name: &str, subresource: &str) -> Target {
        Target {
            entry: self.entry.clone(),
            namespace: "".into(),
            name: name.into(),
            subresource: subresource.into(),
        }
    }

    /// Deletes the objects of a terminating CRD, then removes its finalizer if none is left.
    pub(super) async fn clean_up(&self, outline: &Object, now: Now) -> Result<(), ApiError> {
        let name = object::name(outline);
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
        // The first pass deletes the objects, and the second finds that they are gone.
        if !self.finalize(outline, now).await? {
            self.finalize(outline, now).await?;
        }
        Ok(())
    }

    /// Returns whether nothing is left to do.
    async fn finalize(&self, outline: &Object, now: Now) -> Result<bool, ApiError> {
        let found = self.client.find(&self.target(object::name(outline), "")).await?;
        let is_pending = |(current, _): &(Object, Stored)| {
            object::uid(current) == object::uid(outline) && has_finalizer(current)
        };
        let Some((mut current, stored)) = found.filter(is_pending) else { return Ok(true) };
        let Some((reason, message)) = self.delete_instances(&current, now).await? else {
            return Ok(false);
        };
        let ended = condition("Terminating", false, reason, message);
        conditions::set(object::map_mut(&mut current, "status"), ended, &now.seconds());
        let mut finalizers = object::finalizers(&current);
        finalizers.retain(|own| own != CLEANUP_FINALIZER);
        let bytes = if finalizers.is_empty() {
            None
        } else {
            let list = mainstay_json::json!(finalizers);
            object::metadata_mut(&mut current).insert("finalizers", list);
            Some(self.entry.fitting_etcd(&current, value::encode(&current)))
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

/// Whether a CRD waits for the deletion of its objects.
pub(super) fn has_finalizer(definition: &Object) -> bool {
    object::finalizers(definition).iter().any(|own| own == CLEANUP_FINALIZER)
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
    let directory = entry.directory("");
    let mut start = Vec::new();
    loop {
        let page =
            client.records().range(&directory, &start, LIST_CHUNK_RECORDS, Read::Quorum).await?;
        for item in &page.items {
            delete_object(client, &all, &item.load(), now).await?;
        }
        match page.next_key() {
            Some(next) => start = next,
            None => return Ok(page.items.is_empty() && start.is_empty()),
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
