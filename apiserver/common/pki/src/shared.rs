//! The secrets that all cluster members share: the CA and the service account signing key. A
//! replicated document holds them, and the files are copies.

use std::path::{Path, PathBuf};

use rcgen::KeyPair;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::key_rotation::KeyRotation;
use super::rotation::Rotation;
use super::{PkiError, certificate, damaged, files, write_public_keys};

/// Hold the [`Rotation`] and the [`KeyRotation`], once there has been one.
const ROTATION: &str = "ca-rotation.json";
const KEY_ROTATION: &str = "sa-rotation.json";

/// Holds a complete new state while it replaces the other files, which cannot change atomically.
const PENDING: &str = "ca-pending.json";

/// The files that no server can issue again.
const KEY_FILES: [&str; 3] = ["ca.crt", "ca.key", "sa.key"];

/// The shared secrets, in PEM.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shared {
    pub(super) authority: String,
    pub(super) authority_key: String,
    pub(super) service_account_key: String,
    #[serde(default, skip_serializing_if = "Rotation::is_initial")]
    pub(super) rotation: Rotation,
    #[serde(default, skip_serializing_if = "KeyRotation::is_initial")]
    pub(super) key_rotation: KeyRotation,
}

impl Shared {
    /// The name of the replicated document.
    pub const DOCUMENT: &[u8] = b"pki/authority";

    /// Generates the secrets for a new cluster.
    pub fn make(now: OffsetDateTime) -> Result<Shared, PkiError> {
        let key = super::new_key()?;
        Ok(Shared {
            authority: certificate::authority(&key, now)?.pem(),
            authority_key: key.serialize_pem(),
            service_account_key: super::new_key()?.serialize_pem(),
            rotation: Rotation::default(),
            key_rotation: KeyRotation::default(),
        })
    }

    /// Reads the secrets from `data_dir`. Returns `None` if any is missing.
    pub fn read(data_dir: &Path) -> Result<Option<Shared>, PkiError> {
        let directory = data_dir.join("pki");
        if !directory.exists() {
            return Ok(None);
        }
        let _lock = lock(&directory)?;
        Shared::read_files(&directory)
    }

    /// The keys that `data_dir` has, and new ones in place of the others.
    pub fn read_or_make(data_dir: &Path, now: OffsetDateTime) -> Result<Shared, PkiError> {
        if let Some(complete) = Shared::read(data_dir)? {
            return Ok(complete);
        }
        let read = |name: &str| files::read(&data_dir.join("pki").join(name));
        let mut shared = Shared::make(now)?;
        if let (Some(authority), Some(key)) = (read("ca.crt")?, read("ca.key")?) {
            shared.authority = authority;
            shared.authority_key = key;
        }
        if let Some(key) = read("sa.key")? {
            shared.service_account_key = key;
        }
        shared.check().map_err(|reason| damaged(&data_dir.join("pki"), &reason))?;
        Ok(shared)
    }

    /// Reads and checks the keys in a directory that an operator names: kubeadm's `pki`, a server's,
    /// or a data directory. Changes nothing there.
    pub fn load(directory: &Path) -> Result<Shared, String> {
        let nested = directory.join("pki");
        let is_nested = !directory.join("ca.crt").exists() && nested.is_dir();
        let directory = if is_nested { &nested } else { directory };
        let Some(shared) = Shared::read_files(directory).map_err(|error| error.to_string())? else {
            let mut absent = KEY_FILES.to_vec();
            absent.retain(|name| !directory.join(name).exists());
            return Err(format!(
                "{} has no {}; name the directory with the cluster's ca.crt, ca.key and sa.key",
                directory.display(),
                absent.join(" and no ")
            ));
        };
        shared.check().map_err(|reason| format!("{}: {reason}", directory.display()))?;
        Ok(shared)
    }

    /// The keys that [`replace`](Self::replace) has set aside in a data directory or its `pki`.
    pub fn replaced_in(directory: &Path) -> Vec<Shared> {
        let pki =
            if directory.join("pki").is_dir() { directory.join("pki") } else { directory.into() };
        let copies = copies_in(&pki).take_while(|copy| copy.exists());
        copies.filter_map(|copy| Shared::read_files(&copy).ok().flatten()).collect()
    }

    /// Adds these to the replaced keys of a data directory.
    pub fn set_aside(&self, data_dir: &Path) -> Result<(), PkiError> {
        self.write_files(&create_copy(&data_dir.join("pki"))?)
    }

    /// Fails unless a server can sign with these keys.
    pub fn check(&self) -> Result<(), String> {
        KeyPair::from_pem(&self.service_account_key)
            .map_err(|error| format!("sa.key is not a private key: {error}"))?;
        super::check_authority(&self.authority, &self.authority_key)
    }

