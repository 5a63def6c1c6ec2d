//! Reads the archives of one history as one log. Where one archive fails or ends, another continues.

use std::fmt::Display;

use mainstay_backup::archive::{Base, Block, Point, Reader};
use mainstay_engine::Revision;

use super::Copies;
use super::span::Span;
use crate::report::Losses;

/// A gap or damage.
pub(crate) struct Problem {
    /// Changes up to this revision may be missing.
    pub(crate) until: Revision,
    pub(crate) text: String,
}

impl Problem {
    pub(crate) fn new(until: Revision, text: impl Display) -> Problem {
        Problem { until, text: text.to_string() }
    }
}

/// A cursor that returns each entry once, in the order of their indexes.
pub(super) struct Log<'a> {
    spans: &'a [Span],
    /// The archive that is being read, with its number.
    reader: Option<(usize, Reader)>,
    /// The last entry that was returned.
    index: u64,
    /// The revision after that entry, unless it lies in a gap.
    revision: Option<Revision>,
    /// The end of the last block that was returned.
    point: Option<Point>,
    /// No entry after this one is needed.
    last: u64,
}

impl<'a> Log<'a> {
    /// Starts where a backup began, or else with the first archived entry.
    pub(super) fn new(copies: &'a Copies, from: Option<&Base>, last: u64) -> Log<'a> {
        let first = copies.spans.iter().filter_map(|span| span.listing.starts().next()).min();
        let index = from.map(|base| base.start_index).or(first).unwrap_or(0);
        Log {
            spans: &copies.spans,
            reader: None,
            index,
            revision: from.map(|base| base.start_revision),
            point: None,
            last,
        }
    }

    /// The next entries, or `None` at the end. If no archive has them, it returns each one's error.
    pub(super) fn next(&mut self) -> Result<Option<Block>, Vec<String>> {
        if self.index >= self.last || self.spans.iter().all(|span| span.last_index <= self.index) {
            return Ok(None);
        }
        let spans = self.spans;
        let index = self.index;
        let last = self.last;
        let current = self.reader.take();
        let tried = current.as_ref().map(|(number, _)| *number);
        let others = spans
            .iter()
            .enumerate()
            .filter(|(number, span)| Some(*number) != tried && span.continues(index));
        let others =
            others.map(|(number, span)| (number, Reader::between(&span.listing, index, last)));
        let mut errors = Vec::new();
        for (number, mut reader) in current.into_iter().chain(others) {
            match self.next_of(&spans[number], &mut reader) {
                Ok(Some(block)) => {
                    self.index = block.end.index;
                    self.revision = Some(block.end.revision);
                    self.point = Some(block.end);
                    self.reader = Some((number, reader));
                    return Ok(Some(block));
                }
                Ok(None) => {}
                Err(error) => errors.push(error),
            }
        }
        Err(errors)
    }

    /// The part of an archive's next block that continues the log.
    fn next_of(&self, span: &Span, reader: &mut Reader) -> Result<Option<Block>, String> {
        let path = &span.listing.archive.path;
        let differs = || format!("{path} has other entries than the backup or archive before it");
        while let Some(mut block) = reader.next_block().map_err(|error| error.to_string())? {
            if self.point.is_some_and(|point| point.contradicts(block.end)) {
                return Err(differs());
            }
            block.batches.retain(|batch| batch.index > self.index);
            let Some(first) = block.batches.first() else { continue };
            let continues = first.index == self.index + 1
                && self.revision.is_none_or(|revision| revision == first.revision_before);
            return continues.then_some(Some(block)).ok_or_else(differs);
        }
        if span.continues(self.index) {
            Err(format!("{path} has a gap: a segment is missing or truncated"))
        } else {
            Ok(None)
        }
    }

    /// Moves past a gap, to the next segment of any archive.
    fn skip(&mut self) {
        let starts = self
            .spans
            .iter()
            .filter_map(|span| span.listing.starts().find(|start| *start > self.index));
        self.index = starts.min().unwrap_or(u64::MAX);
        self.revision = None;
    }
}

/// Says why the log does not go on after a revision. `resumed` is where it does, if anywhere.
pub(super) fn describe_gap(
    after: Revision,
    resumed: Option<Revision>,
    errors: &[String],
) -> String {
    let lost = match resumed.filter(|last| *last > after) {
        Some(last) => format!("revisions {} to {last} are missing", after + 1),
        None => format!("the WAL entries after revision {after} are missing"),
    };
    errors
        .iter()
        .fold(format!("the archive has a gap: {lost}"), |text, error| format!("{text}; {error}"))
}

/// Visits the readable entries between two backups, or the ends of the log. Returns what is missing.
pub(crate) fn scan(
    copies: &Copies,
    from: Option<&Base>,
    to: Option<&Base>,
    mut visit: impl FnMut(Block),
) -> Vec<Problem> {
    let mut log = Log::new(copies, from, to.map_or(u64::MAX, |base| base.start_index));
    let mut reached = log.revision;
    let mut problems = Vec::new();
    let mut gap: Option<Vec<String>> = None;
    loop {
        let block = match log.next() {
            Ok(block) => block,
            Err(errors) => {
                // Where segments are absent, no archive has an error to give.
                gap = gap.filter(|earlier| !earlier.is_empty()).or(Some(errors));
                log.skip();
                continue;
            }
        };
        let resumed = match (&block, to) {
            (Some(block), _) => block.batches[0].revision_before,
            (None, Some(base)) => base.start_revision,
            (None, None) => copies.end().map_or(0, |end| end.revision),
        };
        // A gap without errors is harmless only if what follows it shows that no revision is missing.
        let is_end = block.is_none() && to.is_none();
        let is_open = is_end && gap.is_some() && copies.has_unreadable_end();
        let errors = gap.take().unwrap_or_default();
        if is_open || !errors.is_empty() || reached.is_some_and(|reached| reached < resumed) {
            let after = reached.unwrap_or(0);
            let until = if is_end { Revision::MAX } else { resumed };
            problems.push(Problem::new(until, describe_gap(after, Some(resumed), &errors)));
        }
        let Some(block) = block else {
            if to.is_none()
                && let Err(reason) = copies.check_end()
            {
                problems.push(Problem::new(Revision::MAX, reason));
            }
            return problems;
        };
        reached = Some(block.end.revision);
        visit(block);
    }
}

pub(crate) fn report(problems: &[Problem], losses: &Losses) {
    for problem in problems {
        losses.add(format!("the archive is incomplete: {}", problem.text));
    }
}
