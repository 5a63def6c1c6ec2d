//! Turns a time into a position in the log. Each archive has the times of its own member's clock, so a
//! position counts only if more members confirm it than contradict it.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use mainstay_engine::Revision;
use mainstay_etcd::archive::Reader;

use super::span::Span;
use super::{Copies, format_time};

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
pub(super) fn position_at(copies: &Copies, time_ms: i64) -> Result<Option<Position>, String> {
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
            eprintln!(
                "warning: changes from up to {} s before that time may be left out: {uncertainty}",
                TIME_TOLERANCE_MS / 1000
            );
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
    let (mut first, mut last, mut is_past, mut is_set_back) = (None, 0, false, false);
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
        let (early_ms, late_ms) = (time_ms - SKEW_MS, time_ms + SKEW_MS);
        let from = Reader::index_before(&span.listing, early_ms);
        let start = from.is_none().then(|| Reader::start_of(&span.listing)).flatten();
        // The last point that was committed by the time.
        let mut reached = start.filter(|start| start.complete_ms <= time_ms);
        let mut highest =
            start.filter(|start| start.complete_ms > late_ms).map(|start| start.revision);
        let (mut lowest, mut is_past, mut is_complete, mut doubt) = (0, false, false, None);
        let mut uncertainty = None;
        let mut reader = Reader::new(&span.listing, from.unwrap_or(0));
        while highest.is_none() {
            let block = match reader.next_block() {
                Ok(Some(block)) => block,
                Ok(None) => break,
                Err(_) if is_complete => break,
                Err(error) => {
                    (reached, doubt) = (None, Some(error.to_string()));
                    if error.is_inaccessible() {
                        break;
                    }
                    continue;
                }
            };
            is_past |= block.latest_ms > time_ms;
            if !is_past {
                (reached, doubt) = (Some(block.end), None);
                lowest = if block.latest_ms <= early_ms { block.end.revision } else { lowest };
            } else if block.earliest_ms + SKEW_MS >= time_ms {
                is_complete = true;
            } else if let Some(last) =
                reached.filter(|last| !is_complete && last.revision < block.end.revision)
            {
                let undated = Some(format!(
                    "revisions {} to {} were committed between {} and {}, while this member was stopped, \
                     cut off or not archiving. Give one of those times, or another member's archive. \
                     The last state before that is --to-revision {}",
                    last.revision + 1,
                    block.end.revision,
                    format_time(block.earliest_ms),
                    format_time(block.latest_ms),
                    last.revision
                ));
                if block.earliest_ms + TIME_TOLERANCE_MS >= time_ms {
                    (is_complete, uncertainty) = (true, undated);
                } else {
                    (reached, doubt) = (None, undated);
                }
            }
            is_complete |= block.end.complete_ms >= time_ms;
            highest = match block.batches.first() {
                Some(first) if block.earliest_ms > late_ms => Some(first.revision_before),
                _ => (block.end.complete_ms > late_ms).then_some(block.end.revision),
            };
        }
        let archived =
            reached.filter(|_| is_complete).map(|point| (point.revision, Some(point.index)));
        // A backup may be a moment ahead of the last sample before the time.
        let earliest_ms = time_ms - archived.map_or(0, |_| TIME_TOLERANCE_MS);
        let bases =
            span.bases.iter().filter(|(_, base)| (earliest_ms..=time_ms).contains(&base.time_ms));
        let position = bases.map(|(_, base)| (base.revision, None)).chain(archived).max();
        Opinion {
            span,
            position,
            possible: lowest..=highest.unwrap_or(Revision::MAX),
            doubt,
            uncertainty,
        }
    }
}
