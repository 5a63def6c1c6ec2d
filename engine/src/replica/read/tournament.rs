//! Merges sorted sequences of keys, with one comparison per doubling of their number.
//!
//! This is a tree of losers with offset-value coding. A key is represented by its first word that
//! differs from the key that it lost to, so most comparisons are of two numbers, however long the
//! keys' common prefix is.

const WORD_BYTES: usize = size_of::<u64>();

/// The keys stay with the caller, whose `key_of` returns the next key of a sequence, or `None` at its
/// end.
#[derive(Debug)]
pub(super) struct Tournament {
    /// Node 0 has the winner. The others are a complete binary tree of the losers of matches, whose
    /// leaves, the sequences, are not stored.
    nodes: Vec<Entry>,
}

/// A code above the number of a sequence. Codes that refer to the same smaller key are ordered as
/// their keys are, unless they are equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Entry(u128);

impl Entry {
    const SEQUENCE_BITS: u32 = 32;
    const END: u128 = u128::MAX >> Self::SEQUENCE_BITS;

    /// `key` must not be less than `base`. The later it differs, the smaller it is.
    fn new(sequence: usize, key: Option<&[u8]>, base: &[u8]) -> Entry {
        let code = key.map_or(Self::END, |key| {
            let mut words = (0..key.len().div_ceil(WORD_BYTES)).map(|at| (at, word(key, at)));
            let differing = words.find(|&(at, own)| own != word(base, at));
            differing
                .map_or(0, |(at, own)| u128::from(u32::MAX - 1 - at as u32) << 64 | u128::from(own))
        });
        Entry(code << Self::SEQUENCE_BITS | sequence as u128)
    }

    /// An entry that ties with all others of its kind.
    fn uncoded(sequence: usize, key: Option<&[u8]>) -> Entry {
        Entry::new(sequence, key.map(|_| &[][..]), &[])
    }

    fn code(self) -> u128 {
        self.0 >> Self::SEQUENCE_BITS
    }

    fn sequence(self) -> usize {
        self.0 as u32 as usize
    }
}

/// A word of a key that is padded with zeros.
#[inline]
fn word(key: &[u8], at: usize) -> u64 {
    let rest = key.get(at * WORD_BYTES..).unwrap_or_default();
    let padding_bits = || 8 * (WORD_BYTES - rest.len()) as u32;
    match (rest.first_chunk(), key.last_chunk()) {
        (Some(whole), _) => u64::from_be_bytes(*whole),
        (None, Some(last)) => u64::from_be_bytes(*last).unbounded_shl(padding_bits()),
        (None, None) => {
            let bytes = rest.iter().fold(0, |word, &byte| word << 8 | u64::from(byte));
            bytes.unbounded_shl(padding_bits())
        }
    }
}

/// The winner, and the loser with a code that refers to the winner.
#[inline]
fn play<'a>(one: Entry, other: Entry, key_of: impl Fn(usize) -> Option<&'a [u8]>) -> [Entry; 2] {
    if one.code() == other.code()
        && let (Some(own), Some(theirs)) = (key_of(one.sequence()), key_of(other.sequence()))
    {
        return if own <= theirs {
            [one, Entry::new(other.sequence(), Some(theirs), own)]
        } else {
            [other, Entry::new(one.sequence(), Some(own), theirs)]
        };
    }
    // The loser differs from the winner where it differs from their base.
    [one.min(other), one.max(other)]
}

impl Tournament {
    pub(super) fn new<'a>(
        sequences: usize,
        key_of: impl Fn(usize) -> Option<&'a [u8]> + Copy,
    ) -> Tournament {
        assert!(sequences > 0);
        let mut tournament = Tournament { nodes: vec![Entry(0); sequences] };
        tournament.nodes[0] = tournament.play_below(1, key_of);
        tournament
    }

    /// Fills the subtree of `node`, and returns its winner.
    fn play_below<'a>(
        &mut self,
        node: usize,
        key_of: impl Fn(usize) -> Option<&'a [u8]> + Copy,
    ) -> Entry {
        if let Some(sequence) = node.checked_sub(self.nodes.len()) {
            return Entry::uncoded(sequence, key_of(sequence));
        }
        let left = self.play_below(2 * node, key_of);
        let right = self.play_below(2 * node + 1, key_of);
        let [winner, loser] = play(left, right, key_of);
        self.nodes[node] = loser;
        winner
    }

    /// The sequence with the smallest key; one that has ended only if all have.
    pub(super) fn winner(&self) -> usize {
        self.nodes[0].sequence()
    }

    /// Takes note that the winner's key, `taken`, has left its sequence.
    pub(super) fn replay<'a>(
        &mut self,
        taken: &[u8],
        key_of: impl Fn(usize) -> Option<&'a [u8]> + Copy,
    ) {
        let sequence = self.winner();
        let mut node = (self.nodes.len() + sequence) / 2;
        if node == 0 {
            return;
        }
        let mut winner = Entry::new(sequence, key_of(sequence), taken);
        while node > 0 {
            [winner, self.nodes[node]] = play(winner, self.nodes[node], key_of);
            node /= 2;
        }
        self.nodes[0] = winner;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::VecDeque;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    /// Returns the merged keys, and how often a key was read.
    fn merge(mut sequences: Vec<VecDeque<Vec<u8>>>) -> (Vec<Vec<u8>>, usize) {
        fn first<'a>(sequence: &'a VecDeque<Vec<u8>>, reads: &Cell<usize>) -> Option<&'a [u8]> {
            reads.set(reads.get() + 1);
            sequence.front().map(Vec::as_slice)
        }
        let mut merged = Vec::new();
        let reads = Cell::new(0);
        let mut tournament = Tournament::new(sequences.len(), |at| first(&sequences[at], &reads));
        while let Some(key) = sequences[tournament.winner()].pop_front() {
            tournament.replay(&key, |at| first(&sequences[at], &reads));
            merged.push(key);
        }
        (merged, reads.get())
    }

    #[test]
    fn a_long_common_prefix_adds_no_comparisons_of_keys() {
        let mut sequences = vec![VecDeque::new(); 64];
        for number in 0..10_000 {
            let key = format!("/registry/pods/kube-system/node-exporter-{number:05}").into_bytes();
            sequences[crate::placement::hash(&key) as usize % 64].push_back(key);
        }
        let (merged, reads) = merge(sequences);
        assert!(merged.len() == 10_000 && merged.is_sorted());
        assert!(reads < 11_000, "{reads}");
    }

    proptest! {
        #[test]
        fn the_keys_come_in_order(
            sequences in prop_oneof![1..5_usize, 1..=64_usize],
            keys in vec(
                (0..20_usize, vec(prop_oneof![Just(0), Just(1), Just(255)], 0..12), 0..64_usize),
                0..300,
            ),
            filler in prop_oneof![Just(0_u8), Just(1), Just(255)],
        ) {
            let keys = keys.into_iter().map(|(length, tail, sequence)| {
                ([vec![filler; length], tail].concat(), sequence % sequences)
            });
            let mut keys: Vec<(Vec<u8>, usize)> = keys.collect();
            keys.sort();
            let mut sequences = vec![VecDeque::new(); sequences];
            keys.iter().for_each(|(key, sequence)| sequences[*sequence].push_back(key.clone()));
            let expected: Vec<Vec<u8>> = keys.into_iter().map(|(key, _)| key).collect();
            prop_assert_eq!(merge(sequences).0, expected);
        }
    }
}
