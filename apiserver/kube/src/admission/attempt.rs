//! A create or update, as the built-in admission plugins see it.

use std::rc::Rc;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{ApiError, Named};

use crate::registry::context::WriteContext;
use crate::registry::{Registry, Target, storage_error};

/// What a plugin needs besides the new object.
#[derive(Clone, Copy)]
pub(super) struct WriteRequest<'a> {
    pub(super) registry: &'a Registry,
    pub(super) target: &'a Target,
    /// The stored object; `None` for a create.
    pub(super) old: Option<&'a Object>,
    pub(super) context: &'a WriteContext,
}

impl WriteRequest<'_> {
    /// Whether the request targets this resource itself, not one of its subresources.
    pub(super) fn is_resource(&self, group: &str, plural: &str) -> bool {
        self.is_subresource(group, plural, "")
    }

    pub(super) fn is_subresource(&self, group: &str, plural: &str, subresource: &str) -> bool {
        let row = &self.target.entry.resource;
        row.group == group && row.plural == plural && self.target.subresource == subresource
    }

    pub(super) fn forbidden(&self, object: &Object, reason: &str) -> ApiError {
        forbidden(self.target, object, reason)
    }

    /// Reads an object of a built-in resource.
    pub(super) async fn find(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Option<Object>, ApiError> {
        let catalog = &self.registry.catalog;
        let Some(entry) = catalog.entry(group, "v1", plural) else { return Ok(None) };
        let target = Target {
            entry: entry.clone(),
            namespace: namespace.into(),
            name: name.into(),
            subresource: "".into(),
        };
        Ok(self.registry.find(&target).await?.map(|(object, _)| object))
    }

    /// Like [`find`](Self::find), but a missing object is an error.
    pub(super) async fn load(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Object, ApiError> {
        let found = self.find(group, plural, namespace, name).await?;
        found.ok_or_else(|| ApiError::not_found(Named { group, kind: plural }, name))
    }

    /// Lists a cluster-scoped built-in resource. Only for resources with few objects.
    pub(super) async fn list(
        &self,
        group: &str,
        plural: &str,
    ) -> Result<Vec<Rc<Object>>, ApiError> {
        let catalog = &self.registry.catalog;
        let Some(entry) = catalog.entry(group, "v1", plural) else { return Ok(Vec::new()) };
        let directory = entry.directory("");
        let directory = directory.as_bytes();
        let storage = &self.registry.storage;
        let page = storage.range(directory, directory, 0, 0).await.map_err(storage_error)?;
        page.items.iter().map(|stored| self.registry.decode_cached(entry, stored)).collect()
    }
}

/// A plugin's refusal of `object`.
pub(super) fn forbidden(target: &Target, object: &Object, reason: &str) -> ApiError {
    ApiError::forbidden(target.resource(), name_in_denial(&target.name, Some(object)), reason)
}

/// How a denial names an object. Mutating admission runs before a name is generated.
pub(super) fn name_in_denial<'a>(requested: &'a str, object: Option<&'a Object>) -> &'a str {
    let of_object = |field| object.map_or("", |object| object::meta_text(object, field));
    let names = [requested, of_object("name"), of_object("generateName")];
    names.into_iter().find(|name| !name.is_empty()).unwrap_or("Unknown")
}

pub(super) fn is_service(target: &Target) -> bool {
    is_core(target, "services")
}

pub(super) fn is_claim(target: &Target) -> bool {
    is_core(target, "persistentvolumeclaims")
}

pub(super) fn is_pod(target: &Target) -> bool {
    is_core(target, "pods")
}

/// Whether the target is this resource of the core group.
pub(super) fn is_core(target: &Target, plural: &str) -> bool {
    target.entry.resource.group.is_empty() && target.entry.resource.plural == plural
}
