//! A serialized document and its ETag.

use std::fmt::Write;
use std::io::Write as _;
use std::sync::OnceLock;

use aws_lc_rs::digest::{SHA256, SHA512, digest};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use mainstay_json::Value;
use mainstay_machinery::schema::GroupVersionKind;

/// The bytes of a document and their tag.
#[derive(Debug, Clone)]
pub struct Document {
    pub bytes: Bytes,
    /// The `ETag` header: the quoted SHA-512 of the bytes.
    pub etag: String,
    compressed: OnceLock<Bytes>,
    /// The same content as protobuf, once a client has asked for that.
    pub(crate) protobuf: OnceLock<Box<Document>>,
}

impl Document {
    /// A document of JSON.
    pub(crate) fn json(value: &Value) -> Document {
        Document::new(Bytes::from(value.to_string()))
    }

    /// A document of these bytes.
    pub(crate) fn new(bytes: Bytes) -> Document {
        let etag = format!("\"{}\"", sha512_hex(&bytes));
        Document { bytes, etag, compressed: OnceLock::new(), protobuf: OnceLock::new() }
    }

    /// The gzipped bytes, computed on first use.
    pub(crate) fn compressed(&self) -> &Bytes {
        self.compressed.get_or_init(|| {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
            let written = encoder.write_all(&self.bytes).and_then(|()| encoder.finish());
            Bytes::from(written.expect("writing to memory works"))
        })
    }

    /// The tag without its quotes, for a URL's `hash` parameter.
    pub fn hash(&self) -> &str {
        self.etag.trim_matches('"')
    }
}

fn sha512_hex(bytes: &[u8]) -> String {
    let mut text = String::new();
    for byte in digest(&SHA512, bytes).as_ref() {
        let _ = write!(text, "{byte:02X}");
    }
    text
}

/// The `storageVersionHash` of a kind: a prefix of the SHA-256 of its name.
pub(super) fn storage_version_hash(kind: &GroupVersionKind) -> String {
    const HASHED_BYTES: usize = 8;
    let name = format!("{}/{}/{}", kind.group, kind.version, kind.kind);
    STANDARD.encode(&digest(&SHA256, name.as_bytes()).as_ref()[..HASHED_BYTES])
}
