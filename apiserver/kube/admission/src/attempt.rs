//! A create or update, as the built-in admission plugins see it.

use std::rc::Rc;

use mainstay_access::authn::User;
use mainstay_access::authz::{Attributes, Decision};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Lister;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Named};

use super::{Admission, Settings};

/// What a plugin needs besides the new object.
#[derive(Clone, Copy)]
pub(super) struct WriteRequest<'a> {
    pub(super) lister: &'a dyn Lister,
    pub(super) admission: &'a Admission,
    pub(super) settings: &'a Settings,
    pub(super) target: &'a Target,
    /// The stored object; `None` for a create.
    pub(super) old: Option<&'a Object>,
    pub(super) context: &'a WriteContext,
}

impl<'a> WriteRequest<'a> {
    pub(super) fn new(
        admission: &'a Admission,
        target: &'a Target,
        old: Option<&'a Object>,
        context: &'a WriteContext,
    ) -> WriteRequest<'a> {
        let lister = &*admission.lister;
        let settings = &*admission.settings;
        WriteRequest { lister, admission, settings, target, old, context }
    }

    /// Boxed, because few plugins need it and it would make the future of every write large.
    pub(super) async fn authorize(&self, user: &User, attributes: &Attributes<'_>) -> Decision {
        Box::pin(self.admission.authorization.decide(user, attributes)).await
    }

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

    /// An object of a built-in resource, which must exist.
    pub(super) async fn load(
        &self,
        group: &str,
        plural: &str,
        namespace: &str,
        name: &str,
    ) -> Result<Rc<Object>, ApiError> {
        let found = self.lister.find(group, plural, namespace, name).await?;
        found.ok_or_else(|| ApiError::not_found(Named { group, kind: plural }, name))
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
