//! gzip for watches: for streamed lists, and for the resources that every node watches.
//!
//! A response is one gzip member, since not all clients read further ones. It is made of [`Part`]s that refer
//! to nothing before them. So an idle watch holds no compressor, a group deflates a batch once for all its
//! members, and a watch can join or leave its group between any two parts.
//!
//! Each part ends with a flush, without which a client would hold its last bytes back.

use std::cell::{Cell, RefCell};
use std::io::Write as _;
use std::rc::Rc;

use crate::limits::{
    COPIED_ON_CORE_BYTES_MAX, GROUP_DEFLATE_MAX_BYTES, GROUP_DEFLATE_WATCHES_MIN,
    WATCH_DEFLATE_MIN_BYTES,
};
use bytes::Bytes;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use futures_util::future::{lazy, ready};
use futures_util::stream::{self, Stream, StreamExt as _};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::gzip_parts::{self, FLUSH};
use mainstay_machinery::request::negotiation::Encoding;
use mainstay_net::BoxError;

use crate::response::segments::{Pieces, Segments};

/// Why a watch is compressed, which decides what is worth deflating. Everything else only gets gzip's framing.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Purpose {
    /// Its own long parts are deflated.
    pub(crate) is_streamed_list: bool,
    /// The batches of its group are deflated, if that is large. See [`is_fan_out`].
    pub(crate) is_fan_out: bool,
}

/// Whether kube-proxy and CoreDNS watch this on every node. No resource that holds secrets may be added,
/// because the size of compressed events tells something about their contents.
pub(crate) fn is_fan_out(entry: &Entry, encoding: Encoding) -> bool {
    let resource = (entry.resource.group.as_str(), entry.resource.plural.as_str());
    encoding == Encoding::Protobuf
        && matches!(resource, ("discovery.k8s.io", "endpointslices") | ("", "services"))
}

impl Purpose {
    /// Encodes events that only this watch gets.
    pub(super) fn own_part(self, events: &[u8]) -> Part {
        if self.is_streamed_list && events.len() >= WATCH_DEFLATE_MIN_BYTES {
            Part::deflated(events, gzip_parts::LIST_LEVEL)
        } else {
            Part::stored(events)
        }
    }

    /// Encodes the batch of a group with this many members.
    pub(super) fn shared_part(self, events: &[u8], members: usize) -> Part {
        if self.is_fan_out
            && members >= GROUP_DEFLATE_WATCHES_MIN
            && events.len() <= GROUP_DEFLATE_MAX_BYTES
        {
            Part::deflated(events, Compression::default())
        } else {
            Part::stored(events)
        }
    }
}

/// Events as deflate blocks.
#[derive(Debug)]
pub(super) struct Part {
    blocks: Bytes,
    /// The checksum and the length of the events.
    plain: Crc,
}

impl Part {
    fn new(events: &[u8], blocks: Vec<u8>) -> Part {
        let mut plain = Crc::new();
        plain.update(events);
        Part { blocks: blocks.into(), plain }
    }

    fn stored(events: &[u8]) -> Part {
        mainstay_request::reserve(events.len());
        let mut blocks = gzip_parts::uncompressed_blocks(events);
        blocks.extend_from_slice(&FLUSH);
        Part::new(events, blocks)
    }

    fn deflated(events: &[u8], level: Compression) -> Part {
        let mut encoder = DeflateEncoder::new(Vec::new(), level);
        for chunk in events.chunks(COPIED_ON_CORE_BYTES_MAX) {
            mainstay_request::step();
            encoder.write_all(chunk).expect("writing to memory works");
        }
        Part::new(events, gzip_parts::blocks(encoder))
    }
}

/// The gzip member of one response. The watch and its group both add parts to it.
#[derive(Debug)]
pub(crate) struct Gzip {
    pub(super) purpose: Purpose,
    /// Covers all parts so far.
    whole: RefCell<Crc>,
    /// The pieces of shared initial events that `whole` covers, and that are not sent yet.
    unsent_pieces: Cell<usize>,
}

