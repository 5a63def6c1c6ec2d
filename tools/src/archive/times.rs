//! Times on the command line and in reports, as milliseconds since the Unix epoch.

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;

const NANOSECONDS_PER_MS: i128 = 1_000_000;

/// Parses RFC 3339. A zone is required, since a guess would restore to the wrong hour.
pub(super) fn parse_time(text: &str) -> Result<i64, String> {
    match OffsetDateTime::parse(text, &Rfc3339) {
        Ok(time) => Ok((time.unix_timestamp_nanos() / NANOSECONDS_PER_MS) as i64),
        Err(_) => Err("give a date, a time and a zone, such as 2030-01-31T09:30:00Z or \
                       2030-01-31T10:30:00+01:00"
            .to_owned()),
    }
}

/// RFC 3339 in UTC.
pub(crate) fn format_time(time_ms: i64) -> String {
    let format =
        format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z");
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(time_ms) * NANOSECONDS_PER_MS);
    time.ok().and_then(|time| time.format(format).ok()).unwrap_or_else(|| format!("{time_ms} ms"))
}
