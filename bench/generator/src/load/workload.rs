//! Workloads: each builds the next request and interprets its response.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use bytes::{Bytes, BytesMut};

use super::etcd_client::add_put;
use super::grpc::{Method, frame};
use super::random::Random;
use super::template::{self, GRPC_PREFIX_BYTES, KeyShape, Template, UpdateTemplates};
use super::wire::{self, WireError};

/// The result of a successful request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The operation is complete.
    Done,
    /// Another client wrote the key first. The revision has been updated; retry.
    Conflict,
}

/// A client's behaviour. A client has one request in flight.
pub trait Workload {
    /// Makes the next request.
    fn next(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes);

    /// Makes the request again after [`Outcome::Conflict`].
    fn again(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes) {
        self.next(random, buffer)
    }

    /// Interprets the response.
    ///
    /// # Errors
    /// The response is not a valid message.
    fn finish(&mut self, response: &[u8]) -> Result<Outcome, WireError>;
}

/// The last known modification revision of each key, shared by all clients of a run (0: absent).
pub type Revisions = Arc<[AtomicI64]>;

/// Revisions of `key_space` keys, none known.
#[must_use]
#[cfg(test)]
pub(crate) fn no_revisions(key_space: u64) -> Revisions {
    (0..key_space).map(|_| AtomicI64::new(0)).collect()
}

/// Puts of random keys.
pub struct Puts {
    template: Arc<Template>,
    key_space: u64,
}

impl Puts {
    /// Puts `template` to random keys out of `key_space`.
    #[must_use]
    pub(crate) fn new(template: Arc<Template>, key_space: u64) -> Self {
        Self { template, key_space }
    }
}

impl Workload for Puts {
    fn next(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes) {
        let index = random.below(self.key_space);
        (Method::Put, self.template.render(index, random.bits(), 0, buffer))
    }

    fn finish(&mut self, response: &[u8]) -> Result<Outcome, WireError> {
        wire::write_response(response).map(|_| Outcome::Done)
    }
}

/// Reads: of one random key, or of a whole prefix (the template has no key to patch then).
pub struct Ranges {
    method: Method,
    template: Arc<Template>,
    key_space: u64,
}

impl Ranges {
    /// Sends `template` for random keys out of `key_space`.
    #[must_use]
    pub(crate) fn new(template: Arc<Template>, key_space: u64) -> Self {
        Self { method: Method::Range, template, key_space }
    }

    /// Sends the list `template` as a RangeStream.
    pub(super) fn streamed(template: Arc<Template>) -> Self {
        Self { method: Method::RangeStream, template, key_space: 1 }
    }
}

impl Workload for Ranges {
    fn next(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes) {
        (self.method, self.template.render(random.below(self.key_space), 0, 0, buffer))
    }

    fn finish(&mut self, response: &[u8]) -> Result<Outcome, WireError> {
        wire::range_length(response).map(|_| Outcome::Done)
    }
}

/// How an optimistic update picks its key.
pub enum KeyChoice {
    /// Any key: clients may collide, as controllers do.
    Random {
        /// How many keys there are.
        key_space: u64,
    },
    /// Each client cycles through its own keys (`first`, `first + step`, …), as kubelets do.
    Own {
        /// The next key.
        next: u64,
        /// The first key.
        first: u64,
        /// The distance to the next.
        step: u64,
        /// How many keys there are.
        key_space: u64,
    },
}

impl KeyChoice {
    fn pick(&mut self, random: &mut Random) -> u64 {
        match self {
            Self::Random { key_space } => random.below(*key_space),
            Self::Own { next, first, step, key_space } => {
                let picked = *next;
                *next = if picked + *step < *key_space { picked + *step } else { *first };
                picked
            }
        }
    }
}

/// Optimistic updates as Kubernetes makes them.
pub struct Updates {
    templates: Arc<UpdateTemplates>,
    revisions: Revisions,
    choice: KeyChoice,
    current: u64,
    group: Option<Group>,
}

/// The keys that one transaction writes. Only the first one's revision is compared.
struct Group {
    put: Arc<Template>,
    keys: u64,
    /// The distance between the numbers of the keys.
    stride: u64,
}

impl Updates {
    /// Updates keys picked by `choice` and tracks their revisions in `revisions`.
    #[must_use]
    pub(crate) fn new(
        templates: Arc<UpdateTemplates>,
        revisions: Revisions,
        choice: KeyChoice,
    ) -> Self {
        Self { templates, revisions, choice, current: 0, group: None }
    }

