//! The caches and indexes that all cores of one server share.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use crate::admission::extension::SharedExtensions;
use crate::admission::quota;
use crate::authn::oidc_keys::KeySets;
use crate::authz::node::volumes::VolumeSecrets;
use crate::authz::rbac::Policy;
use crate::controllers::crd::ParsedDefinitions;
use crate::handover;
use crate::reader::encoding_cache::EncodingCache;
use crate::reader::index::IndexTable;
use crate::storage::cache::Versions;
use crate::storage::cache::segments::SegmentCache;
use crate::storage::informers::Informers;
use crate::watch::FeedTable;

#[derive(Clone, Default)]
pub struct SharedCaches {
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
}

impl std::fmt::Debug for SharedCaches {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("SharedCaches").finish_non_exhaustive()
    }
}
