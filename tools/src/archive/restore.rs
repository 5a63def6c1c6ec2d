//! `restore --to-time` and `--to-revision`: applies an archive to a backup, in memory, and writes
//! the result as another backup, which is then restored like any other.

use std::fmt;

use clap::Args;
use mainstay_backup::archive::Base;
use mainstay_backup::inventory::Backup;
use mainstay_backup::location::Object;
use mainstay_bbolt::etcd::document;
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Revision;
use mainstay_engine::effect::{Batch, Item};
use mainstay_engine::log::replay::LogPosition;

use super::clocks::{Position, position_at};
use super::log::{Log, describe_gap};
use super::times::parse_time;
use super::{Copies, format_time, read_backup};
use crate::failure::Failure;
use crate::import::Reading;
use crate::report::{Losses, note};
use crate::state::State;

#[derive(Args)]
#[group(multiple = false)]
pub(crate) struct TargetFlags {
    /// Restore what there was at this time, such as 2030-01-31T09:30:00Z, from the --backup-dir of a
    /// server with --backup-archive, or one archive in it
    #[arg(long, value_name = "TIME", value_parser = |text: &str| parse_time(text).map(Target::Time))]
    to_time: Option<Target>,
    /// The same for a revision, or `latest` for the end of the archive
    #[arg(long, value_name = "REVISION", value_parser = parse_revision)]
    to_revision: Option<Target>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Target {
    Time(i64),
    Revision(Revision),
    Latest,
}

fn parse_revision(text: &str) -> Result<Target, String> {
    match text.parse() {
        Ok(revision @ 1..) => Ok(Target::Revision(revision)),
        _ if text == "latest" => Ok(Target::Latest),
        _ => Err("give a revision above 0, or `latest`".to_owned()),
    }
}

impl fmt::Display for Target {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Time(time_ms) => formatter.write_str(&format_time(*time_ms)),
            Target::Revision(revision) => write!(formatter, "revision {revision}"),
            Target::Latest => formatter.write_str("the latest revision"),
        }
    }
}

impl TargetFlags {
    pub(crate) fn given(&self) -> Option<Target> {
        self.to_time.or(self.to_revision)
    }
}

/// The store at one point of a history. It displays where it came from.
pub(crate) struct Rebuilt {
    pub(crate) state: State,
    pub(crate) keys: Keys,
    pub(super) history: u64,
    pub(crate) backup: Object,
    uses_archive: bool,
    /// When the state was current, by some member's clock.
    pub(super) time_ms: i64,
}

impl fmt::Display for Rebuilt {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{} {} revision {}, as of {}, in history {:016x}",
            self.backup,
            if self.uses_archive { "and the archive give" } else { "gives" },
            self.state.reached.revision,
            format_time(self.time_ms),
            self.history
        )
    }
}

impl Target {
    /// Builds the state in memory.
    pub(crate) fn rebuild(
        self,
        copies: &Copies,
        reading: Reading<'_>,
        losses: &Losses,
    ) -> Result<Rebuilt, Failure> {
        let mut search = Search {
            target: self,
            copies,
            reading,
            losses,
            inaccessible: None,
            unreadable: Vec::new(),
        };
        for error in copies.spans.iter().flat_map(|span| &span.unreadable_bases) {
            note(error);
        }
        match self {
            Target::Latest => search.latest(),
            Target::Revision(revision) => search.at((revision, None)),
            Target::Time(time_ms) => {
                copies.require_archive()?;
                let position = position_at(copies, time_ms, losses).map_err(|reason| {
                    Failure::other(format!("cannot restore to {self}: {reason}"))
                })?;
                let position = position.ok_or_else(|| search.outside(""))?;
                Ok(Rebuilt { time_ms, ..search.at(position)? })
            }
        }
    }
}

/// Looks for a backup from which the target can be reached.
struct Search<'a> {
    target: Target,
    copies: &'a Copies,
    reading: Reading<'a>,
    losses: &'a Losses,
    /// The damaged backups of unknown revision, with their times.
    unreadable: Vec<(Object, i64)>,
    /// The revision and the error of the newest backup that may be intact, but needs a key or a permission.
    inaccessible: Option<(Revision, Failure)>,
}

