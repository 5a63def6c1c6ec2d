//! Limits on decoding and encoding.

pub use mainstay_json::parser::DEPTH;

/// The number of unknown and duplicate fields reported for one document.
pub(crate) const STRICT_ERRORS: usize = 100;

/// Values that YAML aliases may add to a document, so that few bytes can't become gigabytes.
pub(crate) const YAML_NODES: usize = 1_000_000;

/// The bytes that the anchors and aliases of one document may copy. A million aliases of a long
/// string would take a terabyte; real documents copy a few KiB.
pub(crate) const YAML_COPIED_BYTES: usize = 8 << 20;

/// Bytes of one body that a message shows in hexadecimal.
pub(crate) const ERROR_HEX_BYTES: usize = 30;

/// The encoding templates that a core keeps per type: sixteen name lengths times two timestamp
/// lengths.
pub(crate) const TEMPLATES: usize = 32;

/// The largest object that becomes an encoding template: twice the size of a node's Lease.
pub(crate) const TEMPLATE_BYTES: usize = 2 << 10;

/// The spaces that indentation may add to a document. It multiplies the size of one that is both deep
/// and wide by hundreds, so such a document is written on one line. Real ones have a few hundred KiB.
pub(crate) const INDENTATION_BYTES: usize = 16 << 20;
