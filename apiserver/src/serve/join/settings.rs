//! The settings on which members must agree, because a request would otherwise have different results
//! at different members, and those that a new member or a rebuilt cluster takes over.

use std::collections::BTreeSet;
use std::sync::Arc;

use clap::Args as _;
use mainstay_engine::request::{DeleteRange, KeyRange, Operation, Put, RangeRequest, Transaction};
use mainstay_engine::runtime::timer;
use mainstay_engine::{Store, StoreError};
use mainstay_join::limits::MEMBERS_CHECK;
use mainstay_join::protocol::{Settings, digest};
use mainstay_join::recorded::{self, BACKUP, FILES, Flags, Record, SETS, VALUES};
use mainstay_machinery::release::Release;
use mainstay_net::serving::{Service, Serving};

use crate::cli::{ServeConfig, StoreConfig};
use crate::serve::ServeError;

/// What `mainstayctl init` may have set for the whole cluster.
const DEFAULTS: [&str; 2] = ["service-cluster-ip-range", "tls-san"];

fn value<'a>(flags: &'a ServeConfig, name: &str) -> &'a str {
    let text = flags.values.get(name).map_or("", String::as_str);
    text.strip_prefix('[').and_then(|list| list.strip_suffix(']')).unwrap_or(text)
}

pub(super) fn compared(
    store: &StoreConfig,
    kubernetes: Option<&ServeConfig>,
) -> Result<Settings, ServeError> {
    let of_store = [
        ("the command", if kubernetes.is_some() { "serve" } else { "store" }.to_owned()),
        ("--election-timeout", store.cluster.election_timeout.to_string()),
        ("--heartbeat-interval", store.cluster.heartbeat_interval.to_string()),
        ("--max-request-bytes", store.bounds.max_request_bytes.to_string()),
        ("--max-txn-ops", store.etcd.max_txn_ops.to_string()),
        ("--quota-backend-bytes", store.storage.quota_backend_bytes.to_string()),
    ];
    let mut settings = Settings::from(of_store.map(|(name, value)| (name.to_owned(), value)));
    let Some(flags) = kubernetes else { return Ok(settings) };
    settings.extend(VALUES.map(|name| (format!("--{name}"), value(flags, name).to_owned())));
    // Without the flag, a member takes the cluster's release.
    settings.extend(flags.api.emulated_version.given().map(of_release));
    for name in SETS {
        let mut elements: Vec<&str> = value(flags, name).split(',').map(str::trim).collect();
        elements.sort_unstable();
        settings.insert(format!("--{name}"), elements.join(","));
    }
    for name in FILES {
        let sum = match value(flags, name) {
            "" => String::new(),
            file => digest(
                &std::fs::read(file)
                    .map_err(|error| ServeError::Flag(format!("--{name}: {file}: {error}")))?,
            ),
        };
        settings.insert(format!("the SHA-256 of --{name}"), sum);
    }
    let given = chosen(flags).flags;
    let is_left =
        |name: &&String| recorded::must_agree(name) && recorded::names().all(|it| it != *name);
    for name in flags.values.keys().filter(is_left) {
        let mut values = given.get(name).cloned().unwrap_or_default();
        if (name.ends_with("-ttl") || name.ends_with("-expiration"))
            && let Ok(duration) = mainstay_duration::parse(value(flags, name))
        {
            values = vec![format!("{duration:?}")];
        } else if ["oidc-signing-algs", "requestheader-allowed-names"].contains(&name.as_str()) {
            values = values.iter().flat_map(|list| list.split(',')).map(str::to_owned).collect();
        }
        values.sort_unstable();
        // A webhook's kubeconfig, for example, may have each machine's own certificate.
        let is_file = recorded::names_files(name) && !values.is_empty();
        settings.insert(
            format!("--{name}"),
            if is_file { "a file".to_owned() } else { values.join(",") },
        );
    }
    Ok(settings)
}

pub(super) fn of_release(release: Release) -> (String, String) {
    ("--emulated-version".to_owned(), release.to_string())
}

pub(super) fn defaults(kubernetes: Option<&ServeConfig>) -> Settings {
    let Some(flags) = kubernetes else { return Settings::new() };
    // A folder may exist only on this machine.
    let is_in_bucket = value(flags, "backup-dir").to_lowercase().starts_with("s3://");
    let mut settings: Settings =
        chosen(flags).flags.into_iter().map(|(name, values)| (name, values.join(","))).collect();
    settings.retain(|name, _| is_in_bucket && BACKUP.contains(&name.as_str()));
    settings.extend(DEFAULTS.map(|name| (name.to_owned(), value(flags, name).to_owned())));
    settings
}

