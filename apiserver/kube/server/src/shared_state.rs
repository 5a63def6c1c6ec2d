//! The caches, indexes and other state that all cores of one server share.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use mainstay_access::authn::oidc_keys::KeySets;
use mainstay_access::authz::node::volumes::VolumeSecrets;
use mainstay_access::authz::rbac::Policy;
use mainstay_admission::extension::SharedExtensions;
use mainstay_admission::quota;
use mainstay_controllers::crd::ParsedDefinitions;
use mainstay_kube_base::remotes::Table;
use mainstay_kube_base::storage::cache::Versions;
use mainstay_kube_base::storage::cache::encodings::EncodingCache;
use mainstay_kube_base::storage::cache::segments::SegmentCache;
use mainstay_kube_base::storage::informers::Informers;
use mainstay_net::serving::Serving;

use crate::reader::index::IndexTable;
use crate::watch::FeedTable;
use crate::{KubeOptions, fairness, handover};

/// Each core gets a clone.
#[derive(Clone)]
pub struct SharedState {
    pub(crate) encodings: Arc<EncodingCache>,
    pub(crate) segments: Arc<SegmentCache>,
    pub(crate) versions: Arc<Versions>,
    pub(crate) feeds: Arc<FeedTable>,
    pub(crate) indexes: Arc<IndexTable>,
    pub(crate) definitions: Arc<ParsedDefinitions>,
    pub(crate) oidc_keys: Arc<KeySets>,
    pub(crate) policy: Arc<Policy>,
    pub(crate) volume_secrets: Arc<VolumeSecrets>,
    pub(crate) extensions: Arc<SharedExtensions>,
    pub(crate) quota_counts: Arc<quota::Counts>,
    pub(crate) informers: Arc<Informers>,
    pub(crate) handover: Arc<handover::Queues>,
    /// Some core has ended its watches for lack of a leader.
    pub(crate) is_leaderless: Arc<AtomicBool>,
    /// The informers of `policy` have started, and no request has yet seen them synced.
    pub(crate) awaits_roles: Arc<AtomicBool>,
    /// The bootstrap objects exist.
    pub bootstrapped: Arc<AtomicBool>,
    /// The start no longer waits for the manifests.
    pub(crate) seeded: Arc<AtomicBool>,
    /// The aggregated API servers.
    pub aggregated: Arc<Table>,
    pub fairness: Arc<fairness::shared::Shared>,
    /// The state of the member whose store this is. With an external etcd it always serves.
    pub member: Arc<Serving>,
}

impl SharedState {
    pub fn new(options: &KubeOptions) -> SharedState {
        SharedState {
            encodings: Arc::default(),
            segments: Arc::default(),
            versions: Arc::default(),
            feeds: Arc::default(),
            indexes: Arc::default(),
            definitions: Arc::default(),
            oidc_keys: Arc::default(),
            policy: Arc::default(),
            volume_secrets: Arc::default(),
            extensions: Arc::default(),
            quota_counts: Arc::default(),
            informers: Arc::default(),
            handover: Arc::default(),
            is_leaderless: Arc::default(),
            awaits_roles: Arc::default(),
            bootstrapped: Arc::default(),
            seeded: Arc::new(
                options.manifests_dir.as_ref().is_none_or(|path| !path.exists()).into(),
            ),
            aggregated: Arc::default(),
            member: Arc::default(),
            fairness: fairness::shared::Shared::new(options.fairness),
        }
    }
}

impl std::fmt::Debug for SharedState {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("SharedState").finish_non_exhaustive()
    }
}
