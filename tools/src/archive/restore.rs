//! `restore --to-time` and `--to-revision`: applies an archive to a backup, in memory, and writes
//! the result as another backup, which is then restored like any other.

use std::fmt;
use std::path::Path;

use clap::Args;
use mainstay_bbolt::etcd::document;
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Revision;
use mainstay_engine::effect::{Batch, Item};
use mainstay_engine::log::replay::Reached;
use mainstay_etcd::archive::{Archive, Base, Block, Reader};

use super::times::parse_time;
use super::{Span, format_time, read_backup};
use crate::export;
use crate::failure::Failure;
use crate::import::Database;
use crate::state::State;

/// How long before `--to-time` a change that is left out may have been committed. That is a tenth
/// of a second on a healthy member, and an election's time at a change of leader.
const TIME_TOLERANCE_MS: i64 = 5_000;

#[derive(Args)]
#[group(multiple = false)]
pub(crate) struct TargetFlags {
    /// Restore the store as it was at this time, such as 2030-01-31T09:30:00Z. FILE is then the
    /// --backup-dir of a server with --backup-archive, or one archive in it
    #[arg(long, value_name = "TIME", value_parser = |text: &str| parse_time(text).map(Target::Time))]
    to_time: Option<Target>,
    /// The same for a revision, or `latest` for the end of the archive
    #[arg(long, value_name = "REVISION", value_parser = parse_revision)]
    to_revision: Option<Target>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Target {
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
    /// The backup to restore: `source`, or with a target one that is written to `scratch`.
    pub(crate) fn database(
        &self,
        source: &Path,
        skip_hash_check: bool,
        scratch: &Path,
    ) -> Result<Database, Failure> {
        let Some(target) = self.to_time.or(self.to_revision) else {
            if Archive::at(source).is_some() || Archive::list(source).is_ok_and(|it| !it.is_empty())
            {
                return Err(Failure::other(format!(
                    "{} holds a WAL archive: give --to-time or --to-revision, or one backup file",
                    source.display()
                )));
            }
            return Database::of_backup(source, skip_hash_check);
        };
        let spans = Span::find(source)?;
        let span = target.span(&spans)?;
        let (backup, mut replay, keys) = target.load(span, skip_hash_check)?;
        replay.run(&span.archive)?;
        println!(
            "{} and the archive give revision {}, as of {}",
            backup.display(),
            replay.state.reached.revision,
            format_time(replay.time_ms)
        );
        export::save(replay.state, &keys, scratch)?;
        Database::of_backup(scratch, false)
    }
}

impl Target {
    fn is_in(self, span: &Span) -> bool {
        let Some((first, end)) = span.range() else { return false };
        match self {
            Target::Time(time_ms) => (first.time_ms..=end.complete_ms).contains(&time_ms),
            Target::Revision(revision) => (first.revision..=end.revision).contains(&revision),
            Target::Latest => true,
        }
    }

    /// Whether the backup alone has the target, which may then be beyond the archive's end.
    fn is_at(self, base: &Base) -> bool {
        [Target::Revision(base.revision), Target::Time(base.time_ms)].contains(&self)
    }

    fn is_covered_by(self, span: &Span) -> bool {
        self.is_in(span) || span.bases.iter().any(|(_, base)| self.is_at(base))
    }

    /// The archive to restore from. Members of one cluster have the same history, so any will do.
    fn span(self, spans: &[Span]) -> Result<&Span, Failure> {
        // An older archive must not stand in for an unusable newer one.
        let is_candidate = |span: &&Span| self == Target::Latest || self.is_covered_by(span);
        let found: Vec<&Span> = spans.iter().filter(is_candidate).collect();
        let differ = |left: &Span, right: &Span| {
            let (left, right) = (&left.archive, &right.archive);
            let is_repeated = left.member_id == right.member_id && left.number != right.number;
            left.cluster_id != right.cluster_id || (is_repeated && self != Target::Latest)
        };
        if found.iter().any(|left| found.iter().any(|right| differ(left, right))) {
            return Err(Failure::other(format!(
                "archives of different histories have {self}. Give one of them instead of the \
                 backup directory:{}",
                listed(found)
            )));
        }
        let end_of = |span: &&Span| span.end.map_or(i64::MAX, |end| end.complete_ms);
        found.into_iter().max_by_key(end_of).filter(|span| self.is_covered_by(span)).ok_or_else(
            || Failure::other(format!("{self} is not in the archive, which has:{}", listed(spans))),
        )
    }

