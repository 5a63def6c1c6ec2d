//! Detects Kubernetes data that came without its keys, by the CAs that its own ConfigMaps name.

use mainstay_encryption::compression::decompress;
use mainstay_net::own_keys;
use serde::{Deserialize, Serialize};

use super::fingerprints::{Fingerprint, Fingerprints, of_certificates, overlap};

const NAMESPACE: &str = "/namespaces/kube-system";
const ROOT: &str = "/configmaps/kube-system/kube-root-ca.crt";
const CLIENTS: &str = "/configmaps/kube-system/extension-apiserver-authentication";

/// What stored Kubernetes objects say about the keys that they were made with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StoredTrust {
    has_objects: bool,
    /// Whether it comes from the default prefix. Other prefixes then count for nothing, since restricted
    /// clients may write there.
    is_protected: bool,
    /// The CAs by which pods verify the server.
    root: Vec<Fingerprint>,
    /// The CAs of clients.
    clients: Vec<Fingerprint>,
}

impl StoredTrust {
    /// The storage keys that [`observe`](Self::observe) looks at, without `--etcd-prefix`.
    pub const KEYS: [&str; 3] = [NAMESPACE, ROOT, CLIENTS];

    /// Takes note of a version of any key. The value of a deletion is empty.
    pub fn observe(&mut self, key: &[u8], value: &[u8]) {
        let Some(prefix) = Self::KEYS.iter().find_map(|it| key.strip_suffix(it.as_bytes())) else {
            return;
        };
        let is_protected = prefix == own_keys::KUBERNETES.trim_end_matches('/').as_bytes();
        match (self.is_protected, is_protected) {
            (true, false) => return,
            (false, true) => *self = StoredTrust { is_protected, ..StoredTrust::default() },
            _ => {}
        }
        if key.ends_with(NAMESPACE.as_bytes()) {
            self.has_objects = !value.is_empty();
        } else if key.ends_with(ROOT.as_bytes()) {
            self.root = certificates_in(value);
        } else if key.ends_with(CLIENTS.as_bytes()) {
            self.clients = certificates_in(value);
        }
    }

    /// Whether there is Kubernetes data.
    pub fn has_objects(&self) -> bool {
        self.has_objects
    }

    /// The cluster's CAs. Empty if the ConfigMaps are absent or encrypted.
    pub fn authorities(&self) -> &[Fingerprint] {
        if self.root.is_empty() { &self.clients } else { &self.root }
    }

    /// What a server with these keys lacks.
    pub fn missing_from(&self, keys: &KeysInUse) -> Missing {
        let is_kept = if self.root.is_empty() {
            overlap(&self.clients, &keys.root) || overlap(&self.clients, &keys.clients)
        } else {
            // A server that does not know its certificate's CA publishes none.
            keys.root.is_empty() || overlap(&self.root, &keys.root)
        };
        Missing {
            authorities: if is_kept || keys.is_rotated {
                Vec::new()
            } else {
                self.authorities().to_vec()
            },
            substitute_key: keys.own_key.clone().filter(|_| self.has_objects && keys.key_is_new),
        }
    }
}

/// The certificates in a stored object, which is JSON or protobuf, and may be compressed.
fn certificates_in(object: &[u8]) -> Vec<Fingerprint> {
    const BEGIN: &str = "-----BEGIN CERTIFICATE-----";
    const END: &str = "-----END CERTIFICATE-----";
    let object = decompress(object).unwrap_or_default();
    let text = String::from_utf8_lossy(&object).replace("\\r", "").replace("\\n", "\n");
    let bodies = text.split(BEGIN).skip(1).filter_map(|rest| rest.split_once(END));
    let blocks = bodies.map(|(body, _)| format!("{BEGIN}{body}{END}\n"));
    let mut all: Vec<_> = blocks.flat_map(|pem| of_certificates(pem.as_bytes())).collect();
    all.dedup();
    all
}

/// The keys that a Kubernetes API server has started with.
#[derive(Debug, Clone, Default)]
pub struct KeysInUse {
    /// The CAs that it publishes to pods.
    pub root: Vec<Fingerprint>,
    /// The CAs that it trusts for clients.
    pub clients: Vec<Fingerprint>,
    /// The service account key, if it is the one in the data directory.
    pub own_key: Option<Fingerprint>,
    /// That key was generated at this start.
    pub key_is_new: bool,
    /// The operator has replaced its CA, so data from before that names a retired one.
    pub is_rotated: bool,
}

