//! Accounts for the memory held on behalf of clients, so that their total is bounded.
//!
//! Each [`ReservedBytes`] releases its share when dropped. A core sums its shares without synchronization
//! and reserves from the server's budget in chunks. Large buffers, which connections may share,
//! have a `charge` instead. Both also go to the `account` of a user, and the users that hold most
//! are refused first.

mod account;
mod charge;
mod reservation;

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::thread::LocalKey;

pub use account::identify;
pub(crate) use account::{Account, Name, current_user, is_dismissed, is_identified};
pub(crate) use charge::Charge;
pub(crate) use charge::charged;
pub use charge::charged_response;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::memory::{self, Level};
pub use reservation::{Requester, Reservation};
pub(crate) use reservation::{may_admit, wait_for};

use super::limits;
use crate::metrics::Encoder;

/// What all clients of one server hold.
#[derive(Debug)]
struct Ledger {
    /// Bytes reserved by all cores.
    reserved: AtomicUsize,
    /// Bytes that may be reserved before load is shed.
    budget: AtomicUsize,
    /// Responses that were ended to stay within the budget.
    shed: AtomicU64,
    /// How often a request has released much memory, which shows that waiting for it is worthwhile.
    releases: AtomicU64,
    buffers: charge::Buffers,
}

static LEDGER: ServerLocal<Ledger> = ServerLocal::new(|| {
    let (reserved, shed, releases, buffers) = Default::default();
    Ledger { reserved, budget: limits::CLIENT_MEMORY_BYTES.into(), shed, releases, buffers }
});

/// The bytes that are reserved, and the budget.
fn usage() -> (usize, usize) {
    LEDGER.with(|own| (own.reserved.load(Ordering::Relaxed), own.budget.load(Ordering::Relaxed)))
}

/// The bytes that are held for all clients.
pub fn total_bytes() -> usize {
    usage().0
}

thread_local! {
    /// Bytes of requests that are still being received.
    static RECEIVED: Cell<usize> = const { Cell::new(0) };
    /// Bytes of connections: unsent output, unread input and connection state.
    static CONNECTIONS: Cell<usize> = const { Cell::new(0) };
    /// This core's reservation for both.
    static RESERVED_BY_CORE: Reserved = Reserved(Cell::new(0), LEDGER.get());
}

/// Released when its core exits.
struct Reserved(Cell<usize>, Arc<Ledger>);

impl Drop for Reserved {
    fn drop(&mut self) {
        self.1.reserved.fetch_sub(self.0.get(), Ordering::Relaxed);
    }
}

/// How much of the budget is in use.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pressure {
    Low,
    /// More than half: buffer less per client.
    High,
    /// All that this client may use: refuse anything that would add to it.
    Over,
}

/// Sets the server's budget in bytes. Call it before serving.
pub fn set_budget(bytes: usize) {
    LEDGER.get().budget.store(bytes, Ordering::Relaxed);
}

/// How much of the budget may be in use before a client is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// Its user holds a large part of the budget, and at least half as much as any other.
    Largest,
    Ordinary,
    /// It may use the reserve.
    Reserved,
}

impl Standing {
    fn limit_bytes(self, budget: usize, memory: Level) -> usize {
        match self {
            Standing::Largest if memory >= Level::Shed => budget / 8,
            Standing::Largest => budget - budget / 4,
            Standing::Ordinary => budget - budget / 8,
            Standing::Reserved => budget,
        }
    }
}

pub(crate) fn budget() -> usize {
    usage().1
}

/// Whether a client must be refused. Its standing is asked for only if that matters.
fn is_over(standing: impl FnOnce() -> Standing) -> bool {
    let (reserved, budget) = usage();
    let exceeds = |standing: Standing| reserved >= standing.limit_bytes(budget, memory::level());
    reserved >= budget / 8 && exceeds(Standing::Largest) && exceeds(standing())
}

/// The pressure on the user of the connection that is being served. Outside a connection, the budget
/// usage across all cores.
pub fn pressure() -> Pressure {
    let (reserved, budget) = usage();
    if reserved >= budget / 8 && is_over(|| Requester::current().standing(budget)) {
        Pressure::Over
    } else if reserved > budget / 2 {
        Pressure::High
    } else {
        Pressure::Low
    }
}

/// Whether a response that cannot be sent at once is ended, although its client may be reading. What the user's
/// requests have reserved does not count, short of the reserve: its burst of writes must not end its own watches.
pub(crate) fn ends_waiting_responses() -> bool {
    if pressure() != Pressure::Over {
        return false;
    }
    let (reserved, budget) = usage();
    let without_own_work = reserved.saturating_sub(Requester::current().working_bytes());
    without_own_work >= Standing::Largest.limit_bytes(budget, memory::level()) || is_in_reserve()
}

/// Whether large requests are refused. A privileged user may send them from the reserve, whatever its
/// other connections hold.
pub(crate) fn refuses_input() -> bool {
    let is_privileged = || Requester::current().is_privileged();
    pressure() == Pressure::Over && (is_over(|| Standing::Reserved) || !is_privileged())
}

