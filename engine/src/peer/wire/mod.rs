//! Encodes and decodes peer messages.
//!
//! A message is the archive's length (`u32`), 12 zero bytes, the archive, and then the contents:
//! keys, values and entries, back to back. Leftover bytes make it malformed. The archive is rkyv
//! 0.8's (little endian, 32-bit pointers, aligned), with its root at the end.
//!
//! The archive holds numbers and the lengths of the contents in order. So contents are copied once
//! when sent, and are slices of the message's buffer when received. Archives are validated before
//! use and are not recursive: nested transactions are flat lists, read with a bounded depth.

mod contents;
mod error;
mod handshake;
mod join;
mod members;
mod raft;
mod range;
mod records;
mod report;
mod request;
mod response;
#[cfg(test)]
mod tests;
mod transaction;

use bytes::Bytes;
use contents::{ContentReader, Contents};
pub use handshake::{decode_hello, decode_ping, decode_refusal, hello, ping, refusal};
pub(crate) use handshake::{flagged_hello, has_standby_flag};
pub use join::{decode_join_request, decode_join_response, join_request, join_response};
use rkyv::rancor::Error;
use rkyv::util::AlignedVec;

use super::compression::{Compressor, may_compress};
use super::frame::{ALIGNMENT, Kind, Received, open, seal, seal_compressed};
use super::{PeerMessage, limits};

/// Bytes before the archive.
const PREFIX_BYTES: usize = 16;

const _: () = assert!(PREFIX_BYTES.is_multiple_of(ALIGNMENT));

/// A malformed message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("malformed {kind:?} message of {length} bytes: {what}")]
pub struct WireError {
    pub kind: Kind,
    pub length: usize,
    pub what: &'static str,
}

/// A decoded value, or the reason why it is malformed.
type Decoded<T> = Result<T, &'static str>;

/// An outgoing message and how much of it was sent.
#[derive(Debug)]
pub struct Encoded {
    kind: Kind,
    version: u16,
    prefix: [u8; PREFIX_BYTES],
    archive: AlignedVec,
    contents: Contents,
    /// Bytes sent so far, and in total.
    sent: usize,
    length: usize,
    /// The current section (prefix, archive or a content) and the offset in it.
    section: usize,
    offset: usize,
    is_compressible: bool,
}

