//! Compares a server's keys with those that its Kubernetes data was made with, before the server
//! publishes its own CA there.

use std::path::Path;

use mainstay_engine::Store;
use mainstay_flags::config::{Kubernetes, TokenSigning};
use mainstay_kube::KubeOptions;
use mainstay_kube_base::storage::{Storage, keys};
use mainstay_pki::Shared;
use mainstay_pki::fingerprints::{Fingerprints, of_certificates};
use mainstay_pki::missing::{KeysInUse, Missing, StoredTrust};
use mainstay_runtime::shell::quoted;

/// Whether `data_dir` has a service account key. Ask before one is generated.
pub(in crate::serve) fn has_key(data_dir: &Path) -> bool {
    data_dir.join("pki/sa.key").exists()
}

/// The fingerprints of the keys in `data_dir`. Damage is reported by those who use the keys.
pub(in crate::serve) fn own_keys(data_dir: &Path) -> Option<Fingerprints> {
    Shared::read(data_dir).ok().flatten().as_ref().map(Shared::fingerprints)
}

pub(in crate::serve) fn keys_in_use(
    config: &Kubernetes,
    options: &KubeOptions,
    own: Option<&Fingerprints>,
    key_is_new: bool,
) -> KeysInUse {
    let authorities = options.authorities.get();
    let published = authorities.config_map.iter().filter(|(name, _)| *name == "client-ca-file");
    let signs_with_own = config.authentication.tokens.signing == TokenSigning::Generated;
    KeysInUse {
        root: of_certificates(authorities.root_certificate.as_bytes()),
        clients: published.flat_map(|(_, pem)| of_certificates(pem.as_bytes())).collect(),
        own_key: own.filter(|_| signs_with_own).map(|own| own.service_account_key.clone()),
        key_is_new,
        is_rotated: own.is_some_and(|own| own.steps > 0),
    }
}

/// Reads what this member has applied, which needs no quorum.
pub(in crate::serve) async fn read_store(store: &Store) -> StoredTrust {
    let mut stored = StoredTrust::default();
    for key in storage_keys() {
        if let Ok((Some(record), _)) = store.get(key.as_bytes(), true).await {
            stored.observe(key.as_bytes(), &record.value());
        }
    }
    stored
}

/// Warns if the data in an external etcd was made with other keys.
pub(in crate::serve) async fn check_remote(storage: &dyn Storage, keys: &KeysInUse) {
    let mut stored = StoredTrust::default();
    for key in storage_keys() {
        if let Ok((Some(object), _)) = storage.get(key.as_bytes()).await {
            stored.observe(key.as_bytes(), &object.value);
        }
    }
    warn(&stored.missing_from(keys), None);
}

fn storage_keys() -> [String; 3] {
    StoredTrust::KEYS.map(|key| format!("{}{key}", keys::ROOT.trim_end_matches('/')))
}

/// Names what is missing and what to give. `data_dir` is `None` if the store keeps no record.
pub(in crate::serve) fn warn(missing: &Missing, data_dir: Option<&Path>) {
    const FLAGS: &str = "--client-ca-file, --tls-cert-file, --tls-private-key-file and \
                         --service-account-signing-key-file";
    if missing.is_empty() {
        return;
    }
    let problem = missing.describe();
    match data_dir.map(quoted) {
        None => tracing::warn!("{problem}. Start with the cluster's own files as {FLAGS}"),
        Some(directory) => tracing::warn!(
            "{problem}. Put the cluster's ca.crt, ca.key and sa.key back with `mainstayctl ca \
             publish --data-dir {directory} --from DIRECTORY` and restart, or give {FLAGS}. If they \
             are lost, that command without --from accepts the new ones"
        ),
    }
}
