//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod abac {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::abac::Attributes as Asked;
}

pub(crate) mod distributed {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::distributed::{ClaimSource as Place, claim_source as place};
}
