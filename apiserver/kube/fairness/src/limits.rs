//! Limits and constants, with their reasons. The values are kube-apiserver's.

/// The assumed duration of a request, in microseconds. A queue is charged this at dispatch and
/// corrected when the request ends.
pub(crate) const ASSUMED_SERVICE_US: u64 = 3_000;

/// The largest hand that a 64-bit hash has entropy for.
pub(crate) const MAX_CARDS: usize = 15;

/// The most queues of a level on one core. The API allows ten million, which would take a gigabyte
/// without isolating flows any better.
pub(crate) const MAX_QUEUES: u32 = 16_384;

/// How often levels lend each other seats, microseconds.
pub const BORROWING_PERIOD_US: u64 = 10_000_000;

/// The decay factor of a level's smoothed demand: a half-life of five minutes.
pub(crate) const DEMAND_SMOOTHING: f64 = 0.977;

/// The fraction of a level's seats that one request may take.
pub(crate) const WIDEST_REQUEST: f64 = 0.15;

/// The most seats of a list, and of a write.
pub(crate) const LIST_SEATS: u32 = 100;
pub(crate) const WRITE_SEATS: u32 = 10;

/// Listed bytes per seat.
pub(crate) const BYTES_PER_SEAT: u64 = 100_000;

/// The bytes of a streamed list that are in memory at once.
pub(crate) const STREAMED_BYTES: u64 = 1_000_000;

/// The assumed size of objects of unknown size.
pub(crate) const LARGEST_OBJECT_BYTES: u64 = 1_500_000;

/// Watchers per seat of a write, and how long those seats are held, in microseconds.
pub(crate) const WATCHES_PER_SEAT: u32 = 10;
pub(crate) const EVENT_US: u64 = 5_000;

/// The largest `Retry-After`, in seconds.
pub(crate) const MAX_RETRY_AFTER_SECONDS: u64 = 32;

/// The refusals of one second that get the whole delay. Further ones are spread over it, because thousands
/// that return together overflow the queues again, with an idle server in between.
pub(crate) const RETRIES_TOGETHER: u64 = 100;

const _: () = assert!(WRITE_SEATS <= LIST_SEATS);
