//! When to take a snapshot, how fast to write it, and which snapshots and WAL segments to retain.

use crate::limits;
use crate::record::Revision;

/// Snapshot thresholds and write rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotPolicy {
    /// Minimum WAL bytes since the last snapshot that make one due.
    pub log_bytes: u64,
    /// The lower threshold that applies after a compaction or while idle.
    pub quiet_log_bytes: u64,
    /// Time without writes that counts as idle.
    pub idle_ms: u64,
    /// Maximum write rate.
    pub bytes_per_second: u64,
}

impl Default for SnapshotPolicy {
    fn default() -> SnapshotPolicy {
        SnapshotPolicy {
            log_bytes: limits::SNAPSHOT_LOG_BYTES,
            quiet_log_bytes: limits::SNAPSHOT_QUIET_LOG_BYTES,
            idle_ms: limits::SNAPSHOT_IDLE_MS,
            bytes_per_second: limits::SNAPSHOT_BYTES_PER_SECOND,
        }
    }
}

/// The inputs of the decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Situation {
    /// WAL bytes since the start of the newest snapshot, or in total.
    pub log_bytes: u64,
    /// Bytes of live keys and values: about the size of a snapshot.
    pub live_bytes: u64,
    /// Time since the last write.
    pub idle_ms: u64,
    pub compacted: Revision,
    /// The revision at the end of the newest snapshot; `None` when there is none.
    pub newest_end: Option<Revision>,
}

impl SnapshotPolicy {
    /// Whether a snapshot is due, if `payload_bytes` of the WAL are not padding.
    ///
    /// A snapshot writes all live data, so it waits for a payload in proportion to that. Padding does
    /// not count there, because it is dropped when a segment is packed.
    pub(crate) fn is_due_after(&self, situation: &Situation, payload_bytes: u64) -> bool {
        let Situation { log_bytes, live_bytes, idle_ms, compacted, newest_end } = *situation;
        let replayed_max =
            self.log_bytes.saturating_mul(limits::SNAPSHOT_REPLAY_FACTOR).max(live_bytes / 2);
        let busy_bytes =
            live_bytes.saturating_mul(limits::SNAPSHOT_PAYLOAD_FACTOR).min(replayed_max);
        if log_bytes >= self.log_bytes && payload_bytes >= busy_bytes {
            return true;
        }
        // Compaction can only release the WAL up to a snapshot, so a newer one lets it release
        // more.
        let compacted_beyond = compacted > 0 && newest_end.is_none_or(|end| end < compacted);
        let quiet = idle_ms >= self.idle_ms;
        (quiet || compacted_beyond)
            && log_bytes >= self.quiet_log_bytes
            && payload_bytes >= live_bytes / 8
    }

    /// The same on a full disk, where the next compaction is to release all that it can.
    pub(crate) fn is_due_when_full(&self, situation: &Situation, reserve_bytes: u64) -> bool {
        situation.newest_end.is_none_or(|end| end < situation.compacted)
            || situation.log_bytes >= reserve_bytes / 16
    }

    /// Whether the WAL before a snapshot should be reduced to its revisions, given the stored bytes
    /// of its entries that change none, and of the rest. That copies the rest, and a member that
    /// joins later does not get it, so it has to halve the size at least.
    pub(crate) fn keeps_only_history(&self, revisionless_bytes: u64, other_bytes: u64) -> bool {
        revisionless_bytes >= other_bytes.max(self.quiet_log_bytes / 8).max(1)
    }
}

/// A complete snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetainedSnapshot {
    /// Its first index. Replay continues with the next.
    pub index: u64,
    /// The store's revision at its end.
    pub end: Revision,
}

/// What to retain for a given compaction revision.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Retention {
    /// Indexes of snapshots to delete.
    pub delete: Vec<u64>,
    /// The newest snapshot that ends before the compaction revision, which can itself still be
    /// watched. Every older version that is still readable is in it or in the WAL after its start.
    pub base: Option<u64>,
}

impl Retention {
    /// Decides for `snapshots`, sorted by index. Retains the newest for recovery, the base for
    /// reads, and the first one after the compaction as the next base, which bounds the WAL however
    /// often snapshots are taken. The WAL before the base can be released; without a base, all of
    /// it is readable history.
    pub(crate) fn of(snapshots: &[RetainedSnapshot], compacted: Revision) -> Retention {
        assert!(snapshots.is_sorted_by_key(|snapshot| snapshot.index));
        let base = snapshots.iter().rfind(|snapshot| snapshot.end < compacted);
        let base = base.map(|base| base.index);
        let newest = snapshots.last().map(|newest| newest.index);
        let next_base = snapshots.iter().find(|snapshot| snapshot.end >= compacted);
        // Of those with the same revision, the WAL may continue only the last: a received one.
        let next_base = next_base
            .and_then(|first| snapshots.iter().rfind(|snapshot| snapshot.end == first.end))
            .map(|next| next.index);
        let unneeded = snapshots
            .iter()
            .map(|snapshot| snapshot.index)
            .filter(|&index| ![base, next_base, newest].contains(&Some(index)));
        Retention { delete: unneeded.collect(), base }
    }