/// The keys that Kubernetes data was made with, and that its server does not have.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Missing {
    /// The CAs that the data named; any one of them would do.
    pub authorities: Vec<Fingerprint>,
    /// The service account key that was generated for want of the original, which no object names.
    pub substitute_key: Option<Fingerprint>,
}

impl Missing {
    pub fn is_empty(&self) -> bool {
        *self == Missing::default()
    }

    /// Adds what a later start has found. The earlier finding stays, because that start has
    /// published its own CA in the data since.
    pub fn add(&mut self, later: &Missing) {
        if self.authorities.is_empty() {
            self.authorities.clone_from(&later.authorities);
        }
        if later.substitute_key.is_some() {
            self.substitute_key.clone_from(&later.substitute_key);
        }
    }

    /// Removes what a server with these keys has again.
    pub fn remove_found(&mut self, keys: &KeysInUse) {
        if keys.root.is_empty() || overlap(&self.authorities, &keys.root) {
            self.authorities.clear();
        }
        self.substitute_key.take_if(|substitute| keys.own_key.as_ref() != Some(substitute));
    }

    /// Whether `own` has a missing key that `cluster` lacks.
    pub(super) fn is_restored_by(&self, own: &Fingerprints, cluster: &Fingerprints) -> bool {
        let has_authority = |keys: &Fingerprints| overlap(&self.authorities, &keys.authorities);
        let has_substitute =
            |keys: &Fingerprints| self.substitute_key.as_ref() == Some(&keys.service_account_key);
        (has_authority(own) && !has_authority(cluster))
            || (has_substitute(cluster)
                && !has_substitute(own)
                && own.authorities == cluster.authorities)
    }

    /// What is missing and what follows from that, as a sentence without its full stop.
    pub fn describe(&self) -> String {
        let authority = (!self.authorities.is_empty()).then(|| {
            format!(
                "its certificate authority (SHA-256 {}), so its kubeconfigs and kubelets cannot \
                 connect",
                self.authorities.join(" or ")
            )
        });
        let key = "its service account key, so its tokens are refused";
        let key = self.substitute_key.as_ref().map(|_| key.to_owned());
        let parts: Vec<String> = authority.into_iter().chain(key).collect();
        format!("the Kubernetes data is served without {}", parts.join(", and without "))
    }
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::super::Shared;
    use super::*;

    #[test]
    fn a_key_that_any_client_may_write_does_not_change_the_authority() {
        let [own, other] = [(); 2].map(|()| Shared::make(OffsetDateTime::now_utc()).unwrap());
        let mut stored = StoredTrust::default();
        for (prefix, name, keys) in
            [("/x", ROOT, &other), ("/registry", CLIENTS, &own), ("/y", ROOT, &other)]
        {
            stored.observe(format!("{prefix}{name}").as_bytes(), keys.authority().as_bytes());
        }
        assert_eq!(stored.authorities(), own.fingerprints().authorities);
    }

    #[test]
    fn the_authority_is_found_in_json_and_protobuf_and_not_in_encrypted_objects() {
        let shared = Shared::make(OffsetDateTime::now_utc()).unwrap();
        let pem = shared.authority();
        let own = shared.fingerprints().authorities;
        let json = serde_json::json!({"data": {"ca.crt": pem}}).to_string().into_bytes();
        let protobuf = [b"k8s\0\x0a\x06ca.crt\x12\xff\x04", pem.as_bytes(), b"\x1a\0"].concat();
        let encrypted = b"k8s:enc:aescbc:v1:key:\xfe\x01".to_vec();
        let compressed = mainstay_test_support::compression::compressed(&protobuf);
        for (value, expected) in
            [(json, &own[..]), (protobuf, &own[..]), (compressed, &own[..]), (encrypted, &[][..])]
        {
            for key in [ROOT, CLIENTS] {
                let mut stored = StoredTrust::default();
                stored.observe(format!("/other-prefix{key}").as_bytes(), &value);
                assert_eq!(stored.authorities(), expected);
                let mut keys = KeysInUse { root: vec!["new".to_owned()], ..KeysInUse::default() };
                assert_eq!(stored.missing_from(&keys).authorities, expected);
                keys.root.extend(own.clone());
                assert!(stored.missing_from(&keys).is_empty());
            }
        }
    }
}