impl Encoded {
    fn new(kind: Kind, version: u16, archive: AlignedVec, contents: Contents) -> Encoded {
        let mut prefix = [0; PREFIX_BYTES];
        let length = u32::try_from(archive.len()).expect("archives reach no farther than 2 GiB");
        prefix[..4].copy_from_slice(&length.to_le_bytes());
        let length = PREFIX_BYTES + archive.len() + contents.bytes();
        let sent = 0;
        let section = 0;
        let offset = 0;
        Encoded {
            kind,
            version,
            prefix,
            archive,
            contents,
            sent,
            length,
            section,
            offset,
            is_compressible: false,
        }
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// Bytes of the whole message, without the headers of its frames.
    pub fn length(&self) -> usize {
        self.length
    }

    /// Bytes that are not sent yet.
    pub(super) fn unsent(&self) -> usize {
        self.length - self.sent
    }

    /// Whether a part of it was sent.
    pub fn is_begun(&self) -> bool {
        self.sent > 0
    }

    /// Writes the next frame. Returns whether it was the last.
    pub fn write_frame(&mut self, out: &mut Vec<u8>) -> bool {
        self.write_plain_frame(out, limits::FRAME_BYTES)
    }

    fn write_plain_frame(&mut self, out: &mut Vec<u8>, max_bytes: usize) -> bool {
        let at = self.open_frame(out, max_bytes.min(limits::FRAME_BYTES));
        seal(out, at, self.kind, self.version, self.length - self.sent);
        self.sent == self.length
    }

    /// The same for at most `max_bytes` of the message, with compression if the message allows it.
    pub(super) fn write_frame_with(
        &mut self,
        out: &mut Vec<u8>,
        max_bytes: usize,
        compressor: &mut Compressor,
    ) -> bool {
        if !self.is_compressible {
            return self.write_plain_frame(out, max_bytes);
        }
        let at = self.open_frame(out, max_bytes.min(limits::COMPRESSED_FRAME_BYTES));
        seal_compressed(out, at, (self.kind, self.version), self.length - self.sent, compressor);
        self.sent == self.length
    }

    /// Appends an unsealed frame with the next bytes, and returns where it begins.
    fn open_frame(&mut self, out: &mut Vec<u8>, max_bytes: usize) -> usize {
        let at = open(out);
        let mut room = (self.length - self.sent).min(max_bytes);
        self.sent += room;
        while room > 0 {
            let section: &[u8] = match self.section {
                0 => &self.prefix,
                1 => &self.archive,
                content => self.contents.get(content - 2),
            };
            let part = &section[self.offset..];
            let count = part.len().min(room);
            out.extend_from_slice(&part[..count]);
            room -= count;
            self.offset += count;
            if self.offset == section.len() {
                self.section += 1;
                self.offset = 0;
            }
        }
        at
    }

    /// All of it, as received.
    #[cfg(test)]
    pub(super) fn into_received(mut self) -> Received {
        let mut out = Vec::new();
        let mut reader = super::frame::Reader::default();
        reader.agree(self.version);
        loop {
            out.clear();
            let last = self.write_frame(&mut out);
            reader.space()[..out.len()].copy_from_slice(&out);
            reader.filled(out.len());
            let received = reader.next_message().expect("its own frames");
            assert_eq!(received.is_some(), last);
            if let Some(received) = received {
                return received;
            }
        }
    }
}

/// Encodes a message for this protocol version. `None` if it exceeds its kind's limit.
pub fn encode(message: &PeerMessage, version: u16) -> Option<Encoded> {
    let mut contents = Contents::default();
    let (kind, archive) = match message {
        PeerMessage::Raft(message) => {
            let row = raft::row(message, &mut contents);
            (raft::kind(message), archive(&row))
        }
        PeerMessage::Request { number, request } => {
            let row = request::row(*number, request, &mut contents);
            (Kind::Request, archive(&row))
        }
        PeerMessage::Report { number, report } => {
            let row = request::row(*number, &report::to_request(*report), &mut contents);
            (Kind::Request, archive(&row))
        }
        PeerMessage::Answer { number, outcome, index } => {
            let row = response::row(*number, outcome, *index, &mut contents);
            (Kind::Answer, archive(&row))
        }
    };
    let mut encoded = Encoded::new(kind, version, archive, contents);
    encoded.is_compressible =
        encoded.length >= limits::COMPRESSED_BYTES_MIN && may_compress(message);
    (encoded.length <= kind.limit()).then_some(encoded)
}

/// Decodes a message. Its contents share the buffer that it was received in.
pub fn decode(received: &Received) -> Result<PeerMessage, WireError> {
    let kind = received.kind;
    let length = received.payload.len();
    let message = match kind {
        Kind::Raft | Kind::Append | Kind::Snapshot => decode_as(&received.payload, raft::message),
        Kind::Request => decode_as(&received.payload, request::message),
        Kind::Answer => decode_as(&received.payload, response::message),
        _ => Err("unexpected after the handshake"),
    };
    message.map_err(|what| WireError { kind, length, what })
}

/// Validates the archive in place and passes it to `read` with the contents.
fn decode_as<T, R>(
    payload: &Bytes,
    read: impl FnOnce(&T, &mut ContentReader) -> Decoded<R>,
) -> Decoded<R>
where
    T: rkyv::Portable
        + for<'a> rkyv::bytecheck::CheckBytes<rkyv::api::high::HighValidator<'a, Error>>,
{
    let (prefix, rest) = payload.split_first_chunk::<PREFIX_BYTES>().ok_or("it is too short")?;
    let [l0, l1, l2, l3, zeros @ ..] = prefix;
    if zeros.iter().any(|byte| *byte != 0) {
        return Err("reserved bytes are not zero");
    }
    let length = u32::from_le_bytes([*l0, *l1, *l2, *l3]) as usize;
    let archive = rest.get(..length).ok_or("its archive is longer than the message")?;
    let row = rkyv::access::<T, Error>(archive).map_err(|_| "invalid archive")?;
    let mut reading = ContentReader::new(payload.slice(PREFIX_BYTES + length..));
    let message = read(row, &mut reading)?;
    if !reading.is_empty() {
        return Err("trailing bytes");
    }
    Ok(message)
}

/// Writes a row in the layout that [`decode_as`] reads.
fn archive<T>(row: &T) -> AlignedVec
where
    T: for<'a> rkyv::Serialize<
            rkyv::api::high::HighSerializer<
                AlignedVec,
                rkyv::ser::allocator::ArenaHandle<'a>,
                Error,
            >,
        >,
{
    rkyv::to_bytes::<Error>(row).expect("memory is all that writing rows needs")
}
