//! The counts of the rest of ranges that are being read in pages.
//!
//! Every page reports how many keys remain. Counting them takes a step for each key that was created
//! or deleted since the revision, and a WAL lookup for each that was deleted, so a list would take
//! quadratic time. A count at a committed revision never changes, so each page leaves its own for the
//! next.

use std::collections::VecDeque;

use crate::limits::{REMEMBERED_COUNT_KEY_BYTES, REMEMBERED_COUNTS};
use crate::record::{Record, Revision};
use crate::request::KeyRange;

/// The number of keys from `first` up to `end` at `revision`.
#[derive(Debug)]
struct Rest {
    revision: Revision,
    first: Box<[u8]>,
    end: Option<Box<[u8]>>,
    count: usize,
}

/// One core's most recent counts, oldest first.
#[derive(Debug, Default)]
pub(crate) struct Counts(VecDeque<Rest>);

fn end_of(range: &KeyRange) -> Option<&[u8]> {
    match range {
        KeyRange::Interval { end, .. } => Some(end),
        KeyRange::Single(_) | KeyRange::From(_) => None,
    }
}

impl Counts {
    /// The number of keys in `range`, whose first records are `page`, if the rest after some of them
    /// is known.
    pub(super) fn find(
        &self,
        range: &KeyRange,
        revision: Revision,
        page: &[Record],
    ) -> Option<usize> {
        let is_same =
            |rest: &&Rest| rest.revision == revision && rest.end.as_deref() == end_of(range);
        self.0.iter().rev().filter(is_same).find_map(|rest| {
            let before = page.binary_search_by(|record| record.key().cmp(&rest.first)).ok()?;
            Some(before + rest.count)
        })
    }

    /// Notes that `range`, whose first records are `page`, has `count` keys.
    pub(super) fn remember(
        &mut self,
        range: &KeyRange,
        revision: Revision,
        page: &[Record],
        count: usize,
    ) {
        let Some((last, before)) = page.split_last() else { return };
        let end = end_of(range);
        if last.key().len() + end.map_or(0, <[u8]>::len) > REMEMBERED_COUNT_KEY_BYTES {
            return;
        }
        if self.0.len() == REMEMBERED_COUNTS {
            self.0.pop_front();
        }
        let first = last.key().into();
        let end = end.map(Box::from);
        self.0.push_back(Rest { revision, first, end, count: count - before.len() });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(keys: &str) -> Vec<Record> {
        keys.bytes().map(|key| Record::new(&[key], b"", 2, 2, 1, 0)).collect()
    }

    #[test]
    fn a_count_serves_pages_of_its_revision_and_end_that_reach_its_key() {
        let range = |start: &'static str, end: &'static str| KeyRange::Interval {
            start: start.into(),
            end: end.into(),
        };
        let mut counts = Counts::default();
        counts.remember(&range("a", "z"), 7, &page("abc"), 10);
        assert_eq!(counts.find(&range("b\0", "z"), 7, &page("cde")), Some(8));
        assert_eq!(counts.find(&range("a\0", "z"), 7, &page("bcd")), Some(9));
        assert_eq!(counts.find(&range("c\0", "z"), 7, &page("def")), None);
        assert_eq!(counts.find(&range("b\0", "z"), 8, &page("cde")), None);
        assert_eq!(counts.find(&range("b\0", "y"), 7, &page("cde")), None);
        assert_eq!(counts.find(&KeyRange::From("b\0".into()), 7, &page("cde")), None);
        for revision in 0..2 * REMEMBERED_COUNTS {
            counts.remember(&range("a", "z"), revision as Revision, &page("abc"), 10);
        }
        assert_eq!(counts.0.len(), REMEMBERED_COUNTS);
    }
}