    pub(super) fn read_files(directory: &Path) -> Result<Option<Shared>, PkiError> {
        let read = |name: &str| files::read(&directory.join(name));
        let parts = (read("ca.crt")?, read("ca.key")?, read("sa.key")?);
        let (Some(authority), Some(authority_key), Some(service_account_key)) = parts else {
            return Ok(None);
        };
        let rotation = read_progress(&directory.join(ROTATION))?;
        let key_rotation = read_progress(&directory.join(KEY_ROTATION))?;
        Ok(Some(Shared { authority, authority_key, service_account_key, rotation, key_rotation }))
    }

    /// Writes the secrets into `data_dir`. A replacement is completed even after a crash.
    pub fn write(&self, data_dir: &Path) -> Result<(), PkiError> {
        let directory = data_dir.join("pki");
        files::create_subdirectory(&directory)?;
        let _lock = lock(&directory)?;
        self.write_atomically(&directory)
    }

    /// Like [`write`](Self::write), but first copies the keys that would be lost into a new
    /// subdirectory, which it returns.
    pub fn replace(&self, data_dir: &Path) -> Result<Option<PathBuf>, PkiError> {
        let directory = data_dir.join("pki");
        files::create_subdirectory(&directory)?;
        let _lock = lock(&directory)?;
        let copy = self.copy_other_keys(&directory)?;
        self.write_atomically(&directory).map(|()| copy)
    }

    fn copy_other_keys(&self, directory: &Path) -> Result<Option<PathBuf>, PkiError> {
        let own = [&self.authority, &self.authority_key, &self.service_account_key];
        let mut differs = false;
        for (name, own) in KEY_FILES.into_iter().zip(own) {
            differs |= files::read(&directory.join(name))?.is_some_and(|text| text != *own);
        }
        if !differs {
            return Ok(None);
        }
        let copy = create_copy(directory)?;
        for name in KEY_FILES.into_iter().chain([ROTATION, KEY_ROTATION]) {
            if let Some(text) = files::read(&directory.join(name))? {
                files::write(&copy.join(name), &text, files::SECRET)?;
            }
        }
        Ok(Some(copy))
    }

    fn write_atomically(&self, directory: &Path) -> Result<(), PkiError> {
        let is_initial = self.rotation.is_initial() && self.key_rotation.is_initial();
        if is_initial && !directory.join("ca.crt").exists() {
            return self.write_files(directory);
        }
        let document = serde_json::to_string(self).expect("it is text");
        files::write(&directory.join(PENDING), &document, files::SECRET)?;
        complete_pending(directory)
    }

    fn write_files(&self, directory: &Path) -> Result<(), PkiError> {
        // A server reports a key that is damaged.
        self.token_public_keys().map_or(Ok(()), |pem| write_public_keys(directory, &pem))?;
        self.files().into_iter().try_for_each(|(name, content)| {
            let mode = if name == "ca.crt" { files::PUBLIC } else { files::SECRET };
            let path = directory.join(name);
            content.map_or_else(|| files::remove(&path), |text| files::write(&path, &text, mode))
        })
    }

    /// The files in `pki`, each with its content if it exists. The certificate is last: without it, a
    /// start ignores the others.
    pub fn files(&self) -> [(&'static str, Option<String>); 5] {
        [
            (ROTATION, encode_progress(&self.rotation)),
            (KEY_ROTATION, encode_progress(&self.key_rotation)),
            ("sa.key", Some(self.service_account_key.clone())),
            ("ca.key", Some(self.authority_key.clone())),
            ("ca.crt", Some(self.authority.clone())),
        ]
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

/// The names of the folders with replaced keys.
fn copies_in(directory: &Path) -> impl Iterator<Item = PathBuf> {
    (1_u32..).map(|number| directory.join(format!("replaced-{number}")))
}

fn create_copy(directory: &Path) -> Result<PathBuf, PkiError> {
    let copy =
        copies_in(directory).find(|name| !name.exists()).expect("a directory has fewer files");
    files::create_subdirectory(&copy).map(|()| copy)
}

fn read_progress<T: DeserializeOwned + Default>(path: &Path) -> Result<T, PkiError> {
    let parse = |text: String| serde_json::from_str(&text).map_err(|error| damaged(path, &error));
    files::read(path)?.map_or(Ok(T::default()), parse)
}

/// `None` before the first step.
fn encode_progress<T: Serialize + Default + Eq>(progress: &T) -> Option<String> {
    (*progress != T::default()).then(|| serde_json::to_string(progress).expect("it is text"))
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
        let directory = tempfile::tempdir().unwrap();
        let [one, two] = ["one", "two"].map(|name| directory.path().join(name));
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
    }
}
