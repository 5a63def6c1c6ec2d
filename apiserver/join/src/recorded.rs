//! The settings that each member records in the store, so that every backup has them.

use serde::{Deserialize, Serialize};

use crate::protocol::Settings;

/// A member's key is this and its ID.
pub const PREFIX: &str = "/mainstay/settings/";

const FORMAT: u32 = 1;

/// Flags whose values must agree among the members.
pub const VALUES: [&str; 10] = [
    "allow-privileged",
    "anonymous-auth",
    "authorization-mode",
    "enable-bootstrap-token-auth",
    "generate-ca",
    "oidc-client-id",
    "oidc-issuer-url",
    "service-account-issuer",
    "service-cluster-ip-range",
    "service-node-port-range",
];

/// Lists that must agree, and whose order has no meaning.
pub const SETS: [&str; 5] = [
    "api-audiences",
    "disable-admission-plugins",
    "enable-admission-plugins",
    "feature-gates",
    "runtime-config",
];

/// Files whose contents must agree. Only their paths are recorded.
pub const FILES: [&str; 7] = [
    "admission-control-config-file",
    "authentication-config",
    "authorization-config",
    "client-ca-file",
    "encryption-provider-config",
    "service-account-signing-key-file",
    "token-auth-file",
];

/// The flags of backups, which only make sense together.
pub const BACKUP: [&str; 8] = [
    "backup-allow-unencrypted-keys",
    "backup-archive",
    "backup-compress",
    "backup-dir",
    "backup-encrypt-to",
    "backup-include-keys",
    "backup-interval",
    "backup-retention",
];

const OTHERS: [&str; 10] = [
    "election-timeout",
    "heartbeat-interval",
    "max-request-bytes",
    "max-txn-ops",
    "oidc-groups-claim",
    "oidc-groups-prefix",
    "oidc-username-claim",
    "oidc-username-prefix",
    "quota-backend-bytes",
    "tls-san",
];

/// The flags that are recorded.
pub fn names() -> impl Iterator<Item = &'static str> {
    VALUES.into_iter().chain(SETS).chain(FILES).chain(BACKUP).chain(OTHERS)
}

#[derive(Serialize, Deserialize)]
struct Record {
    format: u32,
    flags: Settings,
}

pub fn encode(flags: Settings) -> String {
    serde_json::to_string(&Record { format: FORMAT, flags }).expect("settings are text")
}

/// Returns only flags of [`names`], so that a backup cannot configure anything else.
pub fn decode(bytes: &[u8]) -> Option<Settings> {
    let mut record =
        serde_json::from_slice::<Record>(bytes).ok().filter(|it| it.format == FORMAT)?;
    record.flags.retain(|name, _| names().any(|known| known == name));
    Some(record.flags)
}
