//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod root {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::RandomFill as Chance;
}

pub(crate) mod kms {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::kms::DecryptRequest as Question;
}
