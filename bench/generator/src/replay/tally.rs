//! What a replay counts besides latencies.

use super::request::Request;
use super::translate::{Skip, is_word};
use crate::limits;
use crate::result::summary::grouped;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

/// Rows that the terminal shows for each reason; the JSON has all.
const ROWS_SHOWN: usize = 4;

type Counts = BTreeMap<&'static str, u64>;

#[derive(Debug, Default, Serialize)]
pub struct Tally {
    pub(super) sent: u64,
    pub(super) skipped: u64,
    /// By reason, then by verb and resource.
    skipped_by_reason: BTreeMap<Skip, Counts>,
    /// Requests that completed with another outcome than in the log, by verb and resource.
    pub(super) other_outcomes: Counts,
    /// Objects that existed before the log began.
    pub(super) created_before: u64,
    /// Objects that were created when a request missed them.
    pub(super) created_late: u64,
    pub(super) watch_events: u64,
    #[serde(skip)]
    rows: BTreeSet<&'static str>,
}

impl Tally {
    /// The name under which a request is counted and timed, such as `patch pods/status`.
    pub(super) fn row(&mut self, request: &Request) -> &'static str {
        let verb = &*request.verb;
        let path = request.uri.split(['/', '?']).nth(1).unwrap_or_default();
        let (words, row) = match &request.target {
            None => ([verb, path, ""], format!("{verb} /{path}")),
            Some(target) => {
                let resource = &*target.resource;
                let subresource = &*target.subresource;
                let slash = if subresource.is_empty() { "" } else { "/" };
                ([verb, resource, subresource], format!("{verb} {resource}{slash}{subresource}"))
            }
        };
        match self.rows.get(&*row) {
            Some(known) => known,
            None if self.rows.len() >= limits::REPLAY_ROWS_MAX
                || !words.into_iter().all(is_word) =>
            {
                "other"
            }
            None => {
                let row = &*row.leak();
                self.rows.insert(row);
                row
            }
        }
    }

    pub(super) fn skip(&mut self, row: &'static str, reason: Skip) {
        self.skipped += 1;
        *self.skipped_by_reason.entry(reason).or_default().entry(row).or_default() += 1;
    }

    pub fn text(&self) -> String {
        let number = |count: u64| grouped(count as f64, 0);
        let mut out = format!(
            "  log      {} requests: {} sent, {} skipped; {} watch events received\n  \
             objects  {} created before the run, {} when a request missed them\n",
            number(self.sent + self.skipped),
            number(self.sent),
            number(self.skipped),
            number(self.watch_events),
            number(self.created_before),
            number(self.created_late),
        );
        let skipped =
            self.skipped_by_reason.iter().map(|(reason, rows)| ("skipped", *reason, rows));
        let differing = ("differs", "the outcome is not that in the log", &self.other_outcomes);
        for (label, reason, rows) in
            skipped.chain([differing]).filter(|(.., rows)| !rows.is_empty())
        {
            let mut largest: Vec<_> = rows.iter().collect();
            largest.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
            let names: Vec<&str> = largest.iter().take(ROWS_SHOWN).map(|(row, _)| **row).collect();
            let total = number(rows.values().sum());
            let more = if rows.len() > ROWS_SHOWN { ", ..." } else { "" };
            let _ = writeln!(out, "  {label}  {total} x {reason} ({}{more})", names.join(", "));
        }
        out
    }
}
