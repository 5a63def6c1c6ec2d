//! Limits on patches.

/// Operations in one JSON patch. The limit of kube-apiserver: each operation may walk the whole
/// document, so their number bounds the work of one request.
pub(crate) const MAX_JSON_PATCH_OPERATIONS: usize = 10_000;

/// Bytes that the `copy` operations of one JSON patch may add, measured as JSON. The limit of
/// kube-apiserver: copies of copies would otherwise grow a document exponentially.
pub(crate) const MAX_JSON_PATCH_COPY_BYTES: usize = 3 * 1024 * 1024;

/// The nesting depth that a JSON patch may produce, equal to that of request bodies. Copying a
/// value into itself would otherwise nest without bound, and objects are walked recursively.
pub(crate) const MAX_JSON_PATCH_DEPTH: usize = crate::codec::limits::DEPTH;

/// The nesting depth of a merge patch or strategic merge patch. Far above real use; merging
/// recurses.
pub(crate) const MAX_PATCH_DEPTH: usize = 200;

/// The number of values that one JSON patch may visit or shift, about one second of work. Thousands
/// of operations on lists of thousands stay far below it.
pub(crate) const MAX_JSON_PATCH_WORK: usize = 200_000_000;

/// The depth to which ownership is tracked; deeper values belong to the enclosing field. Far above
/// real use, and keeps merging well within a thread's stack.
pub(crate) const MAX_OWNED_DEPTH: usize = 128;

/// The number of errors reported for an applied configuration.
pub(crate) const MAX_APPLY_PROBLEMS: usize = 100;

/// The number of Update entries in managedFields, beyond which the oldest are merged. This is
/// kube-apiserver's limit; it bounds the growth of objects written by many clients.
pub const MAX_UPDATE_MANAGERS: usize = 10;

/// Bytes of all annotations of an object, as the API validates it. The last-applied annotation
/// is dropped rather than making an object invalid.
pub(crate) const MAX_ANNOTATION_BYTES: usize = 256 * 1024;

/// The duplicate fields reported for one document, as in kube-apiserver's JSON decoder.
pub(crate) const MAX_DUPLICATE_FIELDS: usize = 100;
