//! The backups at a location, their histories, and their retention. Every function blocks.
//!
//! A backup is named `mainstay-CLUSTER-TIME-HISTORY.db`. The folder `histories` has a description of each
//! history, `ID.json`, and a record of each of its backups, `ID_REVISION_STATE_BACKUP_ROUND_FLAGS.record`.
//! The state is `begun` from before the backup appears, and `verified` once it was read back. Before
//! layout 3, the names had no `HISTORY`, `ROUND` and `FLAGS`.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::UNIX_EPOCH;

use crate::limits;
use mainstay_engine::Revision;
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{OffsetDateTime, PrimitiveDateTime};

use super::retention::Retention;
use crate::archive::Archive;
use crate::history::History;
use crate::location::{Folder, Object, without_suffix};

const HISTORIES: &str = "histories";
const TIME: &[BorrowedFormatItem<'_>] =
    format_description!("[year][month][day]T[hour][minute][second]Z");

/// A scheduled backup.
#[derive(Debug, Clone)]
pub struct Backup {
    pub name: String,
    pub cluster_id: u64,
    /// The Unix time in its name. It orders a history's backups, and so never goes back.
    pub time: i64,
    /// That time, or the file's if the name is far ahead of it because some clock once was.
    pub taken_at: i64,
    pub bytes: u64,
    /// By its name, or else by its record.
    pub history: Option<u64>,
    /// A backup without one is never deleted.
    pub record: Option<Record>,
}

impl Backup {
    /// Whether its history had rounds before this backup's.
    pub fn has_predecessors(&self) -> bool {
        self.record.is_some_and(|record| record.round > 1)
    }

    /// Whether both were taken with the same flags, keys and members, as far as their records tell.
    pub fn is_like(&self, other: &Backup) -> bool {
        self.record.map(|it| it.flags) == other.record.map(|it| it.flags)
    }

    /// Whether its name is one that releases before layout 3 recognize.
    pub fn has_earlier_layout(&self) -> bool {
        matches!(parse_file_name(&self.name), Some((_, _, None)))
    }
}

/// Whose a backup is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Record {
    pub history: u64,
    pub revision: Revision,
    pub is_verified: bool,
    /// The number of the interval in which it was taken, from 1. It is 0 before layout 3.
    pub round: u64,
    /// A checksum of the flags that decide who can read it and what it contains.
    pub flags: u32,
}

impl Record {
    fn file(&self, location: &Folder, backup: &str) -> Object {
        let state = if self.is_verified { "verified" } else { "begun" };
        let Record { history, revision, round, flags, .. } = self;
        let rest = if *round == 0 { String::new() } else { format!("_{round}_{flags:08x}") };
        let name = format!("{history:016x}_{revision}_{state}_{backup}{rest}.record");
        location.folder(HISTORIES).object(&name).plain()
    }

    fn parse(name: &str) -> Option<(String, Record)> {
        let parts: Vec<_> = name.strip_suffix(".record")?.split('_').collect();
        let [history, revision, state @ ("begun" | "verified"), backup, ref rest @ ..] = parts[..]
        else {
            return None;
        };
        let (round, flags) = match rest {
            [] => (0, 0),
            [round, flags] => (round.parse().ok()?, u32::from_str_radix(flags, 16).ok()?),
            _ => return None,
        };
        let history = u64::from_str_radix(history, 16).ok()?;
        let revision = revision.parse().ok()?;
        Some((
            backup.to_owned(),
            Record { history, revision, is_verified: state == "verified", round, flags },
        ))
    }
}

/// What a location had when it was listed.
#[derive(Debug, Clone)]
pub struct Inventory {
    pub location: Folder,
    /// Oldest first.
    pub backups: Vec<Backup>,
    /// By cluster, member and number.
    pub archives: Vec<Archive>,
    /// The names and Unix times of other files, such as manual backups.
    pub other_files: Vec<(String, i64)>,
    pub retentions: Vec<Retention>,
    /// By the name of their backup, which may be missing.
    records: BTreeMap<String, BTreeSet<Record>>,
}

pub fn file_name(cluster_id: u64, time: i64, history: Option<u64>) -> io::Result<String> {
    let time = OffsetDateTime::from_unix_timestamp(time).map_err(io::Error::other)?;
    let history = history.map(|id| format!("-{id:016x}")).unwrap_or_default();
    Ok(format!(
        "mainstay-{cluster_id:016x}-{}{history}.db",
        time.format(TIME).map_err(io::Error::other)?
    ))
}

