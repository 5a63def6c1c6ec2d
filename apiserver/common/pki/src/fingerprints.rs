//! Identifies certificates and keys by SHA-256, so that they can be compared, recorded and shown
//! without their secrets.

use aws_lc_rs::digest::{SHA256, digest};
use rcgen::{KeyPair, PublicKeyData as _};
use serde::{Deserialize, Serialize};

use super::{Shared, bundle};

/// A digest as `openssl x509 -fingerprint -sha256` prints it.
pub type Fingerprint = String;

fn fingerprint(bytes: &[u8]) -> Fingerprint {
    of_digest(digest(&SHA256, bytes).as_ref())
}

/// The fingerprint with this SHA-256 digest. That of a service account key is the `kid` of its tokens.
pub fn of_digest(digest: &[u8]) -> Fingerprint {
    let pairs: Vec<String> = digest.iter().map(|byte| format!("{byte:02X}")).collect();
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

/// The fingerprint of a private key's public key.
pub(super) fn of_key(pem: &str) -> Fingerprint {
    let public = KeyPair::from_pem(pem).map(|key| key.subject_public_key_info());
    fingerprint(public.as_deref().unwrap_or(pem.as_bytes()))
}

/// What identifies a [`Shared`]. Two that differ only in the layout of their PEM text are equal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Fingerprints {
    /// The trusted CAs. The first one signs.
    pub authorities: Vec<Fingerprint>,
    /// Of the public key of the one that signs.
    pub service_account_key: Fingerprint,
    /// The steps of all rotations of the CA so far, three for each.
    pub steps: u64,
    /// The same for the service account key.
    pub key_steps: u64,
    /// The service account key that is only trusted, during a rotation.
    pub other_key: Option<Fingerprint>,
    /// The service account key before all rotations, once there has been one.
    pub(super) first_key: Option<Fingerprint>,
    /// The ones that later rotations have replaced or are replacing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) later_keys: Vec<Fingerprint>,
}

impl Shared {
    pub fn fingerprints(&self) -> Fingerprints {
        Fingerprints {
            authorities: of_certificates(self.authority.as_bytes()),
            service_account_key: of_key(&self.service_account_key),
            steps: self.rotation.steps,
            key_steps: self.key_rotation.steps,
            other_key: self.key_rotation.other_key.as_deref().map(of_key),
            first_key: self.key_rotation.first_key.clone(),
            later_keys: self.key_rotation.later_keys.clone(),
        }
    }
}

/// The state of the CA or of the service account key, which rotate alike.
#[derive(PartialEq, Eq)]
struct Stage<'a> {
    /// The first one signs.
    trusted: Vec<&'a Fingerprint>,
    steps: u64,
}

impl Stage<'_> {
    fn accepts(&self, other: &Stage<'_>) -> bool {
        other.trusted.first().is_some_and(|signer| self.trusted.contains(signer))
    }

    /// Whether a rotation has made a new key, which signs nothing yet.
    fn has_only_started(&self) -> bool {
        self.steps % 3 == 1
    }

    /// Whether this is `earlier`, or follows from it and not from a different rotation that was started
    /// at the same time.
    fn continues(&self, earlier: &Stage<'_>) -> bool {
        let newest = if earlier.has_only_started() {
            earlier.trusted.last()
        } else {
            earlier.trusted.first()
        };
        let has_newest = newest.is_some_and(|newest| self.trusted.contains(newest));
        // A whole rotation leaves nothing to compare.
        let is_whole = earlier.steps.is_multiple_of(3) && self.steps >= earlier.steps + 3;
        self == earlier || (self.steps > earlier.steps && (has_newest || is_whole))
    }
}

impl Fingerprints {
    /// The trusted service account keys. The first one signs.
    fn token_keys(&self) -> Vec<&Fingerprint> {
        [&self.service_account_key].into_iter().chain(&self.other_key).collect()
    }

    fn stages(&self) -> [Stage<'_>; 2] {
        [
            Stage { trusted: self.authorities.iter().collect(), steps: self.steps },
            Stage { trusted: self.token_keys(), steps: self.key_steps },
        ]
    }

    /// Whether `test` holds for the CAs of this and `other`, and for their service account keys.
    fn both(&self, other: &Fingerprints, test: impl Fn(&Stage<'_>, &Stage<'_>) -> bool) -> bool {
        self.stages().iter().zip(&other.stages()).all(|(own, other)| test(own, other))
    }

    /// Whether the certificates and tokens that a server with the keys `other` issues are accepted.
    pub fn accepts(&self, other: &Fingerprints) -> bool {
        self.both(other, |own, other| own.accepts(other))
    }

    /// The same for tokens alone.
    pub fn accepts_tokens_of(&self, other: &Fingerprints) -> bool {
        self.accepts(&self.with_keys_of(other))
    }

    /// The service account keys that rotations have replaced or are replacing.
    fn replaced_keys(&self) -> impl Iterator<Item = &Fingerprint> {
        self.first_key.iter().chain(&self.later_keys)
    }

    /// The keys that have been the only service account key. A new one counts once its rotation is finished:
    /// until then, keys without a record that have only that one may be the later ones.
    fn sole_keys(&self) -> impl Iterator<Item = &Fingerprint> {
        self.replaced_keys().chain(self.other_key.is_none().then_some(&self.service_account_key))
    }

    /// Whether both are of one cluster: they have had the same service account key. That need not be the
    /// first, since a copy of only the key files, or a release without rotations, loses the record.
    pub fn has_origin_of(&self, other: &Fingerprints) -> bool {
        self.sole_keys().any(|own| other.sole_keys().any(|key| key == own))
    }

    /// Whether a rotation has put another service account key in place of the one with which `other` signs.
    fn has_replaced_key_of(&self, other: &Fingerprints) -> bool {
        self.service_account_key != other.service_account_key
            && self.replaced_keys().any(|key| *key == other.service_account_key)
    }

    /// Whether this is of the same cluster as `other`, and has more steps. After a lost record the steps are
    /// counted anew, so more of them do not make up for a replaced key.
    pub fn is_ahead_of(&self, other: &Fingerprints) -> bool {
        self.has_origin_of(other)
            && !other.has_replaced_key_of(self)
            && self.both(other, |own, other| own.steps >= other.steps)
            && self.steps + self.key_steps > other.steps + other.key_steps
    }

    /// Whether rotations lead from `earlier` to this.
    pub(super) fn continues(&self, earlier: &Fingerprints) -> bool {
        self.is_ahead_of(earlier) && self.both(earlier, |own, earlier| own.continues(earlier))
    }

    /// Whether all that `cluster` lacks of this is a new key that has signed nothing, because two members
    /// have taken a step at once.
    pub(super) fn has_lost_a_race_to(&self, cluster: &Fingerprints) -> bool {
        self.has_origin_of(cluster)
            && self.both(cluster, |own, cluster| {
                cluster.continues(own) || (own.has_only_started() && cluster.accepts(own))
            })
    }

    /// This, with the service account keys of `other`.
    pub fn with_keys_of(&self, other: &Fingerprints) -> Fingerprints {
        Fingerprints { authorities: self.authorities.clone(), steps: self.steps, ..other.clone() }
    }
}
