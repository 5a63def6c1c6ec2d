//! Request deadlines: the client's `timeout`, capped by the server's limit.

use std::time::Duration;

use mainstay_machinery::status::{ApiError, quoted};

use super::chain::RequestContext;
use super::fairness::is_long_running;

/// The request's timeout, at most `longest`. Long-running requests have none.
pub fn of(call: &RequestContext, longest: Duration) -> Result<Option<Duration>, ApiError> {
    if is_long_running(&call.info) {
        return Ok(None);
    }
    let requested = parse(call.query.text("timeout")).map_err(|reason| {
        ApiError::bad_request(format!("invalid timeout specified in the request URL - {reason}"))
    })?;
    let requested = requested.filter(|requested| !requested.is_zero() && *requested < longest);
    Ok(Some(requested.unwrap_or(longest)))
}

/// Nanoseconds of each unit.
const UNITS: [(&str, f64); 8] = [
    ("ns", 1.0),
    ("us", 1e3),
    ("µs", 1e3),
    ("μs", 1e3),
    ("ms", 1e6),
    ("s", 1e9),
    ("m", 60e9),
    ("h", 3600e9),
];

/// Parses a Go duration, with Go's error texts. An empty or negative duration is `None`.
fn parse(text: &str) -> Result<Option<Duration>, String> {
    if text.is_empty() {
        return Ok(None);
    }
    let quoted_text = std::fmt::from_fn(|formatter| formatter.write_str(&quoted(text)));
    let refuse = || format!("time: invalid duration {quoted_text}");
    let (negative, mut rest) = match text.as_bytes()[0] {
        b'-' => (true, &text[1..]),
        b'+' => (false, &text[1..]),
        _ => (false, text),
    };
    if rest == "0" {
        return Ok(Some(Duration::ZERO));
    }
    if rest.is_empty() {
        return Err(refuse());
    }
    let mut nanoseconds = 0.0;
    while !rest.is_empty() {
        let is_of_number = |byte: &u8| byte.is_ascii_digit() || *byte == b'.';
        let length = rest.bytes().take_while(is_of_number).count();
        let (number, behind) = rest.split_at(length);
        let number: f64 = number.parse().map_err(|_| refuse())?;
        let length = behind.bytes().take_while(|byte| !is_of_number(byte)).count();
        let (unit, behind) = behind.split_at(length);
        if unit.is_empty() {
            return Err(format!("time: missing unit in duration {quoted_text}"));
        }
        let known = UNITS.iter().find(|(name, _)| *name == unit);
        let (_, size) = known.ok_or_else(|| {
            format!("time: unknown unit {} in duration {quoted_text}", quoted(unit))
        })?;
        nanoseconds += number * size;
        rest = behind;
    }
    if nanoseconds >= i64::MAX as f64 {
        return Err(refuse());
    }
    Ok((!negative).then(|| Duration::from_nanos(nanoseconds as u64)))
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
