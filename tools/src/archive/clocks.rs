//! Turns a time into the position in the log at which a restore ends.
//!
//! Each archive has the times of its own member's clock, which may have been wrong. So:
//!
//! * Each archive gives an [`Opinion`]: its position at that time, if it knows one, and the revisions that it
//!   does not rule out, given [`SKEW_MS`].
//! * A position counts only if more members confirm it than contradict it. The latest such position is taken.
//! * An archive whose clock was set back across the time has no position, and rules out nothing.
//! * A position lacks no change from more than [`TIME_TOLERANCE_MS`] before the time. Where that cannot be shown,
//!   the user gets an error that names the revisions to choose from.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use mainstay_backup::archive::{Block, Point, Reader};
use mainstay_engine::Revision;

use super::span::Span;
use super::{Copies, format_time};
use crate::report::Losses;

/// How long before the time a change that is left out may have been committed. That is a tenth of a
/// second on a healthy member, and an election's time at a change of leader.
const TIME_TOLERANCE_MS: i64 = 5_000;

/// Clocks that differ by less than this agree. Synchronized ones differ by milliseconds.
const SKEW_MS: i64 = 500;

/// A revision, and the last entry to apply. Without that entry, the revision is a backup's.
pub(super) type Position = (Revision, Option<u64>);

/// What one archive says about the time.
struct Opinion<'a> {
    span: &'a Span,
    /// Where the store was, if the archive knows.
    position: Option<Position>,
    /// The revisions that it does not rule out.
    possible: RangeInclusive<Revision>,
    /// Why it does not know, although the time lies between its ends.
    doubt: Option<String>,
    /// Which changes the position may lack, if the member had not heard from a quorum for a while.
    uncertainty: Option<String>,
}

/// Returns `None` if the time is outside of all archives.
pub(super) fn position_at(
    copies: &Copies,
    time_ms: i64,
    losses: &Losses,
) -> Result<Option<Position>, String> {
    let opinions: Vec<_> = copies.spans.iter().map(|span| Opinion::of(span, time_ms)).collect();
    let members = |test: &dyn Fn(&Opinion<'_>) -> bool| {
        BTreeSet::from_iter(
            opinions.iter().filter(|it| test(it)).map(|it| it.span.listing.archive.member_id),
        )
        .len()
    };
    let is_agreed = |(revision, _): &Position| {
        members(&|it| it.position.is_some() && it.possible.contains(revision))
            > members(&|it| !it.possible.contains(revision))
    };
    let positions = || opinions.iter().filter_map(|it| it.position);
    // No member dates an entry before its commit, so the latest position is the most exact.
    if let Some(agreed) = positions().filter(is_agreed).max() {
        let of_agreed = opinions.iter().filter(|it| it.position == Some(agreed));
        // The minimum is `None` if any of them is certain.
        if let Some(uncertainty) = of_agreed.map(|it| it.uncertainty.as_ref()).min().flatten() {
            // An election or an overload delays all members. One alone may have missed what the others did.
            if members(&|it| it.position.is_some()) == 1 && members(&|_| true) > 1 {
                return Err(uncertainty.clone());
            }
            losses.add(format!(
                "changes from up to {} s before that time may be left out: {uncertainty}",
                TIME_TOLERANCE_MS / 1000
            ));
        }
        return Ok(Some(agreed));
    }
    if positions().next().is_none() {
        return opinions.into_iter().find_map(|it| it.doubt).map_or(Ok(None), Err);
    }
    let line = |opinion: &Opinion<'_>| {
        let revision = match (opinion.position, opinion.possible.clone().into_inner()) {
            (Some((revision, _)), _) => revision.to_string(),
            (None, (first, Revision::MAX)) => format!("{first} or later"),
            (None, (_, last)) => format!("{last} or earlier"),
        };
        format!("\n  {}: revision {revision}", opinion.span.listing.archive.path)
    };
    Err(format!(
        "the members' clocks disagree about that time. Give --to-revision, or the archive of a member whose clock was right:{}",
        opinions.iter().map(line).collect::<String>()
    ))
}

/// Says why a time is ambiguous, if the clock was set back across it. The archive cannot tell whether
/// that clock was ahead before or behind afterwards.
fn ambiguity(span: &Span, time_ms: i64) -> Option<String> {
    // The revisions at which the clock passed the time for the first and for the last time.
    let mut first = None;
    let mut last = 0;
    let mut is_past = false;
    let mut is_set_back = false;
    for point in Reader::points(&span.listing) {
        if point.complete_ms > time_ms {
            is_past = true;
            continue;
        }
        is_set_back |= is_past && point.complete_ms <= time_ms - SKEW_MS;
        last = point.revision;
        first = if is_past { first } else { Some(last) };
    }
    let first = first.map_or("its start".to_owned(), |revision| format!("revision {revision}"));
    is_set_back.then(|| format!(
        "the clock of {} was set back, so that time is near {first} and again near revision {last}. \
         Give --to-revision; `mainstayctl history` lists the changes",
        span.listing.archive.path
    ))
}

