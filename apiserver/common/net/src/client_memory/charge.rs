//! Charges a large buffer once, however many connections wait to send it.
//!
//! A watch event is encoded once for all watchers. Its unsent rest ends at the same address for each
//! of them, which identifies the buffer for as long as one holds it.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use mainstay_request::Lock;

use super::account::{self, User};
use super::{LEDGER, Ledger, Reservation};
use crate::limits;

/// A buffer's end, and the address of a total that it is charged to.
type Key = (usize, usize);

/// The number of holders and the charged bytes of each buffer.
pub(super) type Buffers = Lock<HashMap<Key, (usize, usize)>>;

/// One holder of a buffer. It may be dropped on any thread.
#[derive(Debug)]
pub(crate) struct Charge {
    ledger: Arc<Ledger>,
    end: usize,
    user: Option<Arc<User>>,
    is_first: bool,
}

impl Charge {
    /// Charges the buffer of `bytes` that ends with `rest` to the budget and to the current user.
    pub(crate) fn of(rest: &[u8], bytes: usize) -> Charge {
        let user = account::with_current(|account| account.user());
        let mut charge = Charge {
            ledger: LEDGER.get(),
            end: rest.as_ptr_range().end.addr(),
            user,
            is_first: false,
        };
        let mut buffers = charge.ledger.buffers.lock();
        let mut hold = |(key, total): (Key, &AtomicUsize)| {
            let (holders, _) = buffers.entry(key).or_insert_with(|| {
                total.fetch_add(bytes, Ordering::Relaxed);
                (0, bytes)
            });
            *holders += 1;
            *holders
        };
        let most_holders = charge.totals().map(&mut hold).max();
        drop(buffers);
        charge.is_first = most_holders == Some(1);
        charge
    }

    /// Whether nobody held the buffer before, so that it adds to the memory in use.
    pub(crate) fn is_first(&self) -> bool {
        self.is_first
    }

    fn totals(&self) -> impl Iterator<Item = (Key, &AtomicUsize)> {
        let totals = std::iter::once(&self.ledger.reserved)
            .chain(self.user.as_ref().map(|user| &user.bytes));
        totals.map(|total| ((self.end, std::ptr::from_ref(total).addr()), total))
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        let mut buffers = self.ledger.buffers.lock();
        for (key, total) in self.totals() {
            let Entry::Occupied(mut entry) = buffers.entry(key) else { continue };
            entry.get_mut().0 -= 1;
            if entry.get().0 == 0 {
                total.fetch_sub(entry.remove().1, Ordering::Relaxed);
            }
        }
    }
}

/// Keeps a large request body charged until its last slice is dropped.
pub(crate) fn charged(body: Bytes) -> Bytes {
    let bytes = body.len();
    charged_as(body, bytes)
}

/// Charges a message that is converted as its client reads it. However slow that client is, the total stays below
/// the share at which connections from its address are refused, such as those of probes. `None` if the message
/// `may_be_refused`, and has no room.
pub fn charged_response(message: Bytes, may_be_refused: bool) -> Option<Bytes> {
    let (used_bytes, budget) = super::usage();
    // As for a request, the rest has to be free in the process's budget.
    let bytes = message.len().min(budget / 2);
    let for_connections = budget / limits::CONNECTION_BUFFERS_SHARE;
    let free_bytes = Reservation::limit_bytes().saturating_sub(used_bytes + for_connections);
    (bytes <= free_bytes || !may_be_refused).then(|| charged_as(message, bytes.min(free_bytes)))
}

fn charged_as(body: Bytes, bytes: usize) -> Bytes {
    struct Charged {
        // Declared first, so that it is released before the address can be reused.
        _charge: Charge,
        body: Bytes,
    }
    impl AsRef<[u8]> for Charged {
        fn as_ref(&self) -> &[u8] {
            &self.body
        }
    }
    if bytes <= limits::CLIENT_MEMORY_BYTES_ALWAYS {
        return body;
    }
    Bytes::from_owner(Charged { _charge: Charge::of(&body, bytes), body })
}
