//! Keeps what the server derives from stored objects, and cannot drop, within the memory budget.
//!
//! Each kind of such state has a [`Share`]. A write [reserves](Share::reserve) room in it before it commits, so
//! whatever was accepted fits again at the next start. Objects that were stored in another way may not fit. Their
//! informer then [leaves them out](LeftOut), and whatever depends on them refuses.

mod left_out;
mod shortage;
mod weight;

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

use mainstay_json::{Text, Value};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::cache::{self, Holding};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::{busy_time, memory};

pub use self::left_out::LeftOut;
pub use self::shortage::Shortage;
pub use self::weight::weight;
use crate::limits::{
    ADMISSION_BUDGET_PARTS, API_SERVICE_BUDGET_PARTS, DEFINITION_BUDGET_PARTS,
    FLOW_CONTROL_BUDGET_PARTS, ROLE_BUDGET_PARTS, SHARE_BYTES_MIN, SHARE_CLUSTER_PARTS,
    SHARE_CORE_BYTES_MIN, SHARE_LOADED_FACTOR, SHARE_RESERVED_PARTS, SMALL_WEIGHT_BYTES,
    VOLUME_BUDGET_PARTS,
};

/// Whether stored CRDs or APIServices are not served for lack of memory.
pub fn lacks_resources() -> bool {
    Share::Definitions.is_short() || Share::ApiServices.is_short()
}

/// A part of the memory budget for the state that is derived from some resources.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Share {
    Roles,
    Admission,
    Definitions,
    FlowControl,
    Volumes,
    ApiServices,
}

const SHARES: [Share; 6] = [
    Share::Roles,
    Share::Admission,
    Share::Definitions,
    Share::FlowControl,
    Share::Volumes,
    Share::ApiServices,
];

/// The bytes of all [`Reservation`]s, by share.
static RESERVED: ServerLocal<[AtomicUsize; SHARES.len()]> = ServerLocal::new(Default::default);

/// Room for a write whose derived state is not measured yet.
#[derive(Debug)]
pub struct Reservation {
    all: Arc<[AtomicUsize; SHARES.len()]>,
    share: Share,
    bytes: usize,
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.all[self.share as usize].fetch_sub(self.bytes, SeqCst);
    }
}

/// The memory of all shares, which counts against the store's quota.
pub fn held_bytes() -> usize {
    SHARES.iter().map(|share| share.held_bytes()).sum()
}

impl Share {
    /// The share of a built-in resource, if state is derived from its objects.
    pub fn of(resource: &Resource) -> Option<Share> {
        match resource.group.as_str() {
            "" => (resource.plural == "persistentvolumes").then_some(Share::Volumes),
            "rbac.authorization.k8s.io" => Some(Share::Roles),
            "admissionregistration.k8s.io" => Some(Share::Admission),
            "apiextensions.k8s.io" => Some(Share::Definitions),
            "flowcontrol.apiserver.k8s.io" => Some(Share::FlowControl),
            "apiregistration.k8s.io" => Some(Share::ApiServices),
            _ => None,
        }
    }

