//! Estimates the seats of a request before it runs.

use crate::limits::{
    BYTES_PER_SEAT, EVENT_US, LARGEST_OBJECT_BYTES, LIST_SEATS, STREAMED_BYTES, WATCHES_PER_SEAT,
    WRITE_SEATS,
};

/// The seats that a request occupies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Seats {
    /// The seats while the request runs.
    pub first: u32,
    /// The seats for `lingers_us` afterwards, while its events go to watchers.
    pub last: u32,
    pub lingers_us: u64,
}

impl Seats {
    pub const ONE: Seats = Seats { first: 1, last: 0, lingers_us: 0 };

    pub fn most(self) -> u32 {
        self.first.max(self.last)
    }
}

/// The stored size of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Stored {
    pub objects: u64,
    pub bytes: u64,
}

/// The parameters of a list, or of a watch's initial events.
#[derive(Debug, Clone, Copy, Default)]
pub struct Listing {
    /// The selector names one object.
    pub single: bool,
    /// The page size; 0 for no limit.
    pub limit: u64,
    /// The list is streamed, and never entirely in memory.
    pub streamed: bool,
}

/// The seats of a list. `widest` is the level's cap, or 0. A resource that has not been counted yet
/// takes one seat.
pub fn list(stored: Option<Stored>, listing: Listing, widest: u32) -> Seats {
    let Some(stored) = stored else { return Seats::ONE };
    let average = match stored.bytes / stored.objects.max(1) {
        0 if stored.objects > 0 => LARGEST_OBJECT_BYTES,
        average => average,
    };
    let objects = match (listing.single, listing.limit) {
        (true, _) => 1,
        (false, 0) => stored.objects,
        (false, limit) => limit.min(stored.objects),
    };
    let mut bytes = objects.saturating_mul(average);
    if listing.streamed {
        bytes = bytes.min(STREAMED_BYTES);
    }
    let seats = bytes.div_ceil(BYTES_PER_SEAT);
    let most = bounded(widest, LIST_SEATS);
    Seats { first: seats.clamp(1, u64::from(most)) as u32, ..Seats::ONE }
}

/// The seats of a write with this many watchers. A demand above the cap becomes fewer seats for
/// longer, so that it does not stall the level.
pub fn write(watchers: u32, widest: u32) -> Seats {
    if watchers < WATCHES_PER_SEAT {
        return Seats::ONE;
    }
    let needed = watchers.div_ceil(WATCHES_PER_SEAT);
    let last = needed.min(bounded(widest, WRITE_SEATS));
    let lingers_us = EVENT_US * u64::from(needed) / u64::from(last);
    Seats { first: 1, last, lingers_us }
}

fn bounded(widest: u32, most: u32) -> u32 {
    if widest == 0 { most } else { widest.min(most) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_take_seats_by_their_size() {
        let many = Some(Stored { objects: 10_000, bytes: 20_000_000 });
        let all = Listing::default();
        for (stored, listing, widest, expected) in [
            (None, all, 0, 1),
            (Some(Stored::default()), all, 0, 1),
            (many, all, 0, 100),
            (many, all, 37, 37),
            (many, Listing { streamed: true, ..all }, 37, 10),
            (many, Listing { limit: 500, ..all }, 37, 10),
            (many, Listing { single: true, ..all }, 37, 1),
            (Some(Stored { objects: 3, bytes: 0 }), all, 0, 45),
        ] {
            let seats = list(stored, listing, widest);
            assert_eq!(seats, Seats { first: expected, ..Seats::ONE }, "{stored:?} {listing:?}");
        }
    }

    #[test]
    fn watched_writes_linger() {
        for (watchers, widest, last, lingers_us) in [
            (9, 0, 0, 0),
            (10, 0, 1, 5_000),
            (95, 0, 10, 5_000),
            (1_000, 0, 10, 50_000),
            (1_000, 4, 4, 125_000),
        ] {
            assert_eq!(write(watchers, widest), Seats { first: 1, last, lingers_us }, "{watchers}");
        }
    }
}
