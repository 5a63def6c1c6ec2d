//! The alarms that refuse writes.
//!
//! The API layer keeps them in a document. Core 0 decodes each change when it applies it, before
//! the change is acknowledged, and the leader checks every write. So alarms and writes have one
//! order, whichever members receive them.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering};

use crate::error::StoreError;

/// The alarms that are raised.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Raised {
    /// Refuses writes that add data.
    pub no_space: bool,
    /// Refuses all writes.
    pub corrupt: bool,
}

impl Raised {
    /// The error for a write, which `adds` data or only removes some.
    pub(crate) fn refusal(self, adds: bool) -> Option<StoreError> {
        if self.corrupt {
            return Some(StoreError::Corrupt);
        }
        (self.no_space && adds).then_some(StoreError::NoSpace)
    }
}

/// Where and how the API layer stores the alarms.
#[derive(Debug, Clone, Copy)]
pub struct AlarmDocument {
    pub name: &'static [u8],
    /// Gets no bytes if the document does not exist.
    pub decode: fn(&[u8]) -> Raised,
}

const NO_SPACE: u8 = 1;
const CORRUPT: u8 = 2;
/// The document has been decoded at least once.
const LOADED: u8 = 4;

/// The committed alarms, for all cores.
#[derive(Debug, Default)]
pub(crate) struct Alarms {
    document: OnceLock<AlarmDocument>,
    bits: AtomicU8,
}

impl Alarms {
    pub(crate) fn raised(&self) -> Raised {
        let bits = self.bits.load(Ordering::SeqCst);
        Raised { no_space: bits & NO_SPACE != 0, corrupt: bits & CORRUPT != 0 }
    }

    /// Follows `document` from now on. Its present content goes to [`load`](Self::load).
    pub(crate) fn follow(&self, document: AlarmDocument) {
        self.document.get_or_init(|| document);
    }

    /// The name of the followed document.
    pub(crate) fn name(&self) -> Option<&'static [u8]> {
        self.document.get().map(|document| document.name)
    }

    /// Takes content that was read after [`follow`](Self::follow), unless a change was applied
    /// since.
    pub(crate) fn load(&self, content: &[u8]) {
        let unless_loaded = |old| (old & LOADED == 0).then(|| self.bits_of(content) | old);
        let _ = self.bits.try_update(Ordering::SeqCst, Ordering::SeqCst, unless_loaded);
    }

    /// Applies a committed change of the followed document.
    pub(crate) fn apply(&self, content: &[u8]) {
        self.bits.store(self.bits_of(content), Ordering::SeqCst);
    }

    fn bits_of(&self, content: &[u8]) -> u8 {
        let raised = self.document.get().map_or_else(Raised::default, |one| (one.decode)(content));
        LOADED | (u8::from(raised.no_space) * NO_SPACE) | (u8::from(raised.corrupt) * CORRUPT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_first_read_does_not_undo_a_change() {
        let decode = |content: &[u8]| Raised { no_space: !content.is_empty(), corrupt: false };
        let alarms = Alarms::default();
        alarms.follow(AlarmDocument { name: b"alarms", decode });
        alarms.load(b"raised");
        assert_eq!(alarms.raised().refusal(true), Some(StoreError::NoSpace));
        assert_eq!(alarms.raised().refusal(false), None);
        alarms.apply(b"");
        alarms.load(b"raised");
        assert_eq!(alarms.raised(), Raised::default());
    }
}
