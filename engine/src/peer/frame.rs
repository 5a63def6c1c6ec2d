//! Frames: chunks of messages, each with a checksummed header.
//!
//! | offset | field |
//! |---|---|
//! | 0 | `length` of the payload |
//! | 4 | `kind` |
//! | 6 | `version` |
//! | 8 | `following` |
//! | 12 | CRC-32 (IEEE) of the 12 bytes before and of the payload |
//! | 16 | payload |
//!
//! All numbers are little endian. `following` is the number of bytes of the same message in later
//! frames of the same kind. Frames of other kinds may be interleaved, so a long message does not
//! delay an urgent one.
//!
//! If the highest bit of `kind` is set, the payload continues the connection's zstd stream. `following`
//! still counts uncompressed bytes.

use bytes::Bytes;
use mainstay_runtime::memory::spill::Buffer;
use rkyv::util::AlignedVec;

use super::compression::{Compressor, Decompressor};
use super::{LEAST_VERSION, NEWEST_VERSION, limits};

/// Bytes before a frame's payload.
pub const HEADER_BYTES: usize = 16;

/// The flag in a frame's kind.
const COMPRESSED: u16 = 1 << 15;

/// Alignment of messages in memory, which rkyv needs to read them in place.
pub const ALIGNMENT: usize = 16;

/// The kind of a message, which selects its queue and size limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Hello,
    Refused,
    Ping,
    Pong,
    JoinQuestion,
    JoinAnswer,
    /// A Raft message without entries.
    Raft,
    /// A Raft message with entries.
    Append,
    /// A Raft message with a part of a snapshot.
    Snapshot,
    Request,
    Answer,
}

impl Kind {
    pub const ALL: [Kind; 11] = [
        Kind::Hello,
        Kind::Refused,
        Kind::Ping,
        Kind::Pong,
        Kind::JoinQuestion,
        Kind::JoinAnswer,
        Kind::Raft,
        Kind::Append,
        Kind::Snapshot,
        Kind::Request,
        Kind::Answer,
    ];

    /// The kind's number on the wire. Numbers are never reused.
    pub fn number(self) -> u16 {
        self as u16 + 1
    }

    pub fn of_number(number: u16) -> Option<Kind> {
        Kind::ALL.get(usize::from(number).checked_sub(1)?).copied()
    }

    /// The longest message of this kind.
    pub fn limit(self) -> usize {
        match self {
            Kind::Hello | Kind::Refused | Kind::Ping | Kind::Pong => limits::HANDSHAKE_BYTES,
            Kind::JoinQuestion | Kind::JoinAnswer => limits::JOIN_BYTES,
            Kind::Raft => limits::SHORT_BYTES,
            Kind::Append => limits::APPEND_BYTES,
            Kind::Snapshot => limits::SNAPSHOT_BYTES,
            Kind::Request => limits::REQUEST_BYTES,
            Kind::Answer => limits::RESPONSE_BYTES,
        }
    }
}

/// Why received bytes are not a valid frame.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    #[error(
        "damaged frame (kind {kind}, {length} bytes, checksum {found:08x}, expected \
         {expected:08x}): check the network, and that the sender is a Mainstay member"
    )]
    Checksum { kind: u16, length: u32, found: u32, expected: u32 },
    #[error("frame of {length} bytes (kind {kind}) exceeds the limit of {limit}")]
    FrameTooLong { kind: u16, length: u32, limit: usize },
    #[error("message of {length} bytes (kind {kind:?}) exceeds the limit of {limit}")]
    MessageTooLong { kind: Kind, length: u64, limit: usize },
    #[error("a fragment of a {kind:?} message does not continue the previous one")]
    Order { kind: Kind },
    #[error("frame version {version}, expected {agreed}")]
    Version { version: u16, agreed: u16 },
    #[error("frame of kind {kind} before the handshake: the other end is not a Mainstay member")]
    NoGreeting { kind: u16 },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Header {
    length: u32,
    kind: u16,
    version: u16,
    following: u32,
    crc: u32,
}

