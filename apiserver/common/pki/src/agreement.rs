//! Decides what a member does when its key files differ from the cluster's replicated keys.
//!
//! The replicated keys are the source of truth. A member's files replace them in three cases only: a
//! step of a rotation, the return of keys that are known to be missing, and an operator's request.

use serde::{Deserialize, Serialize};

use super::fingerprints::{Fingerprint, Fingerprints, overlap};
use super::missing::Missing;
use super::repair::Repair;

/// How many replaced keys are remembered. A member with older ones needs `mainstayctl ca adopt`.
const REPLACED_MAX: usize = 16;

/// What the store remembers about earlier keys. It holds no secrets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeyHistory {
    pub missing: Missing,
    /// The keys that the cluster has given up other than by a rotation, oldest first.
    replaced: Vec<Fingerprints>,
}

/// What a member does with its key files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    /// They are the cluster's.
    Keep,
    /// Apply a step of a rotation that was taken at another member.
    FollowStep,
    /// Replicate a step of a rotation that was taken here.
    PublishStep,
    /// Set them aside and take the cluster's.
    Adopt,
    /// Make them the cluster's.
    Publish,
    /// Only an operator knows which keys are right.
    Mismatch,
}

impl KeyHistory {
    pub fn decode(document: &[u8]) -> KeyHistory {
        serde_json::from_slice(document).unwrap_or_default()
    }

    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("it is text")
    }

    /// Records that `new` replaces the cluster's keys `old`.
    pub fn replace(&mut self, old: &Fingerprints, new: &Fingerprints) {
        self.replaced.retain(|keys| keys != old && keys != new);
        self.replaced.push(old.clone());
        self.replaced.drain(..self.replaced.len().saturating_sub(REPLACED_MAX));
    }

    /// Whether the cluster has given up one of these CAs on purpose.
    pub fn has_replaced(&self, authorities: &[Fingerprint]) -> bool {
        self.replaced.iter().any(|keys| overlap(&keys.authorities, authorities))
    }

    pub fn decide(
        &self,
        own: &Fingerprints,
        cluster: &Fingerprints,
        repair: Option<&Repair>,
    ) -> Action {
        match repair {
            _ if own == cluster => Action::Keep,
            Some(Repair::Adopt) => Action::Adopt,
            Some(Repair::Publish(keys)) if keys == own => Action::Publish,
            _ if self.replaced.contains(own) => Action::Adopt,
            _ if self.missing.is_restored_by(own, cluster) => Action::Publish,
            _ if cluster.continues(own) => Action::FollowStep,
            _ if own.continues(cluster) => Action::PublishStep,
            _ if cluster.is_ahead_of(own) || own.has_lost_a_race_to(cluster) => Action::Adopt,
            _ => Action::Mismatch,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One letter for each CA, the signing one first.
    fn keys(authorities: &str, key: &str, steps: u64) -> Fingerprints {
        let authorities = authorities.chars().map(String::from).collect();
        Fingerprints {
            authorities,
            service_account_key: key.to_owned(),
            steps,
            ..Default::default()
        }
    }

    #[test]
    fn only_one_of_two_simultaneous_rotations_is_followed() {
        for (own, cluster, expected) in [
            (("a", 0), ("a", 0), Action::Keep),
            (("a", 0), ("ab", 1), Action::FollowStep),
            (("a", 0), ("b", 3), Action::FollowStep),
            (("ab", 1), ("a", 0), Action::PublishStep),
            (("b", 3), ("ab", 1), Action::PublishStep),
            (("ax", 1), ("ab", 1), Action::Adopt),
            (("ax", 1), ("ba", 2), Action::Adopt),
            (("xa", 2), ("ab", 1), Action::Mismatch),
            (("xa", 2), ("ba", 2), Action::Mismatch),
            (("xy", 4), ("b", 3), Action::Mismatch),
            (("ax", 0), ("a", 0), Action::Mismatch),
        ] {
            let own = keys(own.0, "k", own.1);
            let cluster = keys(cluster.0, "k", cluster.1);
            let action = KeyHistory::default().decide(&own, &cluster, None);
            assert_eq!(action, expected, "{own:?} in {cluster:?}");
        }
    }

    #[test]
    fn the_service_account_key_follows_the_same_rules() {
        let state =
            |(authorities, steps, trusted, key_steps): (&str, u64, &str, u64)| Fingerprints {
                key_steps,
                other_key: trusted.chars().nth(1).map(String::from),
                first_key: (key_steps > 0).then(|| "k".to_owned()),
                ..keys(authorities, &trusted[..1], steps)
            };
        for (own, cluster, expected) in [
            (("a", 0, "k", 0), ("a", 0, "kl", 1), Action::FollowStep),
            (("a", 0, "k", 0), ("b", 3, "l", 3), Action::FollowStep),
            (("a", 0, "lk", 2), ("a", 0, "kl", 1), Action::PublishStep),
            (("a", 0, "kx", 1), ("a", 0, "kl", 1), Action::Adopt),
            (("a", 0, "kl", 1), ("ab", 1, "k", 0), Action::Adopt),
            (("a", 0, "xk", 2), ("a", 0, "kl", 1), Action::Mismatch),
            (("a", 0, "s", 0), ("a", 0, "l", 3), Action::Mismatch),
        ] {
            let action = KeyHistory::default().decide(&state(own), &state(cluster), None);
            assert_eq!(action, expected, "{own:?} in {cluster:?}");
        }
    }

    #[test]
    fn a_lost_record_of_rotations_is_put_back_where_the_keys_are_equal() {
        let bare = keys("a", "l", 0);
        let recorded = Fingerprints { key_steps: 3, first_key: Some("k".into()), ..bare.clone() };
        let history = KeyHistory::default();
        assert_eq!(history.decide(&bare, &recorded, None), Action::FollowStep);
        assert_eq!(history.decide(&recorded, &bare, None), Action::PublishStep);
        // The cluster may have retired the second key.
        let unfinished = Fingerprints { key_steps: 2, other_key: Some("k".into()), ..recorded };
        assert_eq!(history.decide(&unfinished, &bare, None), Action::Mismatch);
    }

    #[test]
    fn other_keys_replace_the_clusters_only_if_they_are_missing_or_on_request() {
        let new = keys("n", "n", 0);
        let old = keys("o", "o", 3);
        let stranger = keys("s", "s", 0);
        let mut history = KeyHistory::default();
        assert_eq!(history.decide(&old, &new, None), Action::Mismatch);
        let request = Repair::Publish(old.clone());
        assert_eq!(history.decide(&old, &new, Some(&request)), Action::Publish);
        assert_eq!(history.decide(&stranger, &new, Some(&request)), Action::Mismatch);
        assert_eq!(history.decide(&stranger, &new, Some(&Repair::Adopt)), Action::Adopt);

        history.missing =
            Missing { authorities: old.authorities.clone(), substitute_key: Some("n".to_owned()) };
        assert_eq!(history.decide(&stranger, &new, None), Action::Mismatch);
        assert_eq!(history.decide(&old, &new, None), Action::Publish);
        assert_eq!(history.decide(&old, &keys("o", "n", 3), None), Action::Publish);
        history.replace(&new, &old);
        let history = KeyHistory::decode(&history.encode());
        assert_eq!(history.decide(&new, &old, None), Action::Adopt);
        assert_eq!(history.decide(&keys("o", "s", 3), &old, None), Action::Mismatch);
    }
}
