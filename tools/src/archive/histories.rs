//! The backups and archives at a location, and the choice of one history among them.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

use clap::Args;
use mainstay_engine::Revision;
use mainstay_etcd::archive::Archive;
use mainstay_etcd::backup::{Backup, Inventory};
use mainstay_location::Location;

use super::{Span, format_time};
use crate::failure::Failure;
use crate::location::Decryption;

#[derive(Args)]
pub(crate) struct SourceFlags {
    #[command(flatten)]
    pub(crate) decryption: Decryption,
    /// Where the backups are of several histories, the ID of the one to use, or its first digits.
    /// `mainstayctl archive` lists them
    #[arg(long = "history", value_name = "ID")]
    history_id: Option<String>,
}

/// What a location has of the chosen histories.
pub(crate) struct Copies {
    pub(crate) inventory: Inventory,
    /// Oldest first.
    pub(crate) spans: Vec<Span>,
    /// Of all histories.
    pub(crate) highest_revision: Revision,
}

/// A backup without a record goes by its cluster ID.
pub(super) fn history_of(backup: &Backup) -> u64 {
    backup.history().unwrap_or(backup.cluster_id)
}

impl SourceFlags {
    /// Reads a backup location, or one archive in it.
    pub(crate) fn read(&self, text: &Path) -> Result<Copies, Failure> {
        let given = self.decryption.location(text)?;
        let failed = Failure::at("reading", &given);
        if given.is_file().map_err(&failed)? {
            return Err(Failure::other(format!(
                "{given} is a file: give the server's --backup-dir, which has the backups and the archive"
            )));
        }
        let given = given.canonical().map_err(&failed)?;
        let is_archive = Archive::at(&given).is_some();
        let mut copies =
            Copies::read(&if is_archive { given.parent() } else { given.clone() }, |archive| {
                !is_archive || archive.path.name() == given.name()
            })?;
        if is_archive {
            let bases: Vec<_> = copies
                .spans
                .iter()
                .flat_map(|span| &span.bases)
                .map(|(file, _)| file.name())
                .collect();
            copies.inventory.backups.retain(|backup| bases.contains(&backup.name.as_str()));
        }
        if copies.spans.is_empty() && copies.inventory.backups.is_empty() {
            return Err(Failure::other(format!(
                "{given} has no WAL archive and no backup. A server writes them to its --backup-dir"
            )));
        }
        if let Some(digits) = &self.history_id {
            let mut ids = copies.histories();
            ids.retain(|id| format!("{id:016x}").starts_with(&digits.to_lowercase()));
            if ids.len() != 1 {
                return Err(Failure::other(format!(
                    "--history must name one of these:{}",
                    copies.describe(&copies.histories())
                )));
            }
            copies.inventory.backups.retain(|backup| ids.contains(&history_of(backup)));
            copies.spans.retain(|span| span.history.is_some_and(|id| ids.contains(&id)));
        }
        Ok(copies)
    }
}

impl Copies {
    pub(crate) fn read(
        location: &Location,
        is_wanted: impl Fn(&Archive) -> bool,
    ) -> Result<Copies, Failure> {
        let failed = Failure::at("reading", location);
        let inventory = Inventory::read(location).map_err(&failed)?;
        let records = inventory.backups.iter().filter_map(|backup| backup.record);
        let (mut highest_revision, mut spans) =
            (records.map(|record| record.revision).max().unwrap_or(0), Vec::new());
        for archive in Archive::list(location).map_err(&failed)? {
            highest_revision = highest_revision.max(archive.last_revision());
            if is_wanted(&archive) {
                spans.push(Span::of(archive, &inventory)?);
            }
        }
        spans.sort_by_key(|span| span.start.map_or(i64::MAX, |start| start.complete_ms));
        Ok(Copies { inventory, spans, highest_revision })
    }

    /// Fails if there is none.
    pub(crate) fn archives(&self) -> Result<&[Span], Failure> {
        let missing = || {
            Failure::other(format!(
                "{} has no WAL archive. A server writes one to its --backup-dir if it has --backup-archive",
                self.inventory.location
            ))
        };
        Some(&self.spans[..]).filter(|spans| !spans.is_empty()).ok_or_else(missing)
    }

    pub(super) fn histories(&self) -> BTreeSet<u64> {
        self.inventory.backups.iter().map(history_of).collect()
    }

    /// Whether an archive continues this backup.
    pub(super) fn is_continued(&self, backup: &Backup) -> bool {
        self.spans.iter().flat_map(|span| &span.bases).any(|(file, _)| file.name() == backup.name)
    }

    /// A line for each history, with its times and its size.
    pub(super) fn describe(&self, histories: &BTreeSet<u64>) -> String {
        let mut text = String::new();
        let mut left = histories.clone();
        for first in self.inventory.backups.iter().filter(|backup| left.remove(&history_of(backup)))
        {
            let id = history_of(first);
            let own: Vec<_> =
                self.inventory.backups.iter().filter(|backup| history_of(backup) == id).collect();
            let (newest, count) = (own[own.len() - 1], own.len());
            let [from, to] = [first, newest].map(|backup| format_time(backup.time * 1000));
            let _ = write!(
                text,
                "\n  history {id:016x}: {count} backup(s) from {from} to {to}, the newest with {} bytes",
                newest.bytes
            );
            let _ = match self.inventory.history(id).map(|history| history.lineage) {
                Some(lineage) => write!(
                    text,
                    "; the store {}{}",
                    lineage.origin,
                    lineage
                        .parent
                        .map(|id| format!(", out of history {id:016x}"))
                        .unwrap_or_default()
                ),
                None => write!(text, "; its origin is not recorded"),
            };
        }
        text
    }
}
