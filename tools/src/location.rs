//! The flags of commands that read or write backups.

use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::path::{Path, PathBuf};

use clap::Args;
use mainstay_backup::location::{Codec, Location, Object, is_encoded};

use crate::failure::Failure;

const ZIP: &[u8] = b"PK\x03\x04";

#[derive(Args)]
pub(crate) struct Decryption {
    /// File with the private age key of encrypted backups, as age-keygen writes it. May be repeated
    #[arg(long, value_name = "FILE")]
    identity: Vec<PathBuf>,
}

impl Decryption {
    pub(crate) fn location(&self, text: &Path) -> Result<Location, Failure> {
        let read = |path: &PathBuf| {
            Codec::for_reading(path).map_err(Failure::file("--identity: reading", path))
        };
        let codec = self.identity.iter().try_fold(Codec::default(), |codec, path| {
            read(path).map(|keys| codec.with_keys_of(keys))
        })?;
        Ok(Location::parse(text).map_err(Failure::Other)?.with_codec(codec))
    }
}

#[derive(Args)]
pub(crate) struct Encoding {
    /// Compress the file with zstd
    #[arg(long)]
    compress: bool,
    /// Encrypt the file to these public age keys, separated by commas
    #[arg(long, value_name = "KEYS", value_delimiter = ',')]
    encrypt_to: Vec<String>,
}

impl Encoding {
    pub(crate) fn location(&self, text: &Path) -> Result<Location, Failure> {
        let codec = Codec::for_writing(self.compress, &self.encrypt_to);
        let codec = codec.map_err(|reason| Failure::other(format!("--encrypt-to: {reason}")))?;
        Ok(Location::parse(text).map_err(Failure::Other)?.with_codec(codec))
    }
}

/// A file's content, for random access. Unless it is local and plain, that is a nameless copy in
/// `scratch`, or else in the directory for large temporary files.
pub(crate) fn open_unpacked(file: &Object, scratch: Option<&Path>) -> io::Result<File> {
    let default = std::env::var_os("TMPDIR").unwrap_or("/var/tmp".into());
    let scratch = scratch.unwrap_or(default.as_ref());
    let copy = |content: &mut dyn io::Read| {
        let explain = |error| {
            io::Error::new(
                io::ErrorKind::StorageFull,
                format!("copying it to {} (TMPDIR): {error}", scratch.display()),
            )
        };
        let mut copy = tempfile::tempfile_in(scratch).map_err(explain)?;
        match io::copy(&mut io::BufReader::with_capacity(1 << 20, content), &mut copy) {
            Err(error) if error.kind() == io::ErrorKind::StorageFull => Err(explain(error)),
            copied => copied.map(|_| copy),
        }
    };
    let plain = match file.local().filter(|path| path.is_file()).map(File::open).transpose()? {
        Some(local) if !is_encoded(&head(&local)?) => local,
        _ => copy(&mut file.open()?)?,
    };
    if !head(&plain)?.starts_with(ZIP) {
        return Ok(plain);
    }
    let mut archive = zip::ZipArchive::new(plain)?;
    let entries = archive.len();
    // macOS adds the attributes of each file.
    let is_content = |index: &usize| {
        archive
            .by_index_raw(*index)
            .is_ok_and(|entry| entry.is_file() && !entry.name_raw().starts_with(b"__MACOSX/"))
    };
    match (0..entries).filter(is_content).collect::<Vec<_>>()[..] {
        [index] => copy(&mut archive.by_index(index)?),
        _ => Err(io::Error::other(
            "the zip archive must hold exactly one file: unpack it, and give the snapshot",
        )),
    }
}

fn head(mut file: &File) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    file.rewind()?;
    file.take(32).read_to_end(&mut head).map(|_| head)
}

/// Whether a file begins as a backup does, or cannot be read to find out.
pub(crate) fn may_be_backup(file: &Object) -> bool {
    let mut head = Vec::new();
    let read = file.open().and_then(|content| content.take(64).read_to_end(&mut head));
    read.is_err() || mainstay_bbolt::is_database(&head) || head.starts_with(ZIP)
}
