//! A former leader that stops asks the other members whether they still wait for it. A closed connection would
//! leave the outcome of their requests unknown.
//!
//! Any response but [`WAITS`] means no, also
//! that of a broken connection.

use std::collections::BTreeMap;

use crate::error::StoreError;
use crate::message::Response;
use crate::peer::{PeerMessage, Report, request_number};
use crate::replica::{Output, Replica, StoreController};

const WAITS: StoreError = StoreError::TooManyRequests;

#[derive(Debug, Default)]
pub(super) struct Departure {
    /// An election timeout after the last loss of leadership, when no member waits for it any more.
    until_ms: u64,
    /// The members that may wait, and the number of the question that each has yet to answer.
    peers: BTreeMap<u64, Option<u64>>,
}

impl StoreController {
    /// This member has lost the leadership.
    pub(super) fn note_followers(&mut self) {
        let activity = &self.cluster.peer_activity;
        let election_ms = self.cluster.rules.election_ms;
        let peers = activity.active_within(election_ms).into_iter().map(|id| (id, None)).collect();
        self.cluster.departure = Departure { until_ms: activity.now_ms + election_ms, peers };
    }

    /// Handles a message if it is the question or its response. Returns whether it was.
    pub(super) fn take_departure_message(
        &mut self,
        from: u64,
        message: &PeerMessage,
        out: &mut Output,
    ) -> bool {
        let peers = &mut self.cluster.departure.peers;
        match *message {
            PeerMessage::Report { number, report: Report::Departure } => {
                let outcome = if self.cluster.forwarding.depends_on(from) {
                    Err(WAITS)
                } else {
                    Ok(Response::Done)
                };
                out.peer.push((from, PeerMessage::Answer { number, outcome, index: 0 }));
            }
            PeerMessage::Answer { number, ref outcome, .. }
                if peers.get(&from) == Some(&Some(number)) =>
            {
                match outcome {
                    Err(WAITS) => peers.insert(from, None),
                    _ => peers.remove(&from),
                };
            }
            _ => return false,
        }
        true
    }
}

impl Replica {
    /// Whether this member may close its connections. If not, it asks the members that may wait for it.
    pub(crate) fn may_depart(&mut self, now_ms: u64, out: &mut Output) -> bool {
        let controller = self.controller.as_mut().expect("only core 0 has peers");
        if controller.is_transferring() || controller.leads() {
            return !controller.is_transferring() && controller.is_elected();
        }
        let cluster = &mut controller.cluster;
        if now_ms >= cluster.departure.until_ms {
            return true;
        }
        for (peer, asked) in cluster.departure.peers.iter_mut().filter(|(_, asked)| asked.is_none())
        {
            let number =
                *asked.insert(request_number::of_report(cluster.disk_reports.count_report()));
            out.peer.push((*peer, PeerMessage::Report { number, report: Report::Departure }));
        }
        cluster.departure.peers.is_empty()
    }
}
