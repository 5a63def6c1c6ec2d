//! Released names of items that were renamed or moved. New code must not use them.

use std::sync::OnceLock;

use crate::feature;
use crate::gates::Gates;
use crate::request::negotiation::{self, Offer, Representation};
use crate::schema::{RuntimeConfig, Schema};
use crate::status::ApiError;

/// What the released setters chose for the whole process. A server takes its own from its flags.
static GATES: OnceLock<Gates> = OnceLock::new();
pub(crate) static RUNTIME_CONFIG: OnceLock<RuntimeConfig> = OnceLock::new();

/// A feature that is off by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Gate {
    CBORServingAndStorage,
    ClusterTrustBundleProjection,
    ContainerStopSignals,
    CoordinatedLeaderElection,
    GenericWorkload,
    PodCertificateRequest,
}

impl Gates {
    /// Whether a feature is on.
    pub fn is_on(self, gate: Gate) -> bool {
        self.has(match gate {
            Gate::CBORServingAndStorage => feature!(CBORServingAndStorage),
            Gate::ClusterTrustBundleProjection => feature!(ClusterTrustBundleProjection),
            Gate::ContainerStopSignals => feature!(ContainerStopSignals),
            Gate::CoordinatedLeaderElection => feature!(CoordinatedLeaderElection),
            Gate::GenericWorkload => feature!(GenericWorkload),
            Gate::PodCertificateRequest => feature!(PodCertificateRequest),
        })
    }

    /// Sets the gates of every server that this process starts. Later calls have no effect.
    #[doc(hidden)]
    pub fn choose(self) {
        let _set_already = GATES.set(self);
    }

    /// These gates, unless [`choose`](Gates::choose) has set others.
    #[doc(hidden)]
    pub fn unless_chosen(self) -> Gates {
        GATES.get().copied().unwrap_or(self)
    }
}

/// Whether [`Gates::choose`] has turned a feature on.
pub fn is_on(gate: Gate) -> bool {
    Gates::default().unless_chosen().is_on(gate)
}

pub fn bodies() -> Vec<&'static str> {
    negotiation::body_types(Gates::default().unless_chosen())
}

pub fn negotiate(accept: &str, offer: Offer) -> Result<Representation, ApiError> {
    negotiation::representation(accept, offer, Gates::default().unless_chosen())
}

impl Schema {
    /// Applies overrides to [`Schema::builtin`]. Only a call before its first use has an effect.
    #[doc(hidden)]
    pub fn choose(choice: RuntimeConfig) {
        let _set_already = RUNTIME_CONFIG.set(choice);
    }
}

impl crate::schema::TypeDef {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `position`")]
    pub fn place(&self, json_name: &str) -> Option<usize> {
        self.position(json_name)
    }
}

impl crate::status::FieldError {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `invalid_without_value`")]
    pub fn invalid_unshown(
        field: impl Into<String>,
        detail_text: impl std::fmt::Display,
    ) -> crate::status::FieldError {
        Self::invalid_without_value(field, detail_text)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_structural`")]
    pub fn is_of_form(&self) -> bool {
        self.is_structural()
    }
}

/// The limits that moved to the crates that apply them, with the values that they were released with.
#[doc(hidden)]
pub(crate) mod limits {
    use std::time::Duration;

    pub const BODY_BYTES: usize = 3 * 1024 * 1024;
    pub const DRAINED_BYTES: usize = 4 * BODY_BYTES;
    pub const WRITES_IN_FLIGHT: usize = 4096;
    pub const WATCH_SECONDS_MAX: u64 = 10 * 365 * 24 * 3600;
    pub const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);
    pub const LIST_CHUNK_RECORDS: usize = 500;
    pub const LIST_DECODED_AT_ONCE: usize = 100;
    pub const LIST_CHUNK_BYTES: usize = 63 * 1024;
    pub const LIST_AHEAD_BYTES: usize = 2 * 1024 * 1024;
    pub const CACHED_LENGTHS: usize = 450_000;
    pub const CACHED_MESSAGE_BYTES: usize = 48 * 1024 * 1024;
    pub const CACHED_OBJECT_BYTES: usize = 4 * 1024 * 1024;
    pub const WRITTEN_OBJECT_BYTES: usize = 64 * 1024;
    pub const BY_NODE_IDLE_TIMEOUT: Duration = Duration::from_secs(600);
    pub const BY_NODE_FEW: usize = 100;
    pub const BY_NODE_WAITERS: usize = 10_000;
    pub const BY_NODE_TIMEOUT_MS: u64 = 1000;
    pub const WATCH_BATCH_BYTES: usize = 1024 * 1024;
    pub const FEED_CHANGES: usize = 1024;
    pub const FEED_BYTES: usize = 4 * 1024 * 1024;
    pub const FEED_SLICE: usize = 128;
    pub const FEED_IDLE_INTERVAL: Duration = Duration::from_secs(5);
    pub const LEASE_REUSE_SECONDS: i64 = 60;
    pub const LEASE_OBJECTS: usize = 1000;
    pub const UPDATE_TRIES: usize = 32;
    pub const HEARTBEAT_BYTES: usize = 4 << 10;
    pub const VALIDATED_OBJECTS: usize = 1_800_000;
    pub const GENERATE_NAME_TRIES: usize = 8;
    pub const GZIP_MIN_BYTES: usize = 128 * 1024;
    pub const FRESHNESS_WAIT: Duration = Duration::from_secs(3);
    pub const DATA_BYTES: usize = 1024 * 1024;
    pub const JSON_DEPTH: usize = 256;
    pub const DISRUPTED_PODS: usize = 2000;
    pub const MEASURED_SERIES: usize = 8192;
    pub const CHECKED_PODS: usize = 3000;
    pub const CHECKED_PODS_MS: u64 = 1000;
    pub const WEBHOOK_RESPONSE_BYTES: usize = 8 * BODY_BYTES;
    pub const WEBHOOK_REDIRECTS: usize = 10;
    pub const CONVERSION_BYTES: usize = WEBHOOK_RESPONSE_BYTES / 4;
    pub const VERIFIED_TOKENS: usize = 2048;
    pub const CONTROLLER_TASKS: usize = 1_000_000;
    pub const CONTROLLER_WORKERS: usize = 16;
    pub const WEBHOOK_DECISIONS: usize = 4096;
    pub const REVIEWED_TOKENS: usize = 2048;
    pub const RELATED_OBJECTS: usize = 32 * 1024;
    pub const REMOTE_TIMEOUT: Duration = Duration::from_secs(10);
    pub const REMOTE_READ_TRIES: usize = 25;
    pub const REMOTE_RETRY_INTERVAL: Duration = Duration::from_millis(200);
    pub const REMOTE_WATCH_TRIES: usize = 150;
    pub const REMOTE_PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
    pub const AUDIT_WAITING_BYTES: usize = 128 << 20;
    pub const AUDIT_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);
    pub const HEALTH_BOOTSTRAP_WAIT: Duration = Duration::from_millis(250);
    pub const WARNINGS_PER_REQUEST: usize = 1000;
    pub const INLINE_VALUES: usize = 8192;
    pub const INLINE_BODY_BYTES: usize = 128 * 1024;
    pub const INLINE_SCHEMA_BYTES: usize = 2048;
    pub const INLINE_CEL_COST: u64 = 20_000;
}
