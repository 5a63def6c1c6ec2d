//! gRPC over HTTP: message framing, statuses, deadlines, unary and streaming calls.
//!
//! [`Head::of`] validates request headers, and [`unary`] and [`Messages`] read requests.
//! [`read_response`], [`stream`] and [`refuse`] build responses, and [`Replies`] reads one. This
//! module knows no specific service.

mod call;
mod frame;
mod gzip;
mod replies;
mod status;
mod unix;

pub use call::{
    Head, decode, field, fields, is_grpc, method_not_allowed, parse_timeout, read_response, refuse,
    request, stream, unary, write_response,
};
pub use call::{decode_from, deferred_response, large_response, unary_undecoded};
pub use frame::{Messages, PREFIX_BYTES, encode, encode_with, frame, too_busy};
pub use gzip::decompressed;
pub use replies::Replies;
pub use status::{Code, Status};
pub use unix::unary_unix;
