//! What a salvage could not recover, and the report of it.

use std::fmt;
use std::ops::RangeInclusive;

use mainstay_engine::Revision;
use mainstay_engine::driver::disk::offline::WalEnd;
use mainstay_engine::log::replay::LogPosition;

use super::write::REPLACEMENT_LEASE_SECONDS;

pub(super) struct Damage {
    /// The newest position that is recovered or known to be lost.
    reached: LogPosition,
    revisions: Vec<RangeInclusive<Revision>>,
    /// The number of lost WAL entries.
    entries: u64,
    /// Records in damaged blocks of the snapshot that had to be used.
    pub(super) snapshot_records: u64,
    /// Whether the snapshot's leases or documents were unreadable.
    pub(super) snapshot_metadata: bool,
    /// Leases that keys refer to and whose grants are lost.
    pub(super) leases: usize,
    /// A server would start from the directory as it is.
    pub(super) is_recoverable: bool,
    end: WalEnd,
}

impl Damage {
    /// Starts after the snapshot position `base`.
    pub(super) fn after(base: LogPosition, end: WalEnd) -> Damage {
        Damage {
            reached: base,
            revisions: Vec::new(),
            entries: 0,
            snapshot_records: 0,
            snapshot_metadata: false,
            leases: 0,
            is_recoverable: false,
            end,
        }
    }

    /// Records a recovered entry. Everything between it and the previous one is lost.
    pub(super) fn recovered(&mut self, index: u64, revisions: (Revision, Revision)) {
        let (before, after) = revisions;
        self.lost_up_to(index - 1, before);
        self.reached = LogPosition { index, revision: after, ..self.reached };
    }

    /// Records that everything not yet recovered up to this position is lost.
    pub(super) fn lost_up_to(&mut self, index: u64, revision: Revision) {
        self.entries += index.saturating_sub(self.reached.index);
        self.reached.index = self.reached.index.max(index);
        let first = self.reached.revision + 1;
        if revision < first {
            return;
        }
        match self.revisions.last_mut() {
            Some(last) if *last.end() + 1 == first => *last = *last.start()..=revision,
            _ => self.revisions.push(first..=revision),
        }
        self.reached.revision = revision;
    }

    /// The highest revision known to have existed.
    pub(super) fn last_revision(&self) -> Revision {
        self.reached.revision
    }

    /// Whether anything is lost. After a crash, nothing shows how far a damaged WAL went.
    pub(super) fn has_loss(&self) -> bool {
        let is_whole = match self.end {
            WalEnd::Complete => true,
            WalEnd::Short { .. } => false,
            WalEnd::Unknown => self.is_recoverable,
        };
        !is_whole
            || !self.revisions.is_empty()
            || self.entries + self.snapshot_records > 0
            || self.snapshot_metadata
            || self.leases > 0
    }

    fn revision_list(&self) -> String {
        let range = |range: &RangeInclusive<Revision>| {
            if range.start() == range.end() {
                range.start().to_string()
            } else {
                format!("{}-{}", range.start(), range.end())
            }
        };
        let ranges: Vec<String> = self.revisions.iter().map(range).collect();
        if ranges.is_empty() { "none".to_owned() } else { ranges.join(", ") }
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let last = self.reached.revision;
        writeln!(out, "missing revisions up to {last}: {}", self.revision_list())?;
        match self.end {
            WalEnd::Complete => writeln!(out, "revision {last} was the last one")?,
            WalEnd::Short { frames } => writeln!(
                out,
                "the last {frames} WAL frames are lost, with all revisions after {last}"
            )?,
            WalEnd::Unknown if self.is_recoverable => {}
            WalEnd::Unknown => writeln!(
                out,
                "the server did not stop cleanly: if the end of the WAL is damaged, revisions after \
                 {last} are lost too"
            )?,
        }
        if self.entries > 0 {
            let what = "they may also have changed leases, users or roles";
            writeln!(out, "{} WAL entries are lost; {what}", self.entries)?;
        }
        if self.snapshot_records > 0 {
            let what = "their keys are missing unless the WAL has a newer version";
            writeln!(out, "{} records of the snapshot are lost; {what}", self.snapshot_records)?;
        }
        if self.snapshot_metadata {
            let what = "check that authentication is enabled before exposing the server";
            writeln!(out, "the snapshot's leases, or its users and roles, are lost; {what}")?;
        }
        if self.leases > 0 {
            let count = self.leases;
            let seconds = REPLACEMENT_LEASE_SECONDS;
            writeln!(out, "{count} lost leases were granted again for {seconds} seconds")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_are_listed_exactly_and_adjacent_ones_are_joined() {
        let base = LogPosition { index: 10, term: 1, revision: 20 };
        let mut damage = Damage::after(base, WalEnd::Complete);
        damage.recovered(11, (20, 22));
        damage.recovered(13, (23, 24));
        damage.lost_up_to(14, 26);
        damage.recovered(16, (29, 29));
        damage.lost_up_to(12, 25);
        assert_eq!(damage.revision_list(), "23, 25-29");
        assert_eq!((damage.entries, damage.last_revision()), (3, 29));
    }
}
