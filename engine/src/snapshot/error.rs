//! Snapshot errors. Every message names the file and offset.

/// Why a snapshot cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SnapshotError {
    #[error("the snapshot {file} is damaged at byte {offset}: {reason}")]
    Damaged { file: String, offset: u64, reason: String },
    #[error("cannot read the snapshot {file} at byte {offset}: {reason}")]
    Unreadable { file: String, offset: u64, reason: String },
    #[error(
        "the snapshot {file} has format {found}, this program reads up to {supported}: start the \
         version of Mainstay that wrote it, or a newer one"
    )]
    NewerFormat { file: String, found: u32, supported: u32 },
}
