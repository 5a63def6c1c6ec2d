//! Replaces the cluster CA in three steps, between which every client and server can catch up.
//!
//! `ca.crt` is a bundle whose first certificate signs and whose certificates are all trusted.
//!
//! Most pods read the CA only when they start. So the old CA signs the new one as its last act, and servers
//! present that certificate: it lets such a pod verify them, and gives the old key no trust.

use rcgen::{Issuer, KeyPair};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::{Shared, bundle, certificate};

/// The rotations that a running pod outlasts. Each adds half a kilobyte to a handshake.
const CROSS_SIGNED_MAX: usize = 3;

/// One step of a rotation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// Generate a new CA and trust it.
    Start,
    /// Sign with the new CA.
    Switch,
    /// Stop trusting the old CA.
    Finish,
}

/// The progress of rotations, which is replicated with the CA.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rotation {
    /// The number of steps taken so far. Members adopt the state with the higher number.
    pub(super) steps: u64,
    /// The new CA's key, between the first two steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    next_key: Option<String>,
    /// The CA that signs and those before it, each signed by its predecessor. The newest is the first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) cross_signed: Vec<String>,
}

impl Rotation {
    pub(super) fn is_initial(&self) -> bool {
        self.steps == 0
    }
}

impl Step {
    /// The step that follows this many.
    pub fn after(steps: u64) -> Step {
        [Step::Start, Step::Switch, Step::Finish][(steps % 3) as usize]
    }

    pub fn name(self) -> &'static str {
        match self {
            Step::Start => "start",
            Step::Switch => "switch",
            Step::Finish => "finish",
        }
    }
}

impl Shared {
    /// The only step that can be taken in this state.
    pub fn next_step(&self) -> Step {
        Step::after(self.rotation.steps)
    }

    /// The commands that take the next step of each rotation that is in progress.
    pub fn next_commands(&self) -> Vec<String> {
        let next = [("ca", self.next_step()), ("service-account-key", self.next_key_step())];
        let begun = next.into_iter().filter(|(_, step)| *step != Step::Start);
        begun
            .map(|(command, step)| format!("mainstayctl {command} rotate {}", step.name()))
            .collect()
    }

    /// The state after `step`.
    pub fn rotate(&self, step: Step, now: OffsetDateTime) -> Result<Shared, String> {
        if step != self.next_step() {
            return Err(format!("the next step is `{}`", self.next_step().name()));
        }
        let mut all = bundle::certificates(self.authority.as_bytes());
        let mut next = self.clone();
        next.rotation.steps += 1;
        match step {
            Step::Start => {
                let key = super::new_key().map_err(|error| error.to_string())?;
                let name = format!("mainstay-ca@{}", now.unix_timestamp());
                let authority = certificate::named_authority(&name, &key, now);
                all.push(authority.map_err(|error| error.to_string())?.der().to_vec());
                next.rotation.next_key = Some(key.serialize_pem());
            }
            Step::Switch if all.len() < 2 => return Err("ca.crt lacks the new CA".to_owned()),
            Step::Switch => {
                all.rotate_right(1);
                next.authority_key =
                    next.rotation.next_key.take().ok_or("the new key is missing")?;
                let signed = self.cross_sign(&all[0], &next.authority_key, now);
                next.rotation.cross_signed.insert(0, signed.map_err(|error| error.to_string())?);
                next.rotation.cross_signed.truncate(CROSS_SIGNED_MAX);
            }
            Step::Finish => all.truncate(1),
        }
        next.authority = all.iter().map(|der| bundle::to_pem(der)).collect();
        Ok(next)
    }

    /// Signs the CA with the certificate `der` and this `key`.
    fn cross_sign(
        &self,
        der: &[u8],
        key: &str,
        now: OffsetDateTime,
    ) -> Result<String, rcgen::Error> {
        let name = mainstay_net::tls::common_name(&der.into()).unwrap_or_default();
        let issuer =
            Issuer::from_ca_cert_pem(&self.authority, KeyPair::from_pem(&self.authority_key)?)?;
        Ok(certificate::cross_signed(&name, &KeyPair::from_pem(key)?, &issuer, now)?.pem())
    }
}

#[cfg(test)]
mod tests {
    use super::super::signing::Signer;
    use super::*;

    #[test]
    fn consecutive_states_trust_each_other_and_the_last_drops_the_old_ca() {
        let now = OffsetDateTime::now_utc();
        let mut states = vec![Shared::make(now).unwrap()];
        for step in [Step::Start, Step::Switch, Step::Finish] {
            let last = states.last().unwrap();
            let wrong = if step == Step::Finish { Step::Start } else { Step::Finish };
            assert_eq!(
                last.rotate(wrong, now).err(),
                Some(format!("the next step is `{}`", step.name()))
            );
            let next = Shared::decode(&last.rotate(step, now).unwrap().encode()).unwrap();
            assert!(
                next.fingerprints().is_ahead_of(&last.fingerprints())
                    && !last.fingerprints().is_ahead_of(&next.fingerprints())
            );
            states.push(next);
        }
        let trusts = |server: &Shared, issuer: &Shared| {
            let signer = Signer::new(&issuer.authority, &issuer.authority_key).unwrap();
            let (leaf, _) = signer.issue_client("a", &[], time::Duration::DAY, now).unwrap();
            bundle::is_issued_by(leaf.as_bytes(), server.authority.as_bytes())
        };
        for pair in states.windows(2) {
            assert!(trusts(&pair[0], &pair[1]) && trusts(&pair[1], &pair[0]));
        }
        assert!(!trusts(&states[3], &states[0]));
        assert_eq!(states[3].next_step(), Step::Start);
        assert!(
            !states[3].fingerprints().is_ahead_of(&Shared::make(now).unwrap().fingerprints()),
            "another cluster"
        );
    }
}
