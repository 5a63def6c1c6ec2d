//! The admission attributes of a request, as webhooks and policies see them.

use std::cell::{Cell, OnceCell};
use std::rc::Rc;

use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::{GroupVersionKind, Resource};
use mainstay_machinery::status::{ApiError, Named};

use crate::Admission;

pub const NAMESPACES: Named<'static> = Named { group: "", kind: "namespaces" };

/// The admission operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    Create,
    Update,
    Delete,
    /// A connection to a pod, a service or a node.
    Connect,
}

impl Operation {
    pub fn name(self) -> &'static str {
        match self {
            Operation::Create => "CREATE",
            Operation::Update => "UPDATE",
            Operation::Delete => "DELETE",
            Operation::Connect => "CONNECT",
        }
    }
}

/// The attributes of a request, except for its objects.
pub struct AdmissionRequest<'a> {
    pub operation: Operation,
    pub target: &'a Target,
    /// The name in the request; empty when the server generates it.
    pub name: String,
    pub user: &'a User,
    /// Warnings for the client and annotations for the audit log.
    pub notes: &'a Warnings,
    pub dry_run: bool,
    /// `CreateOptions`, `UpdateOptions`, `DeleteOptions`, or none.
    pub options: Value,
    equivalents: OnceCell<Vec<Rc<Entry>>>,
    namespace: OnceCell<Rc<Object>>,
    /// The last result of [`request`](Self::request) in the version of the target.
    described: Cell<Option<Object>>,
    admission: &'a Admission,
}

/// The incoming object (`None` for a delete) and the stored one.
#[derive(Clone, Copy)]
pub struct Objects<'a> {
    pub new: Option<&'a Object>,
    pub old: Option<&'a Object>,
}

/// The objects converted to the version that a webhook or policy matches.
#[derive(Clone)]
pub struct VersionedObjects {
    pub entry: Rc<Entry>,
    pub new: Option<Object>,
    pub old: Option<Object>,
}

