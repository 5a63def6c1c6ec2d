//! The version of the users and roles by which an API layer has authorized a request.
//!
//! The API layer keeps them in a document. A request carries the version that its member saw, and the
//! leader refuses any other than its own. So permissions and writes have one order, whichever members
//! receive them.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

/// The name of that document.
pub const AUTH_DOCUMENT: &[u8] = b"etcd-auth";

/// The document is protobuf. It may begin with this tag of field 15, a `fixed64` that states its version.
/// Earlier releases skip that field, and drop it at their next change.
const VERSION_TAG: u8 = 15 << 3 | 1;

/// A hash of the document as it was when somebody last lost a right.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AuthVersion(pub(crate) u64);

impl AuthVersion {
    /// The bits that a forwarded request has room for.
    pub(crate) const FORWARDED_BITS: u32 = 28;

    pub fn of(content: Option<&Bytes>) -> AuthVersion {
        AuthVersion(content.map_or(0, |content| match content.first_chunk::<9>() {
            Some(&[VERSION_TAG, ref stated @ ..]) => u64::from_le_bytes(*stated),
            _ => xxh3_64(content),
        }))
    }

    /// A document with this content and this version.
    pub fn attach(self, content: &[u8]) -> Bytes {
        [&[VERSION_TAG][..], &self.0.to_le_bytes(), content].concat().into()
    }

    pub(crate) fn forwarded(self) -> u64 {
        self.0 % (1 << Self::FORWARDED_BITS)
    }
}