    /// Makes each update write `keys` keys, whose numbers are `stride` apart.
    pub(super) fn in_groups(self, put: &Arc<Template>, keys: u64, stride: u64) -> Self {
        Self { group: (keys > 1).then(|| Group { put: put.clone(), keys, stride }), ..self }
    }
}

impl Workload for Updates {
    fn next(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes) {
        self.current = self.choice.pick(random);
        self.again(random, buffer)
    }

    fn again(&mut self, random: &mut Random, buffer: &mut BytesMut) -> (Method, Bytes) {
        let revision = self.revisions[self.current as usize].load(Ordering::Relaxed);
        let update = self.templates.render(self.current, random.bits(), revision, buffer);
        let Some(Group { put, keys, stride }) = &self.group else { return (Method::Txn, update) };
        let mut message = update[GRPC_PREFIX_BYTES..].to_vec();
        for position in 1..*keys {
            let put = put.render(self.current + position * stride, random.bits(), 0, buffer);
            add_put(&mut message, &put[GRPC_PREFIX_BYTES..]);
        }
        (Method::Txn, frame(&message))
    }

    fn finish(&mut self, response: &[u8]) -> Result<Outcome, WireError> {
        let parsed = wire::write_response(response)?;
        let known = &self.revisions[self.current as usize];
        if parsed.succeeded {
            known.fetch_max(parsed.revision, Ordering::Relaxed);
            return Ok(Outcome::Done);
        }
        let current = parsed.current_revision.ok_or(WireError)?;
        known.store(current, Ordering::Relaxed);
        Ok(Outcome::Conflict)
    }
}

/// A value of `length` bytes that starts with a stamp, if one fits.
#[must_use]
pub(crate) fn stamped_value(length: usize, random: &mut Random) -> Vec<u8> {
    let mut value = random.text(length);
    if let Some(front) = value.get_mut(..template::STAMP_WIDTH) {
        front.copy_from_slice(template::STAMP_PLACEHOLDER);
    }
    value
}

/// The keys of a Kubernetes cluster's node heartbeats. The lease flood writes them under its own
/// prefix.
#[must_use]
pub fn lease_shape(key_space: u64) -> KeyShape {
    KeyShape::new("/registry/leases/kube-node-lease/node-", key_space)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn owned_keys_cycle_and_are_disjoint() {
        let mut owners = std::collections::BTreeMap::new();
        for first in 0..3u64 {
            let mut choice = KeyChoice::Own { next: first, first, step: 3, key_space: 10 };
            let mut random = Random::new(1);
            for _ in 0..40 {
                let key = choice.pick(&mut random);
                assert_eq!(*owners.entry(key).or_insert(first), first);
            }
        }
        assert_eq!(owners.len(), 10, "every key is written");
    }

    #[test]
    fn an_update_learns_the_revision_from_a_conflict_and_from_success() {
        let shape = KeyShape::new("/p/", 10);
        let templates = Arc::new(UpdateTemplates::new(&shape, b"value"));
        let revisions = no_revisions(10);
        let choice = KeyChoice::Own { next: 4, first: 4, step: 10, key_space: 10 };
        let mut updates = Updates::new(templates, revisions.clone(), choice);
        let mut random = Random::new(1);
        let mut buffer = BytesMut::new();
        updates.next(&mut random, &mut buffer);

        // TxnResponse{header{revision: 9}, responses[{range{kvs[{mod_revision: 7}]}}]}
        let conflict = [0x0a, 2, 0x18, 9, 0x1a, 6, 0x0a, 4, 0x12, 2, 0x18, 7];
        assert_eq!(updates.finish(&conflict), Ok(Outcome::Conflict));
        assert_eq!(revisions[4].load(Ordering::Relaxed), 7);
        // TxnResponse{header{revision: 12}, succeeded: true}
        assert_eq!(updates.finish(&[0x0a, 2, 0x18, 12, 0x10, 1]), Ok(Outcome::Done));
        assert_eq!(revisions[4].load(Ordering::Relaxed), 12);
        // A failed compare must carry the requested range.
        assert_eq!(updates.finish(&[0x0a, 2, 0x18, 12]), Err(WireError));
    }
}
