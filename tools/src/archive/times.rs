//! Times on the command line and in reports, as milliseconds since the Unix epoch.

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use time::macros::format_description;

const NANOSECONDS_PER_MS: i128 = 1_000_000;

/// The RFC 3339 form of a time as logs, `date` and the names of backups spell it.
fn normalized(text: &str) -> Option<String> {
    let text = text.trim().to_uppercase();
    let (date, rest) = text.split_once(['T', ' '])?;
    let (clock, zone) = rest.split_at(rest.find(['Z', '+', '-', 'U', 'G'])?);
    let (clock, fraction) = clock.trim().split_once(['.', ',']).unwrap_or((clock.trim(), "0"));
    let date = date.replace('-', "");
    let clock = clock.replace(':', "");
    let mut words = zone.split_whitespace();
    let offset = match (words.next()?, words.next()) {
        ("Z" | "UTC" | "GMT", None) => "+0000".to_owned(),
        // Go names the zone after its offset.
        (offset, _) => offset.replace(':', ""),
    };
    if ![4, 6].contains(&clock.len()) || ![3, 5].contains(&offset.len()) {
        return None;
    }
    let (year, date) = date.split_at_checked(4)?;
    let (hour, clock) = clock.split_at_checked(2)?;
    let (month, day) = date.split_at_checked(2)?;
    let (minute, second) = clock.split_at_checked(2)?;
    let (hours, minutes) = offset.split_at_checked(3)?;
    Some(format!(
        "{year}-{month}-{day}T{hour}:{minute}:{second:0>2}.{fraction}{hours}:{minutes:0>2}"
    ))
}

/// A zone is required, since a guess would restore to the wrong hour.
pub(super) fn parse_time(text: &str) -> Result<i64, String> {
    match OffsetDateTime::parse(&normalized(text).unwrap_or_default(), &Rfc3339) {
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

pub(crate) fn now_ms() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp() * 1000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_read_in_its_common_spellings_and_never_without_a_zone() {
        for text in [
            "2030-01-31T09:30:00Z",
            "20300131T093000Z",
            "2030-01-31 09:30:00 UTC",
            "2030-01-31t09:30z",
            "2030-01-31T09:30:00+0000",
            "2030-01-31 10:30:00.000 +0100 CET",
            "2030-01-31 04:00:00,0-05:30",
            "2030-01-31 10:30:00+01",
        ] {
            assert_eq!(
                parse_time(text).map(format_time).as_deref(),
                Ok("2030-01-31T09:30:00.000Z"),
                "{text}"
            );
        }
        for text in [
            "2030-01-31 09:30:00",
            "2030-01-31 09:30:00 CET",
            "2030-01-31 09:30 UTC+1",
            "2030-01-31 09:30 GMT +01",
            "2030-01-31 1:10:00Z",
            "2030-01-31",
            "é é+é",
        ] {
            assert!(parse_time(text).is_err(), "{text}");
        }
    }
}