    /// Loads the newest readable backup from before the target.
    fn load(self, span: &Span, skip_hash_check: bool) -> Result<(&Path, Replay, Keys), Failure> {
        let is_in_archive = self.is_in(span);
        let precedes = |base: &Base| match self {
            _ if !is_in_archive => self.is_at(base),
            Target::Time(time_ms) => base.time_ms <= time_ms,
            Target::Revision(revision) => base.revision <= revision,
            Target::Latest => true,
        };
        let mut bases: Vec<_> = span.bases.iter().filter(|(_, base)| precedes(base)).collect();
        if let Target::Revision(revision) = self {
            // One that ended at the revision or later may have later leases and users.
            bases.sort_by_key(|(_, base)| match base.end_revision < revision {
                true => base.time_ms,
                false => -base.time_ms,
            });
        }
        span.unreadable_bases.iter().for_each(|error| eprintln!("warning: {error}"));
        for (path, base) in bases.into_iter().rev() {
            match load_backup(path, base, skip_hash_check) {
                Ok((state, keys)) => {
                    let (base, time_ms) = (*base, base.time_ms);
                    let replay = Replay { target: self, base, state, time_ms, has_started: false };
                    return Ok((path, replay, keys));
                }
                Err(error) => eprintln!("warning: {error}. Looking for an older backup"),
            }
        }
        Err(Failure::other(format!("no readable backup precedes {self}")))
    }
}

/// One line for each archive, and for each error at its ends.
fn listed<'a>(spans: impl IntoIterator<Item = &'a Span>) -> String {
    let lines = |span: &Span| {
        let errors = span.unreadable_bases.iter().chain(&span.end_error);
        errors.fold(format!("\n  {span}"), |text, error| format!("{text}\n    {error}"))
    };
    spans.into_iter().map(lines).collect()
}

fn load_backup(path: &Path, base: &Base, skip_hash_check: bool) -> Result<(State, Keys), Failure> {
    let mut state = State::default();
    let (facts, keys) = read_backup(path, base, skip_hash_check, |record| state.install(record))?;
    for lease in &facts.leases {
        state.add_lease(lease.id, lease.ttl, lease.remaining_ttl);
    }
    if !facts.auth.is_empty() {
        let content = document::encode(&facts.auth).map_err(Failure::Other)?;
        state.documents.insert(document::NAME.into(), content);
    }
    state.reached = Reached { index: base.start_index, term: facts.term, revision: base.revision };
    Ok((state, keys))
}

/// A backup's state on its way to the target.
///
/// Entries are applied from where the backup began. Its keys need only the later revisions, and
/// leases and documents give the same result when they are applied again.
struct Replay {
    target: Target,
    base: Base,
    state: State,
    /// When the state was current.
    time_ms: i64,
    /// Whether the first entry after the start of the backup has been found.
    has_started: bool,
}