/// The flags that must agree, and that another machine can take as they are.
pub(super) fn of_access(kubernetes: Option<&ServeConfig>) -> Flags {
    let mut flags = kubernetes.map(chosen).unwrap_or_default().flags;
    flags.retain(|name, _| recorded::must_agree(name) && !recorded::names_files(name));
    flags
}

/// The recorded flags that do not have their default values.
pub(in crate::serve) fn chosen(flags: &ServeConfig) -> Record {
    let command = ServeConfig::augment_args(clap::Command::new("serve"));
    let default = |name: &str| {
        let flag = command.get_arguments().find(|flag| flag.get_long() == Some(name));
        flag.iter()
            .flat_map(|flag| flag.get_default_values())
            .map(|it| it.to_string_lossy())
            .collect::<Vec<_>>()
            .join(",")
    };
    let mut record = flags.store.given.clone();
    record.flags.retain(|name, _| value(flags, name) != default(name));
    record
}

/// The flags that any member has set, and that a new one therefore probably needs. `own` has this one's.
pub(super) async fn names_in_use(
    store: &Store,
    own: &Record,
) -> Result<BTreeSet<String>, StoreError> {
    let request = RangeRequest::new(KeyRange::prefix(recorded::prefix().as_bytes()));
    let stored = store.range(request).await?.records;
    let records = Vec::from_iter(stored.iter().filter_map(|it| Record::decode(it.value())));
    Ok(records.iter().chain([own]).flat_map(Record::shared_names).cloned().collect())
}

/// A warning about those of the members' flags that this machine has not set.
pub(super) fn lacking(flags: &StoreConfig, mut names: BTreeSet<String>) -> Option<String> {
    flags.given.shared_names().for_each(|own| _ = names.remove(own));
    (!names.is_empty()).then(|| {
        format!(
            "other members have settings that this one lacks. Set those that it needs too: {}",
            Vec::from_iter(names).join(", ").escape_debug()
        )
    })
}

/// Stores this member's encoded settings, and deletes those of former members.
pub(in crate::serve) async fn record(store: &Store, encoded: &str) {
    if let Err(error) = write_record(store, encoded).await {
        tracing::warn!(%error, "backups lack changes to this member's settings for now");
    }
}

/// Updates the records whenever the members change, so that no rebuild takes a removed one's.
pub(in crate::serve) async fn follow_members(store: Store, serving: Arc<Serving>, encoded: String) {
    let mut recorded_for = None;
    timer::sleep(MEMBERS_CHECK).await;
    while serving.wait_for(Service::Background).await {
        let members = store.members(false).await.ok();
        if members != recorded_for && write_record(&store, &encoded).await.is_ok() {
            recorded_for = members;
        }
        timer::sleep(MEMBERS_CHECK).await;
    }
}

async fn write_record(store: &Store, encoded: &str) -> Result<(), StoreError> {
    let key_of = |id: u64| format!("{}{id:016x}", recorded::prefix()).into_bytes();
    let stored = store
        .range(RangeRequest::new(KeyRange::prefix(recorded::prefix().as_bytes())))
        .await?
        .records;
    let (members, own) = (store.members(true).await?, key_of(store.member_id()));
    let former =
        stored.iter().filter(|it| members.iter().all(|member| it.key() != key_of(member.id)));
    let mut success: Vec<_> = former
        .map(|it| {
            Operation::DeleteRange(DeleteRange {
                range: KeyRange::Single(it.key().to_vec().into()),
                previous: false,
            })
        })
        .collect();
    if members.iter().any(|member| member.id == store.member_id())
        && !stored.iter().any(|it| it.key() == own && it.value() == encoded.as_bytes())
    {
        success.push(Operation::Put(Put {
            key: own.into(),
            value: encoded.to_owned().into(),
            lease: 0,
            previous: false,
            ignore_value: false,
            ignore_lease: false,
        }));
    }
    store.transact(Transaction { success, ..Transaction::default() }).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_a_flag() {
        let flags = crate::cli::parse_serve(&["mainstay".into()]).unwrap();
        for name in recorded::names().chain(DEFAULTS) {
            assert!(flags.values.contains_key(name), "{name}");
        }
    }
}
