//! Encryption at rest with kube-apiserver's configuration and stored formats, so that data can move
//! in both directions.
//!
//! An [`EncryptionConfiguration`](config::EncryptionConfiguration) lists providers per resource.
//! The first provider writes. Any provider can read, selected by the stored value's prefix. A value
//! read by a provider other than the first is **stale** and should be rewritten.
//!
//! What was encrypted may itself be [compressed](compression).
//!
//! This crate does no I/O. A value whose key must be decrypted by a KMS plugin is returned with the
//! request to send ([`Opened::Asks`](providers::Opened)).

pub(crate) mod cipher;
pub mod compression;
pub mod config;
pub mod envelope;
pub mod kms;
mod limits;
pub mod plugin;
pub mod providers;
pub(crate) mod secretbox;
mod seed;

/// Fills a slice with random bytes.
pub type RandomFill<'a> = &'a dyn Fn(&mut [u8]);

/// Why a value cannot be encrypted or decrypted, with kube-apiserver's text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct CipherError(pub String);

impl CipherError {
    fn new(message: impl Into<String>) -> CipherError {
        CipherError(message.into())
    }
}
