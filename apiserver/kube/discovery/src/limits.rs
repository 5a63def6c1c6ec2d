//! The limits of discovery, each with its reason.

/// List bytes buffered per socket write. With frame and record headers, this is what TLS and the
/// kernel accept at once.
pub const LIST_CHUNK_BYTES: usize = 63 * 1024;
