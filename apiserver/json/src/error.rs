//! The error of every decoder.

use thiserror::Error;

/// Why bytes or a document could not be decoded; the message alone, as Go's decoders tell it.
#[derive(Debug, Error, Clone, PartialEq, Eq)]
#[error("{0}")]
pub struct DecodeError(String);

impl DecodeError {
    pub fn new(message: impl Into<String>) -> DecodeError {
        DecodeError(message.into())
    }
}
