//! The generic registry: the writing verbs of all resources. Behaviour specific to a kind is in its
//! [`Kind`](mainstay_resources::kind::Kind).

mod absences;
mod across_versions;
#[cfg(test)]
mod allocation_tests;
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
mod review_tests;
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

use mainstay_access::authz::Authorization;
use mainstay_access::authz::authorizers::Authorizers;
use mainstay_access::authz::rbac::Policy;
use mainstay_admission::allocator::Allocator;
use mainstay_admission::extension::Extensions;
use mainstay_admission::{self as admission, Admission};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::options::RegistryOptions;
use mainstay_kube_base::remotes::Table;
use mainstay_kube_base::storage::Storage;
use mainstay_kube_base::storage::informers::{Informers, Progress};

use crate::reader::ObjectReader;

pub(crate) use self::heartbeat::{FastUpdate, ValidatedRevisions};

/// Writes the objects of all resources, on one core.
pub struct Registry {
    pub(crate) storage: Rc<dyn Storage>,
    pub reader: Rc<ObjectReader>,
    pub(crate) admission: Rc<Admission>,
    pub(crate) allocator: Rc<Allocator>,
    /// Revisions that qualify for the heartbeat fast path.
    pub(crate) validated: ValidatedRevisions,
    /// The TTL of Events.
    event_seconds: i64,
    /// The size limit of an object. For an external etcd it is only the usual one.
    object_bytes: Option<usize>,
    informers: Option<Arc<Informers>>,
    absences: Rc<absences::Absences>,
    /// The aggregated servers, whose objects may depend on stored ones.
    remotes: Arc<Table>,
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

impl Registry {
    /// Creates the registry with its authorization, admission and allocator, which all read through `reader`.
    pub(crate) fn new(reader: Rc<ObjectReader>, setup: Setup) -> Registry {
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
        Registry {
            storage: reader.storage.clone(),
            reader,
            admission: Rc::new(admission),
            allocator: Rc::new(allocator),
            validated: ValidatedRevisions::default(),
            event_seconds: options.event_seconds,
            object_bytes: None,
            informers: None,
            absences: Rc::default(),
            remotes: Arc::new(Table::without_servers()),
        }
    }

    /// A registry with the default settings outside any server, for benchmarks.
    pub fn standalone(storage: Rc<dyn Storage>) -> Registry {
        Registry::new(ObjectReader::standalone(storage), Setup::default())
    }

    /// Another handle, which completes writes of any size on the calling executor.
    pub(crate) fn in_place(&self) -> Registry {
        Registry {
            storage: self.storage.clone(),
            reader: self.reader.clone(),
            admission: self.admission.clone(),
            allocator: self.allocator.clone(),
            validated: self.validated.share(),
            informers: self.informers.clone(),
            absences: self.absences.clone(),
            remotes: self.remotes.clone(),
            ..*self
        }
    }

    pub(crate) fn with_size_limit(self, object_bytes: Option<usize>) -> Registry {
        Registry { object_bytes, ..self }
    }

    /// Writes do not wait for the watches of an external etcd, which may lag by any time.
    pub(crate) fn with_informers(self, informers: &Arc<Informers>) -> Registry {
        Registry {
            informers: self.storage.properties().has_prompt_watches.then(|| informers.clone()),
            ..self
        }
    }

    pub(crate) fn with_remotes(self, remotes: &Arc<Table>) -> Registry {
        Registry { remotes: remotes.clone(), ..self }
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
