//! Reads everything that is readable of archives, and names everything else.

use std::collections::BTreeMap;
use std::fmt::Display;

use mainstay_engine::Revision;
use mainstay_etcd::archive::{Block, Reader};

use super::Span;
use crate::failure::Failure;

/// A gap or damage.
pub(crate) struct Problem {
    pub(crate) cluster_id: u64,
    /// Changes after this revision may be missing.
    pub(crate) after: Revision,
    pub(crate) text: String,
}

impl Problem {
    pub(crate) fn new(span: &Span, after: Revision, text: impl Display) -> Problem {
        Problem { cluster_id: span.archive.cluster_id, after, text: text.to_string() }
    }
}

/// Visits each block with the number of its span.
pub(crate) fn scan(spans: &[Span], mut visit: impl FnMut(usize, Block)) -> Vec<Problem> {
    let mut problems = gaps_between(spans);
    for (number, span) in spans.iter().enumerate() {
        let first = span.start.map_or(Revision::MAX, |start| start.revision);
        problems.extend(span.unreadable_bases.iter().map(|error| Problem::new(span, 0, error)));
        match span.bases.first() {
            Some((_, base)) if span.start.is_some_and(|start| start.index <= base.start_index) => {}
            Some((backup, base)) => {
                let (archive, backup) = (&span.archive.path, backup);
                let text = format!("{archive} has a gap: the segment after {backup} is missing");
                problems.push(Problem::new(span, base.revision, text));
            }
            None => problems.push(Problem::new(span, 0, span)),
        }
        let mut reader = match Reader::new(&span.archive, 0) {
            Ok(reader) => reader,
            Err(error) => {
                problems.push(Problem::new(span, Revision::MAX, error));
                continue;
            }
        };
        loop {
            match reader.next_block() {
                Ok(Some(block)) => visit(number, block),
                Ok(None) => break,
                Err(error) => {
                    let after = error.revision_before_gap();
                    let after = after.or(reader.position().map(|end| end.revision));
                    problems.push(Problem::new(span, after.unwrap_or(first), &error));
                    if error.is_inaccessible() {
                        break;
                    }
                }
            }
        }
    }
    problems
}

/// The revisions of a cluster that lie between its archives.
fn gaps_between(spans: &[Span]) -> Vec<Problem> {
    let mut reached: BTreeMap<u64, Revision> = BTreeMap::new();
    let mut problems = Vec::new();
    for span in spans {
        let Some((start, end)) = span.start.zip(span.end) else { continue };
        let reached = reached.entry(span.archive.cluster_id).or_insert(start.revision);
        if *reached < start.revision {
            let (first, last, path) = (*reached + 1, start.revision, &span.archive.path);
            let text =
                format!("there is a gap before {path}: revisions {first} to {last} are missing");
            problems.push(Problem::new(span, *reached, text));
        }
        *reached = end.revision.max(*reached);
    }
    problems
}

/// Fails with all of `problems`, if there are any.
pub(crate) fn report(problems: &[Problem]) -> Result<(), Failure> {
    let lines: Vec<&str> = problems.iter().map(|problem| problem.text.as_str()).collect();
    match lines.is_empty() {
        true => Ok(()),
        false => {
            Err(Failure::other(format!("the archive is incomplete:\n  {}", lines.join("\n  "))))
        }
    }
}
