//! An index from each secret to the claims whose persistent volumes need it on a node. One
//! StorageClass gives thousands of volumes the same secret, so a lookup must not read the volumes.

use std::collections::HashMap;

use mainstay_kube_base::derived::Share;
use mainstay_kube_base::informer::Event;
use mainstay_kube_base::pod_references::{NamespacedName, claim_of_volume, node_secrets_of_volume};
use mainstay_kube_base::storage::informers::Informers;
use mainstay_machinery::object::{self, Object};
use mainstay_request::{ReadGuard, SharedLock, WriteGuard};
use mainstay_runtime::cache::Holding;
use mainstay_runtime::signal::Shutdown;

use crate::authz::Authorization;

pub const PLURAL: &str = "persistentvolumes";

/// The slot of a name in one of the tables.
const ENTRY_BYTES: usize = 200;

/// Claim names by namespace, each with the number of volumes that are bound to it.
type Claims = HashMap<String, HashMap<String, usize>>;

/// The index of all cores. It holds only the bound volumes that have such secrets.
#[derive(Default)]
pub struct VolumeSecrets(SharedLock<Index>);

#[derive(Default)]
struct Index {
    /// The claim and the secrets of each volume.
    volumes: HashMap<String, (NamespacedName, Vec<NamespacedName>, Holding)>,
    claims: HashMap<NamespacedName, Claims>,
}

impl VolumeSecrets {
    fn read(&self) -> ReadGuard<'_, Index> {
        self.0.read()
    }

    fn write(&self) -> WriteGuard<'_, Index> {
        self.0.write()
    }

    /// The namespaces of the claims that need a secret.
    pub(super) fn namespaces(&self, secret: &NamespacedName) -> Vec<String> {
        self.read().claims.get(secret).into_iter().flat_map(HashMap::keys).cloned().collect()
    }

    pub(super) fn is_needed_by(
        &self,
        secret: &NamespacedName,
        namespace: &str,
        claim: &str,
    ) -> bool {
        let index = self.read();
        let claims = index.claims.get(secret).and_then(|claims| claims.get(namespace));
        claims.is_some_and(|claims| claims.contains_key(claim))
    }
}

impl Index {
    fn put(&mut self, volume: &Object) {
        self.remove(object::name(volume));
        let secrets = node_secrets_of_volume(volume);
        let Some(claim) = claim_of_volume(volume).filter(|_| !secrets.is_empty()) else { return };
        for secret in &secrets {
            let claims = self.claims.entry(secret.clone()).or_default();
            *claims.entry(claim.0.clone()).or_default().entry(claim.1.clone()).or_default() += 1;
        }
        // Volumes share the tables, so each counts as if it were alone in them.
        let bytes = |name: &NamespacedName| ENTRY_BYTES + name.0.len() + name.1.len();
        let of_secrets = secrets.iter().map(|secret| 2 * bytes(secret) + bytes(&claim));
        let memory =
            Holding::new(Share::Volumes.owner(), bytes(&claim) + of_secrets.sum::<usize>());
        self.volumes.insert(object::name(volume).to_owned(), (claim, secrets, memory));
    }

    fn remove(&mut self, volume: &str) {
        const INDEXED: &str = "put() indexed the volume's claim under each of its secrets";
        let Some(((namespace, claim), secrets, _memory)) = self.volumes.remove(volume) else {
            return;
        };
        for secret in secrets {
            let namespaces = self.claims.get_mut(&secret).expect(INDEXED);
            let claims = namespaces.get_mut(&namespace).expect(INDEXED);
            let count = claims.get_mut(&claim).expect(INDEXED);
            *count -= 1;
            if *count == 0 {
                claims.remove(&claim);
            }
            if claims.is_empty() {
                namespaces.remove(&namespace);
            }
            if namespaces.is_empty() {
                self.claims.remove(&secret);
            }
        }
    }
}

/// Keeps the index current until shutdown.
pub async fn run(authorization: &Authorization, informers: &Informers, shutdown: &Shutdown) {
    authorization
        .lister
        .inform(informers, shutdown, "", &[PLURAL], |_, event| {
            let mut index = authorization.authorizers.volume_secrets.write();
            match event {
                Event::Found(volume) | Event::Set(volume) => index.put(volume),
                Event::Removed(volume) | Event::LeftOut(volume) => {
                    index.remove(object::name(volume))
                }
                Event::Shortage(_) => {}
                Event::Only(names) => {
                    let is_gone =
                        |name: &&String| !names.contains(&(String::new(), (*name).clone()));
                    let gone: Vec<String> = index.volumes.keys().filter(is_gone).cloned().collect();
                    gone.iter().for_each(|name| index.remove(name));
                }
            }
        })
        .await;
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn a_claim_needs_a_secret_while_any_of_its_volumes_does() {
        let secrets = VolumeSecrets::default();
        let reference = json!({"namespace": "storage", "name": "s"});
        for name in ["a", "b"] {
            secrets.write().put(&into_object(json!({"metadata": {"name": name}, "spec": {
                "claimRef": {"namespace": "n", "name": "c"},
                "csi": {"nodeStageSecretRef": reference, "nodeExpandSecretRef": reference},
            }})));
        }
        let secret = ("storage".to_owned(), "s".to_owned());
        secrets.write().remove("a");
        assert_eq!(secrets.namespaces(&secret), ["n"]);
        assert!(secrets.is_needed_by(&secret, "n", "c"));
        assert!(!secrets.is_needed_by(&secret, "n", "d"));
        secrets.write().remove("b");
        assert!(secrets.read().claims.is_empty());
    }
}
