//! Sends a document fragment by fragment, so that it is never in memory as a whole.

use std::io::{self, Read};
use std::sync::Arc;

use crate::limits::LIST_CHUNK_BYTES;
use bytes::{Buf as _, Bytes};
use flate2::Crc;
use flate2::read::GzDecoder;
use mainstay_kube_base::gzip_parts;
use mainstay_net::BoxedBody;
use mainstay_runtime::thread::offload;

use super::fragments::{Format, Fragment};
use super::hash_of_text;

/// A document of which nothing has been made yet.
pub struct Streamed {
    pub etag: String,
    gzip: Gzip,
}

impl Streamed {
    /// `sources` is a text that changes whenever the content does.
    pub(super) fn new(
        sources: &str,
        format: Format,
        fragments: impl Iterator<Item = Arc<Fragment>> + Send + 'static,
    ) -> Streamed {
        let etag = format!("\"{}\"", hash_of_text(&format!("{format:?} {sources}")));
        let unread = Bytes::from_static(&gzip_parts::HEADER);
        let checksum = Some(Crc::new());
        Streamed { etag, gzip: Gzip { fragments: Box::new(fragments), unread, checksum } }
    }

    pub(super) fn reader(self, is_compressed: bool) -> Box<dyn Read + Send> {
        if is_compressed { Box::new(self.gzip) } else { Box::new(GzDecoder::new(self.gzip)) }
    }

    /// Makes each chunk on another thread, once the client has room for it.
    pub fn into_body(self, is_compressed: bool) -> BoxedBody {
        let next = |mut reader: Box<dyn Read + Send>| {
            offload(move || {
                let mut chunk = Vec::with_capacity(LIST_CHUNK_BYTES);
                let read = (&mut reader).take(LIST_CHUNK_BYTES as u64).read_to_end(&mut chunk);
                (read.expect("the blocks are our own") > 0).then(|| (Ok(chunk.into()), reader))
            })
        };
        BoxedBody::stream(futures_util::stream::unfold(self.reader(is_compressed), next))
    }

    /// The whole document.
    #[cfg(test)]
    pub(super) fn into_document(self) -> crate::Document {
        let mut bytes = Vec::new();
        self.reader(false).read_to_end(&mut bytes).expect("the blocks are our own");
        crate::Document::new(bytes)
    }
}

/// Joins fragments into one gzip stream.
struct Gzip {
    fragments: Box<dyn Iterator<Item = Arc<Fragment>> + Send>,
    unread: Bytes,
    /// Covers the fragments so far. `None` after the last one.
    checksum: Option<Crc>,
}

impl Read for Gzip {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.unread.is_empty()
            && let Some(checksum) = &mut self.checksum
        {
            if let Some(fragment) = self.fragments.next() {
                checksum.combine(&fragment.checksum);
                self.unread = fragment.blocks.clone();
            } else {
                self.unread = gzip_parts::trailer(checksum).into();
                self.checksum = None;
            }
        }
        (&mut self.unread).reader().read(buffer)
    }
}
