//! Finds the state to take the objects from: the cluster's own history, before the last deletion.

use std::time::{Duration, Instant};

use mainstay_engine::{Record, Revision};
use mainstay_json::Value;
use mainstay_machinery::object;

use super::Undelete;
use super::api::{Api, Error};
use super::plan::{list, text};
use crate::archive::{Copies, Rebuilt, Target, scan};
use crate::decryption::Decryptor;
use crate::failure::Failure;
use crate::history::manifest::object_of;
use crate::report::Losses;

/// How long to wait for the archive to reach the cluster's revision: two of its writes to a bucket.
const ARCHIVE_WAIT: Duration = Duration::from_secs(10);
const ARCHIVE_POLL: Duration = Duration::from_millis(500);

/// How long to wait for a write to a Lease. A scheduler renews its own every two seconds, and
/// kube-apiserver every ten.
const RENEWAL_WAIT: Duration = Duration::from_secs(15);
const LEASES: &str = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

/// Repeats `attempt` until it finds something, fails, or `limit` has passed.
fn poll<T, E>(
    limit: Duration,
    mut attempt: impl FnMut() -> Result<Option<T>, E>,
) -> Result<Option<T>, E> {
    let started = Instant::now();
    loop {
        match attempt() {
            Ok(None) if started.elapsed() < limit => std::thread::sleep(ARCHIVE_POLL),
            result => return result,
        }
    }
}

/// A Lease that was written at the cluster's present revision or later, with its revision.
fn fresh_lease(api: &Api) -> Result<(Revision, Value), Error> {
    let present = api.revision()?;
    let fresh = |lease: &Value| {
        let revision: Revision = text(&lease["metadata"]["resourceVersion"]).parse().ok()?;
        (revision >= present && !lease["spec"]["renewTime"].is_null())
            .then(|| (revision, lease.clone()))
    };
    let look =
        || api.get(LEASES).map(|listed| list(&listed.unwrap_or_default()["items"]).find_map(fresh));
    poll(RENEWAL_WAIT, look)?
        .ok_or_else(|| Error::Other("no Lease in kube-system is being renewed".to_owned()))
}

fn is_deleted(record: &Record, decryptor: &Decryptor<'_>) -> Result<bool, Failure> {
    Ok(record.is_tombstone() || object::is_being_deleted(&object_of(record, decryptor)?))
}

impl Undelete {
    pub(super) fn state(
        &self,
        api: &Api,
        decryptor: &Decryptor<'_>,
        losses: &Losses,
    ) -> Result<Rebuilt, Failure> {
        let is_named = self.source.history_id.is_some();
        let own = match api.history().map_err(Failure::other)? {
            None if !is_named => Some(self.recognize_history(api, decryptor)?),
            told => told,
        };
        let mut copies = self.copies(own)?;
        match self.target.given() {
            Some(target) => target.rebuild(&copies, Default::default(), losses),
            None => {
                copies.require_archive()?;
                let present = match (own == Some(copies.history)).then(|| api.revision()) {
                    Some(Err(Error::Refused(403, _))) if is_named => 0,
                    asked => asked.unwrap_or(Ok(0)).map_err(Failure::other)?,
                };
                let needed = present.max(copies.backed_up_revision());
                let reached = |copies: &Copies| copies.end().map_or(0, |end| end.revision);
                if reached(&copies) < needed {
                    poll(ARCHIVE_WAIT, || {
                        copies = self.copies(own)?;
                        Ok::<_, Failure>((reached(&copies) >= needed).then_some(()))
                    })?;
                }
                let rebuilt = self.before_deletion(&copies, decryptor, losses)?;
                if reached(&copies) < needed {
                    return Err(Failure::other(format!(
                        "the archive ends at revision {}, and the cluster has reached {needed}, so the last \
                         deletion may be missing. For the last one that it has, give --to-revision {}",
                        reached(&copies),
                        rebuilt.state.reached.revision
                    )));
                }
                Ok(rebuilt)
            }
        }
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

    /// For a role without `/metrics`, or kube-apiserver on `mainstay store`: finds the history that has
    /// a current write of the cluster. A clone has the same uids, but renews its Leases at other times.
    fn recognize_history(&self, api: &Api, decryptor: &Decryptor<'_>) -> Result<u64, Failure> {
        let histories = self.source.catalog(&self.backup_dir)?.describe();
        let unknown = |reason: String| {
            Failure::other(format!(
                "the backups may be outdated or of another cluster than --kubeconfig: /metrics does not tell \
             this user the history, and {reason}. To take objects from one anyway, name it with --history:{histories}"
            ))
        };
        let (revision, lease) = fresh_lease(api).map_err(|error| unknown(error.to_string()))?;
        let key = format!("/registry/leases/kube-system/{}", text(&lease["metadata"]["name"]));
        let search = || -> Result<_, Failure> {
            for copies in self.source.each(&self.source.catalog(&self.backup_dir)?)? {
                let Some(record) =
                    copies.written(key.as_bytes(), revision).filter(|it| !it.is_tombstone())
                else {
                    continue;
                };
                let stored = object_of(&record, decryptor)?;
                let is_equal = |path: &[&str; 2]| {
                    object::at(&stored, path).map(text) == lease[path[0]][path[1]].as_str()
                };
                if [["metadata", "uid"], ["spec", "renewTime"]].iter().all(is_equal) {
                    return Ok(Some(copies.history));
                }
            }
            Ok(None)
        };
        poll(ARCHIVE_WAIT, search)?.ok_or_else(|| {
            unknown(format!("no readable archive has the cluster's write of revision {revision}"))
        })
    }

    /// The state before the namespace was last marked as terminating.
    fn before_deletion(
        &self,
        copies: &Copies,
        decryptor: &Decryptor<'_>,
        losses: &Losses,
    ) -> Result<Rebuilt, Failure> {
        let mut revision = self.last_deletion(copies, decryptor)?;
        // The deletion may have begun before the backup after which it was found.
        loop {
            let rebuilt =
                Target::Revision(revision - 1).rebuild(copies, Default::default(), losses)?;
            match rebuilt.state.get(self.key().as_bytes()) {
                Some(record) if is_deleted(record, decryptor)? => revision = record.mod_revision(),
                _ => return Ok(rebuilt),
            }
        }
    }

    /// A revision of the last deletion. The log is searched backwards, from one backup to the next.
    fn last_deletion(
        &self,
        copies: &Copies,
        decryptor: &Decryptor<'_>,
    ) -> Result<Revision, Failure> {
        let key = self.key();
        let mut to = None;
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
                match is_deleted(record, decryptor)? {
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
