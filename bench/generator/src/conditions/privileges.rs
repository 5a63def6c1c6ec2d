//! The privileges that a running server has, as `/proc` shows them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// Something that an ordinary user's process does not have.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Privilege {
    Root,
    Capabilities,
    RealTimePriority,
    NegativeNice,
}

impl Privilege {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Root => "root",
            Self::Capabilities => "capabilities",
            Self::RealTimePriority => "threads at real-time priority",
            Self::NegativeNice => "threads at a negative nice value",
        }
    }
}

/// The privileges of a process and its threads at this moment; none if it has ended.
pub(crate) fn of_process(pid: u32) -> BTreeSet<Privilege> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let stats = threads.filter_map(|task| std::fs::read_to_string(task.path().join("stat")).ok());
    of_status(&status).into_iter().chain(stats.filter_map(|stat| of_thread(&stat))).collect()
}

fn of_status(status: &str) -> Option<Privilege> {
    let word = |label: &str, position: usize| {
        status.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().nth(position)
    };
    if word("Uid:", 1)? == "0" {
        return Some(Privilege::Root);
    }
    word("CapEff:", 0)?.contains(|digit| digit != '0').then_some(Privilege::Capabilities)
}

fn of_thread(stat: &str) -> Option<Privilege> {
    // Fields 18 and 19 of proc_pid_stat(5). The second is a name that may hold brackets.
    let mut fields = stat.rsplit_once(')')?.1.split_whitespace().skip(15);
    let priority = fields.next()?;
    let nice = fields.next()?;
    match (priority.starts_with('-'), nice.starts_with('-')) {
        (true, _) => Some(Privilege::RealTimePriority),
        (false, true) => Some(Privilege::NegativeNice),
        (false, false) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn privileges_are_read_from_proc() {
        for (uid, capabilities, expected) in [
            (0, "000001ffffffffff", Some(Privilege::Root)),
            (1000, "0000000000800000", Some(Privilege::Capabilities)),
            (1000, "0000000000000000", None),
        ] {
            let status = format!("Uid:\t7\t{uid}\t7\t7\nCapEff:\t{capabilities}\n");
            assert_eq!(of_status(&status), expected);
        }
        for (priority, nice, expected) in [
            (-2, 0, Some(Privilege::RealTimePriority)),
            (15, -5, Some(Privilege::NegativeNice)),
            (30, 10, None),
        ] {
            let stat =
                format!("12 (a) b) S 1 12 12 0 -1 64 100 0 1 0 250 50 0 0 {priority} {nice} 3");
            assert_eq!(of_thread(&stat), expected);
        }
        let is_root = rustix::process::geteuid().is_root();
        assert_eq!(of_process(std::process::id()).contains(&Privilege::Root), is_root);
    }
}
