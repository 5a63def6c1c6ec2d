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
use mainstay_kube_base::catalog;
use mainstay_machinery::schema::GroupVersionKind;
use mainstay_runtime::cache::Holding;

/// The bytes of a document and their tag.
#[derive(Debug)]
pub struct Document {
    pub bytes: Bytes,
    /// The `ETag` header: the quoted SHA-512 of the bytes.
    pub etag: String,
    compressed: OnceLock<(Bytes, Holding)>,
    /// The same content as protobuf, once a client has asked for that.
    pub protobuf: OnceLock<Box<Document>>,
    memory: Holding,
}

impl Document {
    /// A document of JSON.
    pub fn json(value: &Value) -> Document {
        Document::new(value.to_string().into_bytes())
    }

    /// A document of these bytes.
    pub fn new(bytes: Vec<u8>) -> Document {
        let bytes = Bytes::from(bytes.into_boxed_slice());
        let etag = format!("\"{}\"", sha512_hex(&bytes));
        let memory =
            Holding::new(catalog::OWNER, size_of::<Document>() + bytes.len() + etag.capacity());
        Document { bytes, etag, compressed: OnceLock::new(), protobuf: OnceLock::new(), memory }
    }

    /// The gzipped bytes, computed on first use.
    pub fn compressed(&self) -> &Bytes {
        let compress = || {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
            let written = encoder.write_all(&self.bytes).and_then(|()| encoder.finish());
            let bytes = written.expect("writing to memory works");
            let memory = self.memory.another(bytes.capacity());
            (Bytes::from(bytes), memory)
        };
        &self.compressed.get_or_init(compress).0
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
