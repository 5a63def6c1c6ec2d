//! Identifies certificates and keys by SHA-256, so that they can be compared, recorded and shown
//! without their secrets.

use aws_lc_rs::digest::{SHA256, digest};
use rcgen::{KeyPair, PublicKeyData as _};
use serde::{Deserialize, Serialize};

use super::{Shared, bundle};

/// A digest as `openssl x509 -fingerprint -sha256` prints it.
pub type Fingerprint = String;

fn fingerprint(bytes: &[u8]) -> Fingerprint {
    let digest = digest(&SHA256, bytes);
    let pairs: Vec<String> = digest.as_ref().iter().map(|byte| format!("{byte:02X}")).collect();
    pairs.join(":")
}

/// The fingerprint of each certificate in `pem`.
pub fn of_certificates(pem: &[u8]) -> Vec<Fingerprint> {
    bundle::certificates(pem).iter().map(|der| fingerprint(der)).collect()
}

/// Whether the lists have a fingerprint in common.
pub fn overlap(one: &[Fingerprint], other: &[Fingerprint]) -> bool {
    one.iter().any(|fingerprint| other.contains(fingerprint))
}

/// What identifies a [`Shared`]. Two that differ only in the layout of their PEM text are equal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Fingerprints {
    /// The trusted CAs. The first one signs.
    pub authorities: Vec<Fingerprint>,
    /// Of the public key.
    pub service_account_key: Fingerprint,
    /// The steps of all rotations so far, three for each.
    pub steps: u64,
}

impl Shared {
    #[doc(hidden)]
    pub fn fingerprints(&self) -> Fingerprints {
        let key = &self.service_account_key;
        let public = KeyPair::from_pem(key).map(|key| key.subject_public_key_info());
        Fingerprints {
            authorities: of_certificates(self.authority.as_bytes()),
            service_account_key: fingerprint(public.as_deref().unwrap_or(key.as_bytes())),
            steps: self.rotation.steps,
        }
    }
}

impl Fingerprints {
    /// Whether the certificates and tokens that a server with the keys `other` issues are accepted.
    pub fn accepts(&self, other: &Fingerprints) -> bool {
        self.service_account_key == other.service_account_key
            && other.authorities.first().is_some_and(|signer| self.authorities.contains(signer))
    }

    /// Whether this has the same service account key as `other`, and more steps.
    pub(super) fn is_ahead_of(&self, other: &Fingerprints) -> bool {
        self.service_account_key == other.service_account_key && self.steps > other.steps
    }

    /// Whether rotations lead from `earlier` to this, and not from a different rotation that was
    /// started at the same time.
    pub(super) fn continues(&self, earlier: &Fingerprints) -> bool {
        let newest = match earlier.has_only_started() {
            true => earlier.authorities.last(),
            false => earlier.authorities.first(),
        };
        let has_newest = newest.is_some_and(|newest| self.authorities.contains(newest));
        // A whole rotation leaves nothing to compare.
        let is_whole = earlier.steps.is_multiple_of(3) && self.steps >= earlier.steps + 3;
        self.is_ahead_of(earlier) && (has_newest || is_whole)
    }

    /// Whether a rotation has made a new CA, which signs nothing yet.
    pub(super) fn has_only_started(&self) -> bool {
        self.steps % 3 == 1
    }
}
