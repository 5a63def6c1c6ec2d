//! The retention of members that share a location. Each announces its flags there, as the file
//! `histories/ID_MEMBER_SECONDS_COUNT.retention`, and all keep what the longest reach needs.

/// One member's `--backup-interval` and `--backup-retention`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Retention {
    pub history: u64,
    pub member_id: u64,
    pub interval_seconds: u64,
    pub count: u64,
}

impl Retention {
    pub fn file_name(self) -> String {
        let Retention { history, member_id, interval_seconds, count } = self;
        format!("{history:016x}_{member_id:016x}_{interval_seconds}_{count}.retention")
    }

    pub fn parse(name: &str) -> Option<Retention> {
        let mut parts = name.strip_suffix(".retention")?.split('_');
        let mut next = |radix| u64::from_str_radix(parts.next()?, radix).ok();
        Some(Retention {
            history: next(16)?,
            member_id: next(16)?,
            interval_seconds: next(10)?,
            count: next(10)?,
        })
    }

    /// The rounds to keep for this member and `others`. The shortest interval decides how long a round is.
    pub fn rounds(self, announced: &[Retention], others: &[u64]) -> usize {
        let counts = |it: &&Retention| it.history == self.history && others.contains(&it.member_id);
        let all = || announced.iter().filter(counts).chain([&self]);
        let reach = all().map(|it| it.interval_seconds.max(1).saturating_mul(it.count)).max();
        let interval = all().map(|it| it.interval_seconds.max(1)).min();
        reach.unwrap_or(0).div_ceil(interval.unwrap_or(1)).try_into().unwrap_or(usize::MAX)
    }
}
