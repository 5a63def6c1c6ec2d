//! The limits of metadata and selectors, each with its reason.

/// The bytes of all annotations of an object, keys and values.
pub(crate) const ANNOTATION_BYTES: usize = 256 * 1024;

/// The errors that the refusal of an invalid object lists. A body can have millions, which would take
/// gigabytes to report.
pub const LISTED_ERRORS: usize = 1000;

/// Each error of an object may quote much of it. Once a validation has collected this many bytes, its
/// further errors keep only `SHORT_ERROR_BYTES` of their field and of their message.
pub(crate) const WHOLE_ERRORS_BYTES: usize = 1 << 20;
pub(crate) const SHORT_ERROR_BYTES: usize = 512;

/// The longest label, field or shard selector, in bytes.
pub(crate) const SELECTOR_BYTES: usize = 64 * 1024;
