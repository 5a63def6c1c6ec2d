//! Shuffle sharding: each flow hashes to a few of many queues, so a flow that fills its queues
//! leaves most other flows with a free one.

use crate::limits::MAX_CARDS;

/// The queues of a flow: `hand` distinct indices below `queues`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hand {
    cards: [u32; MAX_CARDS],
    length: usize,
}

impl Hand {
    /// Draws without replacement. Each draw indexes the remaining cards and is then shifted past
    /// the smaller cards already drawn.
    pub(crate) fn deal(mut hash: u64, queues: u32, hand: u32) -> Hand {
        let length = (hand.min(queues) as usize).min(MAX_CARDS);
        let mut drawn = [0; MAX_CARDS];
        let mut cards = [0; MAX_CARDS];
        for index in 0..length {
            let left = u64::from(queues) - index as u64;
            let mut card = (hash % left) as u32;
            hash /= left;
            let position = drawn[..index].iter().position(|gone| {
                let is_before = card < *gone;
                card += u32::from(!is_before);
                is_before
            });
            let position = position.unwrap_or(index);
            drawn.copy_within(position..index, position + 1);
            drawn[position] = card;
            cards[index] = card;
        }
        Hand { cards, length }
    }

    pub(crate) fn cards(&self) -> &[u32] {
        &self.cards[..self.length]
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn cards_are_different_and_there(hash: u64, queues in 1_u32..300, hand in 1_u32..16) {
            let hand = Hand::deal(hash, queues, hand);
            let different: BTreeSet<&u32> = hand.cards().iter().collect();
            prop_assert_eq!(different.len(), hand.cards().len());
            prop_assert!(hand.cards().iter().all(|card| *card < queues));
        }
    }

    #[test]
    fn every_hand_is_as_likely_as_any_other() {
        let mut hands: BTreeMap<Vec<u32>, u32> = BTreeMap::new();
        for hash in 0..5 * 4 * 3 * 10 {
            *hands.entry(Hand::deal(hash, 5, 3).cards().to_vec()).or_default() += 1;
        }
        assert_eq!(hands.len(), 5 * 4 * 3);
        assert!(hands.values().all(|count| *count == 10));
    }
}
