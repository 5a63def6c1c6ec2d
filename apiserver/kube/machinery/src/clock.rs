//! Points in time as objects store them.

use std::time::SystemTime;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::schema::timestamp::{Precision, Timestamp};

/// A time with the whole-second precision of object metadata.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    unix_seconds: i64,
}

impl Now {
    pub fn new(time: SystemTime) -> Now {
        let since_1970 = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Now { unix_seconds: since_1970.as_secs() as i64 }
    }

    /// RFC 3339 in whole seconds: `metav1.Time`.
    pub fn seconds(self) -> String {
        self.seconds_after(0)
    }

    /// Like [`seconds`](Self::seconds), offset by `seconds`.
    pub fn seconds_after(self, seconds: i64) -> String {
        let seconds = self.unix_seconds.saturating_add(seconds);
        Timestamp { seconds, nanos: 0 }.format(Precision::Seconds)
    }

    pub fn unix_seconds(self) -> i64 {
        self.unix_seconds
    }
}

/// Seconds since 1970 of an RFC 3339 time.
pub fn parse_time(text: &str) -> Option<i64> {
    OffsetDateTime::parse(text, &Rfc3339).ok().map(OffsetDateTime::unix_timestamp)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn times_have_whole_seconds() {
        let now = Now::new(SystemTime::UNIX_EPOCH + Duration::from_millis(1_700_000_000_999));
        assert_eq!(now.seconds(), "2023-11-14T22:13:20Z");
        assert_eq!(now.seconds_after(41), "2023-11-14T22:14:01Z");
        assert_eq!(parse_time(&now.seconds()), Some(1_700_000_000));
        assert_eq!(parse_time("yesterday"), None);
    }
}
