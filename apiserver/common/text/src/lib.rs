//! Text files as users save them: UTF-8, or any encoding that a byte order mark names, as PowerShell's UTF-16.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use encoding_rs::UTF_8;

/// The largest file, unless the caller has a smaller limit. It ends the reading of a device or of a wrong file.
const FILE_BYTES: u64 = 64 << 20;

/// The bytes are not valid in their encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotText {
    #[error("it is not text in UTF-8; save it in that encoding")]
    Utf8,
    #[error("it has an incomplete UTF-16 character; save it in UTF-8")]
    Utf16,
}

/// The text, without its byte order mark.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, NotText> {
    match UTF_8.decode(bytes) {
        (text, _, false) => Ok(text),
        (_, encoding, true) if encoding == UTF_8 => Err(NotText::Utf8),
        (_, _, true) => Err(NotText::Utf16),
    }
}

/// Reads a file, and [decodes](decode) it.
pub fn read(path: &Path) -> io::Result<String> {
    read_at_most(path, FILE_BYTES)
}

/// Like [`read`], for a file of at most so many bytes.
pub fn read_at_most(path: &Path, most_bytes: u64) -> io::Result<String> {
    let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
    decode(&bytes_of(path, most_bytes)?).map(Cow::into_owned).map_err(invalid)
}

/// Like [`read`], for a format that is ASCII apart from its comments, such as PEM. Those may have any encoding.
pub fn read_ascii(path: &Path) -> io::Result<String> {
    Ok(UTF_8.decode(&bytes_of(path, FILE_BYTES)?).0.into_owned())
}

fn bytes_of(path: &Path, most_bytes: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if File::open(path)?.take(most_bytes + 1).read_to_end(&mut bytes)? as u64 > most_bytes {
        return Err(io::Error::other(format!("it is larger than {most_bytes} bytes")));
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_of_saving_gives_the_same_text() {
        let marked = "\u{feff}a: é";
        let little = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_le_bytes));
        let big = Vec::from_iter(marked.encode_utf16().flat_map(u16::to_be_bytes));
        for bytes in ["a: é".as_bytes(), marked.as_bytes(), &little, &big] {
            assert_eq!(decode(bytes).as_deref(), Ok("a: é"));
        }
        assert_eq!(decode(b"a: \xe9"), Err(NotText::Utf8));
        assert_eq!(decode(&little[..3]), Err(NotText::Utf16));
    }

    #[test]
    fn a_file_without_an_end_is_refused() {
        let error = read_at_most(Path::new("/dev/zero"), 100).unwrap_err();
        assert_eq!(error.to_string(), "it is larger than 100 bytes");
    }
}
