//! The identity of a member's disk.
//!
//! An incarnation has a generation in its high bits, and is random in the others. The random part keeps
//! two disks from counting as one voter. The generation orders them, so that the leader can ignore late
//! messages of an earlier disk. The cluster assigns it: the leader reports the incarnation that it lists to
//! a member with a lower one, which then takes the next generation.

use crate::message::Response;
use crate::peer::{PeerMessage, Report, request_number};
use crate::replica::{Output, StoreController};

/// Earlier releases took the clock in seconds, which fits in these bits and so is generation 0.
const RANDOM_BITS: u32 = 44;

/// An incarnation of the generation after that of `known`.
pub(crate) fn incarnation_after(known: u64, random: u64) -> u64 {
    ((known >> RANDOM_BITS) + 1) << RANDOM_BITS | (random % (1 << RANDOM_BITS))
}

impl StoreController {
    /// Sends a report if `message` calls for one, or handles it if it is one. Returns whether it was one.
    pub(super) fn compare_disks(
        &mut self,
        from: u64,
        message: &PeerMessage,
        out: &mut Output,
    ) -> bool {
        match *message {
            PeerMessage::Raft(ref message) => {
                if let Some(expected) = self.sequencer.node().expected_disk(message) {
                    let number =
                        request_number::of_report(self.cluster.disk_reports.count_report());
                    let report = Report::ExpectedDisk(expected);
                    out.peer.push((from, PeerMessage::Report { number, report }));
                }
                false
            }
            PeerMessage::Report { number, report: Report::ExpectedDisk(expected) } => {
                self.sequencer.node_mut().check_disk(from, expected);
                out.peer.push((
                    from,
                    PeerMessage::Answer { number, outcome: Ok(Response::Done), index: 0 },
                ));
                true
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_generation_orders_incarnations_and_the_rest_tells_them_apart() {
        let first = incarnation_after(0, u64::MAX);
        assert!(
            incarnation_after(0, 0) > u64::from(u32::MAX),
            "it follows those of earlier releases"
        );
        assert_ne!(first, incarnation_after(0, 1));
        assert!(incarnation_after(first, 0) > first);
    }
}
