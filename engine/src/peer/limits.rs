//! The limits of the peer protocol, each with its reason.

use super::frame::HEADER_BYTES;
use crate::limits::LOG_PAYLOAD_BYTES;

/// Payload bytes per frame. Longer messages are split, so that an urgent one waits for at most one
/// frame. Large enough that headers and checksums cost little.
pub const FRAME_BYTES: usize = 128 << 10;

/// A frame is cut to fit a connection's window, but not below this, so that its header costs little.
pub(super) const FRAME_BYTES_MIN: usize = 4 << 10;

/// The smallest window of a connection. An urgent message can wait for that much: a second at 256 kbit/s.
pub(super) const WINDOW_BYTES_MIN: u64 = 32 << 10;

/// The time that data may wait in the buffers of a link. It is half the default heartbeat interval, and
/// longer than the usual pauses of a busy peer.
pub(super) const QUEUE_DELAY_US: u64 = 50_000;

/// The interval of pings on an idle connection. After two of them, a late ping's predecessor is answered again.
pub(crate) const PING_INTERVAL_US: u64 = 1_000_000;

/// How long a pong's report of a leader holds. A peer that has lost its power takes nothing back.
pub(crate) const LEADER_REPORT_US: u64 = 5 * PING_INTERVAL_US / 2;

/// The time without a pong after which a connection is closed, as in etcd.
pub(super) const SILENCE_US: u64 = 5_000_000;

/// Bytes that a compressed frame stands for. They fit a frame even if they grow.
pub(super) const COMPRESSED_FRAME_BYTES: usize = FRAME_BYTES / 2;

/// Shorter messages are not compressed: the headers of their packets would outweigh the gain.
pub(super) const COMPRESSED_BYTES_MIN: usize = 512;

/// Nor are larger entries, because looking at all their keys would stall the core.
pub(super) const COMPRESSED_ENTRY_BYTES: usize = 2 << 20;

/// zstd's fast mode, which only looks for repetitions. Those are nearly all of the gain.
pub(super) const COMPRESSION_LEVEL: i32 = -1;

/// Each end of a connection remembers 1 MiB: about a hundred pods.
pub(super) const COMPRESSION_WINDOW_LOG: u32 = 20;

/// Bytes that a connection reads at once: two whole frames, so that a partial frame rarely has to
/// be moved to the front of the buffer.
pub const READ_BYTES: usize = 2 * (FRAME_BYTES + HEADER_BYTES);

/// Bytes gathered into one write, which an urgent message may have to wait for. Exceeded by at most
/// one frame.
pub const BATCH_BYTES: usize = 256 << 10;

/// Bytes of a handshake frame: a Hello or a refusal.
pub const HANDSHAKE_BYTES: usize = 4 << 10;

/// Bytes of a member's name, and of a refusal's text.
pub const NAME_BYTES: usize = 1 << 10;
pub const REASON_BYTES: usize = 2 << 10;

/// Peer URLs in a Hello, and bytes of each. Further ones are omitted; one is enough to dial back.
pub const URLS: usize = 8;
pub const URL_BYTES: usize = 256;

/// Bytes of a Raft message without entries. Those about a snapshot carry the membership, with up to
/// 65,536 incarnations.
pub const SHORT_BYTES: usize = 4 << 20;

/// Bytes of a message with entries: one entry of the largest size that the log can hold. While it
/// arrives it takes at most twice the bytes received.
pub const APPEND_BYTES: usize = LOG_PAYLOAD_BYTES + (64 << 20);

/// Bytes of a part of a snapshot. Leaders send 1 MiB.
pub const SNAPSHOT_BYTES: usize = 16 << 20;

/// Bytes of a forwarded request: the largest `--max-request-bytes`, plus encoding overhead.
pub const REQUEST_BYTES: usize = 128 << 20;

/// Bytes of a response to one. gRPC clients accept no message over 2 GiB, and an archive's pointers
/// reach no farther.
pub const RESPONSE_BYTES: usize = 1 << 30;

/// Bytes of a join request or response: 32 members with several URLs each.
pub const JOIN_BYTES: usize = 1 << 20;

/// Nesting depth of transactions; more than the API layers allow (100).
pub const NESTED_TRANSACTIONS: usize = 128;

/// Raft messages without entries queued for one peer. Raft retransmits, so beyond this the oldest
/// are dropped.
pub const SHORT_QUEUE: usize = 4096;

/// Bytes of entries queued for one peer. Twice Raft's in-flight window, so nothing is dropped
/// unless a connection stalls.
pub const APPEND_QUEUE_BYTES: usize = 64 << 20;

/// Bytes of parts of snapshots that wait for one peer: raft sends one at a time.
pub const SNAPSHOT_QUEUE_BYTES: usize = 8 << 20;

/// Pending requests forwarded to one peer, and their bytes while queued. Further ones are rejected.
pub const REQUESTS: usize = 16_384;
pub const REQUEST_QUEUE_BYTES: usize = 256 << 20;

/// Responses queued for one peer; no more than its requests. Those for a peer that reads nothing
/// are dropped with the connection.
pub const RESPONSES: usize = REQUESTS;

/// A message up to this size is allocated at once; a longer one grows as it arrives.
pub const ASSEMBLED_AT_ONCE: usize = 4 << 20;

const _: () = assert!(APPEND_BYTES < u32::MAX as usize);
const _: () = assert!(RESPONSE_BYTES < i32::MAX as usize);
const _: () = assert!(REQUEST_BYTES <= RESPONSE_BYTES);
const _: () = assert!(HANDSHAKE_BYTES > 64 + NAME_BYTES + URLS * (URL_BYTES + 2));
const _: () = assert!(HANDSHAKE_BYTES > 4 + REASON_BYTES && HANDSHAKE_BYTES < FRAME_BYTES);
