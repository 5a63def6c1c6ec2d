//! What is answered while the server ends what it has begun (`--shutdown-send-retry-after`).

use http::header::{CONNECTION, RETRY_AFTER};
use http::{HeaderValue, StatusCode, Version};
use mainstay_engine::runtime::signal::{Shutdown, Work};
use mainstay_net::ConnectAnew;

use super::answer::{self, Answer};
use super::chain::Call;

/// Whoever looks after the server is answered until the end.
const EXEMPT: [&str; 4] = ["/readyz", "/livez", "/healthz", "/metrics"];

/// Begins a request, which a stop may wait for; `None` when it comes too late.
pub(super) fn begin(shutdown: &Shutdown, call: &Call, is_long: bool) -> Option<Option<Work>> {
    let is_exempt = EXEMPT.iter().any(|prefix| call.info.path.starts_with(prefix));
    if is_exempt {
        return Some(None);
    }
    let work = shutdown.work()?;
    // Nobody knows when a watch would end.
    Some(work.filter(|_| !is_long))
}

/// Sends a client elsewhere: to another server, behind the same address.
pub(super) fn refusal(call: &Call) -> Answer {
    let text = "The apiserver is shutting down, please try again later.\n";
    let mut answer = answer::text(StatusCode::TOO_MANY_REQUESTS, text);
    answer.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("5"));
    match call.head.version {
        Version::HTTP_2 => drop(answer.extensions_mut().insert(ConnectAnew)),
        _ => drop(answer.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"))),
    }
    answer
}
