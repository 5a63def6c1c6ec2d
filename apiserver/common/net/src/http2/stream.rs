//! The state of each stream, and the table of open streams.

use std::collections::{BTreeMap, VecDeque};
use std::mem;

use bytes::Bytes;
use http::HeaderMap;

use super::window::{ReceiveWindow, SendWindow};
use crate::limits;

/// Identifies a stream of one connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct StreamKey {
    /// A small index for per-stream tables, reused after the stream closes.
    pub slot: u32,
    /// The stream ID.
    pub id: u32,
}

/// How a response ends after its data.
#[derive(Debug)]
pub(super) enum Ending {
    Data,
    Trailers(Box<HeaderMap>),
}

/// An open stream. It is removed when both sides have ended or one has reset it.
#[derive(Debug)]
pub(super) struct Stream {
    pub(super) id: u32,
    pub(super) receive_window: ReceiveWindow,
    /// The client has sent the whole request.
    pub(super) receive_ended: bool,
    /// The remaining request body bytes, if the client declared a content-length.
    pub(super) content_left: Option<u64>,
    /// The position in the request body, if it consists of gRPC messages.
    pub(super) position: Position,
    pub(super) send_window: SendWindow,
    pub(super) has_sent_data: bool,
    /// The response holds memory before it has produced any data.
    pub(super) is_deferred: bool,
    /// Response data that waits for window credit.
    pub(super) pending: VecDeque<Waiting>,
    pub(super) ending: Option<Ending>,
    /// The stream is in the round-robin send queue.
    pub(super) queued: bool,
    pub(super) room: Room,
    pub(super) progress: Progress,
}

/// A position in a body of length-prefixed gRPC messages. Other bodies become `Lost` at once and
/// then cost nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Position {
    Prefix {
        bytes: [u8; 5],
        length: u8,
    },
    Message {
        left: u32,
    },
    /// Not a body of gRPC messages.
    Lost,
}

impl Default for Position {
    fn default() -> Position {
        Position::Prefix { bytes: [0; 5], length: 0 }
    }
}

impl Position {
    /// Advances over a frame's data. Returns whether it completes a non-empty message.
    pub(super) fn advance(&mut self, mut data: &[u8]) -> bool {
        let mut completed = false;
        while let Some((&first, rest)) = data.split_first() {
            match self {
                Position::Lost => return completed,
                // A complete empty message.
                Position::Prefix { length: 0, .. } if data.starts_with(&[0; 5]) => {
                    data = &data[5..];
                }
                Position::Message { left } => {
                    let part = data.len().min(*left as usize);
                    data = &data[part..];
                    *left -= part as u32;
                    if *left == 0 {
                        completed = true;
                        *self = Position::default();
                    }
                }
                Position::Prefix { bytes, length } => {
                    data = rest;
                    bytes[usize::from(*length)] = first;
                    *length += 1;
                    if bytes[0] != 0 {
                        *self = Position::Lost;
                    } else if *length == 5 {
                        let [_, a, b, c, d] = *bytes;
                        *self = match u32::from_be_bytes([a, b, c, d]) {
                            0 => Position::default(),
                            left => Position::Message { left },
                        };
                    }
                }
            }
        }
        completed
    }
}

/// The send progress of a blocked response between periodic checks.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Bytes sent since the last check.
    pub(super) sent: usize,
    /// The largest backlog at any check.
    pub(super) most: usize,
    /// Checks without progress.
    pub(super) stalled: u32,
}

impl Progress {
    /// Records a check at which `pending` bytes are unsent.
    pub(super) fn check(&mut self, pending: usize) {
        let sent = mem::take(&mut self.sent);
        self.most = self.most.max(pending);
        let enough = limits::PROGRESS_BYTES.max(self.most / limits::PROGRESS_SHARE);
        if pending == 0 {
            *self = Progress::default();
        } else if sent >= enough {
            self.stalled = 0;
        } else {
            self.stalled += 1;
        }
    }
}

/// Whether the stream's producer waits for capacity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Room {
    NotWanted,
    Wanted,
    /// It has capacity and is queued to be notified.
    Listed,
}

/// A queued chunk of a response body.
#[derive(Debug)]
pub(super) struct Waiting {
    /// Of a large chunk, which other connections may be sending too.
    pub(super) charge: Option<crate::client_memory::Charge>,
    /// The unsent remainder.
    pub(super) data: Bytes,
    /// The original length.
    pub(super) whole: usize,
}

impl Stream {
    /// The unsent bytes.
    pub(super) fn pending_bytes(&self) -> usize {
        self.pending.iter().map(|waiting| waiting.data.len()).sum()
    }

    pub(super) fn may_send_data(&self) -> bool {
        !self.pending.is_empty() && self.send_window.available() > 0
    }

    pub(super) fn has_room(&self) -> bool {
        self.pending.is_empty() && self.send_window.available() > 0
    }
}

