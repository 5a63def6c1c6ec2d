//! The generic registry: the writing verbs of all resources. Behaviour specific to a kind is in its
//! [`Kind`](mainstay_resources::kind::Kind).

mod absences;
mod across_versions;
mod client;
mod commit;
pub mod create;
mod current;
pub mod delete;
mod delete_collection;
mod edit;
mod heartbeat;
#[cfg(test)]
mod kind_tests;
mod large;
pub(crate) mod namespace_label;
pub mod patch;
mod patched;
mod read_back;
#[cfg(test)]
pub(crate) mod round_trip_tests;
mod shared_records;
mod size;
pub(crate) mod subresources;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod update;
pub(crate) mod update_request;

use std::rc::Rc;
use std::sync::Arc;

use crate::admission;
use crate::admission::Admission;
use crate::admission::extension::Extensions;
use crate::allocator::Allocator;
use crate::authz::Authorization;
use crate::authz::authorizers::Authorizers;
use crate::authz::rbac::Policy;
use crate::catalog::Entry;
use crate::options::RegistryOptions;
use crate::reader::ObjectReader;
use crate::storage::Storage;
use crate::storage::informers::{Informers, Progress};

pub(crate) use self::heartbeat::{FastUpdate, ValidatedRevisions};

/// Writes the objects of all resources, on one core.
pub struct GenericRegistry {
    pub(crate) storage: Rc<dyn Storage>,
    pub reader: Rc<ObjectReader>,
    pub(crate) admission: Rc<Admission>,
    pub(crate) allocator: Rc<Allocator>,
    /// Revisions that qualify for the heartbeat fast path.
    pub(crate) validated: ValidatedRevisions,
    /// The TTL of Events.
    event_seconds: i64,
    /// The size limit of an object, unless the store has its own.
    object_bytes: Option<usize>,
    informers: Option<Arc<Informers>>,
    absences: Rc<absences::Absences>,
}

/// The settings and the per-core state of the registry and of the parts that it calls.
#[derive(Default)]
pub(crate) struct Setup {
    pub(crate) options: RegistryOptions,
    pub(crate) authorizers: Authorizers,
    pub(crate) policy: Policy,
    pub(crate) admission: Arc<admission::Settings>,
    pub(crate) extensions: Extensions,
    pub(crate) quota_counts: Arc<admission::quota::Counts>,
}

impl GenericRegistry {
    /// Creates the registry with its authorization, admission and allocator, which all read through `reader`.
    pub(crate) fn new(reader: Rc<ObjectReader>, setup: Setup) -> GenericRegistry {
        let Setup { options, authorizers, policy, admission: settings, extensions, quota_counts } =
            setup;
        let authorization = Authorization {
            authorizers,
            policy,
            lister: reader.clone(),
            http: reader.http.control_plane.clone(),
        };
        let admission = Admission {
            settings,
            extensions,
            authorization: Rc::new(authorization),
            lister: reader.clone(),
            network: reader.clone(),
            quota_counts,
        };
        let allocator = Allocator {
            records: reader.clone(),
            random: reader.random.clone(),
            service_addresses: reader.service_addresses,
            node_ports: options.node_ports,
        };
        GenericRegistry {
            storage: reader.storage.clone(),
            reader,
            admission: Rc::new(admission),
            allocator: Rc::new(allocator),
            validated: ValidatedRevisions::default(),
            event_seconds: options.event_seconds,
            object_bytes: None,
            informers: None,
            absences: Rc::default(),
        }
    }

    /// A registry with the default settings outside any server, for benchmarks.
    pub fn standalone(storage: Rc<dyn Storage>) -> GenericRegistry {
        GenericRegistry::new(ObjectReader::standalone(storage), Setup::default())
    }

    /// Another handle, which completes writes of any size on the calling executor.
    pub(crate) fn in_place(&self) -> GenericRegistry {
        GenericRegistry {
            storage: self.storage.clone(),
            reader: self.reader.clone(),
            admission: self.admission.clone(),
            allocator: self.allocator.clone(),
            validated: self.validated.share(),
            informers: self.informers.clone(),
            absences: self.absences.clone(),
            ..*self
        }
    }

    pub(crate) fn with_size_limit(self, object_bytes: Option<usize>) -> GenericRegistry {
        GenericRegistry {
            object_bytes: object_bytes.filter(|_| !self.storage.properties().limits_request_size),
            ..self
        }
    }

    /// Writes do not wait for the watches of an external etcd, which may lag by any time.
    pub(crate) fn with_informers(self, informers: &Arc<Informers>) -> GenericRegistry {
        GenericRegistry {
            informers: self.storage.properties().has_prompt_watches.then(|| informers.clone()),
            ..self
        }
    }

    /// The informers that a write of this key has to wait for, if any.
    pub(crate) fn informers_of(&self, key: &[u8]) -> Option<&Progress> {
        self.informers.as_ref()?.of(key)
    }

    /// The TTL of this resource's objects in seconds, or 0 for none.
    fn seconds_to_live(&self, entry: &Entry) -> i64 {
        if entry.kind.storage.expires { self.event_seconds } else { 0 }
    }
}