impl Header {
    fn decode(bytes: &[u8; HEADER_BYTES]) -> Header {
        let [l0, l1, l2, l3, k0, k1, v0, v1, f0, f1, f2, f3, c0, c1, c2, c3] = *bytes;
        Header {
            length: u32::from_le_bytes([l0, l1, l2, l3]),
            kind: u16::from_le_bytes([k0, k1]),
            version: u16::from_le_bytes([v0, v1]),
            following: u32::from_le_bytes([f0, f1, f2, f3]),
            crc: u32::from_le_bytes([c0, c1, c2, c3]),
        }
    }
}

/// Opens a frame at the end of `out`; [`seal`] closes it when its payload is there.
pub(super) fn open(out: &mut Vec<u8>) -> usize {
    let at = out.len();
    out.resize(at + HEADER_BYTES, 0);
    at
}

/// Closes the frame that begins at `at` and ends where `out` ends.
pub(super) fn seal(out: &mut [u8], at: usize, kind: Kind, version: u16, following: usize) {
    seal_numbered(out, at, kind.number(), version, following);
}

/// Like [`seal`], after compressing the payload.
pub(super) fn seal_compressed(
    out: &mut Vec<u8>,
    at: usize,
    (kind, version): (Kind, u16),
    following: usize,
    compressor: &mut Compressor,
) {
    let compressed = compressor.compress(&out[at + HEADER_BYTES..]);
    out.truncate(at + HEADER_BYTES);
    out.extend_from_slice(compressed);
    seal_numbered(out, at, kind.number() | COMPRESSED, version, following);
}

fn seal_numbered(out: &mut [u8], at: usize, kind: u16, version: u16, following: usize) {
    let length = out.len() - at - HEADER_BYTES;
    assert!(length <= limits::FRAME_BYTES, "frames are cut");
    let following = u32::try_from(following).expect("messages are bounded");
    let frame = &mut out[at..];
    frame[..4].copy_from_slice(&(length as u32).to_le_bytes());
    frame[4..6].copy_from_slice(&kind.to_le_bytes());
    frame[6..8].copy_from_slice(&version.to_le_bytes());
    frame[8..12].copy_from_slice(&following.to_le_bytes());
    let crc = checksum(&frame[..12], &frame[HEADER_BYTES..]);
    frame[12..HEADER_BYTES].copy_from_slice(&crc.to_le_bytes());
}

/// A message that fits a frame, as bytes.
pub(crate) fn single(kind: Kind, version: u16, payload: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEADER_BYTES + payload.len());
    let at = open(&mut out);
    out.extend_from_slice(payload);
    seal(&mut out, at, kind, version, 0);
    out
}

fn checksum(header: &[u8], payload: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(header);
    hasher.update(payload);
    hasher.finalize()
}

/// A reassembled message.
#[derive(Debug, Clone)]
pub struct Received {
    pub kind: Kind,
    /// The protocol version, which determines the payload's layout.
    pub version: u16,
    /// In one piece of memory of its own, which begins at a multiple of [`ALIGNMENT`].
    pub payload: Bytes,
}

impl Received {
    /// A message of these bytes, as if it had come in one frame.
    pub fn new(kind: Kind, version: u16, bytes: &[u8]) -> Received {
        let mut payload = AlignedVec::<ALIGNMENT>::with_capacity(bytes.len());
        payload.extend_from_slice(bytes);
        Received { kind, version, payload: Bytes::from_owner(payload) }
    }
}

/// A partially received message.
struct Partial {
    kind: Kind,
    payload: Assembled,
    following: usize,
}

/// The received bytes of a message.
enum Assembled {
    Heap(AlignedVec<ALIGNMENT>),
    /// With the capacity for the whole message.
    Spilled(Buffer),
}

impl Assembled {
    /// Adds the first `piece` of the `rest_bytes` that are missing.
    fn add(&mut self, piece: &[u8], rest_bytes: usize) {
        let heap = match self {
            Assembled::Spilled(buffer) => return buffer.extend_from_slice(piece),
            Assembled::Heap(heap) => heap,
        };
        if heap.capacity() - heap.len() < piece.len() {
            // Allocate in proportion to the bytes received, not to the announced length.
            let more = rest_bytes.min(heap.len().max(limits::ASSEMBLED_AT_ONCE));
            if !heap.is_empty()
                && let Some(mut buffer) = Buffer::spilled(heap.len() + rest_bytes)
            {
                buffer.extend_from_slice(heap);
                buffer.extend_from_slice(piece);
                *self = Assembled::Spilled(buffer);
                return;
            }
            heap.reserve_exact(more);
        }
        heap.extend_from_slice(piece);
    }

