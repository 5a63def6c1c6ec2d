//! The queue of keys with superseded versions, by revision.

use std::collections::VecDeque;

use super::version::Handle;
use crate::record::Revision;

/// Entries per segment. Segments are never reallocated together, so a queue of millions grows
/// without a pause.
const SEGMENT: usize = 4096;

/// Keys in approximate revision order. An out-of-order entry waits for its predecessors, at worst
/// until the next compaction.
#[derive(Debug, Default)]
pub(super) struct CompactionQueue {
    /// No segment is empty.
    segments: VecDeque<VecDeque<(Revision, Handle)>>,
}

impl CompactionQueue {
    pub(super) fn push(&mut self, revision: Revision, handle: Handle) {
        match self.segments.back_mut().filter(|segment| segment.len() < SEGMENT) {
            Some(segment) => segment.push_back((revision, handle)),
            None => self.segments.push_back(VecDeque::from([(revision, handle)])),
        }
    }

    /// Whether the first entry is at or before `revision`.
    pub(super) fn has_upto(&self, revision: Revision) -> bool {
        let first = self.segments.front().and_then(|segment| segment.front());
        first.is_some_and(|&(first, _)| first <= revision)
    }

    /// The handles that [`pop_upto`](CompactionQueue::pop_upto) would return.
    pub(super) fn upto(&self, revision: Revision) -> impl Iterator<Item = Handle> {
        let entries = self.segments.iter().flatten();
        entries.map_while(move |&(own, handle)| (own <= revision).then_some(handle))
    }

    /// Pops the first entry if it is at or before `revision`.
    pub(super) fn pop_upto(&mut self, revision: Revision) -> Option<Handle> {
        if !self.has_upto(revision) {
            return None;
        }
        let segment = self.segments.front_mut()?;
        let entry = segment.pop_front();
        if segment.is_empty() {
            self.segments.pop_front();
        }
        entry.map(|(_, handle)| handle)
    }

    /// Drops trailing entries newer than `revision`.
    pub(super) fn rollback(&mut self, revision: Revision) {
        while let Some(segment) = self.segments.back_mut() {
            match segment.back() {
                Some(&(newer, _)) if newer > revision => drop(segment.pop_back()),
                Some(_) => return,
                None => drop(self.segments.pop_back()),
            }
        }
    }
}
