//! WAL writes that the kernel has and the disk has not completed.
//!
//! As with io_uring, such a write can outlive a process that is killed, and land at any later time.
//! Until then it keeps its file open, and so keeps the lock that the process had on that file.

use std::sync::{Arc, Mutex};

use super::disk::lock;
use super::file::Contents;
use crate::random::Random;

struct Write {
    file: Arc<Mutex<Contents>>,
    offset: usize,
    bytes: Vec<u8>,
    holds_lock: bool,
}

#[derive(Default)]
pub(super) struct InFlight {
    /// Of the running process.
    own: Vec<Write>,
    /// Of processes that were killed.
    late: Vec<Write>,
}

impl InFlight {
    pub(super) fn begin(&mut self, file: &Arc<Mutex<Contents>>, offset: usize, bytes: &[u8]) {
        let holds_lock = lock(file).is_locked;
        self.own.push(Write { file: Arc::clone(file), offset, bytes: bytes.to_vec(), holds_lock });
    }

    /// Returns whether a write to this place was in flight.
    pub(super) fn complete(&mut self, file: &Arc<Mutex<Contents>>, offset: usize) -> bool {
        let is_it = |write: &mut Write| Arc::ptr_eq(&write.file, file) && write.offset == offset;
        self.own.extract_if(.., is_it).count() > 0
    }

    pub(super) fn end_process(&mut self, random: &mut Random, is_power_loss: bool) {
        // The others had not left the process.
        self.late.extend(self.own.drain(..).filter(|_| random.chance(70)));
        if is_power_loss {
            self.late.clear();
        }
    }

    pub(super) fn has_late_writes(&self) -> bool {
        !self.late.is_empty()
    }

    /// Whether a late write keeps `file` locked.
    pub(super) fn holds_lock(&self, file: &Arc<Mutex<Contents>>) -> bool {
        self.late.iter().any(|write| write.holds_lock && Arc::ptr_eq(&write.file, file))
    }

    /// Lets each late write land with a chance of `percent`.
    pub(super) fn land_late_writes(&mut self, random: &mut Random, percent: usize) {
        for write in self.late.extract_if(.., |_| random.chance(percent)) {
            lock(&write.file).write(&write.bytes, write.offset);
        }
    }
}
