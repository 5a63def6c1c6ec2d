//! `pki/outdated-members.json`: the members whose release cannot follow a rotation of the service account
//! key. A server writes it whenever it is missing or wrong. `mainstayctl` removes it before a step of a
//! rotation, so its return also shows that the server itself runs and follows the step. Without a running
//! store, the file shows that a release which can follow has used the directory.

use std::path::{Path, PathBuf};

use super::{PkiError, files};

/// Members that speak this version of the peer protocol follow a rotation.
pub const KEY_ROTATION_VERSION: u16 = 5;

fn path(data_dir: &Path) -> PathBuf {
    data_dir.join("pki/outdated-members.json")
}

/// Their names, unless no server has written them since the last [`request`].
pub fn read(data_dir: &Path) -> Result<Option<Vec<String>>, PkiError> {
    let text = files::read_derived(&path(data_dir))?;
    Ok(text.and_then(|text| serde_json::from_str(&text).ok()))
}

/// Asks the running server for the present names.
pub fn request(data_dir: &Path) -> Result<(), PkiError> {
    files::remove(&path(data_dir))
}

/// Writes the file, unless it says this already.
pub fn record(data_dir: &Path, names: &[String]) -> Result<(), PkiError> {
    if read(data_dir)?.as_deref() == Some(names) {
        return Ok(());
    }
    let text = serde_json::to_string(names).expect("it is text");
    files::write_derived(&path(data_dir), &text, files::PUBLIC)
}
