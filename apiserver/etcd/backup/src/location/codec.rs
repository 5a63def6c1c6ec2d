//! Compression with zstd, and encryption with age. Their own tools read the results.

use std::fmt::Display;
use std::io::{self, Cursor, Read, Write};
use std::path::Path;
use std::str::FromStr;

use crate::limits::COMPRESSION_LEVEL;
use crate::location::upload::Stored;

/// A public key of any kind that age has built in.
pub(crate) trait Recipient: age::Recipient + Display + Send + Sync {}

impl<T: age::Recipient + Display + Send + Sync> Recipient for T {}

#[expect(deprecated, reason = "users have X25519 keys, and `age-keygen` makes them by default")]
fn parse_recipient(text: &str) -> Option<Box<dyn Recipient>> {
    fn as_kind<T: Recipient + FromStr + 'static>(text: &str) -> Option<Box<dyn Recipient>> {
        Some(Box::new(text.parse::<T>().ok()?))
    }
    as_kind::<age::x25519::Recipient>(text)
        .or_else(|| as_kind::<age::pq::Recipient>(text))
        .or_else(|| as_kind::<age::tag::Recipient>(text))
        .or_else(|| as_kind::<age::tagpq::Recipient>(text))
}

const AGE: &[u8] = b"age-encryption.org/";
const GZIP: &[u8] = b"\x1f\x8b";
const ZSTD: &[u8] = b"\x28\xb5\x2f\xfd";

/// How files are written, and the keys with which they are read.
#[derive(Default)]
pub struct Codec {
    compresses: bool,
    pub(crate) recipients: Vec<Box<dyn Recipient>>,
    identities: Vec<Box<dyn age::Identity + Send + Sync>>,
}

impl std::fmt::Debug for Codec {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_tuple("Codec").field(&self.suffix()).finish()
    }
}

/// Whether a file that begins with these bytes is compressed or encrypted.
pub fn is_encoded(head: &[u8]) -> bool {
    [AGE, GZIP, ZSTD].iter().any(|magic| head.starts_with(magic))
}

/// A file's name without what [`Codec::suffix`] has added.
pub fn without_suffix(name: &str) -> &str {
    [".age", ".zst"].iter().fold(name, |name, suffix| name.strip_suffix(suffix).unwrap_or(name))
}

/// A writer that has an end.
pub trait Stage: Write + Send {
    fn finish(self: Box<Self>) -> io::Result<Stored>;
}

impl Stage for zstd::Encoder<'static, Box<dyn Stage>> {
    fn finish(self: Box<Self>) -> io::Result<Stored> {
        (*self).finish()?.finish()
    }
}

impl Stage for age::stream::StreamWriter<Box<dyn Stage>> {
    fn finish(self: Box<Self>) -> io::Result<Stored> {
        (*self).finish()?.finish()
    }
}

type Reader = Box<dyn Read + Send>;

/// The first bytes, and a reader of all.
fn peek(mut reader: Reader) -> io::Result<(Vec<u8>, Reader)> {
    let mut head = Vec::new();
    reader.by_ref().take(AGE.len() as u64).read_to_end(&mut head)?;
    Ok((head.clone(), Box::new(Cursor::new(head).chain(reader))))
}

