//! The settings that each member records in the store, so that every backup has them.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_engine::request::{KeyRange, RangeRequest};
use mainstay_engine::{Store, StoreError};
use serde::{Deserialize, Serialize};

/// A member's key is this and its ID.
pub fn prefix() -> String {
    mainstay_net::own_keys::prefix_of("settings")
}

/// What the members have recorded.
pub async fn of_members(store: &Store) -> Result<Vec<Record>, StoreError> {
    let stored = store.range(RangeRequest::new(KeyRange::prefix(prefix().as_bytes()))).await?;
    Ok(stored.records.iter().filter_map(|it| Record::decode(&it.value())).collect())
}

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

/// The flags of backups, which all need `backup-dir`.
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

const OTHERS: [&str; 6] = [
    "election-timeout",
    "heartbeat-interval",
    "max-request-bytes",
    "max-txn-ops",
    "quota-backend-bytes",
    "tls-san",
];

/// Prefixes of the flags of authenticators and authorizers. A part of one may admit more than the whole.
const ACCESS: [&str; 5] =
    ["authentication-", "authorization-", "oidc-", "requestheader-", "service-account-"];

/// Flags that `init` and the package choose for each machine. The cluster's release is in its data.
const OF_MACHINE: [&str; 11] = [
    "advertise-address",
    "backup-abandon-history",
    "cluster-init",
    "config-file",
    "data-dir",
    "emulated-version",
    "force-new-cluster",
    "join",
    "join-token",
    "join-token-file",
    "name",
];

/// Parts of the names of further flags in which members differ as a matter of course.
const OWN_PARTS: [&str; 10] = [
    "-urls",
    "allow-local-users",
    "bind-address",
    "cores",
    "emulated-version",
    "join-",
    "manifests-dir",
    "require-etcd-certificate",
    "secure-port",
    "wal-dir",
];

/// The flags whose values are recorded, besides those of authenticators and authorizers.
pub fn names() -> impl Iterator<Item = &'static str> {
    VALUES.into_iter().chain(SETS).chain(FILES).chain(BACKUP).chain(OTHERS)
}

/// Whether a new member takes this flag from the cluster, and a rebuild only if all members had one value.
pub fn must_agree(name: &str) -> bool {
    ACCESS.iter().any(|prefix| name.starts_with(prefix))
        || VALUES.into_iter().chain(SETS).chain(FILES).any(|known| known == name)
}

/// Whether the values of a recorded flag are paths of files.
pub fn names_files(name: &str) -> bool {
    name.ends_with("-file") || FILES.contains(&name)
}

/// Each flag has one value for each time that it was given.
pub type Flags = BTreeMap<String, Vec<String>>;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Record {
    pub flags: Flags,
    /// The names of the other flags that were set. Their values may be secret, or suit only one machine.
    pub others: BTreeSet<String>,
}

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    #[serde(flatten)]
    record: Record,
}

impl Record {
    pub fn add(&mut self, name: &str, value: &str) {
        if must_agree(name) || names().any(|known| known == name) {
            self.flags.entry(name.to_owned()).or_default().push(value.to_owned());
        } else if !OF_MACHINE.contains(&name) {
            self.others.insert(name.to_owned());
        }
    }

    /// The flags that were set, without those that say where a machine listens or keeps its files.
    pub fn shared_names(&self) -> impl Iterator<Item = &String> {
        let is_own = |name: &str| OWN_PARTS.iter().any(|part| name.contains(part));
        self.flags.keys().chain(&self.others).filter(move |name| !is_own(name))
    }

    pub fn encode(&self) -> String {
        serde_json::to_string(&Stored { format: FORMAT, record: self.clone() })
            .expect("settings are text")
    }

    /// Keeps only the values that [`Record::add`] keeps, so that a backup cannot configure anything else.
    pub fn decode(bytes: &[u8]) -> Option<Record> {
        let Record { flags, others } =
            serde_json::from_slice::<Stored>(bytes).ok().filter(|it| it.format == FORMAT)?.record;
        let is_name =
            |name: &String| name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
        if !flags.keys().chain(&others).all(is_name) {
            return None;
        }
        let mut record = Record { flags: Flags::new(), others };
        for (name, values) in &flags {
            values.iter().for_each(|value| record.add(name, value));
        }
        Some(record)
    }
}
