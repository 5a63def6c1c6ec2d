//! The files of a `staticManifestsDir`, and the documents in them.

use std::io::{self, Read as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

use mainstay_kube_base::config_file::manifests::{documents, files_in};

use crate::limits::MANIFEST_BYTES;

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Files {
    /// Each content with a zero after it, which is what kube-apiserver's metric hashes.
    bytes: Vec<u8>,
    parts: Vec<(PathBuf, Range<usize>)>,
    /// Why the files are incomplete.
    problem: Option<String>,
}

impl AsRef<[u8]> for Files {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Files {
    pub(super) fn read(directory: &Path) -> Files {
        let named = |path: &Path, error| format!("{}: {error}", path.display());
        let mut files = Files::default();
        files.problem = match files_in(directory) {
            Ok(paths) => paths.iter().find_map(|path| Some(named(path, files.add(path).err()?))),
            Err(error) => Some(named(directory, error)),
        };
        files
    }

    fn add(&mut self, path: &Path) -> io::Result<()> {
        if !path.metadata()?.is_file() {
            return Ok(());
        }
        let start = self.bytes.len();
        std::fs::File::open(path)?.take(MANIFEST_BYTES as u64).read_to_end(&mut self.bytes)?;
        if self.bytes.len() >= MANIFEST_BYTES {
            return Err(io::Error::other(format!("the manifests exceed {MANIFEST_BYTES} bytes")));
        }
        if self.bytes.len() > start {
            self.parts.push((path.to_owned(), start..self.bytes.len()));
            self.bytes.push(0);
        }
        Ok(())
    }

    /// Visits each YAML or JSON document. An error gets its place.
    pub(super) fn each_document(
        &self,
        mut visit: impl FnMut(&str) -> Result<(), String>,
    ) -> Result<(), String> {
        self.problem.clone().map_or(Ok(()), Err)?;
        for (path, range) in &self.parts {
            let text = mainstay_text::decode(&self.bytes[range.clone()]);
            let text = text.map_err(|error| format!("{}: {error}", path.display()))?;
            let mut line = 1;
            for document in documents(&text) {
                visit(document).map_err(|reason| {
                    format!("{}: the document at line {line}: {reason}", path.display())
                })?;
                line += document.lines().count();
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_may_be_in_utf_16() {
        let bytes = Vec::from_iter("\u{feff}a: é".encode_utf16().flat_map(u16::to_le_bytes));
        let files = Files { parts: vec![(PathBuf::new(), 0..bytes.len())], bytes, problem: None };
        let error = files.each_document(|document| Err(document.to_owned())).unwrap_err();
        assert_eq!(error, ": the document at line 1: a: é");
    }
}
