//! Which core owns a key.

use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64;

use crate::limits::SERIAL_CORE_FROM;

/// The hash that selects a key's shard, and that the shard's index reuses.
pub fn hash(key: &[u8]) -> u64 {
    xxh3_64(key)
}

/// The owner of a key with this [`hash`] among `shards`.
///
/// The whole key is hashed, so one hot prefix (a million node Leases) spreads over all cores.
/// Nothing on disk depends on it: the number of shards may differ at every start.
pub fn shard_of(hash: u64, shards: usize) -> usize {
    assert!(shards > 0);
    // The high half of a wide product: no division, no bias to speak of.
    ((u128::from(hash) * shards as u128) >> 64) as usize
}

/// The positions of the bits that are set, ascending.
pub(crate) fn cores_in(mut bits: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let core = (bits != 0).then(|| bits.trailing_zeros() as usize);
        bits &= bits.wrapping_sub(1);
        core
    })
}

/// The cores of a store that own keys. Shards are numbered from 0, in the order of their owners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Placement {
    first_owner: usize,
    cores: usize,
}

impl Placement {
    /// For a store of `cores` cores. If they are enough, core 0 is the serial core: it orders and
    /// logs all writes, and owns no keys.
    pub(crate) fn of(cores: usize) -> Placement {
        Placement { first_owner: usize::from(cores >= SERIAL_CORE_FROM), cores }
    }

    /// Every core owns keys.
    pub(crate) fn on_all(cores: usize) -> Placement {
        Placement { first_owner: 0, cores }
    }

    pub(crate) fn cores(self) -> usize {
        self.cores
    }

    pub(crate) fn owners(self) -> Range<usize> {
        self.first_owner..self.cores
    }

    /// A bit for each of the [`owners`](Placement::owners).
    pub(crate) fn owner_bits(self) -> u64 {
        u64::MAX >> (u64::BITS as usize - self.shards()) << self.first_owner
    }

    pub(crate) fn shards(self) -> usize {
        self.cores - self.first_owner
    }

    pub(crate) fn owner_of_shard(self, shard: usize) -> usize {
        self.first_owner + shard
    }

    /// `None` for the serial core.
    pub(crate) fn shard_of_core(self, core: usize) -> Option<usize> {
        core.checked_sub(self.first_owner)
    }

    pub(crate) fn owner_of_hash(self, hash: u64) -> usize {
        self.owner_of_shard(shard_of(hash, self.shards()))
    }

    pub(crate) fn owner_of(self, key: &[u8]) -> usize {
        self.owner_of_hash(hash(key))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn core_0_owns_no_keys_from_four_cores_up() {
        for (cores, expected) in [(1, 0..1), (2, 0..2), (3, 0..3), (4, 1..4), (64, 1..64)] {
            let placement = Placement::of(cores);
            let owner = |key: u32| placement.owner_of(&key.to_le_bytes());
            let owners: BTreeSet<usize> = (0..10_000).map(owner).collect();
            assert!(owners.into_iter().eq(expected.clone()), "{cores} cores");
            assert!(cores_in(placement.owner_bits()).eq(expected.clone()));
            assert_eq!(placement.owners(), expected);
        }
    }

    #[test]
    fn similar_keys_spread_evenly() {
        for shards in 1..=7 {
            let mut counts = vec![0usize; shards];
            for node in 0..10_000 {
                let key = format!("/registry/leases/kube-node-lease/node-{node}");
                counts[shard_of(hash(key.as_bytes()), shards)] += 1;
            }
            let fair = 10_000 / shards;
            assert!(counts.iter().all(|&count| count > fair * 8 / 10), "{counts:?}");
        }
    }
}
