//! The runtime's checks of kernel support, with the errors of the data directory.

use super::DiskError;

/// Checks that io_uring can be set up, entered and configured.
pub fn check_io_uring() -> Result<(), DiskError> {
    Ok(mainstay_runtime::kernel::check_io_uring()?)
}

/// Checks that the locked memory limit suffices for the executors' rings.
pub fn check_memlock() -> Result<(), DiskError> {
    Ok(mainstay_runtime::kernel::check_memlock()?)
}
