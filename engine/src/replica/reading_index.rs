//! Core 0's part in linearizable reads: it obtains read indexes from Raft for all cores and waits
//! until they are applied.

use std::collections::{BTreeMap, HashMap};

use mainstay_raft::{Node, ReadError};

use super::Mail;
use crate::error::StoreError;
use crate::message::Message;

/// One core's read round.
#[derive(Debug, Clone, Copy)]
struct Asker {
    core: usize,
    number: u64,
    deadline_ms: u64,
}

#[derive(Debug, Default)]
pub(super) struct ReadingIndex {
    /// Pending in Raft, by context.
    asked: HashMap<u64, Asker>,
    next_context: u64,
    /// To be retried: there was no leader, or it changed.
    again: Vec<Asker>,
    /// Waiting for their read index to be applied, by index.
    confirmed: BTreeMap<u64, Vec<Asker>>,
}

fn reply(asker: Asker, result: Result<(), StoreError>, mail: &mut Mail<'_>) {
    mail.send(asker.core, Message::Confirmed { number: asker.number, result });
}

impl ReadingIndex {
    pub(super) fn is_empty(&self) -> bool {
        self.asked.is_empty() && self.again.is_empty() && self.confirmed.is_empty()
    }

    /// Starts a core's round.
    pub(super) fn ask(
        &mut self,
        (core, number): (usize, u64),
        deadline_ms: u64,
        node: &mut Node,
        mail: &mut Mail<'_>,
    ) {
        self.ask_raft(Asker { core, number, deadline_ms }, node, mail);
    }

    fn ask_raft(&mut self, asker: Asker, node: &mut Node, mail: &mut Mail<'_>) {
        self.next_context += 1;
        match node.read_index(self.next_context) {
            Ok(()) => {
                self.asked.insert(self.next_context, asker);
            }
            Err(ReadError::NoLeader) => self.again.push(asker),
            Err(ReadError::TooMany { .. }) => reply(asker, Err(StoreError::TooManyRequests), mail),
        }
    }

    /// Raft returned a read index.
    pub(super) fn found(&mut self, context: u64, index: u64) {
        if let Some(asker) = self.asked.remove(&context) {
            self.confirmed.entry(index).or_default().push(asker);
        }
    }

    /// Raft failed the request.
    pub(super) fn failed(&mut self, context: u64) {
        self.again.extend(self.asked.remove(&context));
    }

    /// Everything up to `index` is applied.
    pub(super) fn applied(&mut self, index: u64, mail: &mut Mail<'_>) {
        while let Some(first) = self.confirmed.first_entry()
            && *first.key() <= index
        {
            first.remove().into_iter().for_each(|asker| reply(asker, Ok(()), mail));
        }
    }

    /// Retries failed requests if there is a leader. Returns whether Raft got input.
    pub(super) fn retry(&mut self, node: &mut Node, mail: &mut Mail<'_>) -> bool {
        if node.leader() == 0 || self.again.is_empty() {
            return false;
        }
        for asker in std::mem::take(&mut self.again) {
            self.ask_raft(asker, node, mail);
        }
        true
    }

    /// Fails all requests, because no leader is expected any more.
    pub(super) fn give_up(&mut self, mail: &mut Mail<'_>) {
        let confirmed = std::mem::take(&mut self.confirmed).into_values().flatten();
        let asked = self.asked.drain().map(|(_, asker)| asker);
        for asker in self.again.drain(..).chain(asked).chain(confirmed) {
            reply(asker, Err(StoreError::Stopped), mail);
        }
    }

    /// Fails overdue requests.
    pub(super) fn expire(&mut self, now_ms: u64, mail: &mut Mail<'_>) {
        let late = |asker: &Asker| asker.deadline_ms <= now_ms;
        let mut expired: Vec<Asker> = self.again.extract_if(.., |asker| late(asker)).collect();
        expired.extend(self.asked.extract_if(|_, asker| late(asker)).map(|(_, asker)| asker));
        for askers in self.confirmed.values_mut() {
            expired.extend(askers.extract_if(.., |asker| late(asker)));
        }
        expired.into_iter().for_each(|asker| reply(asker, Err(StoreError::TimedOut), mail));
    }
}
