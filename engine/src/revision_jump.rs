//! The jump of the revision with which a store begins a new history.
//!
//! After a restore, a salvage or a forced new cluster, clients have seen revisions that the data lacks.
//! So the first leader skips them all and compacts, before anything is served: old watches fail, and no
//! key gets a revision that an old guard names. It is the leader's choice, so the members agree.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::limits::REVISION_JUMP_MIN;
use crate::record::Revision;

/// The replicated document that tells any leader of the jump, also one that began without data. It has the
/// revision that the store must pass, as eight bytes.
pub(crate) const DOCUMENT: &[u8] = b"revision-jump";

pub(crate) fn encode(after: Revision) -> Bytes {
    Bytes::copy_from_slice(&after.to_le_bytes())
}

pub(crate) fn decode(content: &[u8]) -> Option<Revision> {
    Some(Revision::from_le_bytes(content.try_into().ok()?))
}

/// What a member knows of earlier histories at its start.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct RevisionJump {
    /// By the member's own directory, the jump is due until the store has passed this revision.
    pub(crate) after: Option<Revision>,
    /// The highest revision that any earlier history is known to have used.
    pub(crate) seen: Revision,
    /// The Unix time, and the monotonic time at which it was read.
    pub(crate) now_us: i64,
    pub(crate) read_ms: u64,
}

impl RevisionJump {
    /// The same at a later monotonic time. A member may wait long for its quorum, while another restore serves.
    pub(crate) fn at(self, now_ms: u64) -> RevisionJump {
        let passed_ms = now_ms.saturating_sub(self.read_ms);
        let now_us = self.now_us.saturating_add_unsigned(passed_ms * 1000);
        RevisionJump { now_us, read_ms: now_ms, ..self }
    }

    /// The least Raft term of the new history: the Unix time in seconds. Two restores of one backup may have one
    /// cluster ID. Their entries then still differ in their terms, and no member of the earlier one is elected.
    pub(crate) fn least_term(self) -> u64 {
        u64::try_from(self.now_us / 1_000_000).unwrap_or(0)
    }

    /// The target, if a store with this revision and these documents has yet to jump.
    ///
    /// Nothing may tell of an earlier restore of the same backup, so the target is the Unix time in
    /// microseconds. A store takes fewer revisions than that in any time, so no history catches up with
    /// it. If the clock is behind the data, the distance still grows with it.
    pub(crate) fn due_at(
        self,
        revision: Revision,
        documents: &BTreeMap<Bytes, Bytes>,
    ) -> Option<Revision> {
        let replicated = documents.get(DOCUMENT).and_then(|content| decode(content));
        let after = self.after.max(replicated).filter(|after| revision <= *after)?;
        let known = after.max(self.seen);
        if self.now_us > known {
            Some(self.now_us)
        } else {
            Some(known + REVISION_JUMP_MIN.max(self.now_us / 1000))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_US: i64 = 1_800_000_000_000_000;

    fn target(after: Revision, seen: Revision, now_us: i64) -> Revision {
        RevisionJump { after: Some(after), seen, now_us, read_ms: 0 }
            .due_at(after, &BTreeMap::new())
            .unwrap()
    }

    #[test]
    fn a_later_jump_from_the_same_data_passes_the_writes_of_an_earlier_one() {
        for (after, seen) in [(5, 0), (5, 9_000_000_000), (NOW_US - 7, 0), (5, 2 * NOW_US)] {
            let first = target(after, seen, NOW_US);
            assert!(first > after.max(seen));
            assert!(target(after, seen, NOW_US + 2_000_000) > first + 1000);
        }
    }

    #[test]
    fn a_clock_that_was_never_set_still_gives_a_large_jump() {
        assert_eq!(target(50_000_000, 0, 3_000_000), 1_050_000_000);
    }

    #[test]
    fn the_document_makes_a_jump_due_until_its_revision_is_passed() {
        let jump = RevisionJump { now_us: NOW_US, ..RevisionJump::default() };
        assert_eq!(jump.due_at(7, &BTreeMap::new()), None);
        let documents = BTreeMap::from([(Bytes::from_static(DOCUMENT), encode(7))]);
        assert_eq!(jump.due_at(7, &documents), Some(NOW_US));
        assert_eq!(jump.at(5).due_at(7, &documents), Some(NOW_US + 5000));
        assert_eq!(jump.due_at(8, &documents), None);
    }
}