    /// Its name in the metrics.
    pub const fn owner(self) -> &'static str {
        match self {
            Share::Roles => "rbac",
            Share::Admission => "admission",
            Share::Definitions => "definitions",
            Share::FlowControl => "flow_control",
            Share::Volumes => "volume_secrets",
            Share::ApiServices => "api_services",
        }
    }

    fn objects(self) -> &'static str {
        match self {
            Share::Roles => "roles and bindings",
            Share::Admission => "webhooks, admission policies and their bindings",
            Share::Definitions => "CustomResourceDefinitions",
            Share::FlowControl => "flow schemas and priority levels",
            Share::Volumes => "persistent volumes",
            Share::ApiServices => "APIServices",
        }
    }

    /// How many executors derive the state for themselves.
    fn copies(self) -> usize {
        if self == Share::FlowControl { busy_time::per_serving_core().len().max(1) } else { 1 }
    }

    /// The size up to which writes may fill it.
    fn limit_bytes(self) -> usize {
        let parts = match self {
            Share::Roles => ROLE_BUDGET_PARTS,
            Share::Admission => ADMISSION_BUDGET_PARTS,
            Share::Definitions => DEFINITION_BUDGET_PARTS,
            Share::FlowControl => FLOW_CONTROL_BUDGET_PARTS,
            Share::Volumes => VOLUME_BUDGET_PARTS,
            Share::ApiServices => API_SERVICE_BUDGET_PARTS,
        };
        let bytes = (memory::budget_bytes().unwrap_or(u64::MAX) / parts) as usize;
        bytes.max(SHARE_BYTES_MIN).max(self.copies() * SHARE_CORE_BYTES_MIN)
    }

    fn held_bytes(self) -> usize {
        cache::held_bytes(self.owner())
    }

    /// Whether a stored object of this [`weight`] may be loaded beside `held_bytes`. That holds for all that
    /// writes have accepted, in any order. Small objects have further room, so that the system's own are loaded.
    pub fn fits(self, held_bytes: usize, weight: usize) -> bool {
        let limit = self.limit_bytes();
        let further = if weight <= SMALL_WEIGHT_BYTES { limit / 4 } else { 0 };
        held_bytes + weight <= SHARE_LOADED_FACTOR * limit + further
    }

    /// Whether some stored objects are left out.
    pub fn is_short(self) -> bool {
        Shortage::exists(self.owner())
    }

    /// Makes a value, whose memory then belongs to this share.
    pub fn hold<T>(self, make: impl FnOnce() -> T) -> (T, Holding) {
        Holding::measure(self.owner(), make)
    }

    /// Finds room for what will be derived from `new`, or refuses its write. Taking parts out of an object, and the
    /// changes that lead to a deletion, need none.
    pub fn reserve(
        self,
        old: Option<&Object>,
        new: &Object,
    ) -> Result<Option<Reservation>, ApiError> {
        let own = weight(new);
        let before = old.map_or(0, weight);
        if old.is_some_and(|old| weight::adds_nothing(old, new))
            && own <= before + SMALL_WEIGHT_BYTES
        {
            return Ok(None);
        }
        let all = RESERVED.get();
        let bytes = own * self.copies();
        let limit = self.limit_bytes();
        // A reservation ends after its bytes are held, so this order misses none.
        let others = all[self as usize].fetch_add(bytes, SeqCst);
        let reservation = Reservation { all, share: self, bytes };
        let held = self.held_bytes();
        let allowed = if object::namespace(new).is_empty() {
            limit
        } else {
            limit - limit / SHARE_CLUSTER_PARTS
        };
        if held + bytes > allowed {
            return Err(ApiError::internal(format!(
                "etcdserver: mvcc: database space exceeded: the {} take {held} of their {limit} bytes of \
                 memory, and this one needs up to {bytes}. Delete some, or raise --max-memory-bytes",
                self.objects()
            )));
        }
        let is_burst = others > 0 && others + bytes > limit / SHARE_RESERVED_PARTS;
        if is_burst || held + others + bytes > allowed {
            let reason = format!(
                "other writes of {} have reserved their memory, please try again later",
                self.objects()
            );
            return Err(ApiError::too_many_requests(reason, 1));
        }
        Ok(Some(reservation))
    }
}

/// A copy that shares nothing with the informer's object, so that all of it is measured.
pub fn copy_of(object: &Object) -> Object {
    fn copy(value: &Value) -> Value {
        match value {
            Value::Object(members) => Value::Object(copy_of(members)),
            Value::Array(items) => items.iter().map(copy).collect(),
            Value::String(text) => Value::String(Text::new(text)),
            other => other.clone(),
        }
    }
    object.iter().map(|(key, value)| (Text::new(key), copy(value))).collect()
}

/// The object with only these members of its metadata.
pub fn with_metadata(object: &Object, members: &[&str]) -> Object {
    let mut object = object.clone();
    object::metadata_mut(&mut object).retain(|name, _| members.contains(&name.as_str()));
    object
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn concurrent_writes_leave_room_for_those_of_other_members() {
        mainstay_runtime::context::Context::default().enter();
        memory::set_budget_bytes(ROLE_BUDGET_PARTS * (60 << 20));
        let binding = into_object(json!({"subjects": ["a".repeat(1 << 20)]}));
        let reserve = || Share::Roles.reserve(None, &binding);
        let held = Vec::from_iter((0..30).map_while(|_| reserve().ok()));
        assert_eq!(held.len(), 3);
        assert_eq!(reserve().unwrap_err().code(), 429);
        drop(held);
        assert!(reserve().is_ok());
    }
}