/// Returns the cluster, the time and the history.
fn parse_file_name(name: &str) -> Option<(u64, i64, Option<u64>)> {
    let (cluster, time) =
        without_suffix(name).strip_prefix("mainstay-")?.strip_suffix(".db")?.split_once('-')?;
    let (time, history) = match time.split_once('-') {
        Some((time, id)) if id.len() == 16 => (time, Some(u64::from_str_radix(id, 16).ok()?)),
        _ => (time, None),
    };
    let time = PrimitiveDateTime::parse(time, TIME).ok()?.assume_utc().unix_timestamp();
    Some((u64::from_str_radix(cluster, 16).ok()?, time, history))
}

impl Inventory {
    pub fn read(location: &Folder) -> io::Result<Inventory> {
        let files = location.list()?;
        let mut records = BTreeMap::<_, BTreeSet<Record>>::new();
        let mut retentions = Vec::new();
        if files.iter().any(|entry| entry.is_folder && entry.name == HISTORIES) {
            for entry in location.folder(HISTORIES).list()? {
                retentions.extend(Retention::parse(&entry.name));
                if let Some((backup, record)) = Record::parse(&entry.name) {
                    records.entry(backup).or_default().insert(record);
                }
            }
        }
        let folders = files.iter().filter(|entry| entry.is_folder);
        let mut archives: Vec<_> =
            folders.filter_map(|entry| Archive::at(&location.folder(&entry.name))).collect();
        archives.sort_by_key(|archive| (archive.cluster_id, archive.member_id, archive.number));
        let mut backups = Vec::new();
        let mut other_files = Vec::new();
        for file in files.into_iter().filter(|entry| !entry.is_folder) {
            let modified = file.modified.and_then(|time| {
                i64::try_from(time.duration_since(UNIX_EPOCH).ok()?.as_secs()).ok()
            });
            let Some((cluster_id, time, named)) = parse_file_name(&file.name) else {
                other_files.extend(modified.map(|time| (file.name, time)));
                continue;
            };
            // A file that two histories claim belongs to neither.
            let ends = records.get(&file.name).and_then(|all| all.first().zip(all.last()));
            let record =
                ends.filter(|(first, last)| first.history == last.history).map(|(_, last)| *last);
            let history = named.or(record.map(|record| record.history));
            backups.push(Backup {
                name: file.name,
                cluster_id,
                time,
                taken_at: modified
                    .filter(|it| *it < time - limits::BACKUP_SKEW_SECONDS)
                    .unwrap_or(time),
                bytes: file.bytes,
                history,
                record,
            });
        }
        backups.sort_by_key(|backup| backup.time);
        Ok(Inventory {
            location: location.clone(),
            backups,
            archives,
            other_files,
            retentions,
            records,
        })
    }

    pub fn named(&self, name: &str) -> Option<&Backup> {
        self.backups.iter().find(|backup| backup.name == name)
    }

    /// The backups of a history that have records, oldest first.
    pub fn of(&self, history: u64) -> impl DoubleEndedIterator<Item = (&Backup, Record)> {
        let recorded = self.backups.iter().filter_map(|backup| Some((backup, backup.record?)));
        recorded.filter(move |(_, record)| record.history == history)
    }

    /// Leaves out the backups that are never deleted and lie before the retention of `history`, such
    /// as its parent's. They count until the history's first round has expired.
    pub(crate) fn within_retention(mut self, history: u64) -> Inventory {
        let oldest = self.of(history).next().filter(|(_, record)| record.round > 1);
        if let Some(time) = oldest.map(|(backup, _)| backup.time) {
            self.backups.retain(|backup| backup.history == Some(history) && backup.time >= time);
        }
        self
    }

    /// The names and records of the backups that were verified and are gone.
    pub fn missing(&self) -> impl Iterator<Item = (&str, Record)> {
        let last =
            self.records.iter().filter_map(|(name, all)| Some((name.as_str(), *all.last()?)));
        last.filter(|(name, record)| record.is_verified && self.named(name).is_none())
    }

    /// The highest revision that any record names.
    pub fn highest_revision(&self) -> Revision {
        self.records.values().flatten().map(|record| record.revision).max().unwrap_or(0)
    }

    /// The first second from `time` on that no backup or record of the cluster is named after.
    pub fn free_time(&self, cluster_id: u64, time: i64) -> i64 {
        let names = self.records.keys().chain(self.backups.iter().map(|backup| &backup.name));
        let taken: BTreeSet<_> = names
            .filter_map(|name| parse_file_name(name))
            .map(|(cluster, time, _)| (cluster, time))
            .collect();
        (time..i64::MAX).find(|time| !taken.contains(&(cluster_id, *time))).unwrap_or(time)
    }

