//! Collects the versions of some keys, and chooses the one to print.

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use mainstay_engine::{Record, Revision};

use super::subject::Subject;
use crate::archive::{Copies, Problem, read_backup, scan};
use crate::failure::Failure;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// The version is from a backup, or from before a compaction.
    Existing,
    Created,
    Modified,
    Deleted,
}

/// Where a version was found.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub(super) cluster_id: u64,
    pub(super) history: Option<u64>,
    pub(super) time_ms: Option<i64>,
}

/// A version without its value.
pub(super) struct Version {
    pub(super) origin: Origin,
    pub(super) revision: Revision,
    pub(super) change: Change,
    pub(super) key: Bytes,
    pub(super) bytes: usize,
}

pub(super) struct Versions<'a> {
    pub(super) subject: &'a Subject,
    /// Present if a version will be printed, and then its revision if one was given.
    wanted: Option<Option<Revision>>,
    pub(super) list: Vec<Version>,
    pub(super) problems: Vec<Problem>,
    /// The version of each key that may be printed, by history. Only these keep their values.
    candidates: BTreeMap<(Option<u64>, Bytes), Record>,
    /// A version may be in the archive and in several backups.
    seen: HashSet<(Revision, Bytes)>,
}

impl Versions<'_> {
    pub(super) fn new(subject: &Subject, wanted: Option<Option<Revision>>) -> Versions<'_> {
        let (list, problems, candidates, seen) = Default::default();
        Versions { subject, wanted, list, problems, candidates, seen }
    }

    /// Adds what a history's log and its oldest backup have.
    pub(super) fn add_archives(&mut self, copies: &Copies) -> Result<(), Failure> {
        let cluster_id = copies.require_archive()?;
        let origin =
            |time_ms| Origin { cluster_id, history: Some(copies.history), time_ms: Some(time_ms) };
        self.seen.clear();
        let mut problems =
            scan(copies, copies.bases.first().map(|(_, base)| base), None, |block| {
                let effects = block.batches.iter().flat_map(|batch| batch.effects());
                for change in effects.flat_map(|effect| &effect.changes) {
                    self.add_change(origin(block.latest_ms), &change.record);
                }
            });
        if copies.bases.is_empty() {
            problems.push(Problem::new(0, "no backup leads into the archive"));
        }
        let mut covered = copies.end().map_or(0, |end| end.revision);
        for (number, (path, base)) in copies.bases.iter().enumerate() {
            // After a gap, damage or its end, a backup may have versions that the archive lacks.
            if number == 0 || !problems.is_empty() || base.revision > covered {
                let visit = |record| self.add_existing(origin(base.time_ms), &record);
                match read_backup(path, Some(base), Default::default(), visit) {
                    Ok(_) => covered = covered.max(base.revision),
                    Err(error) => problems.push(Problem::new(0, error)),
                }
            }
        }
        let known = copies.backed_up_revision();
        if known > covered {
            let text = format!(
                "the archive ends at revision {covered}, and a backup had revision {known}"
            );
            problems.push(Problem::new(known, text));
        }
        self.problems.append(&mut problems);
        Ok(())
    }

    pub(super) fn add_existing(&mut self, origin: Origin, record: &Record) {
        self.add(origin, record, Change::Existing);
    }

    pub(super) fn add_change(&mut self, origin: Origin, record: &Record) {
        let change = match record.version() {
            0 => Change::Deleted,
            1 => Change::Created,
            _ => Change::Modified,
        };
        self.add(origin, record, change);
    }

    fn add(&mut self, origin: Origin, record: &Record, change: Change) {
        if !self.subject.contains(record.key()) {
            return;
        }
        let (key, revision) = (Bytes::copy_from_slice(record.key()), record.mod_revision());
        if !self.seen.insert((revision, key.clone())) {
            return;
        }
        let is_wanted = self.wanted.is_some_and(|wanted| wanted.is_none_or(|it| it == revision));
        let place = (origin.history, key.clone());
        let is_newest =
            self.candidates.get(&place).is_none_or(|known| known.mod_revision() < revision);
        if is_wanted && is_newest && change != Change::Deleted {
            self.candidates.insert(place, record.clone());
        }
        self.list.push(Version { origin, revision, change, key, bytes: record.value().len() });
    }

    /// Puts the oldest of each history first.
    pub(super) fn sort(&mut self) {
        for own in self.list.chunk_by_mut(|left, right| left.origin.history == right.origin.history)
        {
            own.sort_by_key(|version| version.revision);
        }
    }

    /// The version at `revision`, or else the last one that has a value.
    pub(super) fn chosen(&self, revision: Option<Revision>) -> Result<&Record, Failure> {
        let mut candidates: Vec<_> = self.candidates.values().collect();
        // A history begins with its parent's versions.
        candidates.dedup_by(|left, right| {
            (left.key(), left.mod_revision(), left.value())
                == (right.key(), right.mod_revision(), right.value())
        });
        match (&candidates[..], revision) {
            ([], None) => Err(Failure::other("only the deletion is known, and no earlier version")),
            ([], Some(revision)) => {
                let is_earlier =
                    |it: &&Version| it.revision < revision && it.change != Change::Deleted;
                let hint = match self.list.iter().rfind(is_earlier) {
                    Some(earlier) => format!("The last one before it is {}", earlier.revision),
                    None => "Without -o and --revision, the command lists them".to_owned(),
                };
                Err(Failure::other(format!(
                    "revision {revision} is not a version with a value. {hint}"
                )))
            }
            ([record], Some(_)) => Ok(record),
            ([record], None) => {
                let revision = record.mod_revision();
                let hides = |it: &&Problem| it.until > revision;
                match self.problems.iter().find(hides) {
                    Some(problem) => Err(Failure::other(format!(
                        "the last version is unknown: {}. The last one that is known is --revision \
                         {revision}",
                        problem.text
                    ))),
                    None => Ok(record),
                }
            }
            (several, _) => Err(Failure::other(format!(
                "{} versions match, of different keys or histories. Give one key or name, --revision or --history",
                several.len()
            ))),
        }
    }
}
