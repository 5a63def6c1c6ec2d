//! The former names of released items.

pub(crate) mod huge_pages {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::huge_pages::disable as put_off;
}
