//! Errors for database files.

/// Why a database cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An I/O error.
    #[error("cannot read {length} bytes at byte {offset}: {source}")]
    Read { offset: u64, length: usize, source: std::io::Error },
    /// Neither meta page is valid.
    #[error("this is not a bbolt database, or it is damaged: {reason}")]
    NoDatabase { reason: String },
    /// A page is malformed or inconsistent with its position in the tree.
    #[error("the database is damaged at page {page}: {reason}")]
    Page { page: u64, reason: String },
    /// The pages are valid, but their content is not in etcd's format.
    #[error("bucket {bucket:?} has an entry that etcd would not write, at key {key}: {reason}")]
    Content { bucket: &'static str, key: String, reason: String },
    /// The data cannot be represented in an etcd database.
    #[error("a database can't hold {what}: {reason}")]
    Unwritable { what: String, reason: String },
    /// A required bucket is missing.
    #[error("the database has no bucket {name:?}: it was not written by etcd v3")]
    MissingBucket { name: &'static str },
}

impl Error {
    pub(crate) fn page(page: u64, reason: impl Into<String>) -> Error {
        Error::Page { page, reason: reason.into() }
    }
}
