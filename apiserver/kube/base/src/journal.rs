//! What a write has received from outside, in case it is interrupted and repeated.
//!
//! The repetition gets the same UID, generated names and time. It therefore builds the same reviews, and
//! takes their responses from here. If the stored object has changed meanwhile, the reviews differ and
//! the webhooks are called, as after a conflict.

use std::collections::VecDeque;

use bytes::Bytes;
use http::Response;
use mainstay_machinery::clock::Now;
use mainstay_net::request;
use mainstay_request::{Lock, Section, Unmetered};

use crate::limits::JOURNAL_BYTES;

#[derive(Default)]
struct Journal {
    now: Option<Now>,
    random: Vec<[u8; 16]>,
    /// How many of `random` this attempt has used.
    drawn: usize,
    /// The calls of this attempt, and those of earlier ones that it has not repeated.
    calls: VecDeque<Call>,
    earlier_calls: Vec<Call>,
    exceeded_rates: Option<Vec<String>>,
}

/// One call of a webhook.
#[derive(Clone)]
pub struct Call {
    pub url: String,
    pub uid: String,
    pub review: Bytes,
    pub response: Result<Response<Bytes>, String>,
}

impl Call {
    fn bytes(&self) -> usize {
        self.review.len() + self.response.as_ref().map_or(0, |response| response.body().len())
    }
}

fn with_journal<T>(change: impl FnOnce(&mut Journal) -> T) -> Option<T> {
    request::with_current(|request| change(&mut request.journal::<Lock<Journal>>().lock()))
}

fn while_repeatable<T>(change: impl FnOnce(&mut Journal) -> T) -> Option<T> {
    Section::current().is_limited().then(|| with_journal(change))?
}

/// Begins the next attempt.
pub fn rewind() {
    with_journal(|journal| {
        journal.drawn = 0;
        journal.earlier_calls.splice(..0, journal.calls.drain(..));
    });
}

/// The time of the first attempt.
pub fn time(now: Now) -> Now {
    while_repeatable(|journal| *journal.now.get_or_insert(now)).unwrap_or(now)
}

/// The bytes that an earlier attempt drew at this point, or else `fresh` ones.
pub fn random(fresh: [u8; 16]) -> [u8; 16] {
    let recorded = while_repeatable(|journal| {
        if journal.drawn == journal.random.len() {
            journal.random.push(fresh);
        }
        journal.drawn += 1;
        journal.random[journal.drawn - 1]
    });
    recorded.unwrap_or(fresh)
}

/// The rate limits that the write exceeds. Only its first attempt calls `take_tokens`.
pub fn exceeded_rates(take_tokens: impl Fn() -> Vec<String>) -> Vec<String> {
    let recorded = while_repeatable(|journal| {
        let _unmetered = Unmetered::begin();
        journal.exceeded_rates.get_or_insert_with(&take_tokens).clone()
    });
    recorded.unwrap_or_else(take_tokens)
}

pub fn record(call: &Call) {
    while_repeatable(|journal| {
        let mut bytes: usize = journal.calls.iter().map(Call::bytes).sum();
        while let Some(oldest) = journal.calls.pop_front_if(|_| bytes > JOURNAL_BYTES) {
            bytes -= oldest.bytes();
        }
        journal.calls.push_back(call.clone());
    });
}

/// Takes the call of an earlier attempt whose review differs from this one only in its UID.
pub(crate) fn take_call(url: &str, uid: &str, review: &[u8]) -> Option<Call> {
    fn around<'a>(review: &'a [u8], uid: &str) -> Option<[&'a [u8]; 2]> {
        let start = memchr::memmem::find(review, uid.as_bytes())?;
        Some([&review[..start], &review[start + uid.len()..]])
    }
    let is_same = |call: &Call| {
        call.url == url
            && around(review, uid).is_some_and(|own| Some(own) == around(&call.review, &call.uid))
    };
    while_repeatable(|journal| {
        let position = journal.earlier_calls.iter().position(is_same)?;
        Some(journal.earlier_calls.remove(position))
    })?
}
