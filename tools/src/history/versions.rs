//! Collects the versions of some keys from archives and their oldest backups.

use std::collections::{BTreeMap, HashSet};

use bytes::Bytes;
use mainstay_engine::log::frame::payload_crc;
use mainstay_engine::{Record, Revision};

use super::subject::Subject;
use crate::archive::{Problem, Span, read_backup, scan};
use crate::failure::Failure;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// The version is older than the archive, and its time is the backup's.
    InBackup,
    Created,
    Modified,
    Deleted,
}

/// A version without its value.
pub(super) struct Version {
    span: usize,
    pub(super) cluster_id: u64,
    pub(super) revision: Revision,
    pub(super) time_ms: i64,
    pub(super) change: Change,
    pub(super) key: Bytes,
    pub(super) bytes: usize,
}

#[derive(Default)]
pub(super) struct Versions {
    /// Oldest first.
    pub(super) list: Vec<Version>,
    pub(super) problems: Vec<Problem>,
    /// The versions that may be printed, by cluster and key. Only they keep their values.
    candidates: BTreeMap<(u64, Bytes), Vec<(usize, Record)>>,
    /// Several members may have archived a version.
    seen: HashSet<(u64, Revision, Bytes, u32)>,
}

impl Versions {
    /// `wanted` is present if a version will be printed, and then has its revision if one was given.
    pub(super) fn read(
        spans: &[Span],
        subject: &Subject,
        wanted: Option<Option<Revision>>,
    ) -> Versions {
        let mut versions = Versions::default();
        let mut add = |span: usize, record: &Record, time_ms, is_in_backup| {
            if subject.contains(record.key()) {
                let change = match record.version() {
                    _ if is_in_backup => Change::InBackup,
                    0 => Change::Deleted,
                    1 => Change::Created,
                    _ => Change::Modified,
                };
                let (cluster_id, revision) =
                    (spans[span].archive.cluster_id, record.mod_revision());
                let (key, bytes) = (Bytes::copy_from_slice(record.key()), record.value().len());
                let version = Version { span, cluster_id, revision, time_ms, change, key, bytes };
                versions.add(version, record, wanted);
            }
        };
        let mut problems = scan(spans, |span, block| {
            let effects = block.batches.iter().flat_map(|batch| batch.effects());
            for change in effects.flat_map(|effect| &effect.changes) {
                add(span, &change.record, block.latest_ms, false);
            }
        });
        for (number, span) in spans.iter().enumerate() {
            for (path, base) in &span.bases {
                let visit = |record| add(number, &record, base.time_ms, true);
                match read_backup(path, base, false, visit) {
                    // After a gap or damage, a later backup may have versions that the archive lacks.
                    Ok(_) if problems.is_empty() => break,
                    Ok(_) => {}
                    Err(error) => problems.push(Problem::new(span, 0, error)),
                }
            }
        }
        versions.list.sort_by_key(|version| (version.span, version.revision));
        Versions { problems, ..versions }
    }

    fn add(&mut self, version: Version, record: &Record, wanted: Option<Option<Revision>>) {
        let (cluster_id, revision, key) = (version.cluster_id, version.revision, &version.key);
        let content = payload_crc(record.value()) ^ u32::from(record.is_tombstone());
        if !self.seen.insert((cluster_id, revision, key.clone(), content)) {
            return;
        }
        if !record.is_tombstone() && wanted.is_some_and(|it| it.is_none_or(|it| it == revision)) {
            let known = self.candidates.entry((cluster_id, key.clone())).or_default();
            known.push((version.span, record.clone()));
            if wanted == Some(None) {
                known.sort_by_key(|(span, record)| (*span, record.mod_revision()));
                known.drain(..known.len() - 1);
            }
        }
        self.list.push(version);
    }

    /// The version at `revision`, or else the last one that has a value.
    pub(super) fn chosen(&self, revision: Option<Revision>) -> Result<&Record, Failure> {
        let candidates = self.candidates.iter().flat_map(|((cluster_id, _), records)| {
            records.iter().map(|(_, record)| (*cluster_id, record))
        });
        match (&candidates.collect::<Vec<_>>()[..], revision) {
            ([], None) => {
                Err(Failure::other("the archive has the deletion, but no earlier version"))
            }
            ([], Some(revision)) => {
                let is_earlier =
                    |it: &&Version| it.revision < revision && it.change != Change::Deleted;
                let hint = match self.list.iter().rfind(is_earlier) {
                    Some(earlier) => format!("The last one before it is {}", earlier.revision),
                    None => "Without -o and --revision, the command lists them".to_owned(),
                };
                Err(Failure::other(format!(
                    "revision {revision} is no version with a value. {hint}"
                )))
            }
            ([(_, record)], Some(_)) => Ok(record),
            ([(cluster_id, record)], None) => {
                let revision = record.mod_revision();
                let hides = |it: &&Problem| it.cluster_id == *cluster_id && it.after >= revision;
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
                "{} versions match, of different keys or histories. Give one key or name, \
                 --revision, or one archive as --backup-dir",
                several.len()
            ))),
        }
    }
}