/// Whether the process's memory budget has room for a buffer of `bytes`. What clients hold may be newer
/// than the last measurement, so it is added.
pub fn fits(bytes: usize) -> bool {
    let used = memory::used_bytes() + total_bytes() as u64;
    memory::budget_bytes().is_none_or(|budget| used + bytes as u64 <= budget)
}

/// Whether only the reserve is left.
pub(crate) fn is_in_reserve() -> bool {
    is_over(|| Standing::Ordinary)
}

/// Counts and logs a response of the current connection that was ended to stay within the budget.
pub(crate) fn note_shed() {
    LEDGER.get().shed.fetch_add(1, Ordering::Relaxed);
    tracing::warn!(
        user = current_user(),
        "ended a response that the client was slow to read, because the memory for clients \
         (--max-held-bytes) is nearly used up"
    );
}

pub(crate) fn encode_metrics(encoder: &mut Encoder) {
    crate::request::encode_metrics(encoder);
    let help = "Bytes held for clients: requests, unsent responses, streams and connections.";
    encoder.gauge("mainstay_held_bytes", help, total_bytes() as u64);
    let help = "The limit on bytes held for clients.";
    encoder.gauge("mainstay_held_limit_bytes", help, budget() as u64);
    let help = "Responses that were ended because their user held too much memory.";
    encoder.counter(
        "mainstay_shed_responses_total",
        help,
        LEDGER.get().shed.load(Ordering::Relaxed),
    );
}

/// One owner's share of this core's total, released on drop.
#[derive(Debug)]
pub struct ReservedBytes {
    total: &'static LocalKey<Cell<usize>>,
    bytes: usize,
    account: Option<Arc<Account>>,
}

impl ReservedBytes {
    /// A share for a request that is being received.
    pub(crate) fn received() -> ReservedBytes {
        ReservedBytes::of(&RECEIVED)
    }

    /// A share for everything that a connection holds.
    pub fn connection() -> ReservedBytes {
        ReservedBytes::of(&CONNECTIONS)
    }

    fn of(total: &'static LocalKey<Cell<usize>>) -> ReservedBytes {
        ReservedBytes { total, bytes: 0, account: account::with_current(Arc::clone) }
    }

    /// Sets the size of this share.
    pub fn set(&mut self, bytes: usize) {
        if bytes == self.bytes {
            return;
        }
        // No underflow: the total includes this share.
        self.total.set(self.total.get() - self.bytes + bytes);
        self.account.iter().for_each(|account| account.change(self.bytes, bytes));
        self.bytes = bytes;
        reserve(RECEIVED.get() + CONNECTIONS.get());
    }

    /// The size of this share.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The sum of all shares of this kind on this core.
    pub(crate) fn total(&self) -> usize {
        self.total.get()
    }
}

impl Drop for ReservedBytes {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// Grows or shrinks this core's reservation to cover `bytes`.
fn reserve(bytes: usize) {
    let piece = limits::CLIENT_MEMORY_PIECE_BYTES;
    RESERVED_BY_CORE.with(|Reserved(reserved, ledger)| {
        let before = reserved.get();
        if bytes > before {
            let more = (bytes - before).next_multiple_of(piece);
            ledger.reserved.fetch_add(more, Ordering::Relaxed);
            reserved.set(before + more);
        } else if before - bytes >= 2 * piece {
            // Keep one spare chunk, so that usage near a chunk boundary does not reserve on every
            // change.
            let less = (before - bytes) / piece * piece - piece;
            ledger.reserved.fetch_sub(less, Ordering::Relaxed);
            reserved.set(before - less);
        }
    });
}

/// A quarter of the process's memory budget; the rest is for keys, values and caches.
pub fn default_budget() -> usize {
    let memory = memory::budget_bytes().or_else(memory::system_limit_bytes);
    memory.map_or(limits::CLIENT_MEMORY_BYTES, |memory| {
        (memory as usize / 4).max(limits::CLIENT_MEMORY_BYTES_LEAST)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_add_up_and_are_released() {
        let mut one = ReservedBytes::received();
        let mut other = ReservedBytes::received();
        let mut apart = ReservedBytes::connection();
        one.set(3);
        other.set(4);
        one.set(1);
        apart.set(9);
        assert_eq!((one.bytes(), one.total(), apart.total()), (1, 5, 9));
        drop(one);
        assert_eq!(other.total(), 4);
        drop(other);
        assert_eq!(ReservedBytes::received().total(), 0);
    }

    #[test]
    fn a_core_reserves_in_chunks() {
        let piece = limits::CLIENT_MEMORY_PIECE_BYTES;
        let reserved = || RESERVED_BY_CORE.with(|reserved| reserved.0.get());
        let mut share = ReservedBytes::connection();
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
            share.set(bytes);
            assert_eq!(reserved(), expected, "{bytes}");
        }
    }

    #[test]
    fn the_largest_user_is_refused_first_and_the_reserve_is_used_last() {
        let limits = |memory| {
            [Standing::Largest, Standing::Ordinary, Standing::Reserved]
                .map(|standing| standing.limit_bytes(800, memory))
        };
        assert_eq!(limits(Level::Shrink), [600, 700, 800]);
        assert_eq!(limits(Level::Shed), [100, 700, 800]);
    }
}