impl Replay {
    fn run(&mut self, archive: &Archive) -> Result<(), Failure> {
        if self.target.is_at(&self.base) {
            return Ok(());
        }
        let mut reader = Reader::new(archive, self.base.start_index).map_err(Failure::other)?;
        let mut is_past_time = false;
        while let Some(block) = reader.next_block().map_err(|error| self.stopped(error))? {
            self.check_start(&block, archive)?;
            if let Target::Time(time_ms) = self.target {
                is_past_time |= block.latest_ms > time_ms && block.end.index > self.base.end_index;
                if is_past_time && self.check_left_out(&block, time_ms)? {
                    return Ok(());
                }
            }
            if !is_past_time && self.apply(block)? {
                return Ok(());
            }
        }
        let end = reader.position().unwrap_or_default();
        match self.target {
            Target::Latest if end.revision >= self.base.revision => Ok(()),
            Target::Time(time_ms) if end.complete_ms >= time_ms => Ok(()),
            _ => Err(self.stopped(format!(
                "{} ends at revision {}",
                archive.path.display(),
                end.revision
            ))),
        }
    }

    /// Fails if a block passes the start of the backup without continuing from there.
    fn check_start(&mut self, block: &Block, archive: &Archive) -> Result<(), Failure> {
        let Base { start_index, start_revision, .. } = self.base;
        if self.has_started || block.end.index <= start_index {
            return Ok(());
        }
        let first = block.batches.iter().find(|batch| batch.index == start_index + 1);
        self.has_started = first.is_some_and(|first| first.revision_before == start_revision);
        if self.has_started {
            return Ok(());
        }
        Err(self.stopped(format!(
            "{} has a gap: the WAL entries after revision {start_revision}, where the backup began, \
             are missing",
            archive.path.display()
        )))
    }

    /// Applies a block as far as the target allows. Returns whether that is reached.
    fn apply(&mut self, block: Block) -> Result<bool, Failure> {
        let start_index = self.base.start_index;
        for mut batch in block.batches.into_iter().filter(|batch| batch.index > start_index) {
            let is_last = self.cut_at_target(&mut batch)?;
            batch.items.retain(|item| match item {
                Item::Effect(effect) => effect.revision > self.base.revision,
                Item::Control(_) | Item::Deletion(_) => true,
            });
            batch.revision_after = batch.revision_after.max(self.base.revision);
            self.state.apply(&batch);
            self.time_ms = self.time_ms.max(block.latest_ms);
            if is_last {
                return Ok(true);
            }
        }
        Ok(matches!(self.target, Target::Time(time_ms) if block.end.complete_ms >= time_ms))
    }

    /// Ends a batch before the first change after the target revision. Returns whether it has that
    /// revision.
    fn cut_at_target(&self, batch: &mut Batch) -> Result<bool, Failure> {
        let Target::Revision(revision) = self.target else { return Ok(false) };
        if batch.revision_after <= revision {
            return Ok(batch.revision_after == revision);
        }
        if !batch.effects().any(|effect| effect.revision == revision) {
            return Err(self.stopped("the store skipped that revision after a crash"));
        }
        let is_later = |item: &Item| matches!(item, Item::Effect(it) if it.revision > revision);
        batch.items.truncate(batch.items.iter().position(is_later).unwrap_or(usize::MAX));
        batch.revision_after = revision;
        Ok(true)
    }

    /// Fails if a block that is left out may have changes from well before `time_ms`. Returns whether
    /// no later one can.
    fn check_left_out(&self, block: &Block, time_ms: i64) -> Result<bool, Failure> {
        if block.earliest_ms + TIME_TOLERANCE_MS >= time_ms {
            return Ok(true);
        }
        if block.end.revision <= self.state.reached.revision {
            return Ok(false);
        }
        Err(self.stopped(format!(
            "revisions {} to {} were committed between {} and {}, while this member was stopped, \
             cut off or not archiving. Give one of those times, or another member's archive",
            self.state.reached.revision + 1,
            block.end.revision,
            format_time(block.earliest_ms),
            format_time(block.latest_ms)
        )))
    }

    fn stopped(&self, reason: impl fmt::Display) -> Failure {
        Failure::other(format!(
            "cannot restore to {}: {reason}. The last state before that is --to-revision {}",
            self.target, self.state.reached.revision
        ))
    }
}
