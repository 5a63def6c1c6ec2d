//! `pki/outdated-members.json`: the members whose release cannot follow a rotation of the service account
//! key. The server writes it, and `mainstayctl` then refuses to bring a new key into use.

use std::path::{Path, PathBuf};

use super::{PkiError, files};

/// Members that speak this version of the peer protocol follow a rotation.
pub const KEY_ROTATION_VERSION: u16 = 5;

fn path(data_dir: &Path) -> PathBuf {
    data_dir.join("pki/outdated-members.json")
}

/// Their names, as the server last saw them.
pub fn read(data_dir: &Path) -> Result<Vec<String>, PkiError> {
    let text = files::read_derived(&path(data_dir))?;
    Ok(text.and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default())
}

/// Writes the file, unless it says this already.
pub fn record(data_dir: &Path, names: &[String]) -> Result<(), PkiError> {
    if read(data_dir)? == names {
        return Ok(());
    }
    if names.is_empty() {
        return files::remove(&path(data_dir));
    }
    let text = serde_json::to_string(names).expect("it is text");
    files::write_derived(&path(data_dir), &text, files::PUBLIC)
}
