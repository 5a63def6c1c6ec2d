//! The client of one controller. Whatever user a write names, admission and the audit log see the one that
//! the controller has in a kube-controller-manager with `--use-service-account-credentials`.

use std::rc::Rc;

use http::Method;
use mainstay_access::authn::User;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::{AuditLog, Client, OwnRequest, Reply};
use mainstay_kube_base::lister::Records;
use mainstay_kube_base::storage::{Attempts, Write, Written};
use mainstay_kube_base::webhook::Network;
use mainstay_kube_base::write_context::{Deletion, Warnings, WriteContext};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::request::path::percent_encode;
use mainstay_machinery::status::ApiError;

pub(super) struct Identified {
    pub(super) inner: Rc<dyn Client>,
    pub(super) network: Rc<dyn Network>,
    pub(super) audit_log: Option<Rc<dyn AuditLog>>,
    pub(super) user: Rc<User>,
}

pub(super) fn user(account: &str) -> User {
    let (name, groups) = match account {
        "" => ("system:kube-controller-manager".to_owned(), Vec::new()),
        _ => (
            format!("system:serviceaccount:kube-system:{account}"),
            User::account_groups("kube-system"),
        ),
    };
    User { name, groups, ..User::default() }.known()
}

/// The URL path of a collection, and of what `rest` names in it.
pub(super) fn path(api_version: &str, namespace: &str, rest: &[&str]) -> String {
    let root = if api_version.contains('/') { "apis" } else { "api" };
    let scope =
        [root, api_version, if namespace.is_empty() { "" } else { "namespaces" }, namespace];
    let parts = scope.iter().chain(rest).filter(|part| !part.is_empty());
    percent_encode(&parts.fold(String::new(), |path, part| path + "/" + part))
}

fn path_of(target: &Target, name: &str) -> String {
    path(
        &target.entry.api_version,
        &target.namespace,
        &[&target.entry.resource.plural, name, &target.subresource],
    )
}

pub(super) fn delete_body(options: &DeleteOptions) -> Value {
    let mut body = json!({"apiVersion": "v1", "kind": "DeleteOptions"});
    if let Some(policy) = options.propagation {
        body["propagationPolicy"] = format!("{policy:?}").into();
    }
    if let Some(seconds) = options.grace_period_seconds {
        body["gracePeriodSeconds"] = seconds.into();
    }
    for (name, expected) in [("uid", &options.uid), ("resourceVersion", &options.resource_version)]
    {
        if let Some(expected) = expected {
            body["preconditions"][name] = expected.as_str().into();
        }
    }
    body
}

impl Identified {
    /// Runs `write` between the audit events of the request that it stands for.
    pub(super) async fn audited(
        &self,
        method: Method,
        path: &str,
        body: Value,
        notes: &Warnings,
        write: Reply<'_>,
    ) -> Result<(), ApiError> {
        let Some(log) = &self.audit_log else { return write.await };
        log.record(OwnRequest { user: &self.user, method, path, body, notes }, write).await
    }

    fn context(&self, given: &WriteContext) -> WriteContext {
        WriteContext {
            options: given.options.clone(),
            field_manager: given.field_manager.clone(),
            now: given.now,
            warnings: Warnings::default(),
            user: self.user.clone(),
        }
    }
}

impl Client for Identified {
    fn records(&self) -> &dyn Records {
        self.inner.records()
    }

    fn create<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(async move {
            let context = self.context(context);
            let write = self.inner.create(target, object.clone(), &context);
            self.audited(
                Method::POST,
                &path_of(target, ""),
                object.into(),
                &context.warnings,
                write,
            )
            .await
        })
    }

    fn update<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(async move {
            let context = self.context(context);
            let write = self.inner.update(target, object.clone(), &context);
            self.audited(
                Method::PUT,
                &path_of(target, &target.name),
                object.into(),
                &context.warnings,
                write,
            )
            .await
        })
    }

    fn apply<'a>(
        &'a self,
        target: &'a Target,
        body: &'a [u8],
        context: &'a WriteContext,
    ) -> Reply<'a> {
        Box::pin(async move {
            let context = self.context(context);
            let sent = self
                .audit_log
                .as_ref()
                .and_then(|_| serde_json::from_slice(body).ok())
                .unwrap_or_default();
            let write = self.inner.apply(target, body, &context);
            self.audited(
                Method::PATCH,
                &path_of(target, &target.name),
                sent,
                &context.warnings,
                write,
            )
            .await
        })
    }

    fn delete_as<'a>(
        &'a self,
        target: &'a Target,
        options: &'a DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'a>>,
    ) -> Reply<'a> {
        Box::pin(async move {
            let notes = &Warnings::default();
            let of_collection = deletion.is_some_and(|one| one.of_collection);
            let write = self.inner.delete_as(
                target,
                options,
                now,
                Some(Deletion { user: &self.user, notes, of_collection }),
            );
            self.audited(
                Method::DELETE,
                &path_of(target, &target.name),
                delete_body(options),
                notes,
                write,
            )
            .await
        })
    }

    fn write(&self, write: Write) -> Reply<'_, Written> {
        self.inner.write(write)
    }

    fn attempts(&self) -> Attempts<'_> {
        self.inner.attempts()
    }

    fn shares_authorities(&self) -> bool {
        self.inner.shares_authorities()
    }
}
