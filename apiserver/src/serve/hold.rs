//! A handler that does not yield, for the tests of the standby threads.

use std::sync::LazyLock;
use std::time::Duration;

use http::Request;
use mainstay_runtime::test_switches::Switch;

static IS_ENABLED: LazyLock<bool> = LazyLock::new(|| Switch::Hold.is_on());

/// With `MAINSTAY_TEST_HOLD=1` in the environment, `/hold/MILLISECONDS` blocks its executor.
pub(super) fn if_requested<B>(request: &Request<B>) {
    let requested = || request.uri().path().strip_prefix("/hold/")?.parse::<u16>().ok();
    if let Some(ms) = IS_ENABLED.then(requested).flatten() {
        tracing::warn!("MAINSTAY_TEST_HOLD: blocking an executor for {ms} ms");
        std::thread::sleep(Duration::from_millis(ms.into()));
    }
}
