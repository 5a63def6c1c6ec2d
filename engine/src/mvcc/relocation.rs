//! Copies records out of sparse snapshot chunks, so that those can be freed.

use super::index::Mvcc;
use super::version::Handle;
use crate::record::chunk::sparse_events;

/// The state of the scan for records in sparse chunks.
#[derive(Debug, Default)]
pub(super) struct Relocation {
    /// No key with this handle or a larger one has a record in place.
    end: Handle,
    /// The next handle to visit, during a scan.
    next: Option<Handle>,
    /// The value for `end` according to the scan so far.
    scanned_end: Handle,
    /// [`sparse_events`] when the last scan started.
    events: u64,
}

impl Relocation {
    pub(super) fn note_in_place(&mut self, handle: Handle) {
        self.end = self.end.max(handle + 1);
    }
}

impl Mvcc {
    /// Visits up to `max_keys` keys if a chunk has become sparse. Returns whether it is done.
    pub(crate) fn relocate_slice(&mut self, max_keys: u32) -> bool {
        let scan = &mut self.relocation;
        let start = match scan.next {
            Some(next) => next,
            None if scan.end == 0 || scan.events == sparse_events() => return true,
            None => {
                scan.events = sparse_events();
                scan.scanned_end = 0;
                0
            }
        };
        let end = scan.end.min(start.saturating_add(max_keys));
        for handle in start..end {
            if self.entries.find(handle).is_some() && self.entries.get_mut(handle).relocate() {
                scan.scanned_end = handle + 1;
            }
        }
        scan.next = (end < scan.end).then_some(end);
        if scan.next.is_none() {
            scan.end = scan.scanned_end;
        }
        scan.next.is_none()
    }
}
