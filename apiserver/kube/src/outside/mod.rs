//! What decides about requests and is not in the store: configuration files, and the answers of other
//! servers.

pub mod follow_file;
mod remembered;
mod reviewer;

pub use remembered::Remembered;
pub use reviewer::Reviewer;