    fn into_bytes(self) -> Bytes {
        match self {
            Assembled::Heap(heap) => Bytes::from_owner(heap),
            Assembled::Spilled(buffer) => buffer.into(),
        }
    }
}

/// Reassembles messages from received bytes.
pub struct Reader {
    buffer: Box<[u8]>,
    start: usize,
    end: usize,
    /// At most one of each kind.
    partial: Vec<Partial>,
    /// The negotiated version. Until it is set, only Hello and Refused frames are accepted, of any
    /// version.
    agreed: Option<u16>,
    decompressor: Decompressor,
}

impl Default for Reader {
    fn default() -> Reader {
        let buffer = vec![0; limits::READ_BYTES].into_boxed_slice();
        Reader {
            buffer,
            start: 0,
            end: 0,
            partial: Vec::new(),
            agreed: None,
            decompressor: Decompressor::default(),
        }
    }
}

impl Reader {
    /// Sets the negotiated version and starts accepting frames of all kinds.
    pub fn agree(&mut self, version: u16) {
        assert!((LEAST_VERSION..=NEWEST_VERSION).contains(&version));
        self.agreed = Some(version);
    }

    /// The buffer for the next received bytes. Never empty after
    /// [`next_message`](Reader::next_message) has returned `None`.
    pub fn space(&mut self) -> &mut [u8] {
        if self.start == self.end {
            self.start = 0;
            self.end = 0;
        } else if self.buffer.len() - self.end < HEADER_BYTES + limits::FRAME_BYTES {
            self.buffer.copy_within(self.start..self.end, 0);
            self.end -= self.start;
            self.start = 0;
        }
        &mut self.buffer[self.end..]
    }

    /// Records that `count` bytes were received into [`space`](Reader::space).
    pub fn filled(&mut self, count: usize) {
        assert!(count <= self.buffer.len() - self.end);
        self.end += count;
    }

    /// Whether a frame or message is incomplete.
    pub fn is_within_message(&self) -> bool {
        self.start != self.end || !self.partial.is_empty()
    }

    /// The next whole message.
    pub fn next_message(&mut self) -> Result<Option<Received>, FrameError> {
        while let Some((header, payload)) = self.frame()? {
            self.start = payload.end;
            let Some(kind) = self.kind_of(&header) else { continue };
            if let Some(payload) = self.piece(kind, &header, payload)? {
                return Ok(Some(Received { kind, version: header.version, payload }));
            }
        }
        Ok(None)
    }

    fn kind_of(&self, header: &Header) -> Option<Kind> {
        let flags = if self.agreed.is_some() { COMPRESSED } else { 0 };
        Kind::of_number(header.kind & !flags)
    }

    /// The next whole frame, checked, and where its payload is.
    fn frame(&self) -> Result<Option<(Header, std::ops::Range<usize>)>, FrameError> {
        let bytes = &self.buffer[self.start..self.end];
        let Some(head) = bytes.first_chunk::<HEADER_BYTES>() else { return Ok(None) };
        let header = Header::decode(head);
        self.check(&header)?;
        let length = header.length as usize;
        let Some(payload) = bytes[HEADER_BYTES..].get(..length) else { return Ok(None) };
        let expected = checksum(&head[..12], payload);
        if header.crc != expected {
            let kind = header.kind;
            let length = header.length;
            let found = header.crc;
            return Err(FrameError::Checksum { kind, length, found, expected });
        }
        let at = self.start + HEADER_BYTES;
        Ok(Some((header, at..at + length)))
    }

