//! Timestamps as Kubernetes reads and writes them: RFC 3339 with whole seconds (Time) or exactly
//! six decimals (MicroTime), always written in UTC. Errors are those of Go's `time.Parse`.

use time::{Date, Month, OffsetDateTime, PrimitiveDateTime, Time, UtcOffset};

/// How many decimals a timestamp has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Precision {
    /// `2006-01-02T15:04:05Z`; decimals are accepted and dropped.
    Seconds,
    /// `2006-01-02T15:04:05.000000Z`; exactly six decimals.
    Micros,
}

impl Precision {
    fn layout(self) -> &'static str {
        match self {
            Precision::Seconds => "2006-01-02T15:04:05Z07:00",
            Precision::Micros => "2006-01-02T15:04:05.000000Z07:00",
        }
    }
}

/// Seconds since 1970 and nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timestamp {
    pub seconds: i64,
    pub nanos: u32,
}

impl Timestamp {
    /// Parses a timestamp. The error is a complete message.
    pub fn parse(text: &str, precision: Precision) -> Result<Timestamp, String> {
        if let Some(timestamp) = Timestamp::parse_written(text, precision) {
            return Ok(timestamp);
        }
        let mut parser = Parser { text, rest: text, precision };
        parser.timestamp()
    }

    /// The fast path: parses a timestamp in exactly the form that [`format`](Self::format) writes.
    pub fn parse_written(text: &str, precision: Precision) -> Option<Timestamp> {
        let (head, tail) = text.as_bytes().split_first_chunk::<19>()?;
        let micros = match (precision, tail) {
            (Precision::Seconds, b"Z") => 0,
            (Precision::Micros, [b'.', digits @ .., b'Z']) if digits.len() == 6 => number(digits)?,
            _ => return None,
        };
        if [head[4], head[7], head[10], head[13], head[16]] != *b"--T::" {
            return None;
        }
        let two = |start: usize| number(&head[start..start + 2]).map(|number| number as u8);
        let year = number(&head[..4])? as i32;
        let month = Month::try_from(two(5)?).ok()?;
        let date = Date::from_calendar_date(year, month, two(8)?).ok()?;
        let moment = date.with_hms(two(11)?, two(14)?, two(17)?).ok()?;
        Some(Timestamp { seconds: moment.as_utc().unix_timestamp(), nanos: micros * 1_000 })
    }

    /// Clamps to the years 0000 to 9999.
    pub(crate) fn writable(self) -> Timestamp {
        Timestamp { seconds: self.seconds.clamp(YEAR_0, YEAR_9999_END), ..self }
    }

    /// Formats in UTC, clamped to the years 0000 to 9999.
    pub fn format(self, precision: Precision) -> String {
        let moment = OffsetDateTime::from_unix_timestamp(self.writable().seconds);
        let moment = moment.unwrap_or(OffsetDateTime::UNIX_EPOCH);
        let date = moment.date();
        let time = moment.time();
        let mut text = *b"2006-01-02T15:04:05.000000Z";
        let mut put = |start: usize, digits: usize, mut number: u32| {
            for digit in text[start..start + digits].iter_mut().rev() {
                *digit = b'0' + (number % 10) as u8;
                number /= 10;
            }
        };
        put(0, 4, date.year().unsigned_abs());
        put(5, 2, u32::from(u8::from(date.month())));
        put(8, 2, u32::from(date.day()));
        put(11, 2, u32::from(time.hour()));
        put(14, 2, u32::from(time.minute()));
        put(17, 2, u32::from(time.second()));
        put(20, 6, self.nanos / 1_000);
        let length = match precision {
            Precision::Seconds => 20,
            Precision::Micros => text.len(),
        };
        text[length - 1] = b'Z';
        str::from_utf8(&text[..length]).expect("digits are ASCII").to_owned()
    }
}

/// Parses ASCII digits.
fn number(digits: &[u8]) -> Option<u32> {
    digits.iter().try_fold(0, |number, digit| {
        digit.is_ascii_digit().then(|| number * 10 + u32::from(digit - b'0'))
    })
}

const YEAR_0: i64 = -62_167_219_200;
const YEAR_9999_END: i64 = 253_402_300_799;