impl Search<'_> {
    fn latest(&mut self) -> Result<Rebuilt, Failure> {
        let copies = self.copies;
        let replayed =
            copies.bases.iter().rev().find_map(|(file, base)| self.replay(file, base, None));
        let (mut best, mut stopped) = match replayed.transpose() {
            Ok(rebuilt) => (rebuilt, None),
            Err(failure) => (None, Some(failure)),
        };
        // A backup alone must not stand in for an archive that went further. Behind damage, that may be
        // any revision.
        let needed = match &best {
            Some(rebuilt) => rebuilt.state.reached.revision + 1,
            None if copies.has_unreadable_end() => Revision::MAX,
            None => copies.end().unwrap_or_default().revision,
        };
        let mut later: Vec<_> = copies
            .standalone
            .iter()
            .filter(|one| one.record.is_none_or(|it| it.revision >= needed))
            .collect();
        later.sort_by_key(|backup| backup.record.map(|record| record.revision));
        // The revision of a backup without a record is known only once it is read.
        for group in later.chunk_by(|left, right| left.record.is_some() == right.record.is_some()) {
            let loaded = group.iter().rev().find_map(|backup| self.load_standalone(backup));
            let loaded = loaded.filter(|rebuilt| rebuilt.state.reached.revision >= needed);
            best =
                best.into_iter().chain(loaded).max_by_key(|rebuilt| rebuilt.state.reached.revision);
        }
        let reached = best.as_ref().map_or(0, |rebuilt| rebuilt.state.reached.revision);
        if let Some((_, failure)) =
            self.inaccessible.take().filter(|(revision, _)| *revision > reached)
        {
            return Err(failure);
        }
        let best = best.ok_or_else(|| stopped.take().unwrap_or_else(|| self.no_backup()))?;
        copies.check_not_abandoned(best.backup.name())?;
        if copies.standalone.iter().all(|backup| backup.name != best.backup.name()) {
            copies.check_end().map_err(|reason| self.stopped(&best, reason))?;
            copies.report_short_archive(self.losses);
        }
        for (file, _) in self.unreadable.iter().filter(|(_, time_ms)| *time_ms >= best.time_ms) {
            self.losses.add(format!("{file} is newer and damaged, so an older backup is used"));
        }
        if let Some(child) = copies.continued_in {
            let reason = format!(
                "later changes may be in an archive that went on through --force-new-cluster. For those, \
                 give --history {child:016x} with a time or a revision"
            );
            if !copies.has_archive() {
                return Err(self.stopped(&best, reason));
            }
            self.losses.add(reason);
        }
        let known = copies.backed_up_revision();
        if known > reached {
            let reason = format!("the backup of revision {known} is missing or damaged");
            if copies.has_archive() {
                return Err(
                    self.stopped(&best, format!("{reason}, and the archive ends before it"))
                );
            }
            self.losses.add(format!("{reason}, so an older one is used"));
        }
        Ok(best)
    }

    fn at(&mut self, position @ (revision, index): Position) -> Result<Rebuilt, Failure> {
        let copies = self.copies;
        // One that ended at the position or later may have later leases and users, and is the second choice.
        let has_ended = |base: &Base| {
            index.map_or(base.end_revision < revision, |index| base.end_index <= index)
        };
        let preceding = copies.bases.iter().filter(|(_, base)| base.revision <= revision);
        let (ended, others): (Vec<_>, Vec<_>) = preceding.partition(|(_, base)| has_ended(base));
        let is_inside = !(ended.is_empty() && others.is_empty());
        let newest =
            ended.iter().rev().find_map(|(file, base)| self.replay(file, base, Some(position)));
        let others =
            others.iter().filter_map(|(file, base)| self.replay(file, base, Some(position)));
        let mut stopped = None;
        for replayed in newest.into_iter().chain(others) {
            match replayed {
                Ok(rebuilt) => return Ok(rebuilt),
                Err(failure) => stopped = Some(failure),
            }
        }
        let mut exact = copies
            .standalone
            .iter()
            .filter(|one| one.record.is_some_and(|it| it.revision == revision));
        if let Some(rebuilt) = exact.find_map(|backup| self.load_standalone(backup)) {
            return Ok(rebuilt);
        }
        if let Some(failure) = self.inaccessible.take().map(|(_, failure)| failure).or(stopped) {
            return Err(failure);
        }
        copies.require_archive()?;
        Err(if is_inside || copies.bases.is_empty() { self.no_backup() } else { self.outside("") })
    }

    fn load_standalone(&mut self, backup: &Backup) -> Option<Rebuilt> {
        let revision = backup.record.map_or(Revision::MAX, |record| record.revision);
        self.load(
            &self.copies.location.object(&backup.name),
            None,
            revision,
            backup.taken_at * 1000,
        )
    }

    fn load(
        &mut self,
        file: &Object,
        base: Option<&Base>,
        revision: Revision,
        time_ms: i64,
    ) -> Option<Rebuilt> {
        match load_backup(file, base, self.reading) {
            Ok((state, keys)) => {
                let history = self.copies.history;
                let backup = file.clone();
                return Some(Rebuilt {
                    state,
                    keys,
                    history,
                    backup,
                    uses_archive: false,
                    time_ms,
                });
            }
            Err(error) if !error.is_inaccessible() => {
                note(format!("{error}. Looking for an older backup"));
                self.unreadable
                    .extend((revision == Revision::MAX).then(|| (file.clone(), time_ms)));
            }
            Err(_) if self.inaccessible.as_ref().is_some_and(|(newest, _)| *newest >= revision) => {
            }
            Err(error) => self.inaccessible = Some((revision, error)),
        }
        None
    }

    /// Takes a backup to a position, or to the end of the log. Returns `None` if it is unreadable.
    fn replay(
        &mut self,
        file: &Object,
        base: &Base,
        to: Option<Position>,
    ) -> Option<Result<Rebuilt, Failure>> {
        let mut rebuilt = self.load(file, Some(base), base.revision, base.time_ms)?;
        Some(self.apply_log(&mut rebuilt, base, to).map(|()| rebuilt))
    }

    /// Entries are applied from where the backup began. Its keys need only the later revisions, and
    /// leases and documents give the same result when they are applied again.
    fn apply_log(
        &self,
        rebuilt: &mut Rebuilt,
        base: &Base,
        to: Option<Position>,
    ) -> Result<(), Failure> {
        let is_reached = |state: &State| match to {
            Some((_, Some(index))) => state.reached.index >= index,
            Some((revision, None)) => state.reached.revision >= revision,
            None => false,
        };
        let mut log =
            Log::new(self.copies, Some(base), to.and_then(|(_, index)| index).unwrap_or(u64::MAX));
        while !is_reached(&rebuilt.state) {
            let revision = rebuilt.state.reached.revision;
            let block = match log.next() {
                Ok(Some(block)) => block,
                Ok(None) if to.is_none() => break,
                Ok(None) => return Err(self.outside("")),
                Err(errors) => {
                    let stopped = self.stopped(rebuilt, describe_gap(revision, None, &errors));
                    let is_between_archives = errors.is_empty() && to.is_some();
                    return Err(if is_between_archives {
                        self.outside(&format!("\n{stopped}"))
                    } else {
                        stopped
                    });
                }
            };
            for mut batch in block.batches {
                if let Some((revision, None)) = to {
                    cut_at(revision, &mut batch).map_err(|reason| self.stopped(rebuilt, reason))?;
                }
                batch.items.retain(
                    |item| !matches!(item, Item::Effect(it) if it.revision <= base.revision),
                );
                batch.revision_after = batch.revision_after.max(base.revision);
                rebuilt.state.apply(&batch);
                rebuilt.uses_archive = true;
                rebuilt.time_ms = block.latest_ms;
                if is_reached(&rebuilt.state) {
                    break;
                }
            }
        }
        Ok(())
    }

    fn stopped(&self, rebuilt: &Rebuilt, reason: impl fmt::Display) -> Failure {
        Failure::other(format!(
            "cannot restore to {}: {reason}. The last state before that is --to-revision {}",
            self.target, rebuilt.state.reached.revision
        ))
    }

    fn outside(&self, more: &str) -> Failure {
        Failure::other(format!(
            "{} is not in the archive, which has:\n  {}{more}",
            self.target,
            self.copies.describe()
        ))
    }

    fn no_backup(&self) -> Failure {
        Failure::other(format!(
            "{} has no readable backup that leads to {}: {}",
            self.copies.location,
            self.target,
            self.copies.describe()
        ))
    }
}

