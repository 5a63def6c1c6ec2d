//! Flags that have an effect only beside another.

use super::Findings;
use crate::{ServeFlags, StoreFlags};

/// The beginning of some flags' names, and the flags of which they need one.
const NEEDS: &[(&str, &[&str])] = &[
    ("audit-log-", &["audit-log-path"]),
    ("audit-log-path", &["audit-policy-file"]),
    ("audit-log-truncate-max-", &["audit-log-truncate-enabled"]),
    ("audit-policy-file", &["audit-log-path", "audit-webhook-config-file"]),
    ("audit-webhook-", &["audit-webhook-config-file"]),
    ("audit-webhook-config-file", &["audit-policy-file"]),
    ("audit-webhook-truncate-max-event-", &["audit-webhook-truncate-enabled"]),
    ("authentication-token-webhook-", &["authentication-token-webhook-config-file"]),
    ("authorization-webhook-", &["authorization-webhook-config-file"]),
    ("auto-compaction-mode", &["auto-compaction-retention"]),
    ("backup-", &["backup-dir"]),
    ("distributed-tracing-", &["enable-distributed-tracing"]),
    ("join-port", &["cluster-init", "join"]),
    ("oidc-", &["oidc-issuer-url"]),
    ("oidc-groups-prefix", &["oidc-groups-claim"]),
    ("requestheader-", &["requestheader-client-ca-file"]),
];

pub(super) fn check(store: &StoreFlags, kubernetes: Option<&ServeFlags>, findings: &mut Findings) {
    let ignored = Vec::from_iter(kubernetes.iter().flat_map(|flags| flags.ignored.reasons()));
    for name in store.given.names().filter(|name| ignored.iter().all(|(other, _)| other != name)) {
        let is_unmet = |(start, needed): &&(&str, &[&str])| {
            name.starts_with(start) && store.given.any_of(needed).is_none()
        };
        if let Some((_, needed)) = NEEDS.iter().find(is_unmet) {
            let needed = needed.join(" or --");
            findings.refuse(format!("--{name} needs --{needed}. Add that, or remove --{name}"));
        }
    }
}
