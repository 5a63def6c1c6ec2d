//! Lets a new request wait for its scheduling class, within its user's share of the clients' memory.

use mainstay_runtime::classes::{Class, Group};

use crate::client_memory::{self, Pressure, ReservedBytes};
use crate::limits::{WAITING_REQUEST_BYTES, WAITING_REQUESTS_ALWAYS};

/// Waits until a request that has arrived at `now_us` may begin. Returns false at once if there is no
/// memory for that. The caller then refuses the request, or serves it out of turn.
#[inline]
pub async fn wait_to_begin(class: Class, group: Group, now_us: u64) -> bool {
    let wait = class.begin(group, now_us);
    let Some(backlog) = wait.backlog() else { return true };
    if backlog > WAITING_REQUESTS_ALWAYS && client_memory::pressure() == Pressure::Over {
        return false;
    }
    let mut reserved = ReservedBytes::connection();
    // A watch waits before its handler is allocated.
    reserved.set(if group == Group::WatchStarts { 0 } else { WAITING_REQUEST_BYTES });
    wait.await;
    true
}