    fn description(&self, history: u64) -> Object {
        self.location.folder(HISTORIES).object(&format!("{history:016x}.json")).plain()
    }

    pub fn history(&self, id: u64) -> Option<History> {
        History::decode(&self.description(id).read(limits::DESCRIPTION_BYTES).ok()?)
    }

    /// Replaces what a member has announced before, unless that is `own`.
    pub fn announce(&self, own: Retention) -> io::Result<()> {
        let folder = self.location.folder(HISTORIES).plain();
        if !self.retentions.contains(&own) {
            folder.create()?;
            folder.object(&own.file_name()).write(&(own.file_name() + ".part"), b"\n")?;
        }
        let is_replaced = |it: &&Retention| {
            (it.history, it.member_id) == (own.history, own.member_id) && **it != own
        };
        self.retentions
            .iter()
            .filter(is_replaced)
            .try_for_each(|it| folder.object(&it.file_name()).remove())
    }

    /// Records a backup of `history` before and after `upload` writes and verifies it.
    pub fn add(
        &self,
        history: &History,
        (name, record): (&str, Record),
        draft: &str,
        upload: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        let [begun, verified] = [false, true]
            .map(|is_verified| Record { is_verified, ..record }.file(&self.location, name));
        self.location.folder(HISTORIES).create()?;
        if self.of(history.id).next().is_none() {
            // Several members may write it at once, so all write the same bytes.
            self.description(history.id)
                .write(draft, &History { last_backup: 0, directory: None, ..*history }.encode())?;
        }
        begun.write(draft, b"\n")?;
        upload()?;
        verified.write(draft, b"\n")?;
        let _removed_with_its_backup = begun.remove();
        Ok(())
    }

    /// Deletes the backups of `history` that those of its newest `retention` rounds supersede. Those
    /// from the time `kept_from` on stay in any case.
    pub fn retain(
        &self,
        history: u64,
        (retention, kept_from): (usize, i64),
        remove: impl Fn(&Object) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut firsts: Vec<_> =
            self.of(history).filter(|(_, record)| record.is_verified).collect();
        firsts.dedup_by(|(_, later), (_, first)| (1..=first.round).contains(&later.round));
        let Some(&(&Backup { time, .. }, retained)) =
            firsts.iter().nth_back(retention.saturating_sub(1))
        else {
            return Ok(());
        };
        for (name, records) in &self.records {
            let is_older =
                parse_file_name(name).is_some_and(|(_, own, _)| own < time.min(kept_from));
            if is_older
                && records
                    .iter()
                    .all(|one| one.history == history && one.revision <= retained.revision)
            {
                remove(&self.location.object(name))?;
                records.iter().try_for_each(|record| record.file(&self.location, name).remove())?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_newer_verified_backup_of_the_same_history_supersedes_one() {
        let folder = tempfile::tempdir().unwrap();
        let location = Folder::from(folder.path());
        let read = || Inventory::read(&location).unwrap();
        // The time, the history (0 for none), the revision, and whether it is read back.
        for (time, id, revision, is_verified) in [
            (1, 0, 1, true),
            (2, 8, 1, true),
            (3, 7, 1, true),
            (4, 7, 2, false),
            (5, 7, 9, true),
            (6, 7, 3, true),
            (6, 8, 3, false),
            (7, 7, 5, true),
            (8, 7, 9, false),
        ] {
            let name = file_name(1, time, None).unwrap();
            location.object(&name).write("draft", b"").unwrap();
            let history =
                History { id, lineage: Default::default(), last_backup: time, directory: None };
            let record = Record { history: id, revision, is_verified, round: 0, flags: 0 };
            let upload = || is_verified.then_some(()).ok_or(io::ErrorKind::InvalidData.into());
            assert!(
                id == 0
                    || read().add(&history, (&name, record), "draft", upload).is_ok()
                        == is_verified
            );
        }
        read().retain(7, (1, i64::MAX), Object::remove).unwrap();
        assert_eq!(
            read().backups.iter().map(|one| one.time).collect::<Vec<_>>(),
            [1, 2, 5, 6, 7, 8]
        );
        assert_eq!((read().free_time(1, 5), read().history(8).map(|one| one.id)), (9, Some(8)));
    }
}
