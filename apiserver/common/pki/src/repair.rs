//! The two files in `DATA_DIR/pki` through which `mainstayctl ca` and a server talk, so that the
//! command needs no credentials and works while the server is stopped.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::fingerprints::Fingerprints;
use super::missing::Missing;
use super::{PkiError, damaged, files};

/// An operator's request, which the server carries out and then removes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Repair {
    /// Replace this member's keys with the cluster's.
    Adopt,
    /// Make this member's keys the cluster's, if they are still these.
    Publish(Fingerprints),
}

impl Repair {
    fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("pki/repair.json")
    }

    pub fn read(data_dir: &Path) -> Result<Option<Repair>, PkiError> {
        let path = Repair::path(data_dir);
        let parsed = files::read(&path)?.map(|text| serde_json::from_str(&text));
        parsed.transpose().map_err(|error| damaged(&path, &error))
    }

    pub fn write(&self, data_dir: &Path) -> Result<(), PkiError> {
        let text = serde_json::to_string(self).expect("it is text");
        files::create_subdirectory(&data_dir.join("pki"))?;
        files::write(&Repair::path(data_dir), &text, files::SECRET)
    }

    pub fn remove(data_dir: &Path) -> Result<(), PkiError> {
        files::remove(&Repair::path(data_dir))
    }
}

/// What the server has last read from the store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// `None` on a single node.
    pub cluster: Option<Fingerprints>,
    pub missing: Missing,
    /// The keys with which this server serves and signs.
    pub in_use: Option<Fingerprints>,
    /// The members that have not reported that they use the keys of `cluster`.
    pub behind: Vec<String>,
}

impl Report {
    fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("pki/report.json")
    }

    pub fn read(data_dir: &Path) -> Result<Report, PkiError> {
        let text = files::read_derived(&Report::path(data_dir))?;
        Ok(text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default())
    }

    /// Writes the file, unless it says this already.
    pub fn update(&self, data_dir: &Path) -> Result<(), PkiError> {
        if Report::read(data_dir)? == *self {
            return Ok(());
        }
        let text = serde_json::to_string(self).expect("it is text");
        files::write_derived(&Report::path(data_dir), &text, files::PUBLIC)
    }
}