impl Gzip {
    pub(crate) fn new(purpose: Purpose) -> Rc<Gzip> {
        Rc::new(Gzip { purpose, whole: RefCell::default(), unsent_pieces: Cell::new(0) })
    }

    /// Returns the bytes of `part`, which the caller must send before any other.
    pub(super) fn add(&self, part: &Part) -> Bytes {
        self.whole.borrow_mut().combine(&part.plain);
        part.blocks.clone()
    }

    /// Like [`add`](Gzip::add), for compressed initial events. The caller [counts](Gzip::count_sent_piece) each
    /// piece that it sends.
    pub(super) fn add_segments(&self, segments: Segments) -> Pieces {
        segments.add_checksums(&mut self.whole.borrow_mut());
        let pieces = Vec::from_iter(segments.pieces(true));
        self.unsent_pieces.set(pieces.len());
        Box::new(pieces.into_iter())
    }

    pub(super) fn count_sent_piece(&self) {
        self.unsent_pieces.update(|pieces| pieces - 1);
    }

    /// Puts the header before the `parts` of a watch, and the trailer after them. A watch that ends within its
    /// shared initial events has no trailer, because it may end within an event too.
    pub(crate) fn frame(
        self: Rc<Self>,
        parts: impl Stream<Item = Result<Bytes, BoxError>>,
    ) -> impl Stream<Item = Result<Bytes, BoxError>> {
        let header = stream::iter([Ok(Bytes::from_static(&gzip_parts::HEADER))]);
        let trailer = lazy(move |_| {
            let is_whole = self.unsent_pieces.get() == 0;
            is_whole.then(|| Ok(gzip_parts::trailer(&self.whole.borrow()).into()))
        });
        header.chain(parts).chain(stream::once(trailer).filter_map(ready))
    }
}

#[cfg(test)]
mod tests {
    use flate2::write::GzDecoder;
    use futures_util::FutureExt as _;

    use super::*;

    const FAN_OUT: Purpose = Purpose { is_streamed_list: false, is_fan_out: true };
    const STREAMED: Purpose = Purpose { is_streamed_list: true, is_fan_out: false };

    #[test]
    fn parts_of_all_kinds_form_one_member_and_none_is_held_back() {
        let gzip = Gzip::new(FAN_OUT);
        let events = [1, 20_000, 70_000, 300].map(|count| b"event ".repeat(count));
        let encode = |(number, events): (usize, &Vec<u8>)| {
            Ok(gzip.add(&match number % 3 {
                0 => FAN_OUT.own_part(events),
                1 => FAN_OUT.shared_part(events, 5000),
                _ => STREAMED.own_part(events),
            }))
        };
        let all = || events.iter().cycle().take(12);
        let body = gzip.clone().frame(stream::iter(all().enumerate().map(encode)));
        let body: Vec<_> = body.map(Result::unwrap).collect().now_or_never().unwrap();
        let nothing = Vec::new();
        let expected = [&nothing].into_iter().chain(all()).chain([&nothing]);
        let mut decoder = GzDecoder::new(Vec::new());
        assert_eq!(body.len(), 14);
        for (bytes, expected) in body.iter().zip(expected) {
            decoder.write_all(bytes).and_then(|()| decoder.flush()).unwrap();
            assert!(std::mem::take(decoder.get_mut()) == *expected);
        }
        decoder.finish().expect("the checksum matches");
    }

    #[test]
    fn only_large_fan_outs_and_long_parts_of_streamed_lists_are_deflated() {
        let short = b"event ".repeat(500);
        let long = b"event ".repeat(5000);
        for (case, part, is_deflated) in [
            ("a large fan-out", FAN_OUT.shared_part(&short, 5000), true),
            ("a small one", FAN_OUT.shared_part(&long, 8), false),
            ("a watch that catches up", FAN_OUT.own_part(&long), false),
            ("a group of another resource", STREAMED.shared_part(&long, 5000), false),
            ("initial events", STREAMED.own_part(&long), true),
            ("a later event", STREAMED.own_part(&short), false),
        ] {
            assert_eq!(part.blocks.len() < part.plain.amount() as usize, is_deflated, "{case}");
        }
    }
}
