//! Durations in flags.

use std::time::Duration;

/// Parses a duration in Go's syntax: `1h2m3s`, `1.5s`, `200ms`, `50us`.
///
/// # Errors
/// States the expected syntax.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    mainstay_duration::parse(text).map_err(|_| {
        format!("{text:?} is not a duration, expected for example 10s, 500ms or 1m30s")
    })
}
