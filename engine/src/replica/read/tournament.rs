//! Finds the smallest of several changing values, with one comparison per doubling of their number.

/// A complete binary tree whose nodes hold the winner of their subtree. The values stay with the
/// caller, and are known here by their index.
#[derive(Debug)]
pub(super) struct Tournament {
    /// Node 1 is the root, and the second half are the leaves.
    winners: Vec<usize>,
}

impl Tournament {
    /// A tournament of `players` values, which must be equal at first.
    pub(super) fn new(players: usize) -> Tournament {
        assert!(players > 0);
        let mut winners = vec![0; players];
        winners.extend(0..players);
        for node in (1..players).rev() {
            winners[node] = winners[2 * node];
        }
        Tournament { winners }
    }

    /// The index of a smallest value.
    pub(super) fn winner(&self) -> usize {
        self.winners[1]
    }

    /// Takes note that the value of `player` has changed.
    pub(super) fn replay<T: Ord>(&mut self, player: usize, value_of: impl Fn(usize) -> T) {
        let mut node = self.winners.len() / 2 + player;
        if node == 1 {
            return;
        }
        let (mut winner, mut smallest) = (player, value_of(player));
        while node > 1 {
            let rival = self.winners[node ^ 1];
            let value = value_of(rival);
            if value < smallest {
                (winner, smallest) = (rival, value);
            }
            node /= 2;
            self.winners[node] = winner;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_winner_is_the_minimum_after_few_comparisons(
            players in 1..=64_usize,
            changes in prop::collection::vec((0..64_usize, 0..20_u8), 0..300),
        ) {
            let (mut values, mut tournament) = (vec![7; players], Tournament::new(players));
            for (player, value) in changes {
                values[player % players] = value;
                let reads = Cell::new(0);
                tournament.replay(player % players, |player| {
                    reads.set(reads.get() + 1);
                    values[player]
                });
                prop_assert_eq!(Some(&values[tournament.winner()]), values.iter().min());
                prop_assert!(reads.get() <= 1 + players.next_power_of_two().ilog2());
            }
        }
    }
}