impl Codec {
    /// `recipients` are public keys. The error does not repeat one, since it may be a private key.
    pub fn for_writing(compresses: bool, recipients: &[String]) -> Result<Codec, &'static str> {
        let parse = |text: &String| parse_recipient(&text.trim().to_ascii_lowercase());
        let recipients = recipients.iter().map(parse).collect::<Option<Vec<_>>>().ok_or(
            "give a whole public key as `age-keygen -y KEY_FILE` prints it, or one of a hardware token \
             that starts with age1tag. SSH keys and those of plugins are not supported",
        )?;
        let codec = Codec { compresses, recipients, identities: Vec::new() };
        if !codec.recipients.is_empty() && codec.encryptor().is_err() {
            return Err(
                "post-quantum keys cannot be mixed with others, which would undo their protection",
            );
        }
        Ok(codec)
    }

    fn encryptor(&self) -> Result<age::Encryptor, age::EncryptError> {
        age::Encryptor::with_recipients(self.recipients.iter().map(|one| &**one as _))
    }

    /// Adds the private keys of `other`.
    pub fn with_keys_of(mut self, other: Codec) -> Codec {
        self.identities.extend(other.identities);
        self
    }

    /// Reads a file of private keys, as `age-keygen` writes it.
    pub fn for_reading(identity_file: &Path) -> io::Result<Codec> {
        let text = crate::location::bucket::read_text(identity_file)?;
        let lines = Vec::from_iter(text.lines().map(|line| line.trim().to_ascii_uppercase()));
        let file =
            age::IdentityFile::from_buffer(lines.join("\n").as_bytes()).map_err(|error| {
                io::Error::other(format!("{error}: a private key starts with AGE-SECRET-KEY-"))
            })?;
        let identities = file.into_identities().map_err(io::Error::other)?;
        if identities.is_empty() {
            Err(io::Error::other("it has no line that starts with AGE-SECRET-KEY-"))
        } else {
            Ok(Codec { identities, ..Codec::default() })
        }
    }

    /// The public keys that it encrypts to, sorted.
    pub fn public_keys(&self) -> Vec<String> {
        let mut keys: Vec<_> = self.recipients.iter().map(ToString::to_string).collect();
        keys.sort_unstable();
        keys
    }

    /// What the names of its files end with.
    pub fn suffix(&self) -> &'static str {
        match (self.compresses, !self.recipients.is_empty()) {
            (false, false) => "",
            (true, false) => ".zst",
            (false, true) => ".age",
            (true, true) => ".zst.age",
        }
    }

    pub fn encode(&self, mut stage: Box<dyn Stage>) -> io::Result<Box<dyn Stage>> {
        if !self.recipients.is_empty() {
            stage = Box::new(self.encryptor().map_err(io::Error::other)?.wrap_output(stage)?);
        }
        if self.compresses {
            stage = Box::new(zstd::Encoder::new(stage, COMPRESSION_LEVEL)?);
        }
        Ok(stage)
    }

    pub fn decode(&self, stored: Reader) -> io::Result<Reader> {
        let (mut head, mut reader) = peek(stored)?;
        if head == AGE {
            let identities = self.identities.iter().map(|one| &**one as _);
            let plain = age::Decryptor::new(reader).and_then(|file| file.decrypt(identities));
            (head, reader) = peek(Box::new(plain.map_err(|error| self.explain(error))?))?;
        }
        Ok(match head {
            _ if head.starts_with(GZIP) => Box::new(flate2::read::MultiGzDecoder::new(reader)),
            _ if head.starts_with(ZSTD) => Box::new(zstd::Decoder::new(reader)?),
            _ => reader,
        })
    }

    fn explain(&self, error: age::DecryptError) -> io::Error {
        let denied = |reason| io::Error::new(io::ErrorKind::PermissionDenied, reason);
        match error {
            age::DecryptError::Io(error) => error,
            _ if self.identities.is_empty() => {
                denied("it is encrypted: give the file with the private key as --identity")
            }
            age::DecryptError::NoMatchingKeys => {
                denied("it is encrypted to another key than those of --identity")
            }
            error => io::Error::new(io::ErrorKind::InvalidData, error),
        }
    }
}

#[cfg(test)]
mod tests {
    use age::secrecy::ExposeSecret as _;

    use super::*;
    use crate::location::Location;

    #[test]
    #[expect(deprecated, reason = "as for `parse_recipient`")]
    fn an_encoded_file_gives_back_all_of_its_content_or_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let key = age::x25519::Identity::generate();
        let [path, key_file] = ["file", "key"].map(|name| folder.path().join(name));
        std::fs::write(
            &key_file,
            format!("\u{feff}# a\r\n {} \r\n", key.to_string().expose_secret()),
        )
        .unwrap();
        let reader = Location::from(&path).with_codec(Codec::for_reading(&key_file).unwrap());
        let content = b"content".repeat(30_000);
        let public = [key.to_public().to_string()];
        for (compresses, recipients) in [(true, &public[..0]), (false, &public), (true, &public)] {
            let codec = Codec::for_writing(compresses, recipients).unwrap();
            Location::from(&path).with_codec(codec).write("draft", &content).unwrap();
            assert_eq!(reader.read(u64::MAX).unwrap(), content);
            assert_eq!(Location::from(&path).read(1).is_ok(), recipients.is_empty());
            let stored = std::fs::read(&path).unwrap();
            assert_eq!(stored.len() < 1000, compresses);
            std::fs::write(&path, &stored[..stored.len() - 1]).unwrap();
            assert!(reader.read(u64::MAX).is_err());
        }
    }

    #[test]
    #[expect(deprecated, reason = "as for `parse_recipient`")]
    fn a_post_quantum_key_works_and_is_not_mixed_with_a_classic_one() {
        let folder = tempfile::tempdir().unwrap();
        let key = age::pq::Identity::generate();
        let [path, key_file] = ["file", "key"].map(|name| folder.path().join(name));
        std::fs::write(&key_file, key.to_string().expose_secret()).unwrap();
        let classic = age::x25519::Identity::generate().to_public().to_string();
        let public = [key.to_public().to_string(), classic];
        let codec = Codec::for_writing(true, &public[..1]).unwrap();
        Location::from(&path).with_codec(codec).write("draft", b"content").unwrap();
        let reader = Location::from(&path).with_codec(Codec::for_reading(&key_file).unwrap());
        assert_eq!(reader.read(u64::MAX).unwrap(), b"content");
        assert!(Codec::for_writing(true, &public).unwrap_err().contains("cannot be mixed"));
    }

    #[test]
    #[expect(deprecated, reason = "as for `parse_recipient`")]
    fn keys_are_accepted_in_either_case() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let key = age::x25519::Identity::generate();
        let public = key.to_public().to_string();
        let writer = Codec::for_writing(false, &[public.to_uppercase()]).unwrap();
        assert_eq!(writer.public_keys(), [public]);
        std::fs::write(&file, key.to_string().expose_secret().to_lowercase()).unwrap();
        assert_eq!(Codec::for_reading(file.path()).unwrap().identities.len(), 1);
    }
}
