//! Replaces the service account key in the same three steps as the CA. Between the first and the last,
//! tokens of both keys are valid.

use rcgen::KeyPair;
use serde::{Deserialize, Serialize};

use super::Shared;
use super::fingerprints::{Fingerprint, of_key};
use super::rotation::Step;

/// How many keys after the first are remembered. A member with an older one and no record of its own needs
/// `mainstayctl ca adopt`.
const LATER_KEYS_MAX: usize = 16;

/// The progress of these rotations, which is replicated with the key.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KeyRotation {
    pub(super) steps: u64,
    /// Of the key before all rotations, by which the later keys are recognized as one cluster's.
    pub(super) first_key: Option<Fingerprint>,
    /// Of the keys that the later rotations have replaced or are replacing, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) later_keys: Vec<Fingerprint>,
    /// The key that is trusted and does not sign: first the new one, and then the old.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) other_key: Option<String>,
}

impl KeyRotation {
    pub(super) fn is_initial(&self) -> bool {
        self.steps == 0
    }

    fn remember(&mut self, replaced: Fingerprint) {
        if self.first_key.is_none() {
            self.first_key = Some(replaced);
        } else {
            self.later_keys.push(replaced);
            self.later_keys.drain(..self.later_keys.len().saturating_sub(LATER_KEYS_MAX));
        }
    }
}

impl Shared {
    /// The only step that can be taken for the service account key.
    pub fn next_key_step(&self) -> Step {
        Step::after(self.key_rotation.steps)
    }

    /// The state after `step`.
    pub fn rotate_key(&self, step: Step) -> Result<Shared, String> {
        if step != self.next_key_step() {
            return Err(format!("the next step is `{}`", self.next_key_step().name()));
        }
        let mut next = self.clone();
        let rotation = &mut next.key_rotation;
        rotation.steps += 1;
        match step {
            Step::Start => {
                // Those who verify tokens elsewhere may know only the present algorithm.
                let key = KeyPair::from_pem(&self.service_account_key)
                    .and_then(|present| KeyPair::generate_for(present.algorithm()));
                rotation.other_key = Some(key.map_err(|error| error.to_string())?.serialize_pem());
                rotation.remember(of_key(&self.service_account_key));
            }
            Step::Switch => {
                let new = rotation.other_key.as_mut().ok_or("the new key is missing")?;
                std::mem::swap(new, &mut next.service_account_key);
            }
            Step::Finish => rotation.other_key = None,
        }
        Ok(next)
    }

    /// The public keys that verify tokens, in PEM. That of the signing key is the first.
    pub fn token_public_keys(&self) -> Result<String, rcgen::Error> {
        let keys = [&self.service_account_key].into_iter().chain(&self.key_rotation.other_key);
        keys.map(|key| Ok(KeyPair::from_pem(key)?.public_key_pem())).collect()
    }
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::*;

    #[test]
    fn consecutive_states_accept_each_others_tokens_and_survive_their_files() {
        let directory = tempfile::tempdir().unwrap();
        let mut first = Shared::make(OffsetDateTime::now_utc()).unwrap();
        first.service_account_key =
            KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).unwrap().serialize_pem();
        let mut last = first.clone();
        for (step, key_count) in [(Step::Start, 2), (Step::Switch, 2), (Step::Finish, 1)] {
            let next = last.rotate_key(step).unwrap();
            assert!(next.rotate_key(step).is_err());
            let old = last.fingerprints();
            let new = next.fingerprints();
            assert!(old.accepts(&new) && new.accepts(&old) && new.continues(&old), "{step:?}");
            assert!(
                next.fingerprints().is_ahead_of(&first.fingerprints())
                    && !last.fingerprints().is_ahead_of(&next.fingerprints())
            );
            next.write(directory.path()).unwrap();
            last = Shared::read(directory.path()).unwrap().unwrap();
            assert!(last == next && Shared::decode(&next.encode()) == Some(next));
            let published = std::fs::read_to_string(directory.path().join("pki/sa.pub")).unwrap();
            assert_eq!(published.matches("BEGIN PUBLIC KEY").count(), key_count);
        }
        assert!(!last.fingerprints().accepts(&first.fingerprints()));
        let key = KeyPair::from_pem(&last.service_account_key).unwrap();
        assert_eq!(key.algorithm(), &rcgen::PKCS_RSA_SHA256);
    }

    #[test]
    fn keys_without_their_record_are_recognized_and_never_replace_their_successors() {
        let rotated = |keys: &Shared| {
            let steps = [Step::Start, Step::Switch, Step::Finish];
            steps.iter().fold(keys.clone(), |keys, step| keys.rotate_key(*step).unwrap())
        };
        let recorded = rotated(&rotated(&Shared::make(OffsetDateTime::now_utc()).unwrap()));
        let bare = Shared { key_rotation: KeyRotation::default(), ..recorded.clone() };
        assert!(rotated(&recorded).fingerprints().continues(&bare.fingerprints()));
        assert!(
            !recorded.fingerprints().is_ahead_of(&rotated(&bare).fingerprints()),
            "it has more steps, and a retired key"
        );

        let many = (0..2 * LATER_KEYS_MAX).fold(recorded.clone(), |keys, _| rotated(&keys));
        assert_eq!(many.key_rotation.later_keys.len(), LATER_KEYS_MAX);
        assert!(many.fingerprints().is_ahead_of(&recorded.fingerprints()));
    }

    #[test]
    fn the_stored_form_stays_readable() {
        let stored = r#"{"steps":1,"first_key":"AB:CD","other_key":"pem"}"#;
        let read: KeyRotation = serde_json::from_str(stored).unwrap();
        assert_eq!(serde_json::to_string(&read).unwrap(), stored);
    }
}
