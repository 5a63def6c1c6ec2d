//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod root {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::RepairResult as RepairAnswer;
}

impl crate::Node {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_single_node`")]
    pub fn is_alone(&self) -> bool {
        self.is_single_node()
    }
}
