//! Decompresses a response as its parts arrive.

use crate::limits;
use crate::load::grpc::CallError;
use bytes::{Buf, Bytes};
use flate2::write::MultiGzDecoder;
use flate2::{Decompress, FlushDecompress};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::io::Write;

/// How a flush ends. The next part then begins with a new block.
const FLUSHED: [u8; 4] = [0, 0, 0xff, 0xff];

thread_local! {
    /// The latest parts that refer to nothing before them, each with its contents as uncompressed blocks.
    /// Thousands of simulated nodes get the same ones, and real nodes would not share a CPU to inflate them.
    static INFLATED: RefCell<VecDeque<(Bytes, Bytes)>> = const { RefCell::new(VecDeque::new()) };
}

/// Blocks that a decoder only has to copy, and that leave it in the same state as `part`.
fn inflated_once(part: &Bytes) -> Option<Bytes> {
    let is_compressed = part.first().is_some_and(|first| first & 0b110 != 0);
    if !is_compressed || !part.ends_with(&FLUSHED) {
        return None;
    }
    INFLATED.with_borrow_mut(|known| {
        if let Some((_, blocks)) = known.iter().find(|(other, _)| other == part) {
            return Some(blocks.clone());
        }
        let blocks = uncompressed_blocks(&inflate(part)?);
        known.truncate(limits::INFLATED_PARTS - 1);
        known.push_front((Bytes::copy_from_slice(part), blocks.clone()));
        Some(blocks)
    })
}

/// `None` if the part needs earlier ones, or is very long.
fn inflate(part: &[u8]) -> Option<Vec<u8>> {
    let mut plain = Vec::with_capacity(limits::INFLATED_PART_BYTES);
    let mut inflater = Decompress::new(false);
    inflater.decompress_vec(part, &mut plain, FlushDecompress::Sync).ok()?;
    (inflater.total_in() == part.len() as u64 && plain.len() < plain.capacity()).then_some(plain)
}

fn uncompressed_blocks(plain: &[u8]) -> Bytes {
    let mut blocks = Vec::new();
    for chunk in plain.chunks(u16::MAX.into()) {
        let length = chunk.len() as u16;
        blocks.push(0);
        blocks.extend(length.to_le_bytes().into_iter().chain((!length).to_le_bytes()));
        blocks.extend_from_slice(chunk);
    }
    blocks.into()
}

/// A compressed watch may consist of many gzip members.
pub(super) struct Decompressor {
    decoder: MultiGzDecoder<Vec<u8>>,
    /// The rest of the last part.
    input: Bytes,
    /// The last part ended with a flush.
    is_flushed: bool,
}

impl Decompressor {
    pub(super) fn new() -> Self {
        Self { decoder: MultiGzDecoder::new(Vec::new()), input: Bytes::new(), is_flushed: false }
    }

    /// Takes the next part, after [`next`](Self::next) has asked for it.
    pub(super) fn feed(&mut self, part: Bytes) {
        let begins_block = std::mem::replace(&mut self.is_flushed, part.ends_with(&FLUSHED));
        self.input = begins_block.then(|| inflated_once(&part)).flatten().unwrap_or(part);
    }

    /// The next bytes, no more than the decoder's buffers hold; `None` if it needs more input.
    pub(super) fn next(&mut self) -> Result<Option<Bytes>, CallError> {
        while !self.input.is_empty() {
            let (Ok(length @ 1..), Ok(())) =
                (self.decoder.write(&self.input), self.decoder.flush())
            else {
                return Err(CallError::Protocol("the response is not valid gzip"));
            };
            self.input.advance(length);
            if !self.decoder.get_ref().is_empty() {
                return Ok(Some(std::mem::take(self.decoder.get_mut()).into()));
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write::GzEncoder};

    #[test]
    fn all_that_was_flushed_is_returned_wherever_the_parts_end() {
        let text = b"event ".repeat(20_000);
        let member = |earlier| {
            let mut encoder = GzEncoder::new(earlier, Compression::fast());
            encoder.write_all(&text).and(encoder.flush()).unwrap();
            encoder
        };
        let unfinished = member(member(Vec::new()).finish().unwrap());
        for step in [1, 7, 100, usize::MAX] {
            let mut decompressor = Decompressor::new();
            let mut all = Vec::new();
            for part in unfinished.get_ref().chunks(step) {
                decompressor.feed(Bytes::copy_from_slice(part));
                all.extend(std::iter::from_fn(|| decompressor.next().unwrap()).flatten());
            }
            assert!(all == text.repeat(2), "parts of {step}");
        }
        assert!(Decompressor { input: text.into(), ..Decompressor::new() }.next().is_err());
    }

    #[test]
    fn equal_parts_are_inflated_once_and_later_ones_may_refer_to_them() {
        let texts = ["first,", "second.", "second.", "first,"].map(|word| word.repeat(1000));
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        let flushed = |text: &String| {
            encoder.write_all(text.as_bytes()).and(encoder.flush()).unwrap();
            Bytes::from(std::mem::take(encoder.get_mut()))
        };
        let mut parts = Vec::from_iter(texts.iter().map(flushed));
        parts.push(encoder.finish().unwrap().into());
        for _ in 0..3 {
            let mut decompressor = Decompressor::new();
            let mut all = Vec::new();
            for part in &parts {
                decompressor.feed(part.clone());
                all.extend(std::iter::from_fn(|| decompressor.next().unwrap()).flatten());
            }
            assert!(all == texts.concat().as_bytes());
            decompressor.decoder.finish().expect("the checksum matches");
        }
        let known =
            INFLATED.with_borrow(|known| Vec::from_iter(known.iter().map(|one| one.0.clone())));
        assert_eq!(known, parts[1..2]);
    }
}
