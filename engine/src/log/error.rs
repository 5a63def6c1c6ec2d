//! WAL errors. Every message names the location and the remedy.

/// Why a log can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// An acknowledged frame is unreadable.
    #[error(
        "the log is damaged: {file}, byte {offset}: {reason} (expected entry {expected_index}, \
         which follows revision {revision}). {evidence}, so this is not a torn write. Nothing was \
         skipped or changed. Restore a backup, or keep what is readable with \
         mainstayctl salvage --data-dir DIR --to NEW_DIR"
    )]
    Corrupt {
        file: String,
        /// Bytes from the start of `file`.
        offset: u64,
        reason: String,
        /// The raft index that should have been found here.
        expected_index: u64,
        /// The store's revision up to here.
        revision: i64,
        /// The evidence that the frame was acknowledged.
        evidence: String,
    },
    /// An intact frame contradicts the preceding ones.
    #[error(
        "the log is inconsistent: {file}, byte {offset}: {reason}. The checksums match, so this \
         is a bug in the program that wrote it, not a disk fault: keep a copy of the data \
         directory, report it, and restore from a snapshot or a backup"
    )]
    Inconsistent { file: String, offset: u64, reason: String },
    /// A segment is missing.
    #[error(
        "the log lacks {missing}: {found} exists, but the segment before it does not. Put the file \
         back if it was moved; otherwise restore a backup, or keep what is readable with \
         mainstayctl salvage"
    )]
    MissingSegment { missing: String, found: String },
    /// A newer program wrote this log.
    #[error(
        "{file} has log format {found}, this program reads up to {supported}: start the version \
         of Mainstay that wrote it, or a newer one"
    )]
    NewerFormat { file: String, found: u32, supported: u32 },
    /// A read failed.
    #[error(
        "cannot read {file} at byte {offset}: {reason}. Check the disk (dmesg) and permissions"
    )]
    Read { file: String, offset: u64, reason: String },
}