    /// If the WAL begins after the base, at `begins_after`, also retains the oldest snapshot that
    /// it continues. Recovery falls back on that one, and it is sent to peers.
    pub(crate) fn with_wal(
        mut self,
        snapshots: &[RetainedSnapshot],
        begins_after: u64,
    ) -> Retention {
        if begins_after > self.base.unwrap_or(0) {
            let oldest = snapshots.iter().find(|snapshot| snapshot.index >= begins_after);
            self.delete.retain(|&index| oldest.is_none_or(|oldest| oldest.index != index));
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[test]
    fn a_snapshot_is_due_when_it_is_worth_it() {
        let policy = SnapshotPolicy::default();
        let idle = limits::SNAPSHOT_IDLE_MS;
        for (log, live, idle_ms, compacted, newest_end, expected) in [
            (0, 0, idle, 0, None, false),
            (15, 0, idle, 9, None, false),
            (16, 0, 0, 0, None, false),
            (16, 0, idle, 0, None, true),
            (16, 0, 0, 9, None, true),
            (16, 0, 0, 9, Some(8), true),
            (16, 0, 0, 9, Some(9), false),
            (16, 0, 0, 9, Some(10), false),
            (63, 0, 0, 0, Some(10), false),
            (64, 0, 0, 0, Some(10), true),
            (399, 100, 0, 0, None, false),
            (400, 100, 0, 0, None, true),
            (1023, 1000, 0, 0, None, false),
            (1024, 1000, 0, 0, None, true),
            (3999, 8000, 0, 0, None, false),
            (4000, 8000, 0, 0, None, true),
            (124, 1000, idle, 9, None, false),
            (125, 1000, idle, 9, None, true),
        ] {
            let situation = Situation {
                log_bytes: log * MIB,
                live_bytes: live * MIB,
                idle_ms,
                compacted,
                newest_end,
            };
            assert_eq!(
                policy.is_due_after(&situation, situation.log_bytes),
                expected,
                "{situation:?}"
            );
        }
    }

    #[test]
    fn padding_does_not_make_a_snapshot_of_much_data_due() {
        let busy =
            Situation { log_bytes: 1000 * MIB, live_bytes: 100 * MIB, ..Situation::default() };
        for (situation, payload) in [(busy, 400), (Situation { compacted: 9, ..busy }, 13)] {
            assert!(!SnapshotPolicy::default().is_due_after(&situation, (payload - 1) * MIB));
            assert!(SnapshotPolicy::default().is_due_after(&situation, payload * MIB));
        }
    }

    #[test]
    fn the_newest_the_base_and_the_next_base_stay() {
        let retained = |index, end| RetainedSnapshot { index, end };
        let all = [retained(10, 15), retained(20, 28), retained(30, 41), retained(40, 50)];
        for (snapshots, compacted, delete, base) in [
            (&all[..0], 99, vec![], None),
            (&all[..1], 0, vec![], None),
            (&all[..], 0, vec![20, 30], None),
            (&all[..], 15, vec![20, 30], None),
            (&all[..], 16, vec![30], Some(10)),
            (&all[..], 41, vec![10], Some(20)),
            (&all[..], 50, vec![10, 20], Some(30)),
            (&all[..], 51, vec![10, 20, 30], Some(40)),
        ] {
            let found = Retention::of(snapshots, compacted);
            assert_eq!(found, Retention { delete, base }, "{snapshots:?} {compacted}");
        }
    }

    #[test]
    fn the_log_stays_bounded_however_often_snapshots_and_compactions_come() {
        for (snapshot_every, compact_every, behind) in
            [(1, 50, 50), (7, 50, 50), (50, 7, 7), (1, 1, 0), (30, 31, 300), (100, 10, 0)]
        {
            let mut retained = Vec::new();
            let mut compacted = 0;
            let mut log_from = 0;
            for now in 1..5000 {
                if now % snapshot_every == 0 {
                    retained.push(RetainedSnapshot { index: now as u64 - 1, end: now });
                }
                if now % compact_every == 0 {
                    compacted = compacted.max(now - behind);
                }
                let Retention { delete, base } = Retention::of(&retained, compacted);
                retained.retain(|snapshot| !delete.contains(&snapshot.index));
                assert!(retained.len() <= 3);
                log_from = base.map_or(log_from, |base| base as i64);
                let expected = 2 * (behind + snapshot_every + compact_every) + 1;
                let log = now - log_from;
                assert!(log <= expected, "{snapshot_every} {compact_every} {behind}: {log}");
            }
        }
    }

    #[test]
    fn lease_traffic_is_released_once_it_dominates() {
        let policy = SnapshotPolicy::default();
        for (revisionless, other, expected) in
            [(1, 0, false), (2, 0, true), (99, 100, false), (100, 100, true)]
        {
            assert_eq!(policy.keeps_only_history(revisionless * MIB, other * MIB), expected);
        }
    }

    #[test]
    fn a_wal_that_begins_after_the_base_keeps_a_fallback() {
        let snapshots = [10, 20, 30, 40].map(|index| RetainedSnapshot { index, end: index as i64 });
        for (compacted, begins_after, delete) in
            [(0, 0, vec![20, 30]), (0, 25, vec![20]), (11, 30, vec![]), (41, 25, vec![10, 20, 30])]
        {
            let retention = Retention::of(&snapshots, compacted).with_wal(&snapshots, begins_after);
            assert_eq!(retention.delete, delete, "{compacted} {begins_after}");
        }
    }

    #[test]
    fn the_last_snapshot_of_a_revision_is_the_next_base() {
        let snapshots = [(36, 28), (243, 135), (245, 135), (289, 170)]
            .map(|(index, end)| RetainedSnapshot { index, end });
        assert_eq!(Retention::of(&snapshots, 135).delete, [243]);
    }
}