fn load_backup(
    path: &Object,
    base: Option<&Base>,
    reading: Reading<'_>,
) -> Result<(State, Keys), Failure> {
    let mut state = State::default();
    let (metadata, keys, members) =
        read_backup(path, base, reading, |record| state.install(record))?;
    state.members = members;
    for lease in &metadata.leases {
        state.add_lease(lease.id, lease.ttl, lease.remaining_ttl);
    }
    if !metadata.auth.is_empty() {
        let content = document::encode(&metadata.auth).map_err(Failure::Other)?;
        state.documents.insert(document::NAME.into(), content);
    }
    state.reached = LogPosition {
        index: base.map_or(0, |base| base.start_index),
        term: metadata.term,
        revision: metadata.compacted.max(1),
    };
    Ok((state, keys))
}

/// Ends a batch before the first change after `revision`.
fn cut_at(revision: Revision, batch: &mut Batch) -> Result<(), &'static str> {
    if batch.revision_after <= revision {
        return Ok(());
    }
    if !batch.effects().any(|effect| effect.revision == revision) {
        return Err("the store skipped that revision after a crash");
    }
    let is_later = |item: &Item| matches!(item, Item::Effect(it) if it.revision > revision);
    batch.items.truncate(batch.items.iter().position(is_later).unwrap_or(usize::MAX));
    batch.revision_after = revision;
    Ok(())
}
