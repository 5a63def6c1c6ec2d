//! Numbers with their units.

use super::summary::{grouped, microseconds};

/// The unit in which a number is formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A number per second.
    PerSecond,
    /// Microseconds.
    Microseconds,
    /// Milliseconds.
    Milliseconds,
    /// Bytes.
    Bytes,
    /// Percent.
    Percent,
    /// A plain small number.
    Plain,
}

impl Unit {
    /// The value with its unit.
    #[must_use]
    pub fn format(self, value: f64) -> String {
        match self {
            Self::PerSecond => format!("{}/s", grouped(value, 0)),
            Self::Microseconds if value < 100.0 => format!("{value:.1} µs"),
            Self::Microseconds => microseconds(value).replace("us", "µs"),
            Self::Milliseconds if value < 100.0 => format!("{value:.1} ms"),
            Self::Milliseconds if value < 1000.0 => format!("{value:.0} ms"),
            Self::Milliseconds => microseconds(value * 1000.0),
            Self::Bytes => bytes(value),
            Self::Percent => format!("{value:.1} %"),
            Self::Plain => format!("{value:.2}"),
        }
    }
}

fn bytes(value: f64) -> String {
    const KIB: f64 = 1024.0;
    if value < 10.0 * KIB {
        format!("{} B", grouped(value, 0))
    } else if value < KIB * KIB {
        format!("{:.1} KiB", value / KIB)
    } else if value < KIB * KIB * KIB {
        format!("{:.1} MiB", value / KIB / KIB)
    } else {
        format!("{:.2} GiB", value / KIB / KIB / KIB)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units() {
        for (unit, value, expected) in [
            (Unit::PerSecond, 12_345.6, "12,346/s"),
            (Unit::Microseconds, 12.34, "12.3 µs"),
            (Unit::Microseconds, 850.0, "850 µs"),
            (Unit::Microseconds, 8500.0, "8.50 ms"),
            (Unit::Milliseconds, 3.21, "3.2 ms"),
            (Unit::Milliseconds, 321.4, "321 ms"),
            (Unit::Milliseconds, 3210.0, "3.21 s"),
            (Unit::Bytes, 1500.0, "1,500 B"),
            (Unit::Bytes, 20.0 * 1024.0, "20.0 KiB"),
            (Unit::Bytes, 3.5 * 1024.0 * 1024.0, "3.5 MiB"),
            (Unit::Percent, 1.26, "1.3 %"),
        ] {
            assert_eq!(unit.format(value), expected);
        }
    }
}
