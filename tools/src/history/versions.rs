//! Collects the versions of some keys, and chooses the one to print.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use bytes::Bytes;
use mainstay_engine::{Record, Revision};

use super::subject::Subject;
use crate::archive::{Copies, Problem, read_backup, scan};
use crate::failure::Failure;

/// How many other objects of one name a warning names. The list of versions has all.
const NAMED_OBJECTS: usize = 5;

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
    /// The revision at which its object was created; 0 for a deletion.
    created: Revision,
    pub(super) change: Change,
    pub(super) key: Bytes,
    pub(super) bytes: usize,
}

/// The newest versions of the last two objects that had one key.
#[derive(Default)]
struct Candidates {
    /// By the revision at which the object was created.
    records: BTreeMap<Revision, Record>,
    last_deletion: Option<Revision>,
}

fn is_same(one: &Record, other: &Record) -> bool {
    (one.key(), one.mod_revision(), one.value())
        == (other.key(), other.mod_revision(), other.value())
}

impl Candidates {
    /// Whether this has only the object that `other` knows as the successor of a deleted one.
    fn only_repeats(&self, other: &Candidates) -> bool {
        let newest = self.records.values().last().zip(other.records.values().last());
        (self.records.len(), self.last_deletion, other.records.len()) == (1, None, 2)
            && newest.is_some_and(|(own, other)| is_same(own, other))
    }

    fn add(&mut self, record: &Record) {
        if record.is_tombstone() {
            self.last_deletion = self.last_deletion.max(Some(record.mod_revision()));
            return;
        }
        let known = self.records.entry(record.create_revision()).or_insert_with(|| record.clone());
        if known.mod_revision() < record.mod_revision() {
            *known = record.clone();
        }
        if self.records.len() > 2 {
            self.records.pop_first();
        }
    }

    /// The object that was deleted last, or else the only one. A deletion may lie between two backups,
    /// and then shows only in that another object has the key.
    fn chosen(&self) -> Option<&Record> {
        let mut newest_first = self.records.values().rev();
        let newest = newest_first.next()?;
        match self.last_deletion {
            Some(revision) if revision > newest.mod_revision() => Some(newest),
            Some(_) => newest_first.next(),
            None => newest_first.next().or(Some(newest)),
        }
    }
}

pub(super) struct Versions<'a> {
    pub(super) subject: &'a Subject,
    /// Present if a version will be printed, and then its revision if one was given.
    wanted: Option<Option<Revision>>,
    pub(super) list: Vec<Version>,
    pub(super) problems: Vec<Problem>,
    /// The versions of each key that may be printed, by history. Only these keep their values.
    candidates: BTreeMap<(Option<u64>, Bytes), Candidates>,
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
        let key = Bytes::copy_from_slice(record.key());
        let revision = record.mod_revision();
        if !self.seen.insert((revision, key.clone())) {
            return;
        }
        let is_wanted = self.wanted.is_some_and(|wanted| wanted.is_none_or(|it| it == revision));
        if is_wanted {
            self.candidates.entry((origin.history, key.clone())).or_default().add(record);
        }
        let created = record.create_revision();
        let bytes = record.value_length();
        self.list.push(Version { origin, revision, created, change, key, bytes });
    }

    /// Puts the oldest of each history first.
    pub(super) fn sort(&mut self) {
        for own in self.list.chunk_by_mut(|left, right| left.origin.history == right.origin.history)
        {
            own.sort_by_key(|version| version.revision);
        }
    }

    /// Says which other objects have had the key of `chosen`, if any.
    pub(super) fn describe_others(&self, chosen: &Record) -> Option<String> {
        let is_other = |it: &&Version| {
            it.key == chosen.key() && ![0, chosen.create_revision()].contains(&it.created)
        };
        let last_versions: BTreeMap<_, _> =
            self.list.iter().filter(is_other).map(|it| (it.created, it.revision)).collect();
        let named = last_versions.values().rev().take(NAMED_OBJECTS).map(Revision::to_string);
        (!last_versions.is_empty()).then(|| {
            format!(
                "this is revision {}, the last before the last deletion. For the other objects that \
                 had or have this name, give --revision {}",
                chosen.mod_revision(),
                Vec::from_iter(named).join(" or ")
            )
        })
    }

    /// The version at `revision`, or else the last one before the last deletion.
    pub(super) fn chosen(&self, revision: Option<Revision>) -> Result<&Record, Failure> {
        // A history begins with its parent's newest versions, and may know nothing more.
        let histories: BTreeSet<_> = self.candidates.keys().map(|(history, _)| *history).collect();
        let mut candidates = Vec::new();
        for ((_, key), own) in &self.candidates {
            let mut others =
                histories.iter().filter_map(|id| self.candidates.get(&(*id, key.clone())));
            candidates
                .extend(own.chosen().filter(|_| !others.any(|other| own.only_repeats(other))));
        }
        candidates.dedup_by(|left, right| is_same(left, right));
        match (&candidates[..], revision) {
            ([], None) => {
                let later = self.list.iter().rfind(|it| it.change != Change::Deleted);
                let hint =
                    later.map(|it| format!(". --revision {} is a later object", it.revision));
                Err(Failure::other(format!(
                    "only the deletion is known, and no earlier version{}",
                    hint.unwrap_or_default()
                )))
            }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_history_that_has_only_inherited_the_successor_is_no_second_match() {
        let subject = Subject::of_key("key".as_ref(), false);
        let mut versions = Versions::new(&subject, Some(None));
        for (history, revision) in [(1, 2), (1, 5), (2, 5)] {
            let origin = Origin { cluster_id: 1, history: Some(history), time_ms: None };
            versions.seen.clear();
            versions.add_existing(origin, &Record::new(b"key", b"value", revision, revision, 1, 0));
        }
        assert_eq!(versions.chosen(None).unwrap().mod_revision(), 2);
    }

    #[test]
    fn the_object_that_was_deleted_is_chosen_over_its_successor() {
        // The revision of creation and that of each version. The first is 0 for a deletion.
        for (changes, expected) in [
            (&[(2, 2), (2, 3)][..], Some(3)),
            (&[(2, 2), (2, 3), (0, 4)], Some(3)),
            (&[(2, 2), (2, 3), (0, 4), (5, 5), (5, 6)], Some(3)),
            (&[(0, 4), (5, 5), (2, 3)], Some(3)),
            (&[(2, 2), (0, 3), (4, 4), (0, 5), (6, 6)], Some(4)),
            (&[(2, 3), (5, 6)], Some(3)),
            (&[(0, 4), (5, 5)], None),
        ] {
            let mut candidates = Candidates::default();
            for &(created, revision) in changes {
                candidates.add(&match created {
                    0 => Record::tombstone(b"key", revision),
                    _ => Record::new(b"key", b"value", created, revision, 1, 0),
                });
            }
            assert_eq!(candidates.chosen().map(Record::mod_revision), expected, "{changes:?}");
        }
    }
}
