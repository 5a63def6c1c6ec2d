//! The limits of admission, each with its reason.

use std::time::Duration;

use mainstay_kube_base::limits::WRITE_RETRY_MS;

// Requests and responses

/// The failed validations in a request's audit annotation: kube-apiserver's.
pub(crate) const AUDITED_POLICY_FAILURES: usize = 50;

/// The files of one `staticManifestsDir` together, which are read every second.
pub(crate) const MANIFEST_BYTES: usize = 16 << 20;

// Writes

/// An executor's counts of quota usage: those of about 200 full quotas.
pub(crate) const QUOTA_COUNT_BYTES: usize = 1 << 20;

/// How long such a count is updated from changes before the objects are listed again. An external etcd
/// that is restored from a backup reports no changes.
pub(crate) const QUOTA_COUNT_SECONDS: i64 = 300;

/// How long an executor may keep replaced policies and webhooks, which take room in the cache of programs.
pub(crate) const OUTDATED_ADMISSION_INTERVAL: Duration = Duration::from_secs(5);

// Authentication, authorization, admission and audit

/// How many pods are checked, and for how long, when a namespace's Pod Security level is tightened.
/// Matches kube-apiserver.
pub(crate) const CHECKED_PODS: usize = 3000;
pub(crate) const CHECKED_PODS_MS: u64 = 1000;

// Controllers

/// The interval of the allocation repair: kube-apiserver's.
pub(crate) const REPAIR_INTERVAL: Duration = Duration::from_secs(180);

/// How long an allocation must have had no Service before it is freed. A kube-apiserver on the same store
/// allocates first and can take [`WRITE_RETRY_MS`] to store the Service.
pub(crate) const REPAIR_GRACE: Duration = Duration::from_millis(WRITE_RETRY_MS + 1000);

/// The pause after a failed repair.
pub(crate) const REPAIR_BACKOFF: Duration = Duration::from_secs(3);