    /// Validates a header before its payload has arrived.
    fn check(&self, header: &Header) -> Result<(), FrameError> {
        let kind = header.kind;
        let length = header.length;
        let version = header.version;
        let known = self.kind_of(header);
        let limit = match (self.agreed, known) {
            (None, Some(Kind::Hello | Kind::Refused)) => limits::HANDSHAKE_BYTES,
            (None, _) => return Err(FrameError::NoGreeting { kind }),
            // A refusal may have any version, since it may report a version mismatch.
            (Some(_), Some(Kind::Refused)) => limits::HANDSHAKE_BYTES,
            (Some(agreed), Some(_)) if version != agreed => {
                return Err(FrameError::Version { version, agreed });
            }
            (Some(_), _) => limits::FRAME_BYTES,
        };
        if length as usize > limit {
            return Err(FrameError::FrameTooLong { kind, length, limit });
        }
        Ok(())
    }

    /// Adds a frame to its message, and returns the message once it is complete.
    fn piece(
        &mut self,
        kind: Kind,
        header: &Header,
        at: std::ops::Range<usize>,
    ) -> Result<Option<Bytes>, FrameError> {
        let mut payload = &self.buffer[at];
        if header.kind & COMPRESSED != 0 {
            payload = self.decompressor.decompress(payload).ok_or(FrameError::Order { kind })?;
        }
        let length = payload.len();
        let following = header.following as usize;
        let position = self.partial.iter().position(|partial| partial.kind == kind);
        let mut partial = match position {
            Some(position) => self.partial.swap_remove(position),
            None => {
                let total = length as u64 + following as u64;
                let limit = kind.limit();
                if total > limit as u64 {
                    return Err(FrameError::MessageTooLong { kind, length: total, limit });
                }
                Partial {
                    kind,
                    payload: Assembled::Heap(AlignedVec::new()),
                    following: length + following,
                }
            }
        };
        if partial.following != length + following || (length == 0 && following > 0) {
            return Err(FrameError::Order { kind });
        }
        partial.payload.add(payload, partial.following);
        partial.following = following;
        if following > 0 {
            self.partial.push(partial);
            return Ok(None);
        }
        Ok(Some(partial.payload.into_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION: u16 = NEWEST_VERSION;

    fn read(bytes: &[u8], step: usize, agreed: bool) -> Result<Vec<(Kind, Vec<u8>)>, FrameError> {
        let mut reader = Reader::default();
        if agreed {
            reader.agree(VERSION);
        }
        let mut found = Vec::new();
        for mut part in bytes.chunks(step) {
            while !part.is_empty() {
                let space = reader.space();
                let count = space.len().min(part.len());
                space[..count].copy_from_slice(&part[..count]);
                reader.filled(count);
                part = &part[count..];
                while let Some(message) = reader.next_message()? {
                    found.push((message.kind, message.payload.to_vec()));
                }
            }
        }
        Ok(found)
    }

    fn frame(kind: u16, version: u16, following: u32, payload: &[u8]) -> Vec<u8> {
        let mut out = vec![0; HEADER_BYTES];
        out[..4].copy_from_slice(&(payload.len() as u32).to_le_bytes());
        out[4..6].copy_from_slice(&kind.to_le_bytes());
        out[6..8].copy_from_slice(&version.to_le_bytes());
        out[8..12].copy_from_slice(&following.to_le_bytes());
        let crc = checksum(&out[..12], payload);
        out[12..].copy_from_slice(&crc.to_le_bytes());
        out.extend_from_slice(payload);
        out
    }

    #[test]
    fn kinds_have_numbers_of_their_own() {
        for (position, kind) in Kind::ALL.into_iter().enumerate() {
            assert_eq!(usize::from(kind.number()), position + 1);
            assert_eq!(Kind::of_number(kind.number()), Some(kind));
        }
        assert_eq!((Kind::of_number(0), Kind::of_number(12)), (None, None));
    }

    #[test]
    fn frames_are_read_from_any_split() {
        let long = vec![7; limits::FRAME_BYTES];
        let mut bytes = single(Kind::Raft, VERSION, b"one");
        bytes.extend(single(Kind::Append, VERSION, &long));
        bytes.extend(single(Kind::Ping, VERSION, b""));
        let expected =
            vec![(Kind::Raft, b"one".to_vec()), (Kind::Append, long), (Kind::Ping, Vec::new())];
        for step in [1, 15, 16, 17, 4096, usize::MAX] {
            assert_eq!(read(&bytes, step, true).as_ref(), Ok(&expected), "{step}");
        }
    }

    #[test]
    fn frames_of_different_kinds_interleave() {
        let append = Kind::Append.number();
        let snapshot = Kind::Snapshot.number();
        let bytes = [
            frame(append, VERSION, 4, b"ab"),
            frame(snapshot, VERSION, 1, b"x"),
            frame(Kind::Raft.number(), VERSION, 0, b"urgent"),
            frame(append, VERSION, 1, b"cde"),
            frame(snapshot, VERSION, 0, b"y"),
            frame(999, VERSION, 7, b"a kind of the future"),
            frame(append, VERSION, 0, b"f"),
            frame(append, VERSION, 0, b"next"),
        ];
        let expected = vec![
            (Kind::Raft, b"urgent".to_vec()),
            (Kind::Snapshot, b"xy".to_vec()),
            (Kind::Append, b"abcdef".to_vec()),
            (Kind::Append, b"next".to_vec()),
        ];
        assert_eq!(read(&bytes.concat(), usize::MAX, true), Ok(expected));
    }

    #[test]
    fn malformed_frames_are_rejected() {
        let append = Kind::Append.number();
        let good = single(Kind::Append, VERSION, b"abc");
        let mut flipped = good.clone();
        flipped[HEADER_BYTES] ^= 1;
        let mut header = good.clone();
        header[9] ^= 1;
        for (bytes, expected) in [
            (flipped, "damaged frame"),
            (header, "damaged frame"),
            (frame(append, 2, 0, b"abc"), "version 2, expected 6"),
            (frame(append, VERSION, u32::MAX, b"abc"), "message of 4294967298 bytes"),
            (frame(Kind::Hello.number(), VERSION, 5000, b"abc"), "message of 5003 bytes"),
            (frame(append, VERSION, 3, b""), "does not continue"),
            (
                [frame(append, VERSION, 3, b"a"), frame(append, VERSION, 0, b"b")].concat(),
                "does not continue",
            ),
            (
                [frame(append, VERSION, 1, b"a"), frame(append, VERSION, 0, b"bc")].concat(),
                "does not continue",
            ),
            (vec![0xff; 64], "frame of 4294967295 bytes"),
            (b"GET /members HTTP/1.1\r\n\r\n".to_vec(), "bytes (kind"),
        ] {
            let error = read(&bytes, usize::MAX, true).expect_err(expected).to_string();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
        let mut flags = good.clone();
        flags.truncate(good.len() - 1);
        assert_eq!(read(&flags, usize::MAX, true), Ok(Vec::new()), "the end is not there yet");
    }

    #[test]
    fn only_the_handshake_may_come_first() {
        let long = vec![0; limits::HANDSHAKE_BYTES + 1];
        for (bytes, expected) in [
            (single(Kind::Append, VERSION, b"abc"), "before the handshake"),
            (b"GET /members HTTP/1.1\r\n\r\n".to_vec(), "before the handshake"),
            (single(Kind::Hello, VERSION, &long), "frame of 4097 bytes"),
        ] {
            let error = read(&bytes, usize::MAX, false).expect_err(expected).to_string();
            assert!(error.contains(expected), "{error}, not {expected}");
        }
        let hello = single(Kind::Hello, 9, b"abc");
        assert_eq!(read(&hello, usize::MAX, false), Ok(vec![(Kind::Hello, b"abc".to_vec())]));
    }

    #[test]
    fn memory_grows_with_what_has_come() {
        let mut reader = Reader::default();
        reader.agree(VERSION);
        let piece = frame(Kind::Append.number(), VERSION, 3 << 30, &[0; 1000]);
        reader.space()[..piece.len()].copy_from_slice(&piece);
        reader.filled(piece.len());
        assert!(reader.next_message().expect("good so far").is_none());
        assert!(reader.is_within_message());
        let Assembled::Heap(heap) = &reader.partial[0].payload else { panic!("it is spilled") };
        assert!(heap.capacity() <= limits::ASSEMBLED_AT_ONCE);
    }
}
