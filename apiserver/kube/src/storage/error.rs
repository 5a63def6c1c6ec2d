//! Storage failures as API errors, worded as by kube-apiserver.
//!
//! [`StorageError`] has no variant for a value that cannot be encrypted, decrypted or decoded. The start
//! of its text tells these from an outage, and only this module writes and reads it.

use mainstay_machinery::status::ApiError;

use super::StorageError;

const INTERNAL: &str = "Internal error occurred: ";
const CORRUPT: &str = "StorageError: corrupt object";

/// Converts a storage error to an API error.
pub fn storage_error(error: StorageError) -> ApiError {
    match error {
        StorageError::Compacted { .. } => ApiError::expired(error.to_string()),
        StorageError::Future { requested, current } => {
            ApiError::too_large_version(requested, current)
        }
        StorageError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        StorageError::Unavailable(reason) => match reason.strip_prefix(INTERNAL) {
            Some(cause) => ApiError::internal_error(cause),
            None => ApiError::internal(reason),
        },
    }
}

/// How a value that cannot be read is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unreadable {
    AsFailure,
    /// With the gate `AllowUnsafeMalformedObjectDeletion`.
    AsCorruptObject,
}

impl Unreadable {
    /// `is_listed`: the value was read as one of many.
    pub(super) fn undecryptable(self, key: &[u8], reason: &str, is_listed: bool) -> StorageError {
        match self {
            Unreadable::AsCorruptObject => {
                corrupt(key, "data from the storage is not transformable", reason)
            }
            Unreadable::AsFailure if is_listed => internal(&format!("{}: {reason}", naming(key))),
            Unreadable::AsFailure => untransformable(key, reason),
        }
    }

    /// `reason` names the key.
    pub(crate) fn undecodable(self, key: &[u8], reason: String) -> StorageError {
        match self {
            Unreadable::AsCorruptObject => corrupt(key, "object not decodable", &reason),
            Unreadable::AsFailure => StorageError::Unavailable(reason),
        }
    }
}

/// One value cannot be encrypted or decrypted. kube-apiserver gives only the reason.
pub(super) fn untransformable(key: &[u8], reason: &str) -> StorageError {
    internal(&format!("{reason} ({})", naming(key)))
}

fn naming(key: &[u8]) -> String {
    format!("unable to transform key {:?}", String::from_utf8_lossy(key))
}

fn corrupt(key: &[u8], what: &str, reason: &str) -> StorageError {
    let key = String::from_utf8_lossy(key);
    internal(&format!(
        "{CORRUPT}, Code: 7, Key: {key}, ResourceVersion: 0, AdditionalErrorMsg: {what} revision=0: {reason}"
    ))
}

fn internal(cause: &str) -> StorageError {
    StorageError::Unavailable(format!("{INTERNAL}{cause}"))
}

/// The cause of an error that reports a [corrupt object](Unreadable::AsCorruptObject).
pub(crate) fn corruption(error: &ApiError) -> Option<&str> {
    error.status().message.strip_prefix(INTERNAL).filter(|cause| cause.starts_with(CORRUPT))
}
