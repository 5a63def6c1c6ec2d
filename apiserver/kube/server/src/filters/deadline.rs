//! Request deadlines: the client's `timeout`, capped by the server's limit.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use futures_channel::oneshot;
use mainstay_duration::Error;
use mainstay_machinery::status::{ApiError, quoted};
use mainstay_runtime::{spawn_local, timer};

use crate::fairness::is_long_running;
use crate::request_context::RequestContext;

/// A guard that drops `seats` when it is dropped itself, or after `limit`.
pub(super) fn hold_at_most<T: 'static>(limit: Duration, seats: T) -> impl Sized {
    let seats = Rc::new(Cell::new(Some(seats)));
    let (sender, dropped) = oneshot::channel::<()>();
    let weak = Rc::downgrade(&seats);
    spawn_local(async move {
        timer::wait_timeout(limit, dropped).await;
        drop(weak.upgrade().map(|seats| seats.take()));
    });
    (seats, sender)
}

/// The request's timeout, at most `longest`. Long-running requests have none.
pub(crate) fn of(call: &RequestContext, longest: Duration) -> Result<Option<Duration>, ApiError> {
    if is_long_running(&call.info) {
        return Ok(None);
    }
    let requested = parse(call.query.text("timeout")).map_err(|reason| {
        ApiError::bad_request(format!("invalid timeout specified in the request URL - {reason}"))
    })?;
    let requested = requested.filter(|requested| !requested.is_zero() && *requested < longest);
    Ok(Some(requested.unwrap_or(longest)))
}

/// Parses a Go duration, with Go's error texts. An empty or negative duration is `None`.
fn parse(text: &str) -> Result<Option<Duration>, String> {
    if text.is_empty() {
        return Ok(None);
    }
    match mainstay_duration::nanoseconds(text) {
        Ok(nanoseconds) => Ok(u64::try_from(nanoseconds).ok().map(Duration::from_nanos)),
        Err(Error::Invalid) => Err(format!("time: invalid duration {}", quoted(text))),
        Err(Error::MissingUnit) => Err(format!("time: missing unit in duration {}", quoted(text))),
        Err(Error::UnknownUnit(unit)) => {
            Err(format!("time: unknown unit {} in duration {}", quoted(unit), quoted(text)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_and_errors_match_go() {
        for (text, expected) in [
            ("", Ok(None)),
            ("0", Ok(Some(0))),
            ("5s", Ok(Some(5_000))),
            ("1m1.5s", Ok(Some(61_500))),
            ("-5s", Ok(None)),
            ("5", Err("time: missing unit in duration \"5\"")),
            ("5x", Err("time: unknown unit \"x\" in duration \"5x\"")),
            ("x", Err("time: invalid duration \"x\"")),
            ("1.1.1s", Err("time: invalid duration \"1.1.1s\"")),
        ] {
            let parsed = parse(text).map(|one| one.map(|duration| duration.as_millis()));
            assert_eq!(parsed, expected.map_err(str::to_owned), "{text}");
        }
    }
}
