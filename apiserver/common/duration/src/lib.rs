//! Durations in Go's syntax: `10m`, `1h30m`, `1.5s`, `100ms`.

use std::time::Duration;

/// The nanoseconds of each unit. Go accepts both the micro sign and the Greek letter mu.
const UNITS: [(&str, i128); 8] = [
    ("ns", 1),
    ("us", 1_000),
    ("\u{b5}s", 1_000),
    ("\u{3bc}s", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
];

/// Further digits of a fraction are finer than a nanosecond in every unit.
const FRACTION_DIGITS: usize = 15;

/// 100 years: longer than any real setting, and too short to overflow a clock.
const LONGEST_SETTING: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Why a text is not a duration. These are the three errors of Go's parser.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Error<'a> {
    Invalid,
    MissingUnit,
    UnknownUnit(&'a str),
}

/// Parses a signed duration, in nanoseconds.
pub fn nanoseconds(text: &str) -> Result<i64, Error<'_>> {
    let mut rest = text.strip_prefix(['-', '+']).unwrap_or(text);
    match rest {
        "0" => return Ok(0),
        "" => return Err(Error::Invalid),
        _ => {}
    }
    let is_numeric = |character: char| character.is_ascii_digit() || character == '.';
    let mut total: i128 = 0;
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(|c| !is_numeric(c)).unwrap_or(rest.len()));
        let (unit, tail) = tail.split_at(tail.find(is_numeric).unwrap_or(tail.len()));
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        if (whole.is_empty() && fraction.is_empty()) || fraction.contains('.') {
            return Err(Error::Invalid);
        }
        let scale = match UNITS.iter().find(|(name, _)| *name == unit) {
            Some((_, scale)) => *scale,
            None if unit.is_empty() => return Err(Error::MissingUnit),
            None => return Err(Error::UnknownUnit(unit)),
        };
        let value = |digits: &str| match digits {
            "" => Ok(0),
            _ => digits.parse::<u64>().map(i128::from).map_err(|_| Error::Invalid),
        };
        let fraction = &fraction[..fraction.len().min(FRACTION_DIGITS)];
        let part =
            value(whole)? * scale + value(fraction)? * scale / 10_i128.pow(fraction.len() as u32);
        total = total.checked_add(part).ok_or(Error::Invalid)?;
        rest = tail;
    }
    i64::try_from(if text.starts_with('-') { -total } else { total }).map_err(|_| Error::Invalid)
}

/// Parses the value of a flag or setting, which cannot be negative.
pub fn parse(text: &str) -> Result<Duration, String> {
    let value = nanoseconds(text).ok().and_then(|value| u64::try_from(value).ok());
    let duration = value.map(Duration::from_nanos).filter(|duration| *duration <= LONGEST_SETTING);
    duration.ok_or_else(|| "must be a duration, as in 10m, 1h30m, 1.5s or 100ms".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations() {
        for (text, milliseconds) in [
            ("10m", Some(600_000)),
            ("1h30m", Some(5_400_000)),
            ("1.5s", Some(1_500)),
            ("100ms", Some(100)),
            ("1m2s3ms", Some(62_003)),
            ("0", Some(0)),
            ("+2000\u{b5}s", Some(2)),
            ("", None),
            ("10", None),
            ("m", None),
            ("-1s", None),
            ("1.2.3s", None),
            ("99999999h", None),
            ("1x", None),
        ] {
            let parsed = parse(text).ok().map(|duration| duration.as_millis());
            assert_eq!(parsed, milliseconds, "{text}");
        }
    }
}
