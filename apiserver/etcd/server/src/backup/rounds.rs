//! Decides when a member takes a backup, without I/O.
//!
//! A *round* is one interval's backups of a history at a location, and the retention counts rounds. The
//! member with the newest backup begins the next one, and the others do so only if it is late. Each
//! measures the time since it saw a round begin, so their wall clocks need not agree. A backup for a new
//! archive, new flags or new keys joins the current round, and so displaces no older one.

use std::time::Duration;

use mainstay_backup::inventory::Record;

use crate::limits;

/// One member's view of the rounds. Times are monotonic.
pub(super) struct Rounds {
    interval: Duration,
    /// This member's checksum of flags.
    flags: u32,
    /// The newest round that was seen, and when the next one is due.
    current: Option<(u64, Duration)>,
    /// The time in the name of this member's last backup.
    own: Option<i64>,
    /// Whether another member has begun a round since this one started.
    has_peers: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Take { round: u64 },
    Wait(Duration),
}

impl Rounds {
    pub(super) fn new(interval: Duration, flags: u32) -> Rounds {
        Rounds { interval, flags, current: None, own: None, has_peers: false }
    }

    /// Backups with other flags, or from before these, no longer take the place of this member's.
    pub(super) fn set_flags(&mut self, flags: u32) {
        self.flags = flags;
        self.current = None;
    }

    pub(super) fn flags(&self) -> u32 {
        self.flags
    }

    pub(super) fn current(&self) -> Option<u64> {
        self.current.map(|(round, _)| round)
    }

    /// `verified` has the times in the names of the history's backups, oldest first. `is_requested` says
    /// that an archive needs a backup. `age_of` turns such a time into seconds, if it can, and only
    /// continues the schedule after a restart.
    pub(super) fn next(
        &mut self,
        verified: &[(i64, Record)],
        is_requested: bool,
        now: Duration,
        age_of: impl Fn(i64) -> Option<u64>,
    ) -> Step {
        let round = verified.iter().map(|(_, record)| record.round).max().unwrap_or(0);
        let backups: Vec<_> = verified.iter().filter(|(_, record)| record.round == round).collect();
        let (1.., Some((time, newest))) = (round, backups.last()) else {
            return Step::Take { round: 1 };
        };
        let has_flags = match self.current {
            // An earlier backup may be followed by segments for another key.
            None => newest.flags == self.flags,
            Some(_) => backups.iter().any(|(_, record)| record.flags == self.flags),
        };
        let due = match self.current {
            Some((seen, due)) if seen == round => due,
            Some(_) => {
                self.has_peers = true;
                now.saturating_add(self.interval)
            }
            None => {
                let age = Duration::from_secs(
                    backups.iter().find_map(|(time, _)| age_of(*time)).unwrap_or(0),
                );
                now.saturating_add(self.interval.saturating_sub(age))
            }
        };
        if has_flags {
            self.current = Some((round, due));
        }
        let pause = self.interval / limits::BACKUP_LOOKS;
        let is_first = self.own.map_or(!self.has_peers, |own| own == *time);
        match due.saturating_add(if is_first { Duration::ZERO } else { pause }).saturating_sub(now)
        {
            Duration::ZERO => Step::Take { round: round + 1 },
            _ if is_requested || !has_flags => Step::Take { round },
            left => Step::Wait(left.min(pause).min(limits::BACKUP_RETRY)),
        }
    }

    /// Notes this member's backup, which has `time` in its name.
    pub(super) fn taken(&mut self, round: u64, time: i64, now: Duration) {
        self.own = Some(time);
        if self.current() != Some(round) {
            self.current = Some((round, now.saturating_add(self.interval)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rounds of a day's backups by members with these flags and wrong clocks. The first stops at noon.
    fn day(flags: &[u32]) -> Vec<u64> {
        let mut members: Vec<_> =
            flags.iter().map(|flags| Rounds::new(Duration::from_secs(3600), *flags)).collect();
        let mut verified = Vec::new();
        for time in (0..86_400).step_by(60) {
            let now = Duration::from_secs(time as u64);
            for (number, member) in members.iter_mut().enumerate().skip((time > 43_200).into()) {
                let number = number as i64;
                if let Step::Take { round } = member
                    .next(&verified, false, now, |at| (time - 9_000 * number - at).try_into().ok())
                {
                    let record = Record {
                        history: 1,
                        revision: 1,
                        is_verified: true,
                        round,
                        flags: member.flags,
                    };
                    verified.push((time + number, record));
                    member.taken(round, time + number, now);
                }
            }
        }
        verified.iter().map(|(_, record)| record.round).collect()
    }

    #[test]
    fn any_number_of_members_take_one_backup_an_interval_for_each_key() {
        for count in [2, 3, 5] {
            assert_eq!(day(&vec![7; count]), Vec::from_iter(1..=24), "{count} members");
        }
        assert_eq!(day(&[7, 7, 8]), Vec::from_iter((1..=24).flat_map(|round| [round; 2])));
    }
}
