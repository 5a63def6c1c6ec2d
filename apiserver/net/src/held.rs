//! Accounts for the memory held on behalf of clients, so that their total is bounded.
//!
//! Each [`Held`] releases its share when dropped. A core sums its shares without synchronization
//! and reserves from the process-wide budget in chunks.

use std::cell::Cell;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::LocalKey;

use super::limits;

/// Bytes reserved by all cores.
static RESERVED: AtomicUsize = AtomicUsize::new(0);
/// Bytes that may be reserved before load is shed.
static BUDGET: AtomicUsize = AtomicUsize::new(limits::HELD_BYTES);

thread_local! {
    /// Bytes of requests that are still being received.
    static RECEIVED: Cell<usize> = const { Cell::new(0) };
    /// Bytes of connections: unsent output, unread input and connection state.
    static CONNECTIONS: Cell<usize> = const { Cell::new(0) };
    /// This core's reservation for both.
    static RESERVED_BY_CORE: Reserved = const { Reserved(Cell::new(0)) };
}

/// Released when its core exits.
struct Reserved(Cell<usize>);

impl Drop for Reserved {
    fn drop(&mut self) {
        RESERVED.fetch_sub(self.0.get(), Ordering::Relaxed);
    }
}

/// How much of the budget is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pressure {
    Low,
    /// More than half: buffer less per client.
    High,
    /// All of it: refuse anything that would add to it.
    Over,
}

/// Sets the process-wide budget in bytes. Call it before serving.
pub fn set_budget(bytes: usize) {
    BUDGET.store(bytes, Ordering::Relaxed);
}

/// The budget usage across all cores.
pub fn pressure() -> Pressure {
    let (reserved, budget) = (RESERVED.load(Ordering::Relaxed), BUDGET.load(Ordering::Relaxed));
    if reserved >= budget {
        Pressure::Over
    } else if reserved > budget / 2 {
        Pressure::High
    } else {
        Pressure::Low
    }
}

/// One owner's share of this core's total, released on drop.
#[derive(Debug)]
pub struct Held {
    total: &'static LocalKey<Cell<usize>>,
    bytes: usize,
}

impl Held {
    /// A share for a request that is being received.
    pub fn received() -> Held {
        Held { total: &RECEIVED, bytes: 0 }
    }

    /// A share for everything that a connection holds.
    pub fn connection() -> Held {
        Held { total: &CONNECTIONS, bytes: 0 }
    }

    /// Sets the size of this share.
    pub fn set(&mut self, bytes: usize) {
        if bytes == self.bytes {
            return;
        }
        // No underflow: the total includes this share.
        self.total.set(self.total.get() - self.bytes + bytes);
        self.bytes = bytes;
        reserve(RECEIVED.get() + CONNECTIONS.get());
    }

    /// The size of this share.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The sum of all shares of this kind on this core.
    pub fn total(&self) -> usize {
        self.total.get()
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// Grows or shrinks this core's reservation to cover `bytes`.
fn reserve(bytes: usize) {
    let piece = limits::HELD_PIECE_BYTES;
    RESERVED_BY_CORE.with(|Reserved(reserved)| {
        let before = reserved.get();
        if bytes > before {
            let more = (bytes - before).next_multiple_of(piece);
            RESERVED.fetch_add(more, Ordering::Relaxed);
            reserved.set(before + more);
        } else if before - bytes >= 2 * piece {
            // Keep one spare chunk, so that usage near a chunk boundary does not reserve on every
            // change.
            let less = (before - bytes) / piece * piece - piece;
            RESERVED.fetch_sub(less, Ordering::Relaxed);
            reserved.set(before - less);
        }
    });
}

/// A quarter of the memory available to this process; the rest is for keys and values.
pub fn default_budget() -> usize {
    let limit =
        |path: &str| -> Option<usize> { std::fs::read_to_string(path).ok()?.trim().parse().ok() };
    let machine = std::fs::read_to_string("/proc/meminfo").ok().and_then(|text| memory_of(&text));
    // The cgroup v2 and v1 limits.
    let group = limit("/sys/fs/cgroup/memory.max");
    let older = limit("/sys/fs/cgroup/memory/memory.limit_in_bytes");
    let memory = [machine, group, older].into_iter().flatten().min();
    memory.map_or(limits::HELD_BYTES, |memory| (memory / 4).max(limits::HELD_BYTES_MIN))
}

/// Parses the total memory from `/proc/meminfo`.
fn memory_of(table: &str) -> Option<usize> {
    let line = table.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    let kilobytes: usize = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    kilobytes.checked_mul(1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_add_up_and_are_released() {
        let (mut one, mut other) = (Held::received(), Held::received());
        let mut apart = Held::connection();
        one.set(3);
        other.set(4);
        one.set(1);
        apart.set(9);
        assert_eq!((one.bytes(), one.total(), apart.total()), (1, 5, 9));
        drop(one);
        assert_eq!(other.total(), 4);
        drop(other);
        assert_eq!(Held::received().total(), 0);
    }

    #[test]
    fn a_core_reserves_in_chunks() {
        let piece = limits::HELD_PIECE_BYTES;
        let reserved = || RESERVED_BY_CORE.with(|reserved| reserved.0.get());
        let mut held = Held::connection();
        for (bytes, expected) in [
            (1, piece),
            (piece, piece),
            (piece + 1, 2 * piece),
            (5 * piece, 5 * piece),
            (4 * piece, 5 * piece),
            (3 * piece, 4 * piece),
            (0, piece),
            (2, piece),
        ] {
            held.set(bytes);
            assert_eq!(reserved(), expected, "{bytes}");
        }
    }

    #[test]
    fn the_machines_memory_is_read() {
        for (table, expected) in [
            ("MemTotal:       16318416 kB\nMemFree: 1 kB\n", Some(16_318_416 * 1024)),
            ("MemFree: 1 kB\n", None),
            ("MemTotal: much kB\n", None),
        ] {
            assert_eq!(memory_of(table), expected);
        }
        assert!(default_budget() >= limits::HELD_BYTES_MIN);
    }
}