struct Parser<'a> {
    text: &'a str,
    rest: &'a str,
    precision: Precision,
}

impl Parser<'_> {
    fn timestamp(&mut self) -> Result<Timestamp, String> {
        let year = self.digits(4, "2006")?;
        self.literal("-")?;
        let month = self.in_range(1..=12, "01", "month")?;
        self.literal("-")?;
        let day = self.digits(2, "02")?;
        self.literal("T")?;
        let hour = self.in_range(0..=23, "15", "hour")?;
        self.literal(":")?;
        let minute = self.in_range(0..=59, "04", "minute")?;
        self.literal(":")?;
        let second = self.in_range(0..=59, "05", "second")?;
        let nanos = self.decimals()?;
        let offset_seconds = self.zone()?;
        if !self.rest.is_empty() {
            return Err(format!("parsing time {:?}: extra text: {:?}", self.text, self.rest));
        }
        let out_of_range = || format!("parsing time {:?}: day out of range", self.text);
        let month = Month::try_from(month as u8).map_err(|_| out_of_range())?;
        let date = Date::from_calendar_date(year as i32, month, day as u8);
        let date = date.map_err(|_| out_of_range())?;
        let time = Time::from_hms(hour as u8, minute as u8, second as u8);
        let time = time.map_err(|_| out_of_range())?;
        let moment = PrimitiveDateTime::new(date, time).assume_offset(UtcOffset::UTC);
        Ok(Timestamp { seconds: moment.unix_timestamp() - offset_seconds, nanos })
    }

    fn cannot_parse(&self, element: &str) -> String {
        let layout = self.precision.layout();
        format!(
            "parsing time {:?} as {layout:?}: cannot parse {:?} as {element:?}",
            self.text, self.rest
        )
    }

    fn literal(&mut self, word: &str) -> Result<(), String> {
        let rest = self.rest.strip_prefix(word).ok_or_else(|| self.cannot_parse(word))?;
        self.rest = rest;
        Ok(())
    }

    fn digits(&mut self, length: usize, element: &str) -> Result<u32, String> {
        let digits = self.rest.as_bytes().get(..length);
        let Some(digits) = digits.filter(|digits| digits.iter().all(u8::is_ascii_digit)) else {
            return Err(self.cannot_parse(element));
        };
        let number = digits.iter().fold(0, |number, digit| number * 10 + u32::from(digit - b'0'));
        self.rest = &self.rest[length..];
        Ok(number)
    }

    fn in_range(
        &mut self,
        range: std::ops::RangeInclusive<u32>,
        element: &str,
        name: &str,
    ) -> Result<u32, String> {
        let number = self.digits(2, element)?;
        if range.contains(&number) {
            Ok(number)
        } else {
            Err(format!("parsing time {:?}: {name} out of range", self.text))
        }
    }

    fn decimals(&mut self) -> Result<u32, String> {
        let after = self.rest.strip_prefix(['.', ',']);
        let length = after.map_or(0, |after| {
            after.bytes().position(|byte| !byte.is_ascii_digit()).unwrap_or(after.len())
        });
        if self.precision == Precision::Micros && (length != 6 || !self.rest.starts_with('.')) {
            return Err(self.cannot_parse(".000000"));
        }
        let (Some(after), 1..) = (after, length) else { return Ok(0) };
        let digits = after.bytes().take(length).chain(std::iter::repeat(b'0')).take(9);
        self.rest = &after[length..];
        Ok(digits.fold(0, |nanos, digit| nanos * 10 + u32::from(digit - b'0')))
    }

    /// `Z` or `+hh:mm`, in seconds.
    fn zone(&mut self) -> Result<i64, String> {
        if let Some(rest) = self.rest.strip_prefix('Z') {
            self.rest = rest;
            return Ok(0);
        }
        let whole = self.rest;
        let error = self.cannot_parse("Z07:00");
        let sign = match whole.as_bytes().first() {
            Some(b'+') => 1,
            Some(b'-') => -1,
            _ => return Err(error),
        };
        self.rest = &whole[1..];
        let hours = self.digits(2, "").map_err(|_| error.clone())?;
        self.literal(":").map_err(|_| error.clone())?;
        let minutes = self.digits(2, "").map_err(|_| error)?;
        for (number, largest, name) in [(hours, 24, "hour"), (minutes, 60, "minute")] {
            if number > largest {
                let problem = format!("time zone offset {name} out of range");
                return Err(format!("parsing time {:?}: {problem}", self.text));
            }
        }
        Ok(sign * (i64::from(hours) * 3600 + i64::from(minutes) * 60))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_are_written_in_utc() {
        for (text, precision, expected) in [
            ("2026-01-02T03:04:05Z", Precision::Seconds, "2026-01-02T03:04:05Z"),
            ("2026-01-02T03:04:05.999Z", Precision::Seconds, "2026-01-02T03:04:05Z"),
            ("2026-01-01T00:30:00+01:00", Precision::Seconds, "2025-12-31T23:30:00Z"),
            ("0000-01-01T00:00:00+01:00", Precision::Seconds, "0000-01-01T00:00:00Z"),
            ("9999-12-31T23:59:59-01:00", Precision::Seconds, "9999-12-31T23:59:59Z"),
            ("2024-02-29T00:00:00.000001Z", Precision::Micros, "2024-02-29T00:00:00.000001Z"),
        ] {
            assert_eq!(Timestamp::parse(text, precision).unwrap().format(precision), expected);
        }
    }

    #[test]
    fn errors_are_those_of_go() {
        let seconds = "2006-01-02T15:04:05Z07:00";
        let micros = "2006-01-02T15:04:05.000000Z07:00";
        for (text, precision, message) in [
            (
                "yesterday",
                Precision::Seconds,
                format!("as \"{seconds}\": cannot parse \"yesterday\" as \"2006\""),
            ),
            ("", Precision::Seconds, format!("as \"{seconds}\": cannot parse \"\" as \"2006\"")),
            (
                "2026/01",
                Precision::Seconds,
                format!("as \"{seconds}\": cannot parse \"/01\" as \"-\""),
            ),
            (
                "2026-01-02",
                Precision::Seconds,
                format!("as \"{seconds}\": cannot parse \"\" as \"T\""),
            ),
            (
                "2026-01-02T03:04:05",
                Precision::Seconds,
                format!("as \"{seconds}\": cannot parse \"\" as \"Z07:00\""),
            ),
            (
                "2026-01-02T03:04:05Z",
                Precision::Micros,
                format!("as \"{micros}\": cannot parse \"Z\" as \".000000\""),
            ),
        ] {
            let error = Timestamp::parse(text, precision).unwrap_err();
            assert_eq!(error, format!("parsing time {text:?} {message}"));
        }
        for (text, message) in [
            ("2026-13-02T03:04:05Z", "month out of range"),
            ("2026-02-30T03:04:05Z", "day out of range"),
            ("2026-02-01T24:04:05Z", "hour out of range"),
            ("2026-02-01T03:04:05Zx", "extra text: \"x\""),
            ("2026-02-01T03:04:05+99:00", "time zone offset hour out of range"),
        ] {
            let error = Timestamp::parse(text, Precision::Seconds).unwrap_err();
            assert_eq!(error, format!("parsing time {text:?}: {message}"));
        }
    }

    proptest::proptest! {
        #[test]
        fn never_panics(text in "[0-9TZ:.+-]{0,35}|\\PC{0,20}") {
            for precision in [Precision::Seconds, Precision::Micros] {
                let _ = Timestamp::parse(&text, precision).map(|time| time.format(precision));
            }
        }
    }

    proptest::proptest! {
        #[test]
        fn fast_path_agrees_with_the_parser(
            text in "[0-9]{4}-[01][0-9]-[0-3][0-9][TT t][0-2][0-9]:[0-6][0-9]:[0-6][0-9x](\\.[0-9]{5,6})?Z",
        ) {
            for precision in [Precision::Seconds, Precision::Micros] {
                let read = Parser { text: &text, rest: &text, precision }.timestamp().ok();
                let written = read.filter(|read| read.format(precision) == text);
                proptest::prop_assert_eq!(Timestamp::parse_written(&text, precision), written);
            }
        }
    }
}