impl<'a> AdmissionRequest<'a> {
    pub fn new(
        admission: &'a Admission,
        operation: Operation,
        target: &'a Target,
        user: &'a User,
        notes: &'a Warnings,
    ) -> AdmissionRequest<'a> {
        AdmissionRequest {
            admission,
            operation,
            target,
            name: target.name.to_string(),
            user,
            notes,
            dry_run: false,
            options: Value::Null,
            equivalents: OnceCell::new(),
            namespace: OnceCell::new(),
            described: Cell::new(None),
        }
    }

    pub fn admission(&self) -> &Admission {
        self.admission
    }

    fn resource(&self) -> &Resource {
        &self.target.entry.resource
    }

    pub(crate) fn is_of_namespace(&self) -> bool {
        let row = self.resource();
        row.group.is_empty() && row.plural == "namespaces"
    }

    /// The request's namespace. For a Namespace object, this is its own name.
    pub fn namespace(&self) -> &str {
        if self.is_of_namespace() { &self.name } else { &self.target.namespace }
    }

    /// The kind of the request's object in the version of `entry`. A subresource may have its own
    /// kind.
    pub(crate) fn kind_in(&self, entry: &Entry) -> GroupVersionKind {
        let parts = &entry.resource.subresources;
        let part = parts.iter().find(|part| part.name == self.target.subresource);
        part.map_or_else(|| entry.gvk(), |part| part.kind.clone())
    }

    /// The other versions of the resource, which serve the same objects.
    pub fn equivalents(&self) -> &[Rc<Entry>] {
        self.equivalents.get_or_init(|| {
            let part = &self.target.subresource;
            let mut others = self.admission().lister.catalog().equivalents(&self.target.entry);
            others.retain(|entry| part.is_empty() || entry.has_subresource(part));
            others
        })
    }

    /// The name used in errors: the object's name, or else its `generateName`.
    pub(crate) fn display_name(&self, new: Option<&Object>) -> String {
        crate::attempt::name_in_denial(&self.name, new).to_owned()
    }

    /// The Namespace that contains the object; `None` for cluster-scoped objects and Namespaces.
    pub(crate) async fn namespace_object(&self) -> Result<Option<Rc<Object>>, ApiError> {
        if self.is_of_namespace() || self.target.namespace.is_empty() {
            return Ok(None);
        }
        self.read_namespace(&self.target.namespace).await.map(Some)
    }

    async fn read_namespace(&self, name: &str) -> Result<Rc<Object>, ApiError> {
        if let Some(known) = self.namespace.get() {
            return Ok(known.clone());
        }
        let found = self.admission().lister.find("", "namespaces", "", name).await?;
        let found = found.ok_or_else(|| ApiError::not_found(NAMESPACES, name))?;
        Ok(self.namespace.get_or_init(|| found).clone())
    }

    /// The labels that a `namespaceSelector` matches; `None` for cluster-scoped objects.
    pub(crate) async fn namespace_labels(
        &self,
        objects: Objects<'_>,
    ) -> Result<Option<Object>, ApiError> {
        let namespace = self.namespace();
        if namespace.is_empty() && !self.is_of_namespace() {
            return Ok(None);
        }
        let is_written = matches!(self.operation, Operation::Create | Operation::Update);
        if self.is_of_namespace() && self.target.subresource.is_empty() && is_written {
            let labels = objects.new.and_then(object::labels).cloned();
            return Ok(Some(labels.unwrap_or_default()));
        }
        let found = self.read_namespace(namespace).await?;
        Ok(Some(object::labels(&found).cloned().unwrap_or_default()))
    }

    /// Converts the request's objects to the version of `entry`.
    pub(crate) async fn to_version(
        &self,
        entry: &Rc<Entry>,
        objects: Objects<'_>,
    ) -> Result<VersionedObjects, ApiError> {
        let convert_object = async |object: Option<&Object>| match object {
            Some(object) => self.convert(&self.target.entry, entry, object.clone()).await.map(Some),
            None => Ok(None),
        };
        let new = convert_object(objects.new).await?;
        let old = convert_object(objects.old).await?;
        Ok(VersionedObjects { entry: entry.clone(), new, old })
    }

    /// Converts an object between versions. A subresource's own kind is the same in all versions.
    pub async fn convert(
        &self,
        from: &Rc<Entry>,
        to: &Rc<Entry>,
        object: Object,
    ) -> Result<Object, ApiError> {
        let has_own_kind = self.kind_in(from) != from.gvk();
        if Rc::ptr_eq(from, to) || has_own_kind {
            Ok(object)
        } else {
            self.admission().lister.convert(from, to, object).await
        }
    }

    /// The `admission.k8s.io` `AdmissionRequest` in the version of `entry`, without its objects.
    pub fn request(&self, entry: &Entry) -> Object {
        let own = &self.target.entry;
        let part = &self.target.subresource;
        let is_own = std::ptr::eq(entry, &**own);
        let known = if is_own { self.described.take() } else { None };
        let mut request = known.unwrap_or_else(|| {
            Object::from([
                ("kind", kind_value(&self.kind_in(entry))),
                ("requestKind", kind_value(&self.kind_in(own))),
                ("requestResource", resource_value(&own.resource)),
                ("resource", resource_value(&entry.resource)),
                ("userInfo", user_value(self.user)),
            ])
        });
        // These may change between the phases. Unless they do, all policies share one tree.
        request.insert("operation", self.operation.name().into());
        request.insert("dryRun", self.dry_run.into());
        request.insert("options", self.options.clone());
        for (field, text) in [
            ("subResource", part.as_str()),
            ("requestSubResource", part.as_str()),
            ("name", self.name.as_str()),
            ("namespace", self.namespace()),
        ] {
            if text.is_empty() {
                request.remove(field);
            } else {
                request.insert(field, text.into());
            }
        }
        if is_own {
            self.described.set(Some(request.clone()));
        }
        request
    }
}

fn kind_value(kind: &GroupVersionKind) -> Value {
    texts([("group", &kind.group), ("kind", &kind.kind), ("version", &kind.version)])
}

fn resource_value(row: &Resource) -> Value {
    texts([("group", &row.group), ("resource", &row.plural), ("version", &row.version)])
}

fn texts(members: [(&'static str, &str); 3]) -> Value {
    Object::from(members.map(|(name, text)| (name, text.into()))).into()
}

fn user_value(user: &User) -> Value {
    let mut value = Object::new();
    for (field, text) in [("username", &user.name), ("uid", &user.uid)] {
        if !text.is_empty() {
            value.insert(field, text.as_str().into());
        }
    }
    if !user.groups.is_empty() {
        value.insert("groups", user.groups.iter().collect());
    }
    if !user.extra.is_empty() {
        let extra = user.extra.iter().map(|(key, all)| (key.clone(), Value::from_iter(all)));
        value.insert("extra", Value::Object(extra.collect()));
    }
    Value::Object(value)
}
