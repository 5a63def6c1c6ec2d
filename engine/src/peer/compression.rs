//! Compresses the Kubernetes objects that cross a connection, in one zstd stream.
//!
//! The length of a compressed value shows how much it has in common with earlier ones. Whoever can
//! write values and watch the link could guess a secret from that, even through TLS. So a message is
//! compressed only if all its keys are known to be harmless, and any other never enters the stream.

use mainstay_raft::{Body, Entry, EntryKind};
use zstd::stream::raw::{
    CParameter, DParameter, Decoder, Encoder, InBuffer, Operation as _, OutBuffer,
};

use super::{PeerMessage, limits};
use crate::cold::is_harmless;
use crate::log::raw::RawBatch;
use crate::message::Request;
use crate::request::{CompareTarget, KeyRange, Operation, Transaction};
use crate::sequencer::{LogEntry, revisions};

pub(super) fn may_compress(message: &PeerMessage) -> bool {
    match message {
        PeerMessage::Raft(message) => {
            matches!(&message.body, Body::Append { entries, .. } if entries.iter().all(is_harmless_entry))
        }
        PeerMessage::Request { request: Request::Transact(transaction), .. } => {
            is_harmless_transaction(transaction)
        }
        PeerMessage::Request { .. } | PeerMessage::Report { .. } | PeerMessage::Answer { .. } => {
            false
        }
    }
}

/// Controls include documents, which hold the cluster's private keys.
fn is_harmless_entry(entry: &Entry) -> bool {
    let batch = || RawBatch::of(&LogEntry::of(entry, revisions(&entry.data)?.0)?).ok();
    entry.kind == EntryKind::Normal
        && entry.data.len() <= limits::COMPRESSED_ENTRY_BYTES
        && batch().is_some_and(|batch| {
            batch.controls().next().is_none()
                && batch
                    .changes_in(0..batch.change_count(), |_| true)
                    .all(|one| is_harmless(one.key))
        })
}

fn is_harmless_transaction(Transaction { compares, success, failure }: &Transaction) -> bool {
    let mut values = compares.iter().filter(|one| matches!(one.target, CompareTarget::Value(_)));
    values.all(|one| matches!(&one.range, KeyRange::Single(key) if is_harmless(key)))
        && success.iter().chain(failure).all(|operation| match operation {
            Operation::Put(put) => is_harmless(&put.key),
            Operation::Range(_) | Operation::DeleteRange(_) => true,
            Operation::Transaction(_) | Operation::Past(_) => false,
        })
}

/// The sending end of the stream. It takes memory only once it is used.
#[derive(Default)]
pub(super) struct Compressor {
    encoder: Option<Encoder<'static>>,
    output: Vec<u8>,
}

impl std::fmt::Debug for Compressor {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Compressor").finish_non_exhaustive()
    }
}

impl Compressor {
    /// Continues the stream with `plain`, all of which the other end gets from the result.
    pub(super) fn compress(&mut self, plain: &[u8]) -> &[u8] {
        const VALID: &str = "zstd fails only for lack of memory";
        let encoder = self.encoder.get_or_insert_with(|| {
            let mut encoder = Encoder::new(limits::COMPRESSION_LEVEL).expect(VALID);
            encoder
                .set_parameter(CParameter::WindowLog(limits::COMPRESSION_WINDOW_LOG))
                .expect(VALID);
            encoder
        });
        self.output.resize(limits::FRAME_BYTES, 0);
        let mut input = InBuffer::around(plain);
        let mut output = OutBuffer::around(&mut self.output[..]);
        encoder.run(&mut input, &mut output).expect(VALID);
        let unwritten = encoder.flush(&mut output).expect(VALID);
        assert_eq!(
            (input.pos(), unwritten),
            (plain.len(), 0),
            "a frame has room for twice the input"
        );
        let length = output.pos();
        &self.output[..length]
    }
}

/// The receiving end of the stream.
#[derive(Default)]
pub(super) struct Decompressor {
    decoder: Option<Decoder<'static>>,
    output: Vec<u8>,
}

impl Decompressor {
    /// `None` if `compressed` does not continue the stream, or stands for too many bytes.
    pub(super) fn decompress(&mut self, compressed: &[u8]) -> Option<&[u8]> {
        if self.decoder.is_none() {
            let decoder = self.decoder.insert(Decoder::new().ok()?);
            decoder.set_parameter(DParameter::WindowLogMax(limits::COMPRESSION_WINDOW_LOG)).ok()?;
            self.output.resize(limits::COMPRESSED_FRAME_BYTES + 1, 0);
        }
        let mut input = InBuffer::around(compressed);
        let mut output = OutBuffer::around(&mut self.output[..]);
        self.decoder.as_mut()?.run(&mut input, &mut output).ok()?;
        let length = output.pos();
        let is_whole = input.pos() == compressed.len() && length <= limits::COMPRESSED_FRAME_BYTES;
        is_whole.then(|| &self.output[..length])
    }
}

#[cfg(test)]
mod tests;
