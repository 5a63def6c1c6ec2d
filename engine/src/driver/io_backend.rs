//! The choice of the I/O back end, with the errors of the data directory.

pub use mainstay_runtime::io_backend::{IoBackend, IoOptions, IoRequest, current};
pub(super) use mainstay_runtime::io_backend::{fall_back, options};

use super::disk::DiskError;

/// Selects the back end of all executors that start afterwards. Without a call, the first executor
/// selects with the default options.
///
/// # Errors
/// The options require io_uring and the kernel refuses it, or they contradict each other.
pub fn select(options: IoOptions) -> Result<IoBackend, DiskError> {
    Ok(mainstay_runtime::io_backend::select(options)?)
}
