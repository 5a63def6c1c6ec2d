//! How controllers, and whatever else the server does by itself, write to the cluster.

use std::rc::Rc;

use bytes::Bytes;
use http::Method;
use mainstay_credentials::User;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;

use crate::catalog::{Catalog, Target};
use crate::lister::{Lister, Records};
use crate::storage::{Attempts, LocalFuture, Stored, Write, Written};
use crate::write_context::{Deletion, Warnings, WriteContext, server_context};

pub type Reply<'a, T = ()> = LocalFuture<'a, Result<T, ApiError>>;

/// The request that a controller outside the server would have sent for a write.
pub struct OwnRequest<'a> {
    pub user: &'a Rc<User>,
    pub method: Method,
    pub path: &'a str,
    pub body: Value,
    /// The warnings and audit annotations that the write adds to.
    pub notes: &'a Warnings,
}

/// Where the writes of controllers are audited.
pub trait AuditLog {
    /// Runs `write` between the audit events of `request`.
    fn record<'a>(&'a self, request: OwnRequest<'a>, write: Reply<'a>) -> Reply<'a>;
}

/// The verbs, with the admission and validation that a request gets.
pub trait Client {
    fn records(&self) -> &dyn Records;

    fn create<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a>;

    fn update<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a>;

    /// Server-side apply.
    fn apply<'a>(
        &'a self,
        target: &'a Target,
        body: &'a [u8],
        context: &'a WriteContext,
    ) -> Reply<'a>;

    /// Deletes an object or, if the `deletion` says so, a collection. Without one, admission is skipped.
    fn delete_as<'a>(
        &'a self,
        target: &'a Target,
        options: &'a DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'a>>,
    ) -> Reply<'a>;

    /// A compare-and-swap of one record, without admission or validation.
    fn write(&self, write: Write) -> Reply<'_, Written>;

    /// Paces the attempts of one read-modify-write.
    fn attempts(&self) -> Attempts<'_>;

    /// Whether all servers of the store have the same certificate authorities.
    fn shares_authorities(&self) -> bool;
}

impl dyn Client + '_ {
    pub fn lister(&self) -> &dyn Lister {
        self.records()
    }

    pub fn catalog(&self) -> &Catalog {
        self.records().catalog()
    }

    /// An object as the quorum has it.
    pub async fn find(&self, target: &Target) -> Result<Option<(Object, Stored)>, ApiError> {
        self.lister().current(target).await
    }

    /// Deletes an object without admission.
    pub async fn delete(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
    ) -> Result<(), ApiError> {
        self.delete_as(target, options, now, None).await
    }

    /// Replaces or deletes a record that does not expire. Returns false if it has changed since it was read.
    pub async fn overwrite(&self, stored: &Stored, value: Option<Bytes>) -> Result<bool, ApiError> {
        let write = Write {
            key: stored.key.clone(),
            expected_revision: stored.revision,
            value,
            ttl_seconds: 0,
        };
        Ok(matches!(self.write(write).await?, Written::Done(_)))
    }

    /// Records a warning Event, if that is possible. Its name depends only on the object and the message, so
    /// later rounds and other servers add no copies.
    pub async fn warn(&self, component: &str, reference: &Value, reason: &str, message: &str) {
        let text = |field: &str| reference[field].as_str().unwrap_or_default();
        let hash = xxhash_rust::xxh3::xxh3_64(format!("{} {message}", text("uid")).as_bytes());
        let name = format!("{}.{hash:016x}", text("name").replace(':', "-").trim_matches('-'));
        let namespace = Some(text("namespace")).filter(|own| !own.is_empty()).unwrap_or("default");
        let now = server_context().now;
        let event = mainstay_json::json!({
            "apiVersion": "v1", "kind": "Event",
            "metadata": {"name": name.as_str(), "namespace": namespace},
            "involvedObject": reference.clone(), "type": "Warning", "reason": reason, "message": message,
            "source": {"component": component}, "reportingComponent": component,
            "firstTimestamp": now.seconds(), "lastTimestamp": now.seconds(), "count": 1,
        });
        if let Err(error) = self.ensure("", "events", namespace, &name, event).await {
            tracing::debug!(%error, "cannot record an Event of {component}");
        }
    }

    /// Creates an object of a built-in resource as the server, unless it exists.
    pub async fn ensure(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
        object: Value,
    ) -> Result<(), ApiError> {
        let entry = self.catalog().entry(group, "v1", plural).ok_or_else(ApiError::no_such_path)?;
        let target = Target {
            entry: entry.clone(),
            namespace: namespace.into(),
            name: name.into(),
            subresource: "".into(),
        };
        if self.find(&target).await?.is_some() {
            return Ok(());
        }
        match self.create(&target, into_object(object), &server_context()).await {
            Err(error) if error.status().reason == "AlreadyExists" => Ok(()),
            result => result,
        }
    }
}
