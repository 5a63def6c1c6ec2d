//! `pki/token-signer.json`: which key signs a server's tokens, if not the generated one. A controller
//! manager must sign with the same.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{PkiError, damaged, files};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TokenSigner {
    /// `pki/sa.key`.
    #[default]
    Generated,
    /// The absolute path of `--service-account-signing-key-file`.
    File(PathBuf),
    /// `--service-account-signing-endpoint`.
    External,
}

impl TokenSigner {
    fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("pki/token-signer.json")
    }

    /// As of the server's last start.
    pub fn read(data_dir: &Path) -> Result<TokenSigner, PkiError> {
        let path = TokenSigner::path(data_dir);
        let Some(text) = files::read(&path)? else { return Ok(TokenSigner::Generated) };
        serde_json::from_str(&text).map_err(|error| damaged(&path, &error))
    }

    /// Writes the file, unless it says this already.
    pub fn record(&self, data_dir: &Path) -> Result<(), PkiError> {
        let path = TokenSigner::path(data_dir);
        match self {
            _ if TokenSigner::read(data_dir).is_ok_and(|known| known == *self) => Ok(()),
            TokenSigner::Generated => files::remove(&path),
            _ => {
                let text = serde_json::to_string(self).map_err(|error| damaged(&path, &error))?;
                files::write(&path, &text, files::PUBLIC)
            }
        }
    }
}
