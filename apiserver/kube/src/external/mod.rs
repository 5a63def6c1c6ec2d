//! External inputs to authentication and authorization: configuration files and review webhooks.

pub mod file_reload;
mod review_cache;
mod reviewer;

pub use review_cache::ReviewCache;
pub use reviewer::Reviewer;
