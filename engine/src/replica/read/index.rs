//! Core 0's part in linearizable reads: it obtains read indexes from Raft for all cores and waits
//! until they are applied.

use std::collections::BTreeMap;

use mainstay_raft::{Node, ReadError};

use crate::error::StoreError;
use crate::message::Message;
use crate::replica::Outbox;

/// Ticks after which a request may have been lost with its connection.
const REPEAT_TICKS: u32 = 3;

/// One core's read round.
#[derive(Debug, Clone, Copy)]
struct Requester {
    core: usize,
    number: u64,
    deadline_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct ReadIndexRequests {
    /// Pending in Raft, by context.
    pending: BTreeMap<u64, Requester>,
    next_context: u64,
    /// `next_context` at the last look for lost requests, and the ticks since.
    checked_context: u64,
    ticks: u32,
    /// To be retried: there was no leader, or it changed.
    again: Vec<Requester>,
    /// Waiting for their read index to be applied, by index.
    confirmed: BTreeMap<u64, Vec<Requester>>,
}

fn reply(requester: Requester, result: Result<(), StoreError>, outbox: &mut Outbox<'_>) {
    outbox.send(requester.core, Message::Confirmed { number: requester.number, result });
}

impl ReadIndexRequests {
    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty() && self.again.is_empty() && self.confirmed.is_empty()
    }

    /// Starts a core's round.
    pub(crate) fn request(
        &mut self,
        (core, number): (usize, u64),
        deadline_ms: u64,
        node: &mut Node,
        outbox: &mut Outbox<'_>,
    ) {
        self.request_from_raft(Requester { core, number, deadline_ms }, node, outbox);
    }

    fn request_from_raft(
        &mut self,
        requester: Requester,
        node: &mut Node,
        outbox: &mut Outbox<'_>,
    ) {
        self.next_context += 1;
        match node.read_index(self.next_context) {
            Ok(()) => {
                self.pending.insert(self.next_context, requester);
            }
            Err(ReadError::NoLeader) => self.again.push(requester),
            Err(ReadError::TooMany { .. }) => {
                reply(requester, Err(StoreError::TooManyRequests), outbox)
            }
        }
    }

    /// Asks Raft once more if a request has been pending for a while.
    pub(crate) fn repeat_lost(&mut self, node: &mut Node) {
        self.ticks = (self.ticks + 1) % REPEAT_TICKS;
        if self.ticks > 0 {
            return;
        }
        if self
            .pending
            .first_key_value()
            .is_some_and(|(context, _)| *context <= self.checked_context)
        {
            self.next_context += 1;
            let _repeated_later = node.read_index(self.next_context);
        }
        self.checked_context = self.next_context;
    }

    /// Raft returned a read index. It also serves the requests that began earlier.
    pub(crate) fn found(&mut self, context: u64, index: u64) {
        for (_, requester) in self.pending.extract_if(..=context, |_, _| true) {
            self.confirmed.entry(index).or_default().push(requester);
        }
    }

    /// Raft failed the request.
    pub(crate) fn failed(&mut self, context: u64) {
        self.again.extend(self.pending.remove(&context));
    }

    /// Everything up to `index` is applied. Returns whether that confirms a round.
    pub(crate) fn applied(&mut self, index: u64, outbox: &mut Outbox<'_>) -> bool {
        let waiting = self.confirmed.len();
        while let Some(first) = self.confirmed.first_entry()
            && *first.key() <= index
        {
            first.remove().into_iter().for_each(|requester| reply(requester, Ok(()), outbox));
        }
        self.confirmed.len() < waiting
    }

    /// Retries failed requests if there is a leader. Returns whether Raft got input.
    pub(crate) fn retry(&mut self, node: &mut Node, outbox: &mut Outbox<'_>) -> bool {
        if node.leader() == 0 || self.again.is_empty() {
            return false;
        }
        for requester in std::mem::take(&mut self.again) {
            self.request_from_raft(requester, node, outbox);
        }
        true
    }

    /// Fails all requests, because no leader is expected any more.
    pub(crate) fn fail_all(&mut self, outbox: &mut Outbox<'_>) {
        let confirmed = std::mem::take(&mut self.confirmed).into_values().flatten();
        let pending = std::mem::take(&mut self.pending).into_values();
        for requester in self.again.drain(..).chain(pending).chain(confirmed) {
            reply(requester, Err(StoreError::Stopped), outbox);
        }
    }

    /// Fails overdue requests.
    pub(crate) fn expire(&mut self, now_ms: u64, outbox: &mut Outbox<'_>) {
        let late = |requester: &Requester| requester.deadline_ms <= now_ms;
        let mut expired: Vec<Requester> =
            self.again.extract_if(.., |requester| late(requester)).collect();
        expired.extend(
            self.pending
                .extract_if(.., |_, requester| late(requester))
                .map(|(_, requester)| requester),
        );
        for requesters in self.confirmed.values_mut() {
            expired.extend(requesters.extract_if(.., |requester| late(requester)));
        }
        expired
            .into_iter()
            .for_each(|requester| reply(requester, Err(StoreError::TimedOut), outbox));
    }
}
