//! Storage failures as API errors, worded as by kube-apiserver.
//!
//! [`StorageError`] and etcd's protocol tell some errors apart only by their text. This module alone
//! reads such texts, and only from their start, which no user chooses.

use mainstay_machinery::status::{ApiError, Origin};

use super::StorageError;

const INTERNAL: &str = "Internal error occurred: ";
const CORRUPT: &str = "StorageError: corrupt object";
pub(super) const NO_SPACE: &str = "etcdserver: mvcc: database space exceeded";
pub(crate) const TOO_LARGE: &str = "etcdserver: request is too large";
/// What gRPC says of a message that etcd did not even read.
const TOO_LARGE_FOR_GRPC: &str = "grpc: received message larger than max";

impl StorageError {
    /// Whether the store is at its quota.
    pub(crate) fn is_no_space(&self) -> bool {
        matches!(self, StorageError::Unavailable(reason) if reason == NO_SPACE)
    }
}

/// Converts a storage error to an API error.
pub(crate) fn storage_error(error: StorageError) -> ApiError {
    match error {
        StorageError::Compacted { .. } => ApiError::expired(error.to_string()),
        StorageError::Future { requested, current } => {
            ApiError::too_large_version(requested, current)
        }
        StorageError::Busy => ApiError::too_many_requests(error.to_string(), 1),
        StorageError::Unavailable(reason) => match reason.strip_prefix(INTERNAL) {
            Some(cause) if cause.starts_with(CORRUPT) => {
                ApiError::internal_error(cause).with_origin(Origin::CorruptObject)
            }
            Some(cause) => ApiError::internal_error(cause),
            None if reason.starts_with(TOO_LARGE) || reason.starts_with(TOO_LARGE_FOR_GRPC) => {
                ApiError::internal(reason).with_origin(Origin::ObjectSize)
            }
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
    error.status().message.strip_prefix(INTERNAL).filter(|_| error.is_from(Origin::CorruptObject))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_text_does_not_change_the_kind_of_an_error() {
        let of_etcd = |text: &str| StorageError::Unavailable(text.to_owned());
        let quoting = |text: &str| untransformable(text.as_bytes(), "no such key");
        assert!(of_etcd(NO_SPACE).is_no_space() && !quoting(NO_SPACE).is_no_space());
        assert!(storage_error(of_etcd(TOO_LARGE)).is_from(Origin::ObjectSize));
        assert!(!storage_error(quoting(TOO_LARGE)).is_from(Origin::ObjectSize));
        assert!(corruption(&storage_error(corrupt(b"a", "b", "c"))).is_some());
        assert!(corruption(&ApiError::internal_error(CORRUPT)).is_none());
    }
}
