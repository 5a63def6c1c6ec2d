//! Objects as the server last returned them, for updates to send back.

use super::request::{Target, hash};
use crate::limits;
use std::collections::BTreeMap;

/// A cache of bounded size. An update reads an object that is missing here from the server.
#[derive(Debug, Default)]
pub struct StoredObjects {
    /// Keys are hashes, so the first is a random object to evict.
    objects: BTreeMap<u64, Vec<u8>>,
    bytes: usize,
}

fn key(target: &Target) -> u64 {
    hash((target.key(), &target.group, &target.version))
}

impl StoredObjects {
    /// Removes and returns an object; empty if it is not here.
    pub(super) fn take(&mut self, target: &Target) -> Vec<u8> {
        let object = self.objects.remove(&key(target)).unwrap_or_default();
        self.bytes -= object.capacity();
        object
    }

    pub(super) fn insert(&mut self, target: &Target, object: Vec<u8>) {
        self.take(target);
        self.bytes += object.capacity();
        self.objects.insert(key(target), object);
        while self.bytes > limits::REPLAY_STORED_BYTES_MAX
            && let Some((_, evicted)) = self.objects.pop_first()
        {
            self.bytes -= evicted.capacity();
        }
    }
}
