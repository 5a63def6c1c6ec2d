//! The settings that members who join with a token compare and pass on.

use clap::Args as _;
use mainstay_join::protocol::{Settings, digest};
use mainstay_join::recorded::{self, BACKUP, FILES, Flags, Record, SETS, VALUES};

use crate::config::SharedSettings;
use crate::{ServeFlags, StoreFlags};

/// What `mainstayctl init` may have set for the whole cluster.
const DEFAULTS: [&str; 2] = ["service-cluster-ip-range", "tls-san"];

pub(super) fn shared_settings(
    store: &StoreFlags,
    serve: Option<&ServeFlags>,
) -> Result<SharedSettings, String> {
    let chosen = serve.map(chosen);
    let none = Flags::new();
    let flags = chosen.as_ref().map_or(&none, |record| &record.flags);
    let mut access = flags.clone();
    access.retain(|name, _| recorded::must_agree(name) && !recorded::names_files(name));
    Ok(SharedSettings {
        compared: compared(store, serve, flags)?,
        defaults: serve.map(|serve| defaults(serve, flags)).unwrap_or_default(),
        access,
        given: store.given.record.clone(),
        chosen,
    })
}

fn value<'a>(flags: &'a ServeFlags, name: &str) -> &'a str {
    let text = flags.values.get(name).map_or("", String::as_str);
    text.strip_prefix('[').and_then(|list| list.strip_suffix(']')).unwrap_or(text)
}

fn compared(
    store: &StoreFlags,
    kubernetes: Option<&ServeFlags>,
    chosen: &Flags,
) -> Result<Settings, String> {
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
    settings.extend(flags.api.emulated_version.given().map(SharedSettings::of_release));
    for name in SETS {
        let mut elements: Vec<&str> = value(flags, name).split(',').map(str::trim).collect();
        elements.sort_unstable();
        settings.insert(format!("--{name}"), elements.join(","));
    }
    for name in FILES {
        let sum = match value(flags, name) {
            "" => String::new(),
            file => {
                digest(&std::fs::read(file).map_err(|error| format!("--{name}: {file}: {error}"))?)
            }
        };
        settings.insert(format!("the SHA-256 of --{name}"), sum);
    }
    let is_left =
        |name: &&String| recorded::must_agree(name) && recorded::names().all(|it| it != *name);
    for name in flags.values.keys().filter(is_left) {
        let mut values = chosen.get(name).cloned().unwrap_or_default();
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

fn defaults(flags: &ServeFlags, chosen: &Flags) -> Settings {
    // A folder may exist only on this machine.
    let is_in_bucket = value(flags, "backup-dir").to_lowercase().starts_with("s3://");
    let mut settings: Settings =
        chosen.iter().map(|(name, values)| (name.clone(), values.join(","))).collect();
    settings.retain(|name, _| is_in_bucket && BACKUP.contains(&name.as_str()));
    settings.extend(DEFAULTS.map(|name| (name.to_owned(), value(flags, name).to_owned())));
    settings
}

/// The recorded flags that do not have their default values.
fn chosen(flags: &ServeFlags) -> Record {
    let command = ServeFlags::augment_args(clap::Command::new("serve"));
    let default = |name: &str| {
        let flag = command.get_arguments().find(|flag| flag.get_long() == Some(name));
        flag.iter()
            .flat_map(|flag| flag.get_default_values())
            .map(|it| it.to_string_lossy())
            .collect::<Vec<_>>()
            .join(",")
    };
    let mut record = flags.store.given.record.clone();
    record.flags.retain(|name, _| value(flags, name) != default(name));
    record
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_is_a_flag() {
        let Ok(crate::Invocation::Serve(flags)) = crate::parse(["mainstay"]) else {
            panic!("no flags")
        };
        for name in recorded::names().chain(DEFAULTS) {
            assert!(flags.values.contains_key(name), "{name}");
        }
    }
}
