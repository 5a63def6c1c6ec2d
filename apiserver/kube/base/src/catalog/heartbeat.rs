//! Where the objects of a resource have the fields that a heartbeat changes.

use mainstay_machinery::schema::{FieldKind, Schema, TypeId};
use memchr::memmem::Finder;

/// Locates the fields that change in a resource's heartbeats.
pub struct HeartbeatFields {
    /// JSON names of the resourceVersion, the renewed time and the `managedFields` time.
    pub names: [Finder<'static>; 3],
    /// Protobuf field numbers of the renewed time.
    pub numbers: [u32; 2],
}

impl HeartbeatFields {
    /// Returns `None` unless `renewed` is exactly one member of a struct.
    pub(super) fn of(
        schema: &Schema,
        type_id: TypeId,
        renewed: &[[&str; 2]],
    ) -> Option<HeartbeatFields> {
        let [[field, member]] = renewed else { return None };
        let holder = schema.type_def(type_id).field(field)?;
        let FieldKind::Struct(id) = holder.kind else { return None };
        let numbers = [holder.protobuf, schema.type_def(id).field(member)?.protobuf];
        let finder = |name| Finder::new(&format!("\"{name}\":")).into_owned();
        Some(HeartbeatFields { names: ["resourceVersion", member, "time"].map(finder), numbers })
    }
}
