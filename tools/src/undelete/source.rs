//! Finds the state to take the objects from: the cluster's own history, before the last deletion.

use std::time::{Duration, Instant};

use mainstay_engine::{Record, Revision};
use mainstay_machinery::object;

use super::Undelete;
use super::api::Api;
use super::plan::text;
use crate::archive::{Copies, Rebuilt, Target, scan};
use crate::failure::Failure;

/// How long to wait for the archive to reach the cluster's revision: two of its writes to a bucket.
const ARCHIVE_WAIT: Duration = Duration::from_secs(10);
const ARCHIVE_POLL: Duration = Duration::from_millis(500);

impl Undelete {
    pub(super) fn state(&self, api: &Api) -> Result<Rebuilt, Failure> {
        let own = api.history().map_err(Failure::other)?;
        let mut copies = self.copies(own)?;
        let rebuilt = match self.target.given() {
            Some(target) => target.rebuild(&copies, Default::default())?,
            None => {
                copies.require_archive()?;
                let is_own = own == Some(copies.history);
                let present = if is_own { api.revision().map_err(Failure::other)? } else { 0 };
                let (needed, started) = (present.max(copies.backed_up_revision()), Instant::now());
                let reached = |copies: &Copies| copies.end().map_or(0, |end| end.revision);
                while reached(&copies) < needed && started.elapsed() < ARCHIVE_WAIT {
                    std::thread::sleep(ARCHIVE_POLL);
                    copies = self.copies(own)?;
                }
                let rebuilt = self.before_deletion(&copies)?;
                if reached(&copies) < needed {
                    return Err(Failure::other(format!(
                        "the archive ends at revision {}, and the cluster has reached {needed}, so the last \
                         deletion may be missing. For the last one that it has, give --to-revision {}",
                        reached(&copies),
                        rebuilt.state.reached.revision
                    )));
                }
                rebuilt
            }
        };
        if own.is_none() && self.source.history_id.is_none() {
            self.check_same_cluster(api, &rebuilt, copies.history)?;
        }
        Ok(rebuilt)
    }

    /// Opens the history of `--history`, or else the cluster's `own`.
    fn copies(&self, own: Option<u64>) -> Result<Copies, Failure> {
        let catalog = self.source.catalog(&self.backup_dir)?;
        match own.filter(|_| self.source.history_id.is_none()) {
            None => self.source.choose(&catalog),
            Some(id) if catalog.histories().contains(&id) => Copies::open(&catalog, id),
            Some(id) => Err(Failure::other(format!(
                "{} has nothing of the cluster of --kubeconfig, which {}. To take objects from another \
                 history, name it with --history:{}",
                catalog.inventory.location,
                if id == 0 {
                    "has taken no backup".to_owned()
                } else {
                    format!("is in history {id:016x}")
                },
                catalog.describe()
            ))),
        }
    }

    /// For a server that does not tell its history, such as kube-apiserver on `mainstay store`.
    fn check_same_cluster(
        &self,
        api: &Api,
        rebuilt: &Rebuilt,
        history: u64,
    ) -> Result<(), Failure> {
        let present = api.get("/api/v1/namespaces/kube-system").map_err(Failure::other)?;
        let stored =
            rebuilt.state.get(b"/registry/namespaces/kube-system").map(|it| self.decode(it));
        let is_same = stored.transpose()?.zip(present).is_some_and(|(stored, present)| {
            object::at(&stored, &["metadata", "uid"]).map(text)
                == present["metadata"]["uid"].as_str()
        });
        is_same.then_some(()).ok_or_else(|| {
            Failure::other(format!(
                "the backups are of another cluster than --kubeconfig. To take objects from them anyway, give --history {history:016x}"
            ))
        })
    }

    /// The state before the namespace was last marked as terminating.
    fn before_deletion(&self, copies: &Copies) -> Result<Rebuilt, Failure> {
        let mut revision = self.last_deletion(copies)?;
        // The deletion may have begun before the backup after which it was found.
        loop {
            let rebuilt = Target::Revision(revision - 1).rebuild(copies, Default::default())?;
            match rebuilt.state.get(self.key().as_bytes()) {
                Some(record) if self.is_deleted(record)? => revision = record.mod_revision(),
                _ => return Ok(rebuilt),
            }
        }
    }

    fn is_deleted(&self, record: &Record) -> Result<bool, Failure> {
        Ok(record.is_tombstone() || object::is_being_deleted(&self.decode(record)?))
    }

    /// A revision of the last deletion. The log is searched backwards, from one backup to the next.
    fn last_deletion(&self, copies: &Copies) -> Result<Revision, Failure> {
        let (key, mut to) = (self.key(), None);
        // A new backup may be ahead of the archive. The caller checks how far that reaches.
        let end = copies.end().map_or(u64::MAX, |end| end.index);
        for (_, base) in copies.bases.iter().rev().filter(|(_, base)| base.start_index <= end) {
            let mut versions = Vec::new();
            let problems = scan(copies, Some(base), to.replace(base), |block| {
                let effects = block.batches.iter().flat_map(|batch| batch.effects());
                let records =
                    effects.flat_map(|effect| &effect.changes).map(|change| &change.record);
                versions.extend(records.filter(|record| record.key() == key.as_bytes()).cloned());
            });
            let mut found = None;
            for record in versions.iter().rev() {
                match self.is_deleted(record)? {
                    true => found = Some(record.mod_revision()),
                    false if found.is_some() => break,
                    false => {}
                }
            }
            if let Some(problem) = problems.iter().find(|problem| Some(problem.until) > found) {
                let known = found.map(|revision| format!(" {}", revision - 1)).unwrap_or_default();
                return Err(Failure::other(format!(
                    "the last deletion is unknown, because {}. Give --to-time or --to-revision{known}",
                    problem.text
                )));
            }
            if let Some(revision) = found {
                return Ok(revision);
            }
        }
        Err(Failure::other(format!(
            "the archive has no deletion of the namespace {:?} after a backup; {copies}. Give --to-time to \
             bring back what it had then, or --history for a deletion from before a restore",
            self.namespace
        )))
    }
}
