//! The controller manager's copy of the key with which the server signs tokens.

use std::fs;
use std::path::{Path, PathBuf};

use mainstay_pki::token_signer::TokenSigner;

use super::directory::Directory;
use crate::failure::Failure;

pub(super) const FILE: &str = "sa.key";

/// A link to the original, by whose time `run` notices a rotation.
const LINK: &str = "sa.key.source";

pub(super) struct TokenKey {
    source: PathBuf,
    pem: String,
}

impl TokenKey {
    /// `None` if an external service signs.
    pub(super) fn of(data_dir: &Path) -> Result<Option<TokenKey>, Failure> {
        let signer = TokenSigner::read(data_dir).map_err(Failure::other)?;
        let Some(source) = signer.key_file(data_dir) else { return Ok(None) };
        let failed = Failure::file("reading the server's service account key", &source);
        let pem = mainstay_text::read_ascii(&source).map_err(&failed)?;
        Ok(Some(TokenKey { source: std::path::absolute(source).map_err(failed)?, pem }))
    }

    /// Whether the directory `path` has a copy of another key.
    pub(super) fn is_outdated_in(&self, path: &Path) -> bool {
        fs::read_to_string(path.join(FILE)).is_ok_and(|copy| copy != self.pem)
    }

    pub(super) fn write(&self, directory: &Directory) -> Result<(), Failure> {
        directory.write(FILE, &self.pem)?;
        directory.link(LINK, &self.source)
    }
}
