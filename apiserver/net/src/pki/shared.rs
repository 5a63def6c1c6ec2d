//! The secrets that all cluster members share: the CA and the service account signing key. A
//! replicated document holds them, and the files are copies.

use std::path::Path;

use rcgen::KeyPair;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::rotation::Rotation;
use super::{PkiError, certificate, damaged, files};

/// Holds the [`Rotation`], once there has been one.
const ROTATION: &str = "ca-rotation.json";

/// Holds a complete new state while it replaces the other files, which cannot change atomically.
const PENDING: &str = "ca-pending.json";

/// The shared secrets, in PEM.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    pub(super) authority: String,
    pub(super) authority_key: String,
    pub(super) service_account_key: String,
    #[serde(default, skip_serializing_if = "Rotation::is_initial")]
    pub(super) rotation: Rotation,
}

impl Shared {
    /// Generates the secrets for a new cluster.
    pub fn make(now: OffsetDateTime) -> Result<Shared, PkiError> {
        let key = KeyPair::generate()?;
        Ok(Shared {
            authority: certificate::authority(&key, now)?.pem(),
            authority_key: key.serialize_pem(),
            service_account_key: KeyPair::generate()?.serialize_pem(),
            rotation: Rotation::default(),
        })
    }

    /// Reads the secrets from `data_dir`. Returns `None` if any is missing.
    pub fn read(data_dir: &Path) -> Result<Option<Shared>, PkiError> {
        let directory = data_dir.join("pki");
        if !directory.exists() {
            return Ok(None);
        }
        let _lock = lock(&directory)?;
        let read = |name: &str| files::read(&directory.join(name));
        let parts = (read("ca.crt")?, read("ca.key")?, read("sa.key")?);
        let (Some(authority), Some(authority_key), Some(service_account_key)) = parts else {
            return Ok(None);
        };
        let rotation = read(ROTATION)?.map(|text| serde_json::from_str(&text)).transpose();
        let rotation = rotation.map_err(|error| damaged(&directory.join(ROTATION), &error))?;
        let rotation = rotation.unwrap_or_default();
        Ok(Some(Shared { authority, authority_key, service_account_key, rotation }))
    }

    /// Writes the secrets into `data_dir`. A step of a rotation is completed even after a crash.
    pub fn write(&self, data_dir: &Path) -> Result<(), PkiError> {
        let directory = data_dir.join("pki");
        files::create_directory(&directory)?;
        let _lock = lock(&directory)?;
        if self.rotation.is_initial() {
            return self.write_files(&directory);
        }
        let document = serde_json::to_string(self).expect("it is text");
        files::write(&directory.join(PENDING), &document, files::SECRET)?;
        complete_pending(&directory)
    }

    fn write_files(&self, directory: &Path) -> Result<(), PkiError> {
        if !self.rotation.is_initial() {
            let rotation = serde_json::to_string(&self.rotation).expect("it is text");
            files::write(&directory.join(ROTATION), &rotation, files::SECRET)?;
        }
        // The certificate goes last: without it, the next start ignores the other files.
        files::write(&directory.join("sa.key"), &self.service_account_key, files::SECRET)?;
        files::write(&directory.join("ca.key"), &self.authority_key, files::SECRET)?;
        files::write(&directory.join("ca.crt"), &self.authority, files::PUBLIC)
    }

    /// Encodes the secrets as a store document.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("it is text")
    }

    pub fn decode(document: &[u8]) -> Option<Shared> {
        serde_json::from_slice(document).ok()
    }

    /// The trusted CA certificates. The first one signs.
    pub fn authority(&self) -> &str {
        &self.authority
    }

    pub fn authority_key(&self) -> &str {
        &self.authority_key
    }

    pub fn service_account_key(&self) -> &str {
        &self.service_account_key
    }
}

/// Excludes other users of the `pki` directory, such as `mainstayctl`, until the result is dropped.
pub(super) fn lock(directory: &Path) -> Result<std::fs::File, PkiError> {
    let lock = files::lock(directory)?;
    complete_pending(directory)?;
    Ok(lock)
}

fn complete_pending(directory: &Path) -> Result<(), PkiError> {
    let path = directory.join(PENDING);
    let Some(document) = files::read(&path)? else { return Ok(()) };
    let pending = Shared::decode(document.as_bytes());
    pending.ok_or_else(|| damaged(&path, &"it cannot be parsed"))?.write_files(directory)?;
    files::remove(&path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_with_the_same_document_trust_each_other() {
        let directory = |name: &str| {
            std::env::temp_dir().join(format!("mainstay-shared-{name}-{}", std::process::id()))
        };
        let (one, two) = (directory("one"), directory("two"));
        let shared = Shared::make(OffsetDateTime::now_utc()).unwrap();
        assert!(Shared::decode(&shared.encode()).as_ref() == Some(&shared));
        assert!(Shared::decode(b"{}").is_none());
        assert!(Shared::read(&one).unwrap().is_none());
        let prepared = [&one, &two].map(|data_dir| {
            shared.write(data_dir).unwrap();
            assert!(Shared::read(data_dir).unwrap() == Some(shared.clone()));
            let request = super::super::Request {
                data_dir: data_dir.clone(),
                names: Vec::new(),
                service_address: [10, 0, 0, 1].into(),
                server_url: None,
                server_authority: None,
            };
            super::super::prepare(&request, OffsetDateTime::now_utc()).unwrap()
        });
        assert_eq!(prepared[0].authority, prepared[1].authority);
        assert_eq!(prepared[0].service_account_key, prepared[1].service_account_key);
        assert_ne!(prepared[0].server_key, prepared[1].server_key);
        for data_dir in [one, two] {
            std::fs::remove_dir_all(data_dir).unwrap();
        }
    }
}