/// Extends a table with an entry for each stream. It grows by an eighth and not by doubling, because a large
/// cluster has thousands of connections with dozens of watches each.
pub(super) fn push_slot<T>(slots: &mut Vec<T>, slot: T) {
    if slots.len() == slots.capacity() {
        slots.reserve_exact(slots.len() / 8 + 1);
    }
    slots.push(slot);
}

/// The open streams.
#[derive(Debug, Default)]
pub(super) struct Streams {
    slots: Vec<Option<Stream>>,
    free: Vec<u32>,
    by_id: BTreeMap<u32, u32>,
}

impl Streams {
    pub(super) fn len(&self) -> usize {
        self.by_id.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    pub(super) fn insert(&mut self, stream: Stream) -> StreamKey {
        let id = stream.id;
        let slot = match self.free.pop() {
            Some(slot) => slot,
            None => {
                push_slot(&mut self.slots, None);
                // At most the limit on concurrent streams.
                (self.slots.len() - 1) as u32
            }
        };
        let before = self.slots[slot as usize].replace(stream);
        assert!(before.is_none(), "a slot has one stream");
        self.by_id.insert(id, slot);
        StreamKey { slot, id }
    }

    pub(super) fn find(&self, id: u32) -> Option<StreamKey> {
        self.by_id.get(&id).map(|&slot| StreamKey { slot, id })
    }

    /// `None` if the stream has closed.
    pub(super) fn get(&mut self, key: StreamKey) -> Option<&mut Stream> {
        self.slots.get_mut(key.slot as usize)?.as_mut().filter(|stream| stream.id == key.id)
    }

    pub(super) fn remove(&mut self, key: StreamKey) -> bool {
        if self.get(key).is_none() {
            return false;
        }
        self.slots[key.slot as usize] = None;
        self.free.push(key.slot);
        self.by_id.remove(&key.id);
        true
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = StreamKey> {
        self.by_id.iter().map(|(&id, &slot)| StreamKey { slot, id })
    }

    pub(super) fn all(&mut self) -> impl Iterator<Item = (StreamKey, &mut Stream)> {
        self.slots.iter_mut().enumerate().filter_map(|(slot, stream)| {
            let stream = stream.as_mut()?;
            Some((StreamKey { slot: slot as u32, id: stream.id }, stream))
        })
    }
}

/// How a stream closed, for handling its late frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Closed {
    /// Both sides ended it normally.
    Finished,
    ResetByClient,
    /// Reset, or responded to before the request ended. The late frames of the client are ignored.
    ResetByUs,
}

/// The most recently closed streams.
#[derive(Debug, Default)]
pub(super) struct RecentlyClosed(VecDeque<(u32, Closed)>);

impl RecentlyClosed {
    const LENGTH: usize = 128;

    pub(super) fn push(&mut self, id: u32, closed: Closed) {
        if self.0.len() == RecentlyClosed::LENGTH {
            self.0.pop_front();
        }
        self.0.push_back((id, closed));
    }

    pub(super) fn find(&self, id: u32) -> Option<Closed> {
        self.0.iter().rev().find(|closed| closed.0 == id).map(|closed| closed.1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_complete_with_their_last_byte() {
        for (name, frames, expected) in [
            ("one", &[&[0, 0, 0, 0, 2, 7, 7][..]][..], &[true][..]),
            ("two", &[&[0, 0, 0, 0, 1, 7, 0, 0, 0, 0, 1, 7]], &[true]),
            (
                "in parts",
                &[&[0, 0], &[0, 0, 2], &[7], &[7], &[0]],
                &[false, false, false, true, false],
            ),
            ("over an end", &[&[0, 0, 0, 0, 1, 7, 0], &[0, 0, 0, 1], &[7]], &[true, false, true]),
            ("nothing", &[&[], &[0, 0, 0, 0, 0], &[0; 10]], &[false, false, false]),
            ("others", &[b"{\"key\": 1}", &[0, 0, 0, 0, 1, 7]], &[false, false]),
            ("compressed", &[&[1, 0, 0, 0, 1, 7]], &[false]),
            ("long", &[&[0, 255, 255, 255, 255, 7], &[7; 100]], &[false, false]),
        ] {
            let mut position = Position::default();
            let found: Vec<_> = frames.iter().map(|frame| position.advance(frame)).collect();
            assert_eq!(found, expected, "{name}");
        }
    }

    #[test]
    fn progress_is_a_part_of_what_waited() {
        let step = limits::PROGRESS_BYTES;
        let share = limits::PROGRESS_SHARE;
        for (name, checks, stalled) in [
            ("nothing taken", &[(0, 100), (0, 100)][..], 2),
            ("a little taken", &[(step - 1, 10 * step)], 1),
            ("enough taken", &[(0, 10 * step), (step, 9 * step)], 0),
            ("too little of much", &[(0, 100 * share * step), (10 * step, 90 * share * step)], 2),
            ("nothing waits", &[(0, 100), (0, 0)], 0),
        ] {
            let mut progress = Progress::default();
            for &(sent, pending) in checks {
                progress.sent = sent;
                progress.check(pending);
            }
            assert_eq!(progress.stalled, stalled, "{name}");
        }
    }
}
