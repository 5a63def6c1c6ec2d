//! The limits of backups and their locations, each with its reason.

use std::time::Duration;

/// One request of an upload or download, which is all that is held in memory. S3 allows 10,000 parts, so
/// a file may have 156 GiB.
pub(crate) const PART_BYTES: usize = 16 << 20;
pub(crate) const PARTS: u16 = 10_000;

/// The pauses between the attempts of one request. Callers try again later.
pub(crate) const RETRY_PAUSES_MS: [u64; 5] = [50, 200, 500, 1500, 4000];

/// For a connection, and for the head of a response.
pub(crate) const RESPONSE_TIMEOUT: Duration = Duration::from_secs(40);

/// For a whole request: a part at 56 KB a second.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);

/// How long a signature is valid, which is the clock skew that S3 allows.
pub(crate) const SIGNATURE_LIFETIME: Duration = Duration::from_secs(900);

/// Pages of a thousand names in one listing: the segments of more than a year.
pub(crate) const LIST_PAGES: usize = 10_000;

/// zstd's fastest ordinary level, since a backup shares its CPUs with the server.
pub(crate) const COMPRESSION_LEVEL: i32 = 1;

/// Temporary credentials are renewed this long before they expire, so that they outlast a request.
pub(crate) const CREDENTIALS_MARGIN: Duration = REQUEST_TIMEOUT;

/// How long a `credential_process` may run, as in Amazon's SDK for Go, and how often its end is polled.
pub(crate) const PROCESS_TIMEOUT: Duration = Duration::from_secs(60);
pub(crate) const PROCESS_POLL: Duration = Duration::from_millis(10);

/// A document with credentials. A session token has a few kilobytes.
pub(crate) const CREDENTIALS_BYTES: u64 = 1 << 20;

/// How much of a server's error message goes into a log line.
pub(crate) const REASON_CHARACTERS: usize = 400;

/// A file is synced after this much, so that its last sync does not hold up a WAL on the same disk.
pub(crate) const UNSYNCED_BYTES: usize = 1 << 20;

/// How far a backup's time may be ahead of another clock before it counts as wrong.
pub const BACKUP_SKEW_SECONDS: i64 = 60;

/// The size at which a new segment starts. A restart reads the newest one.
pub const ARCHIVE_SEGMENT_BYTES: u64 = 64 << 20;

/// Sealed segments that are fetched at once.
pub(crate) const ARCHIVE_READ_AHEAD: usize = 8;

/// The most that is read of a base file or of the description of a history.
pub(crate) const DESCRIPTION_BYTES: u64 = 4096;
