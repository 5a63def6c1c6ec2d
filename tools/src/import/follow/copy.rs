//! The copy: a data directory that is open for appending, and what is known of its content.

use std::collections::{BTreeMap, HashSet};
use std::path::Path;

use mainstay_bbolt::etcd::{Auth, document};
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_engine::effect::{Control, Effect, Item};
use mainstay_engine::{Record, limits};
use mainstay_proto::lease::LeaseTimeToLiveResponse;

use super::index::{Index, Verification};
use super::limits::{SHORT_LEASE_SECONDS, TIMED_LEASES};
use crate::failure::Failure;

/// What a server would find in the copy.
#[derive(Default)]
pub(super) struct Contents {
    pub(super) index: Index,
    /// The granted TTL of each lease.
    pub(super) leases: BTreeMap<i64, i64>,
    /// The document of users and roles.
    auth: Option<bytes::Bytes>,
    pub(super) compacted: i64,
    /// The size of all effects, and of those before the last compaction.
    bytes: u64,
    bytes_at_compaction: u64,
}

impl Contents {
    /// Returns the first change that is a client's write.
    fn effect<'a>(&mut self, effect: &'a Effect) -> Option<&'a Record> {
        self.bytes += effect.bytes() as u64;
        let mut written = None;
        for change in &effect.changes {
            if !self.index.apply(&change.record) {
                written.get_or_insert(&change.record);
            }
        }
        written
    }

    fn control(&mut self, control: &Control) {
        match control {
            Control::LeaseGrant { id, ttl } => {
                self.leases.insert(*id, *ttl);
            }
            Control::LeaseRevoke { id } => {
                self.leases.remove(id);
            }
            Control::Compact { revision } => {
                self.compacted = *revision;
                self.bytes_at_compaction = self.bytes;
            }
            Control::Document { name, content } if name == document::NAME => {
                self.auth = Some(content.clone());
            }
            Control::Document { .. } | Control::LeaseCheckpoint { .. } => {}
        }
    }

    pub(super) fn auth(&self) -> Result<Auth, Failure> {
        self.auth.as_ref().map_or(Ok(Auth::default()), document::decode).map_err(Failure::Other)
    }

    /// Whether the WAL has grown by `bytes`, and by half, since it was last compacted.
    pub(super) fn has_grown_by(&self, bytes: u64) -> bool {
        self.bytes - self.bytes_at_compaction > bytes.max(self.bytes_at_compaction / 2)
    }

    /// The leases whose remaining time is worth a call each.
    pub(super) fn longest_leases(&self) -> Vec<i64> {
        let long = self.leases.iter().filter(|(_, ttl)| **ttl > SHORT_LEASE_SECONDS);
        let mut long: Vec<_> = long.collect();
        long.sort_unstable_by_key(|(_, ttl)| std::cmp::Reverse(**ttl));
        long.into_iter().take(TIMED_LEASES).map(|(id, _)| *id).collect()
    }
}

pub(super) struct LiveCopy {
    builder: DirectoryBuilder,
    pub(super) contents: Contents,
    pub(super) verification: Verification,
}

impl LiveCopy {
    /// Reads the whole directory, so that what is verified is what the disk holds. `observe` gets
    /// every version.
    pub(super) fn open(
        path: &Path,
        mut observe: impl FnMut(&Record),
    ) -> Result<LiveCopy, DiskError> {
        let mut contents = Contents::default();
        let builder = DirectoryBuilder::resume(path, |batch| {
            for item in &batch.items {
                match item {
                    Item::Effect(effect) => {
                        contents.effect(effect);
                        effect.changes.iter().for_each(|change| observe(&change.record));
                    }
                    Item::Control(control) => contents.control(control),
                    Item::Deletion(_) => unreachable!("the log gives deletions as effects"),
                }
            }
        })?;
        Ok(LiveCopy { builder, contents, verification: Verification::new() })
    }

    pub(super) fn revision(&self) -> i64 {
        self.builder.revision()
    }

    /// Appends the next revision. Returns a change of it that is not an expiry of a lease.
    pub(super) fn append(&mut self, effect: Effect) -> Result<Option<Record>, DiskError> {
        let written = self.contents.effect(&effect).cloned();
        for change in &effect.changes {
            self.verification.note_change(change.record.key());
        }
        self.builder.effect(effect)?;
        Ok(written)
    }

    fn control(&mut self, control: Control) -> Result<(), DiskError> {
        self.contents.control(&control);
        self.builder.control(control)
    }

    /// Revokes the leases that are not `listed`; the watch brings the deletion of their keys.
    /// Returns the listed ones that the copy lacks.
    pub(super) fn retain_leases(&mut self, mut listed: Vec<i64>) -> Result<Vec<i64>, DiskError> {
        let live: HashSet<i64> = listed.iter().copied().collect();
        let gone = self.contents.leases.keys().filter(|id| !live.contains(id));
        for id in gone.copied().collect::<Vec<_>>() {
            self.control(Control::LeaseRevoke { id })?;
        }
        listed.retain(|id| !self.contents.leases.contains_key(id));
        Ok(listed)
    }

    /// Grants the leases that the copy lacks or has with another TTL. One that has just expired
    /// gets the least TTL, because its keys may still exist.
    pub(super) fn grant(&mut self, times: &[LeaseTimeToLiveResponse]) -> Result<(), DiskError> {
        for time in times {
            let ttl = time.granted_ttl.clamp(limits::LEASE_TTL_MIN, limits::LEASE_TTL_MAX);
            if self.contents.leases.get(&time.id) != Some(&ttl) {
                self.control(Control::LeaseGrant { id: time.id, ttl })?;
            }
        }
        Ok(())
    }

    /// Gives the leases in `times` their remaining time, and all others their TTL: the checkpoints
    /// that came with the snapshot may have been renewed since.
    pub(super) fn checkpoint(
        &mut self,
        times: &[LeaseTimeToLiveResponse],
    ) -> Result<(), DiskError> {
        self.grant(times)?;
        let mut remaining = self.contents.leases.clone();
        // etcd rounds down.
        remaining.extend(times.iter().map(|time| (time.id, time.ttl.max(0).saturating_add(1))));
        if remaining.is_empty() {
            return Ok(());
        }
        self.control(Control::LeaseCheckpoint { remaining: remaining.into_iter().collect() })
    }

    pub(super) fn sync(&mut self) -> Result<(), DiskError> {
        self.builder.sync()
    }

    /// Makes everything durable and unlocks the directory.
    pub(super) fn close(self) -> Result<(Contents, Verification), DiskError> {
        self.builder.finish(0)?;
        Ok((self.contents, self.verification))
    }
}
