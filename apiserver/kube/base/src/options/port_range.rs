//! The range of `--service-node-port-range`.

use std::fmt;
use std::str::FromStr;

/// An inclusive range of ports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PortRange {
    first: u16,
    last: u16,
}

impl PortRange {
    /// The default of `--service-node-port-range`.
    pub const USUAL: PortRange = PortRange { first: 30_000, last: 32_767 };

    pub fn count(self) -> usize {
        usize::from(self.last - self.first) + 1
    }

    pub fn contains(self, port: i64) -> bool {
        self.offset(port).is_some()
    }

    pub fn offset(self, port: i64) -> Option<usize> {
        let range = i64::from(self.first)..=i64::from(self.last);
        range.contains(&port).then(|| (port - i64::from(self.first)) as usize)
    }

    /// How many ports at the start of the range are given out last, because users pick fixed ports there
    /// (KEP-3668).
    pub fn static_band(self) -> usize {
        if self.count() <= 16 { 0 } else { (self.count() / 32).clamp(16, 128) }
    }

    pub fn port(self, offset: usize) -> i64 {
        i64::from(self.first) + offset as i64
    }
}

impl fmt::Display for PortRange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}-{}", self.first, self.last)
    }
}

impl FromStr for PortRange {
    type Err = String;

    /// `30000-32767`, `30000+2767` or one port.
    fn from_str(text: &str) -> Result<PortRange, String> {
        let refuse = || "must be FIRST-LAST or FIRST+COUNT, as in 30000-32767".to_owned();
        let port = |text: &str| text.trim().parse::<u16>().map_err(|_| refuse());
        let (first, last) = match (text.split_once('-'), text.split_once('+')) {
            (Some((first, last)), _) => (port(first)?, port(last)?),
            (_, Some((first, count))) => {
                let first = port(first)?;
                (first, first.checked_add(port(count)?).ok_or_else(refuse)?)
            }
            _ => (port(text)?, port(text)?),
        };
        if first > 0 && first <= last { Ok(PortRange { first, last }) } else { Err(refuse()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_offsets() {
        for (port, expected) in
            [(29_999, None), (30_000, Some(0)), (32_767, Some(2767)), (32_768, None)]
        {
            assert_eq!(PortRange::USUAL.offset(port), expected);
        }
    }

    #[test]
    fn ranges_are_read() {
        for (text, expected) in [
            ("30000-32767", Some((30_000, 32_767))),
            ("30000+100", Some((30_000, 30_100))),
            ("80", Some((80, 80))),
            ("0-100", None),
            ("9-8", None),
            ("60000+60000", None),
            ("a-b", None),
        ] {
            let found = text.parse().ok().map(|range: PortRange| (range.first, range.last));
            assert_eq!(found, expected, "{text}");
        }
    }
}
