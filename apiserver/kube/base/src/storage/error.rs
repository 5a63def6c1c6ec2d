//! Storage failures as API errors, worded as by kube-apiserver.

use mainstay_machinery::status::{ApiError, Origin};

use super::StorageError;

const INTERNAL: &str = "Internal error occurred: ";
pub(super) const NO_SPACE: &str = "etcdserver: mvcc: database space exceeded";
pub const TOO_LARGE: &str = "etcdserver: request is too large";

/// Converts a storage error to an API error.
pub fn storage_error(error: StorageError) -> ApiError {
    match error {
        StorageError::Compacted { .. } => ApiError::expired(error.to_string()),
        StorageError::Future { requested, current } => {
            ApiError::too_large_version(requested, current)
        }
        StorageError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        StorageError::NoSpace => ApiError::internal(NO_SPACE),
        StorageError::TooLarge(reason) => {
            ApiError::internal(reason).with_origin(Origin::ObjectSize)
        }
        StorageError::Corrupt(cause) => {
            ApiError::internal_error(&cause).with_origin(Origin::CorruptObject)
        }
        StorageError::Untransformable(cause) => ApiError::internal_error(&cause),
        StorageError::Unavailable(reason) => ApiError::internal(reason),
    }
}

/// How a value that cannot be read is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unreadable {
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
            Unreadable::AsFailure if is_listed => {
                StorageError::Untransformable(format!("{}: {reason}", naming(key)))
            }
            Unreadable::AsFailure => untransformable(key, reason),
        }
    }

    /// `reason` names the key.
    pub fn undecodable(self, key: &[u8], reason: String) -> StorageError {
        match self {
            Unreadable::AsCorruptObject => corrupt(key, "object not decodable", &reason),
            Unreadable::AsFailure => StorageError::Unavailable(reason),
        }
    }
}

/// One value cannot be encrypted or decrypted. kube-apiserver gives only the reason.
pub(super) fn untransformable(key: &[u8], reason: &str) -> StorageError {
    StorageError::Untransformable(format!("{reason} ({})", naming(key)))
}

fn naming(key: &[u8]) -> String {
    format!("unable to transform key {:?}", String::from_utf8_lossy(key))
}

fn corrupt(key: &[u8], what: &str, reason: &str) -> StorageError {
    let key = String::from_utf8_lossy(key);
    StorageError::Corrupt(format!(
        "StorageError: corrupt object, Code: 7, Key: {key}, ResourceVersion: 0, AdditionalErrorMsg: {what} revision=0: {reason}"
    ))
}

/// The cause of an error that reports a [corrupt object](Unreadable::AsCorruptObject).
pub fn corruption(error: &ApiError) -> Option<&str> {
    error.status().message.strip_prefix(INTERNAL).filter(|_| error.is_from(Origin::CorruptObject))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_text_does_not_change_the_kind_of_an_error() {
        let quoting = |text: &str| untransformable(text.as_bytes(), "no such key");
        assert!(!storage_error(quoting(TOO_LARGE)).is_from(Origin::ObjectSize));
        assert!(corruption(&storage_error(corrupt(b"a", "b", "c"))).is_some());
        assert!(corruption(&ApiError::internal_error("StorageError: corrupt object")).is_none());
    }
}
