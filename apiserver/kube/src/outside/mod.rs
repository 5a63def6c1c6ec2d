//! External inputs to authentication and authorization: configuration files and review webhooks.

pub mod follow_file;
mod remembered;
mod reviewer;

pub use remembered::Remembered;
pub use reviewer::Reviewer;
