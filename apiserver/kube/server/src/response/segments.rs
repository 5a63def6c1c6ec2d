//! Encodes and compresses equal lists, and equal initial events, once.
//!
//! Lists are rarely requested at the same revision. So a list is cut into segments where the hashes of its
//! keys say, and each segment is named by the versions in it. A change then costs only its own segment.

use std::hash::Hash;
use std::io::Write as _;
use std::sync::Arc;

use bytes::Bytes;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_kube_base::gzip_parts::{self, uncompressed_blocks};
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::storage::cache::segments::Segment;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::pacer::pace;

use crate::limits::{GZIP_MIN_BYTES, LIST_SEGMENT_BYTES};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;

/// All items of one list.
pub(crate) struct Segments {
    all: Vec<Arc<Segment>>,
    gzip: bool,
}

impl Segments {
    /// The unread list `chunks` in a `variant`. `encode` gets the objects of a missing segment, and whether
    /// they are the first. After `None` the caller encodes the list itself, and meets any error again.
    pub(crate) async fn of(
        reader: &ObjectReader,
        chunks: &ListReader,
        (variant, gzip): (impl Hash, bool),
        mut encode: impl AsyncFnMut(Vec<Stored>, bool) -> Result<Vec<u8>, ApiError>,
    ) -> Option<Segments> {
        let cache = &reader.cache.segments;
        let [variant, list] =
            chunks.identify((variant, gzip), GZIP_MIN_BYTES..cache.limit_bytes())?;
        let lock = cache.repeated(list)?;
        let mut segment_of = async |objects: Vec<Stored>, is_first: bool| {
            let key = variant.of_versions(&objects) ^ u128::from(is_first);
            if let Some(segment) = cache.get(key) {
                return Some(segment);
            }
            let _making = lock.lock().await;
            if let Some(segment) = cache.get(key) {
                return Some(segment);
            }
            let count = objects.len();
            let mut plain = Crc::new();
            let bytes = encode(objects, is_first).await.ok()?;
            plain.update(&bytes);
            let bytes = if gzip { deflate(&bytes).await } else { bytes };
            // A copy, because shrinking may keep the spare capacity.
            cache.insert(key, Segment { bytes: bytes[..].into(), objects: count, plain })
        };
        let reading = async {
            let mut chunks = chunks.clone();
            let mut all = Vec::new();
            let mut objects = Vec::new();
            let mut bytes = 0;
            while let Some(chunk) = chunks.next_chunk().await.ok()? {
                pace().await;
                for stored in chunk {
                    bytes += stored.value.len();
                    let is_last = bytes >= 4 * LIST_SEGMENT_BYTES
                        || variant.of_key(&stored.key) % LIST_SEGMENT_BYTES < stored.value.len();
                    objects.push(stored);
                    if is_last {
                        all.push(segment_of(std::mem::take(&mut objects), all.is_empty()).await?);
                        bytes = 0;
                    }
                }
            }
            if !objects.is_empty() {
                all.push(segment_of(objects, all.is_empty()).await?);
            }
            Some(Segments { all, gzip })
        };
        let segments = Box::pin(reading).await.filter(|all| all.plain_bytes() >= GZIP_MIN_BYTES);
        if segments.is_none() {
            cache.exclude(list);
        }
        segments
    }

    pub(crate) fn objects(&self) -> usize {
        self.all.iter().map(|segment| segment.objects).sum()
    }

    pub(crate) fn plain_bytes(&self) -> usize {
        self.all.iter().map(|segment| segment.plain.amount() as usize).sum()
    }

    /// The parts of a body with the items between `head` and `tail`.
    pub(crate) fn between(self, [mut head, mut tail]: [Bytes; 2]) -> impl Iterator<Item = Bytes> {
        if self.gzip {
            let mut whole = Crc::new();
            whole.update(&head);
            self.add_checksums(&mut whole);
            whole.update(&tail);
            head = [&gzip_parts::HEADER[..], &uncompressed_blocks(&head)].concat().into();
            tail = [uncompressed_blocks(&tail), gzip_parts::trailer(&whole)].concat().into();
        }
        [head].into_iter().chain(self.pieces()).chain([tail]).filter(|part| !part.is_empty())
    }

    /// Extends `whole` by the plain bytes of the items.
    pub(crate) fn add_checksums(&self, whole: &mut Crc) {
        self.all.iter().for_each(|segment| whole.combine(&segment.plain));
    }

    /// The items alone. If they are compressed, they are deflate blocks that end with a flush.
    pub(crate) fn pieces(self) -> impl Iterator<Item = Bytes> {
        self.all.into_iter().flat_map(|segment| segment.parts(LIST_CHUNK_BYTES))
    }
}

async fn deflate(plain: &[u8]) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::fast());
    for chunk in plain.chunks(LIST_CHUNK_BYTES) {
        pace().await;
        encoder.write_all(chunk).expect("writing to memory works");
    }
    gzip_parts::blocks(encoder)
}
