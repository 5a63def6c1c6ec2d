//! Storage failures as API errors.

use mainstay_machinery::status::ApiError;

use super::StorageError;

/// Converts a storage error to an API error.
pub fn storage_error(error: StorageError) -> ApiError {
    match error {
        StorageError::Compacted { .. } => ApiError::expired(error.to_string()),
        StorageError::Future { requested, current } => {
            ApiError::too_large_version(requested, current)
        }
        StorageError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        StorageError::Unavailable(reason) => ApiError::internal(reason),
    }
}
