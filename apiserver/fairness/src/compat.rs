//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod classify {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::classify::{RequestAttributes as Asked, RequestTarget as About};
}

pub(crate) mod limits {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::limits::{
        MAX_CARDS as MOST_CARDS, MAX_QUEUES as MOST_QUEUES,
        MAX_RETRY_AFTER_SECONDS as MOST_RETRY_AFTER_SECONDS,
    };
}
