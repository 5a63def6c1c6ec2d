//! The limits of authentication and authorization, each with its reason.

use std::time::Duration;

// Writes

/// The comparisons that the check of a role or binding for escalation may take. Rules that are held take
/// about three for each entry of their lists.
pub(crate) const COVERAGE_STEPS: usize = 10_000_000;

/// Bytes of the missing permissions that its error lists: a few thousand, more than any built-in role has.
pub(crate) const MISSING_PERMISSION_BYTES: usize = 256 << 10;

/// A member accepts a write by rules that are at most this old. It checks several times as often, so that a
/// healthy member has no write wait, not even after an election.
pub const RULES_LAG_MS: u64 = 5000;
pub const RULES_CHECK_MS: u64 = 1000;

// Lists and indexes

/// A list of up to this many objects scans them instead of building an index.
pub const SCAN_OBJECTS_MAX: usize = 100;

// Authentication, authorization, admission and audit

/// Verified service account tokens per core, and the same for the results of other authenticators:
/// about 8,000, which is more than are active at once.
pub(crate) const TOKEN_CACHE_BYTES: usize = 8 << 20;

/// The decisions of a webhook: about 8,000.
pub const WEBHOOK_DECISION_BYTES: usize = 4 << 20;

/// Cached links from an object to the pod that lets a node read it, per core:
/// a few hundred pods on each of a few hundred nodes.
pub(crate) const NODE_RELATION_BYTES: usize = 12 << 20;

/// How long the check of a service account token waits for a quorum before it trusts one member. A
/// healthy cluster responds in milliseconds, and only a token that would otherwise fail waits at all.
pub(crate) const TOKEN_QUORUM_WAIT: Duration = Duration::from_millis(RULES_LAG_MS);

// State that is derived from stored objects

/// The part of the budget for the lists of the roles that aggregated roles select. Beyond it, each use selects anew.
pub(crate) const AGGREGATED_RULE_BUDGET_PARTS: u64 = 64;

/// The bytes of the missing roles that a refusal names. A user may have any number of bindings, to long names.
pub(crate) const MISSING_ROLE_BYTES: usize = 16 << 10;

// An external etcd

/// The timeout of a call to the external token signer, and the pause after a failed refresh of its keys.
pub(crate) const SIGNER_TIMEOUT: Duration = Duration::from_secs(10);
pub(crate) const SIGNER_RETRY: Duration = Duration::from_secs(2);

/// How long a starting server waits for that signer, as kube-apiserver does.
pub(crate) const SIGNER_STARTUP_WAIT: Duration = Duration::from_secs(60);

/// The least time between two fetches of its keys, which a token with an unknown key ID causes.
pub(crate) const SIGNER_FETCH_INTERVAL_MS: u64 = 100;