impl Opinion<'_> {
    /// Reads only the entries around the time.
    fn of(span: &Span, time_ms: i64) -> Opinion<'_> {
        if let doubt @ Some(_) = ambiguity(span, time_ms) {
            return Opinion {
                span,
                position: None,
                possible: 0..=Revision::MAX,
                doubt,
                uncertainty: None,
            };
        }
        let Search { reached, coverage, lowest, highest, .. } = Search::run(span, time_ms);
        let archived = match (&reached, &coverage) {
            (Reached::Point(point), Coverage::Complete | Coverage::WithinTolerance(_)) => {
                Some((point.revision, Some(point.index)))
            }
            _ => None,
        };
        // A backup may be a moment ahead of the last sample before the time.
        let earliest_ms = time_ms - archived.map_or(0, |_| TIME_TOLERANCE_MS);
        let bases =
            span.bases.iter().filter(|(_, base)| (earliest_ms..=time_ms).contains(&base.time_ms));
        Opinion {
            span,
            position: bases.map(|(_, base)| (base.revision, None)).chain(archived).max(),
            possible: lowest..=highest.unwrap_or(Revision::MAX),
            doubt: match reached {
                Reached::Unknown(reason) => Some(reason),
                Reached::Nothing | Reached::Point(_) => None,
            },
            uncertainty: match coverage {
                Coverage::WithinTolerance(undated) => Some(undated),
                Coverage::Open | Coverage::Complete => None,
            },
        }
    }
}

/// The last point of an archive that was committed by the time.
enum Reached {
    /// The archive begins later.
    Nothing,
    Point(Point),
    /// Damage or undated changes hide it, as the message says.
    Unknown(String),
}

/// Whether further changes may have been committed between that point and the time.
enum Coverage {
    /// They may. If the search ends like this, the archive ends before the time.
    Open,
    Complete,
    /// Only within [`TIME_TOLERANCE_MS`] before the time. The message names those changes.
    WithinTolerance(String),
}

/// What the blocks of one archive have shown so far.
struct Search {
    time_ms: i64,
    reached: Reached,
    coverage: Coverage,
    /// A block may have been committed after the time, so `reached` advances no further.
    is_past: bool,
    /// The store had at least this revision, even if the clock was off by [`SKEW_MS`].
    lowest: Revision,
    /// Likewise at most this one. The search ends once it is known.
    highest: Option<Revision>,
}

impl Search {
    fn run(span: &Span, time_ms: i64) -> Search {
        let from = Reader::index_before(&span.listing, time_ms - SKEW_MS);
        let start = from.is_none().then(|| Reader::start_of(&span.listing)).flatten();
        let mut search = Search::new(time_ms, start);
        let mut reader = Reader::new(&span.listing, from.unwrap_or(0));
        while search.highest.is_none() {
            match reader.next_block() {
                Ok(Some(block)) => search.add(&block),
                Ok(None) => break,
                // Damage after the time does not matter.
                Err(_) if !search.is_open() => break,
                Err(error) => {
                    // A later block that still precedes the time makes up for it.
                    search.reached = Reached::Unknown(error.to_string());
                    if error.is_inaccessible() {
                        break;
                    }
                }
            }
        }
        search
    }

    /// `start` is the archive's first point, if the search begins there.
    fn new(time_ms: i64, start: Option<Point>) -> Search {
        let earlier = start.filter(|start| start.complete_ms <= time_ms);
        let clearly_later = start.filter(|start| start.complete_ms > time_ms + SKEW_MS);
        Search {
            time_ms,
            reached: earlier.map_or(Reached::Nothing, Reached::Point),
            coverage: Coverage::Open,
            is_past: false,
            lowest: 0,
            highest: clearly_later.map(|start| start.revision),
        }
    }

    fn is_open(&self) -> bool {
        matches!(self.coverage, Coverage::Open)
    }

    fn add(&mut self, block: &Block) {
        let time_ms = self.time_ms;
        self.is_past |= block.latest_ms > time_ms;
        if !self.is_past {
            self.reached = Reached::Point(block.end);
            if block.latest_ms <= time_ms - SKEW_MS {
                self.lowest = block.end.revision;
            }
        } else if self.is_open() {
            self.add_later(block);
        }
        if self.is_open() && block.end.complete_ms >= time_ms {
            self.coverage = Coverage::Complete;
        }
        let late_ms = time_ms + SKEW_MS;
        self.highest = match block.batches.first() {
            Some(first) if block.earliest_ms > late_ms => Some(first.revision_before),
            _ => (block.end.complete_ms > late_ms).then_some(block.end.revision),
        };
    }

    /// Judges a block that the restore leaves out, although it may have been committed before the time.
    fn add_later(&mut self, block: &Block) {
        let early_by_ms = self.time_ms - block.earliest_ms;
        if early_by_ms <= SKEW_MS {
            self.coverage = Coverage::Complete;
        } else if let Reached::Point(last) = self.reached
            && last.revision < block.end.revision
        {
            let undated = undated_changes(last.revision, block);
            if early_by_ms <= TIME_TOLERANCE_MS {
                self.coverage = Coverage::WithinTolerance(undated);
            } else {
                self.reached = Reached::Unknown(undated);
            }
        }
    }
}

/// Explains that the changes of `block`, which follows the revision `last`, have no exact time.
fn undated_changes(last: Revision, block: &Block) -> String {
    format!(
        "revisions {} to {} were committed between {} and {}, while this member was stopped, \
         cut off or not archiving. Give one of those times, or another member's archive. \
         The last state before that is --to-revision {last}",
        last + 1,
        block.end.revision,
        format_time(block.earliest_ms),
        format_time(block.latest_ms),
    )
}
