//! The histories at a location, and the choice of one. This reads names and descriptions, and no data.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use clap::Args;
use mainstay_backup::archive::Archive;
use mainstay_backup::inventory::{Backup, Inventory};
use mainstay_backup::location::{Folder, Resolved};
use mainstay_engine::Revision;

use super::{Copies, Rebuilt, Target, format_time};
use crate::failure::Failure;
use crate::location::{Decryption, may_be_backup};
use crate::report::Losses;

#[derive(Args)]
pub(crate) struct SourceFlags {
    #[command(flatten)]
    pub(crate) decryption: Decryption,
    /// Where the backups are of several histories, the ID of the one to use, or its first digits.
    /// `mainstayctl archive` lists them
    #[arg(long = "history", value_name = "ID")]
    pub(crate) history_id: Option<String>,
}

pub(crate) struct Catalog {
    location: Folder,
    /// Every backup in it has a history. One that names none goes by its archive, or its cluster ID.
    pub(crate) inventory: Inventory,
    /// The archives to read, with their histories.
    pub(super) archives: Vec<(u64, Archive)>,
    /// The other archives, if the user has named one. Only their backups are used.
    pub(super) unnamed: Vec<(u64, Archive)>,
    /// Histories whose last entries are in a child's archive of an earlier layout, with that child.
    pub(super) continued_in: BTreeMap<u64, u64>,
    /// Whether the user has named one archive instead of the location.
    pub(super) is_one_archive: bool,
}

impl SourceFlags {
    /// Lists a backup location, or one archive in it.
    pub(crate) fn catalog(&self, text: &Path) -> Result<Catalog, Failure> {
        let given = self.decryption.location(text)?;
        let failed = Failure::at("reading", &given);
        if let Resolved::Object(_) = given.resolve().map_err(&failed)? {
            return Err(Failure::other(format!(
                "{given} is a file: give the server's --backup-dir, which has the backups and the archive"
            )));
        }
        let given = given.to_folder().canonical().map_err(&failed)?;
        let is_one_archive = Archive::at(&given).is_some();
        let location = if is_one_archive { given.parent() } else { given.clone() };
        let mut catalog = Catalog { is_one_archive, ..Catalog::read(&location)? };
        (catalog.archives, catalog.unnamed) = catalog
            .archives
            .into_iter()
            .partition(|(_, archive)| !is_one_archive || archive.path.name() == given.name());
        if catalog.histories().is_empty() {
            return Err(Failure::other(format!(
                "{given} has no WAL archive and no backup. A server writes them to its --backup-dir"
            )));
        }
        Ok(catalog)
    }

    /// Opens the history that `--history` names, or else the only one.
    pub(crate) fn choose(&self, catalog: &Catalog) -> Result<Copies, Failure> {
        let mut ids = catalog.histories();
        ids.retain(|id| self.admits(*id));
        match (Vec::from_iter(ids).as_slice(), &self.history_id) {
            ([id], _) => Copies::open(catalog, *id),
            (_, Some(_)) => Err(Failure::other(format!(
                "--history must name one of these:{}",
                catalog.describe()
            ))),
            (_, None) => Err(Failure::other(format!(
                "{} has backups or archives of different histories. Choose one with --history:{}",
                catalog.inventory.location,
                catalog.describe()
            ))),
        }
    }

    /// Like `choose`, and among several histories opens the one that alone reaches `target`.
    pub(crate) fn choose_for(&self, catalog: &Catalog, target: Target) -> Result<Copies, Failure> {
        let ids = catalog.histories();
        if self.history_id.is_some() || ids.len() == 1 || target == Target::Latest {
            return self.choose(catalog);
        }
        let Ok(opened) =
            ids.into_iter().map(|id| Copies::open(catalog, id)).collect::<Result<Vec<_>, _>>()
        else {
            return self.choose(catalog);
        };
        let (mut found, others): (Vec<_>, Vec<_>) =
            opened.into_iter().partition(|it| it.may_reach(target, false));
        match (found.pop(), found.pop()) {
            (Some(only), None)
                if !others.iter().any(|other| catalog.also_had(other, &only, target)) =>
            {
                Ok(only)
            }
            (Some(_), _) => self.choose(catalog),
            (None, _) => Err(Failure::other(format!(
                "{target} is not in the archive of any history. With --history, the command says what one has:{}",
                catalog.describe()
            ))),
        }
    }

    /// Opens the history that `--history` names, or else all that have an archive, oldest first.
    pub(crate) fn each(&self, catalog: &Catalog) -> Result<Vec<Copies>, Failure> {
        if self.history_id.is_some() || catalog.archives.is_empty() {
            return Ok(vec![self.choose(catalog)?]);
        }
        let mut ids =
            Vec::from_iter(BTreeSet::from_iter(catalog.archives.iter().map(|(id, _)| *id)));
        ids.sort_by_cached_key(|id| catalog.backups_of(*id).first().map_or(i64::MAX, |it| it.time));
        ids.into_iter().map(|id| Copies::open(catalog, id)).collect()
    }

    /// Like `each`, and refuses histories that have run at the same time, since each has its own values.
    pub(crate) fn successive(&self, catalog: &Catalog) -> Result<Vec<Copies>, Failure> {
        let all = self.each(catalog)?;
        let overlaps = |own: &Copies| {
            let start = own.bases.first().map(|(_, base)| Target::Time(base.time_ms));
            start.is_some_and(|start| all.iter().any(|other| catalog.also_had(other, own, start)))
        };
        if all.iter().any(overlaps) { Ok(vec![self.choose(catalog)?]) } else { Ok(all) }
    }

