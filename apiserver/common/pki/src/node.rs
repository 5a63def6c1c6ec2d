//! What a node has to know of the cluster's keys, which is all public, and the requests that it makes.

use rcgen::{CertificateParams, DistinguishedName, DnType};
use serde::{Deserialize, Serialize};

use super::Shared;
use super::fingerprints::Fingerprint;
use super::rotation::Step;

/// Where the Kubernetes API serves the [`Trust`].
pub const TRUST_PATH: &str = "/mainstay/trust";

/// The group of all nodes, and the beginning of a node's user name.
pub const GROUP: &str = "system:nodes";
pub const USER_PREFIX: &str = "system:node:";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Trust {
    /// The trusted CAs, in PEM. The first one signs.
    pub authorities: String,
    /// The service account key that signs, and during a rotation the one that does not.
    pub token_key: Fingerprint,
    pub other_token_key: Option<Fingerprint>,
    /// See [`Shared::steps`].
    pub steps: [u64; 2],
}

impl Trust {
    pub fn is_rotating(&self) -> bool {
        self.steps.iter().any(|steps| Step::after(*steps) != Step::Start)
    }

    /// The service account key that has signed before, while its tokens are still accepted.
    pub fn retiring_token_key(&self) -> Option<&Fingerprint> {
        self.other_token_key.as_ref().filter(|_| Step::after(self.steps[1]) == Step::Finish)
    }
}

impl Shared {
    /// The steps of all rotations so far: those of the CA, and those of the service account key.
    pub fn steps(&self) -> [u64; 2] {
        [self.rotation.steps, self.key_rotation.steps]
    }

    pub fn node_trust(&self) -> Trust {
        let keys = self.fingerprints();
        Trust {
            authorities: self.authority.clone(),
            token_key: keys.service_account_key,
            other_token_key: keys.other_key,
            steps: self.steps(),
        }
    }
}

/// A new key, and the request for its client certificate as this node. Both are PEM.
pub fn client_request(node: &str) -> Result<(String, String), rcgen::Error> {
    let key = super::new_key()?;
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::OrganizationName, GROUP);
    parameters.distinguished_name.push(DnType::CommonName, format!("{USER_PREFIX}{node}"));
    Ok((key.serialize_pem(), parameters.serialize_request(&key)?.pem()?))
}
