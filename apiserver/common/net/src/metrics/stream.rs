//! Writes and compresses a metrics page as fast as the client reads it.

use std::io::Write as _;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use mainstay_runtime::pacer::pace;

use super::Encoder;
use super::protobuf::Translator;
use crate::BoxedBody;
use crate::limits::METRIC_CHUNK_BYTES;

/// Each item takes little time, and may be empty.
type Chunks = Box<dyn Iterator<Item = Bytes>>;

pub(super) fn body(page: Encoder, is_protobuf: bool, is_compressed: bool) -> BoxedBody {
    let chunks = encoded(page, is_protobuf.then(Translator::default));
    let chunks = if is_compressed { compressed(chunks) } else { chunks };
    let next = |mut chunks: Chunks| async move {
        loop {
            pace().await;
            let chunk = chunks.next()?;
            if !chunk.is_empty() {
                return Some((Ok(chunk), chunks));
            }
        }
    };
    BoxedBody::stream(futures_util::stream::unfold(chunks, next))
}

fn encoded(page: Encoder, mut translator: Option<Translator>) -> Chunks {
    let mut pieces = page.into_pieces().peekable();
    let mut unsent = Bytes::new();
    Box::new(std::iter::from_fn(move || {
        if unsent.is_empty() {
            pieces.peek()?;
            let mut out = Vec::new();
            let mut text_bytes = 0;
            while let Some(piece) = pieces.next_if(|_| text_bytes < METRIC_CHUNK_BYTES) {
                text_bytes += piece.text.len();
                match &mut translator {
                    Some(translator) => translator.add(&piece, &mut out),
                    None => out.extend(piece.text.as_bytes()),
                }
            }
            if let (Some(translator), None) = (&mut translator, pieces.peek()) {
                translator.end_family(&mut out);
            }
            unsent = out.into();
        }
        Some(unsent.split_to(unsent.len().min(2 * METRIC_CHUNK_BYTES)))
    }))
}

pub(super) fn compressed(mut chunks: Chunks) -> Chunks {
    let mut encoder = Some(GzEncoder::new(Vec::new(), Compression::fast()));
    Box::new(std::iter::from_fn(move || {
        let open = encoder.as_mut()?;
        let written = match chunks.next() {
            Some(chunk) => open.write_all(&chunk).map(|()| std::mem::take(open.get_mut())),
            None => encoder.take()?.finish(),
        };
        Some(written.expect("a Vec takes all").into())
    }))
}
