//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod watch_history {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::watch_history::WatchMessage as Told;
}
