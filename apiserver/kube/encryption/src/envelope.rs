//! The KMS v2 `EncryptedObject`, the stored form of an envelope-encrypted value.

use std::collections::BTreeMap;

use crate::CipherError;

const KEY_ID_BYTES: usize = 1024;
const SOURCE_BYTES: usize = 1024;
const ANNOTATIONS_BYTES: usize = 32 * 1024;

/// How the data encryption key is derived from the plugin's plaintext.
#[derive(Debug, Clone, Copy, PartialEq, Eq, prost::Enumeration)]
#[repr(i32)]
pub enum SourceKind {
    /// The plaintext is the key.
    Key = 0,
    /// The plaintext is a seed for key derivation.
    Seed = 1,
}

#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct EncryptedObject {
    #[prost(bytes = "vec", tag = "1")]
    pub encrypted_data: Vec<u8>,
    /// The plugin's ID of the key that encrypted the source.
    #[prost(string, tag = "2")]
    pub key_id: String,
    #[prost(bytes = "vec", tag = "3")]
    pub encrypted_source: Vec<u8>,
    #[prost(btree_map = "string, bytes", tag = "4")]
    pub annotations: BTreeMap<String, Vec<u8>>,
    #[prost(enumeration = "SourceKind", tag = "5")]
    pub source_kind: i32,
}

impl EncryptedObject {
    /// Rejects objects that kube-apiserver would reject.
    pub fn check(&self) -> Result<(), CipherError> {
        if SourceKind::try_from(self.source_kind).is_err() {
            let reason = format!("unknown encryptedDEKSourceType: {}", self.source_kind);
            return Err(CipherError(reason));
        }
        if self.encrypted_data.is_empty() {
            return Err(CipherError::new("encrypted data is empty"));
        }
        check_source(&self.encrypted_source).map_err(|reason| {
            CipherError(format!("failed to validate encrypted DEK source: {reason}"))
        })?;
        check_key_id(&self.key_id)
            .map_err(|reason| CipherError(format!("failed to validate key id: {reason}")))?;
        let bytes: usize =
            self.annotations.iter().map(|(name, value)| name.len() + value.len()).sum();
        if bytes > ANNOTATIONS_BYTES {
            return Err(CipherError(format!(
                "failed to validate annotations: total size of annotations is {bytes}, which exceeds \
                 the max size of {ANNOTATIONS_BYTES}"
            )));
        }
        Ok(())
    }
}

fn check_source(source: &[u8]) -> Result<(), String> {
    match source.len() {
        0 => Err("encrypted DEK source is empty".to_owned()),
        bytes if bytes > SOURCE_BYTES => Err(format!(
            "encrypted DEK source is {bytes} bytes, which exceeds the max size of {SOURCE_BYTES}"
        )),
        _ => Ok(()),
    }
}

pub fn check_key_id(key_id: &str) -> Result<(), String> {
    match key_id.len() {
        0 => Err("keyID is empty".to_owned()),
        bytes if bytes > KEY_ID_BYTES => {
            Err(format!("keyID is {bytes} bytes, which exceeds the max size of {KEY_ID_BYTES}"))
        }
        _ => Ok(()),
    }
}