    /// Whether `--history` is absent, or matches this ID.
    pub(crate) fn admits(&self, id: u64) -> bool {
        self.history_id
            .as_ref()
            .is_none_or(|digits| format!("{id:016x}").starts_with(&digits.to_lowercase()))
    }
}

impl Catalog {
    pub(crate) fn read(location: &Folder) -> Result<Catalog, Failure> {
        let failed = Failure::at("reading", location);
        let listed = Inventory::read(location).map_err(&failed)?;
        let mut archives = Vec::new();
        let mut inventory = listed.clone();
        let mut continued_in = BTreeMap::new();
        for archive in &listed.archives {
            if let Some(id) = archive.history {
                archives.push((id, archive.clone()));
                continue;
            }
            let listing = archive.listing().map_err(&failed)?;
            let recorded = listing.history(&listed).map_err(&failed)?;
            // In an earlier layout, another member's backups may have displaced all of this archive's.
            let of_cluster =
                listed.backups.iter().filter(|one| one.cluster_id == archive.cluster_id);
            let ids: BTreeSet<_> = of_cluster.map(|one| one.history).collect();
            let only = ids.first().copied().flatten().filter(|_| ids.len() == 1);
            let id = recorded.or(only).unwrap_or(archive.cluster_id);
            let continued: BTreeSet<_> =
                listing.backups(&listed).map(|(_, one)| &one.name).collect();
            for backup in inventory.backups.iter_mut().filter(|one| continued.contains(&one.name)) {
                let own = *backup.history.get_or_insert(id);
                continued_in.extend((own != id).then_some((own, id)));
            }
            archives.push((id, archive.clone()));
        }
        for backup in &mut inventory.backups {
            backup.history.get_or_insert(backup.cluster_id);
        }
        Ok(Catalog {
            location: location.clone(),
            inventory,
            archives,
            unnamed: Vec::new(),
            continued_in,
            is_one_archive: false,
        })
    }

    pub(crate) fn histories(&self) -> BTreeSet<u64> {
        let of_backups = self.inventory.backups.iter().filter_map(|backup| backup.history);
        of_backups
            .filter(|_| !self.is_one_archive)
            .chain(self.archives.iter().map(|(id, _)| *id))
            .collect()
    }

    pub(crate) fn descends(&self, child: u64, ancestor: u64) -> bool {
        let line =
            std::iter::successors(Some(child), |id| self.inventory.history(*id)?.lineage.parent);
        line.skip(1).take(self.histories().len()).any(|id| id == ancestor)
    }

    /// Whether `other` has a target of `own` too, or may have had it in backups that have expired.
    fn also_had(&self, other: &Copies, own: &Copies, target: Target) -> bool {
        let has_expired =
            || self.backups_of(other.history).first().is_some_and(Backup::has_predecessors);
        let began_earlier = || {
            self.descends(own.history, other.history)
                || (has_expired() && !self.descends(other.history, own.history))
        };
        other.history != own.history && other.may_reach(target, began_earlier())
    }

    /// Reports what may be newer than the latest state of one history.
    pub(crate) fn report_newer(&self, latest: &Rebuilt, losses: &Losses) {
        for id in self.histories().into_iter().filter(|id| self.descends(*id, latest.history)) {
            losses.add(format!(
                "history {id:016x} came out of this one, and its changes are not restored"
            ));
        }
        let newer = self
            .inventory
            .other_files
            .iter()
            .filter(|(name, time)| *time >= latest.time_ms / 1000 && !name.starts_with('.'))
            .filter(|(name, _)| may_be_backup(&self.location.object(name)));
        if let Some((name, _)) = newer.max_by_key(|(_, time)| time) {
            losses.add(format!(
                "{name:?} is newer, and is not a scheduled backup. To restore it, give that file"
            ));
        }
    }

    /// Oldest first.
    pub(crate) fn backups_of(&self, history: u64) -> Vec<Backup> {
        self.inventory
            .backups
            .iter()
            .filter(|backup| backup.history == Some(history))
            .cloned()
            .collect()
    }

    /// The highest revision that any history is known to have used. In a bucket, names suffice for that.
    pub(crate) fn highest_revision(&self) -> Result<Revision, Failure> {
        self.inventory.archives.iter().try_fold(
            self.inventory.highest_revision(),
            |highest, archive| match archive
                .listing()
                .map_err(Failure::at("listing", &archive.path))?
                .end()
            {
                (_, Some(error)) if error.is_inaccessible() => Err(Failure::other(error)),
                (end, _) => Ok(end.map_or(highest, |end| end.revision.max(highest))),
            },
        )
    }

    /// A line for each history, with its times, its size and its origin.
    pub(crate) fn describe(&self) -> String {
        let mut histories =
            Vec::from_iter(self.histories().into_iter().map(|id| (id, self.backups_of(id))));
        histories.sort_by_key(|(_, backups)| backups.first().map(|backup| backup.time));
        let line = |(id, backups): &(u64, Vec<Backup>)| {
            let content = backups.first().zip(backups.last()).map_or(
                "no backup".to_owned(),
                |(first, newest)| {
                    let [from, to] =
                        [first, newest].map(|backup| format_time(backup.taken_at * 1000));
                    format!(
                        "{} backup(s) from {from} to {to}, the newest with {} bytes",
                        backups.len(),
                        newest.bytes
                    )
                },
            );
            let origin = self.inventory.history(*id).map_or(
                "its origin is not recorded".to_owned(),
                |history| {
                    let parent =
                        history.lineage.parent.map(|id| format!(", out of history {id:016x}"));
                    format!("the store {}{}", history.lineage.origin, parent.unwrap_or_default())
                },
            );
            format!("\n  history {id:016x}: {content}; {origin}")
        };
        histories.iter().map(line).collect()
    }
}
