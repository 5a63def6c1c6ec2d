//! The contents of a simulated file, and what a power failure leaves of them.

use crate::random::Random;

const SECTOR_BYTES: usize = 512;

/// A write that is not durable, and the bytes that it replaced.
struct Unsynced {
    offset: usize,
    old: Vec<u8>,
}

/// Unsynced writes that a power failure lost, tore or left complete.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Fates {
    pub(crate) lost: usize,
    pub(crate) torn: usize,
    pub(crate) late: usize,
}

#[derive(Default)]
pub(super) struct Contents {
    pub(super) inode: u64,
    pub(super) bytes: Vec<u8>,
    /// The running process holds a lock on it.
    pub(super) is_locked: bool,
    pub(super) open_handles: usize,
    durable_length: usize,
    unsynced: Vec<Unsynced>,
}

impl Contents {
    pub(super) fn durable(inode: u64, bytes: Vec<u8>) -> Contents {
        Contents { inode, durable_length: bytes.len(), bytes, ..Contents::default() }
    }

    /// Makes it a new, empty file.
    pub(super) fn replace(&mut self, inode: u64) {
        *self = Contents { inode, open_handles: self.open_handles, ..Contents::default() };
    }

    pub(super) fn write(&mut self, bytes: &[u8], offset: usize) {
        let end = offset + bytes.len();
        self.bytes.resize(self.bytes.len().max(end), 0);
        self.unsynced.push(Unsynced { offset, old: self.bytes[offset..end].to_vec() });
        self.bytes[offset..end].copy_from_slice(bytes);
    }

    /// Makes everything durable but the `spared` newest writes.
    pub(super) fn sync(&mut self, spared: usize) {
        self.durable_length = self.bytes.len();
        self.unsynced.drain(..self.unsynced.len().saturating_sub(spared));
    }

    /// Makes one range durable, as a write with `O_DSYNC` does.
    pub(super) fn sync_range(&mut self, offset: usize, length: usize) {
        self.durable_length = self.durable_length.max(offset + length);
        self.unsynced.retain(|write| !(offset..offset + length).contains(&write.offset));
    }

    pub(super) fn lose_unsynced(&mut self, random: &mut Random, fates: &mut Fates) {
        for Unsynced { offset, old } in std::mem::take(&mut self.unsynced).into_iter().rev() {
            let end = (offset + old.len()).min(self.bytes.len());
            let sectors = offset / SECTOR_BYTES..end.div_ceil(SECTOR_BYTES);
            let fate = random.below(5);
            let border = sectors.start + random.below(sectors.len() + 1);
            let mut lost = 0;
            for sector in sectors.clone() {
                let is_lost = match fate {
                    0 => true,
                    1 => false,
                    2 => sector < border,
                    3 => sector >= border,
                    _ => random.chance(50),
                };
                let from = (sector * SECTOR_BYTES).max(offset);
                let to = ((sector + 1) * SECTOR_BYTES).min(end);
                if is_lost && from < to {
                    self.bytes[from..to].copy_from_slice(&old[from - offset..to - offset]);
                    lost += 1;
                }
            }
            match lost {
                0 => fates.late += 1,
                lost if lost == sectors.len() => fates.lost += 1,
                _ => fates.torn += 1,
            }
        }
        if random.chance(50) {
            self.bytes.truncate(self.durable_length);
        }
        self.sync(0);
    }
}
