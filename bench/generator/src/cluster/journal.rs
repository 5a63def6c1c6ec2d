//! What a shard saves so that the merge can check deliveries between shards: its acknowledged
//! writes, and the events that its watches received of other shards' writes.

use super::ledger::Finding;
use super::request::Watched;
use crate::limits;
use crate::load::wire::put_varint;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use mainstay_machinery::codec::protobuf::wire::take_varint;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::time::{Duration, Instant, SystemTime};

/// Converts between this process's instants and Unix microseconds.
#[derive(Clone, Copy)]
pub(super) struct Clock {
    pub(super) instant: Instant,
    pub(super) unix_us: u64,
}

impl Clock {
    pub(super) fn now() -> Self {
        let unix_us = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64;
        Self { instant: Instant::now(), unix_us }
    }

    pub(super) fn unix_us(self, at: Instant) -> u64 {
        let after = at.saturating_duration_since(self.instant).as_micros() as u64;
        (self.unix_us + after)
            .saturating_sub(self.instant.saturating_duration_since(at).as_micros() as u64)
    }

    /// Times before the clock's own count as that.
    fn instant(self, unix_us: u64) -> Instant {
        let after = Duration::from_micros(unix_us.saturating_sub(self.unix_us));
        self.instant + after.min(limits::DURATION_MAX * 2)
    }
}

/// One shard's record of one resource. Times are Unix microseconds.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Journal {
    pub(super) resource: Watched,
    /// All watches were open from this revision on. Earlier writes are not expected of them.
    pub(super) joined: u64,
    /// The revision and due time of each acknowledged write.
    pub(super) writes: Table<2>,
    /// A revision that this shard did not write, a time, and how many watches received it then.
    pub(super) arrivals: Table<3>,
    /// For each relist: the watch's revision before and after it, and the time.
    pub(super) relists: Table<3>,
    /// The last revision of each watch.
    pub(super) positions: Table<1>,
}

impl Journal {
    pub(super) fn new(resource: Watched) -> Self {
        let (arrivals, relists) = Default::default();
        Self {
            resource,
            joined: 0,
            writes: Table::default(),
            arrivals,
            relists,
            positions: Table::default(),
        }
    }

    /// Whether no table has dropped rows.
    pub(super) fn is_complete(&self) -> bool {
        let rows = self.writes.0.len().max(self.arrivals.0.len()).max(self.relists.0.len());
        rows < limits::JOURNAL_ROWS_MAX
    }

    /// Reports what became of each of another shard's writes at each of this shard's watches.
    pub(super) fn check(&self, writer: &Self, clock: Clock, mut found: impl FnMut(Finding, u64)) {
        let mut arrivals = self.arrivals.0.clone();
        let mut positions = self.positions.0.clone();
        arrivals.sort_unstable();
        positions.sort_unstable();
        let is_expected = |write: &&[u64; 2]| !positions.is_empty() && write[0] > self.joined;
        for &[revision, due] in writer.writes.0.iter().filter(is_expected) {
            let due = clock.instant(due);
            let behind = positions.partition_point(|[position]| *position < revision);
            let mut missing = (positions.len() - behind) as u64;
            let first = arrivals.partition_point(|[other, ..]| *other < revision);
            for &[_, at, count] in arrivals[first..].iter().take_while(|row| row[0] == revision) {
                found(Finding::Delivered { due, at: clock.instant(at) }, count);
                missing = missing.saturating_sub(count);
            }
            if missing > 0 {
                for &[.., at] in self
                    .relists
                    .0
                    .iter()
                    .filter(|[from, to, _]| *from < revision && revision <= *to)
                {
                    found(Finding::Delivered { due, at: clock.instant(at) }, 1);
                    missing = missing.saturating_sub(1);
                }
            }
            found(Finding::Lost { due }, missing);
            found(Finding::Undelivered { due }, behind as u64);
        }
    }
}

/// Rows of numbers. In JSON they are base64 of each number's difference from the one above it, as
/// a zigzag varint: about five bytes a row.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Table<const COLUMNS: usize>(Vec<[u64; COLUMNS]>);

impl<const COLUMNS: usize> Table<COLUMNS> {
    pub(super) fn push(&mut self, row: [u64; COLUMNS]) {
        if self.0.len() < limits::JOURNAL_ROWS_MAX {
            self.0.push(row);
        }
    }
}

impl<const COLUMNS: usize> Serialize for Table<COLUMNS> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut bytes = Vec::new();
        let mut above = [0; COLUMNS];
        for row in &self.0 {
            for (value, above) in row.iter().zip(above) {
                let difference = value.wrapping_sub(above) as i64;
                put_varint(&mut bytes, (difference << 1 ^ difference >> 63) as u64);
            }
            above = *row;
        }
        serializer.serialize_str(&BASE64_STANDARD.encode(bytes))
    }
}

impl<'de, const COLUMNS: usize> Deserialize<'de> for Table<COLUMNS> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let invalid = || <D::Error as de::Error>::custom("a shard's journal is damaged");
        let bytes =
            BASE64_STANDARD.decode(String::deserialize(deserializer)?).map_err(|_| invalid())?;
        let mut rest = &bytes[..];
        let mut table = Self::default();
        let mut row = [0u64; COLUMNS];
        while !rest.is_empty() {
            for value in &mut row {
                let zigzag = take_varint(&mut rest).map_err(|_| invalid())?;
                *value = value.wrapping_add(zigzag >> 1 ^ (zigzag & 1).wrapping_neg());
            }
            table.push(row);
        }
        Ok(table)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_round_trips_and_half_a_row_is_refused() {
        let table = Table(vec![[5, u64::MAX], [3, 0], [1 << 50, 300]]);
        let json = serde_json::to_string(&table).unwrap();
        assert_eq!(serde_json::from_str::<Table<2>>(&json).unwrap(), table);
        assert!(serde_json::from_str::<Table<4>>(&json).is_err());
    }
}
