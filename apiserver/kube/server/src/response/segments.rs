//! Encodes and compresses the objects of long or repeated lists, and of initial events, once.
//!
//! Lists are rarely requested at the same revision. So a list is cut into segments where the hashes of its
//! keys say, and each segment is named by the versions in it. A change then costs only its own segment.
//!
//! The segments of the longest lists are always deflated, so that they fit, and are inflated for a client without gzip.

use std::hash::Hash;
use std::io::{Cursor, Read as _, Write as _};
use std::sync::Arc;

use bytes::Bytes;
use flate2::Crc;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;
use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_kube_base::gzip_parts::{self, uncompressed_blocks};
use mainstay_kube_base::storage::PageItem;
use mainstay_kube_base::storage::cache::segments::Segment;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::pacer::pace;

use crate::limits::{
    GZIP_MIN_BYTES, LIST_SEGMENT_BYTES, LONG_LIST_CACHE_DIVISOR, PLAIN_LIST_CACHE_DIVISOR,
};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;

/// All items of one list.
pub(crate) struct Segments {
    all: Vec<Arc<Segment>>,
    is_deflated: bool,
}

/// What a response needs of its items.
#[derive(Clone, Copy)]
pub(crate) struct Needs {
    pub(crate) gzip: bool,
    /// Their length precedes them, so without segments they would be encoded twice.
    pub(crate) length: bool,
}

impl Segments {
    /// The unread list `chunks` in a `variant`. `encode` gets the objects of a missing segment, and whether
    /// they are the first. After `None` the caller encodes the list itself, and meets any error again.
    pub(crate) async fn of(
        reader: &ObjectReader,
        chunks: &ListReader,
        (variant, needs): (impl Hash, Needs),
        mut encode: impl AsyncFnMut(Vec<PageItem>, bool) -> Result<Vec<u8>, ApiError>,
    ) -> Option<Segments> {
        let cache = &reader.cache.segments;
        let bytes = chunks.shareable_bytes().filter(|bytes| *bytes >= GZIP_MIN_BYTES)?;
        let is_long = bytes >= reader.cache.encodings.limit_bytes() / LONG_LIST_CACHE_DIVISOR;
        let is_deflated = needs.gzip || bytes >= cache.limit_bytes() / PLAIN_LIST_CACHE_DIVISOR;
        let [variant, list] = chunks.identify((variant, is_deflated));
        let lock = cache.share(list, needs.gzip || (needs.length && is_long))?;
        let mut segment_of = async |objects: Vec<PageItem>, is_first: bool| {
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
            let bytes = if is_deflated { deflate(&bytes).await } else { bytes };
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
                for item in chunk {
                    bytes += item.value_length();
                    let is_last = bytes >= 4 * LIST_SEGMENT_BYTES
                        || variant.of_key(item.key()) % LIST_SEGMENT_BYTES < item.value_length();
                    objects.push(item);
                    if is_last {
                        all.push(segment_of(std::mem::take(&mut objects), all.is_empty()).await?);
                        bytes = 0;
                    }
                }
            }
            if !objects.is_empty() {
                all.push(segment_of(objects, all.is_empty()).await?);
            }
            Some(Segments { all, is_deflated })
        };
        let segments = Box::pin(reading).await;
        if segments.as_ref().is_none_or(|all| all.plain_bytes() < GZIP_MIN_BYTES) {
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
    pub(crate) fn between(
        self,
        [mut head, mut tail]: [Bytes; 2],
        gzip: bool,
    ) -> impl Iterator<Item = Bytes> {
        if gzip {
            let mut whole = Crc::new();
            whole.update(&head);
            self.add_checksums(&mut whole);
            whole.update(&tail);
            head = [&gzip_parts::HEADER[..], &uncompressed_blocks(&head)].concat().into();
            tail = [uncompressed_blocks(&tail), gzip_parts::trailer(&whole)].concat().into();
        }
        [head].into_iter().chain(self.pieces(gzip)).chain([tail]).filter(|part| !part.is_empty())
    }

    /// Extends `whole` by the plain bytes of the items.
    pub(crate) fn add_checksums(&self, whole: &mut Crc) {
        self.all.iter().for_each(|segment| whole.combine(&segment.plain));
    }

    /// The items alone. For `gzip` they are deflate blocks that end with a flush.
    pub(crate) fn pieces(self, gzip: bool) -> Pieces {
        assert!(self.is_deflated || !gzip);
        let all = self.all.into_iter();
        if self.is_deflated && !gzip {
            return Box::new(all.flat_map(inflated));
        }
        Box::new(all.flat_map(|segment| {
            let bytes = segment.into_bytes();
            let starts = (0..bytes.len()).step_by(LIST_CHUNK_BYTES);
            starts.map(move |at| bytes.slice(at..bytes.len().min(at + LIST_CHUNK_BYTES)))
        }))
    }
}

pub(crate) type Pieces = Box<dyn Iterator<Item = Bytes>>;

/// Inflates a chunk at a time.
fn inflated(segment: Arc<Segment>) -> impl Iterator<Item = Bytes> {
    let length = segment.plain.amount() as usize;
    let mut decoder = DeflateDecoder::new(Cursor::new(segment.into_bytes()));
    (0..length).step_by(LIST_CHUNK_BYTES).map(move |at| {
        let mut chunk = vec![0; LIST_CHUNK_BYTES.min(length - at)];
        decoder.read_exact(&mut chunk).expect("this process has deflated it");
        chunk.into()
    })
}

async fn deflate(plain: &[u8]) -> Vec<u8> {
    let mut encoder = DeflateEncoder::new(Vec::new(), gzip_parts::LIST_LEVEL);
    for chunk in plain.chunks(LIST_CHUNK_BYTES) {
        pace().await;
        encoder.write_all(chunk).expect("writing to memory works");
    }
    gzip_parts::blocks(encoder)
}
