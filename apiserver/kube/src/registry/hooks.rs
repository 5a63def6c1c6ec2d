//! What the verbs need from admission and the allocators. Those modules implement these traits for
//! [`Registry`](super::Registry), so the verbs do not depend on them.

use mainstay_gate::User;
use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::{ApiError, FieldError};

use super::Target;
use crate::catalog::Entry;
use crate::write_context::{Warnings, WriteContext};
use crate::lister::Read;
use crate::storage::SideWrite;

/// The user who deletes an object, and where warnings go.
#[derive(Clone, Copy)]
pub struct Deletion<'a> {
    pub user: &'a User,
    pub notes: &'a Warnings,
    /// The request is a deletecollection, which names no object.
    pub of_collection: bool,
}

/// A write and the quotas that it adds usage to.
#[derive(Clone, Copy)]
pub(crate) struct Charge<'a> {
    pub(crate) target: &'a Target,
    pub(crate) quotas: &'a [Target],
    pub(crate) context: &'a WriteContext,
}

/// The admission chain.
pub(crate) trait Admission {
    /// Checks that the user of an update or patch may also create the object.
    async fn authorize_create(
        &self,
        target: &Target,
        context: &WriteContext,
    ) -> Result<(), ApiError>;

    /// Checks that the user may change each part in which a ResourceClaim's new status differs from the old.
    async fn authorize_claim_status(
        &self,
        target: &Target,
        verb: &str,
        claims: [&Object; 2],
        user: &User,
    ) -> Vec<FieldError>;

    /// The mutating phase of a create.
    async fn mutate_create(
        &self,
        target: &Target,
        new: &mut Object,
        context: &WriteContext,
    ) -> Result<(), ApiError>;

    /// The validating phase of a create. Returns the quotas to charge.
    async fn admit_create(
        &self,
        target: &Target,
        new: &Object,
        context: &WriteContext,
    ) -> Result<Vec<Target>, ApiError>;

    /// The mutating phase of an update. Returns whether a webhook or policy changed the object.
    async fn mutate_update(
        &self,
        target: &Target,
        new: &mut Object,
        old: &Object,
        context: &WriteContext,
    ) -> Result<bool, ApiError>;

    /// The validating phase of an update. Returns the quotas to charge.
    async fn admit_update(
        &self,
        target: &Target,
        new: &Object,
        old: &Object,
        context: &WriteContext,
    ) -> Result<Vec<Target>, ApiError>;

    /// The writes that charge the quotas, or the object's rejection.
    async fn charge(
        &self,
        charge: Charge<'_>,
        new: &Object,
        old: Option<&Object>,
        read: Read,
    ) -> Result<Vec<SideWrite>, ApiError>;

    /// The plugins that decide on a deletion before the object is read.
    async fn permit_delete(&self, target: &Target, user: &User) -> Result<(), ApiError>;

    /// The webhooks and policies of a deletion.
    async fn admit_delete(
        &self,
        target: &Target,
        old: &Object,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
    ) -> Result<(), ApiError>;

    /// Whether the chain would pass a heartbeat unchanged, so that the fast path may skip it.
    fn ignores_heartbeats(&self, target: &Target, context: &WriteContext) -> bool;
}

/// The allocation of cluster IPs and node ports. `old` is `None` for a create, and `new` for a deletion.
pub(crate) trait Allocator {
    /// Completes and checks what an object requests, before validation.
    async fn prepare_allocations(
        &self,
        entry: &Entry,
        new: &mut Object,
        old: Option<&Object>,
    ) -> Result<(), ApiError>;

    /// Whether a write may allocate or free anything.
    fn changes_allocations(
        &self,
        entry: &Entry,
        old: Option<&Object>,
        new: Option<&Object>,
    ) -> bool;

    /// The key on which this write contends with those of other objects, if any.
    fn allocation_queue(&self, old: Option<&Object>, new: Option<&Object>) -> Option<&'static str>;

    /// Fills in the allocations of `new` and returns the writes that record them and free those of `old`.
    async fn allocate(
        &self,
        old: Option<&Object>,
        new: Option<&mut Object>,
        dry_run: bool,
    ) -> Result<Vec<SideWrite>, ApiError>;
}
