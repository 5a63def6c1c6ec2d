//! The version of the users and roles by which an API layer has authorized a request.
//!
//! The API layer keeps them in a document. A request carries the version that its member saw, and the
//! leader refuses any other than its own. So permissions and writes have one order, whichever members
//! receive them.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

/// The name of that document.
pub const AUTH_DOCUMENT: &[u8] = b"etcd-auth";

/// A hash of the document, so that all members agree on it without decoding anything.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuthVersion(pub(crate) u64);

impl AuthVersion {
    /// The bits that a forwarded request has room for.
    pub(crate) const FORWARDED_BITS: u32 = 28;

    pub fn of(content: Option<&Bytes>) -> AuthVersion {
        AuthVersion(content.map_or(0, |content| xxh3_64(content)))
    }

    pub(crate) fn forwarded(self) -> u64 {
        self.0 % (1 << Self::FORWARDED_BITS)
    }
}
