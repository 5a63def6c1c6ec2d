//! Logs elections, lost quorums, membership changes, snapshot transfers and slow disks.
//!
//! Raft and the replica do no I/O, so the lines come from comparing periodic samples of their state.

use std::rc::Rc;
use std::time::Duration;

use mainstay_raft::{PeerState, Role};
use mainstay_runtime::timer::{sleep, until_tick};

use super::core::CoreState;
use crate::limits;
use crate::obstacle::Obstacle;
use crate::replica::StoreController;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(100);

/// Samples without a leader after which the quorum is reported as lost, and between repetitions.
const LEADERLESS_SAMPLES: u64 = 50;
const LEADERLESS_REPEAT_SAMPLES: u64 = 600;

/// Samples between two warnings about a slow disk.
const SLOW_DISK_REPEAT_SAMPLES: u64 = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Sample {
    id: u64,
    term: u64,
    leader: u64,
    is_campaigning: bool,
    voters: Vec<u64>,
    learners: Vec<u64>,
    /// Peers to which a snapshot is being sent.
    snapshot_receivers: Vec<u64>,
    disk_wait_ms: u64,
    obstacle: Option<Obstacle>,
}

impl Sample {
    fn of(controller: &StoreController) -> Sample {
        let disk_wait_ms = controller.disk_wait_ms();
        if !controller.is_clustered() {
            return Sample { disk_wait_ms, ..Sample::default() };
        }
        let node = controller.sequencer().node();
        let receivers = node.peers().into_iter().filter(|peer| peer.1.state == PeerState::Snapshot);
        Sample {
            id: node.id(),
            term: node.term(),
            leader: node.leader(),
            is_campaigning: matches!(node.role(), Role::PreCandidate | Role::Candidate),
            voters: node.membership().voters.clone(),
            learners: node.membership().learners.clone(),
            snapshot_receivers: receivers.map(|(id, _)| id).collect(),
            disk_wait_ms,
            obstacle: None,
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Line {
    Info(String),
    Warning(String),
}

#[derive(Default)]
struct Observer {
    last: Sample,
    leaderless_samples: u64,
    has_logged_campaign: bool,
    /// Samples until a slow disk may be logged again.
    slow_disk_pause: u64,
    has_logged_slow_disk: bool,
}

/// Runs on core 0 for its lifetime.
pub(super) async fn run(core: Rc<CoreState>) {
    let mut observer = Observer::default();
    loop {
        sleep(until_tick(SAMPLE_INTERVAL)).await;
        for line in observer.observe(Sample {
            obstacle: core.shared().obstacle(),
            ..core.with_controller(Sample::of)
        }) {
            match line {
                Line::Info(text) => tracing::info!("{text}"),
                Line::Warning(text) => tracing::warn!("{text}"),
            }
        }
    }
}

impl Observer {
    fn observe(&mut self, now: Sample) -> Vec<Line> {
        let mut lines = Vec::new();
        if (&now.voters, &now.learners) != (&self.last.voters, &self.last.learners) {
            let voters = hex_list(&now.voters);
            let learners = hex_list(&now.learners);
            lines.push(Line::Info(format!("membership: voters [{voters}], learners [{learners}]")));
        }
        if now.id != 0 {
            lines.extend(self.leader_change(&now));
            lines.extend(self.leaderless(&now));
        }
        let is_new = |id: &&u64| !self.last.snapshot_receivers.contains(id);
        for id in now.snapshot_receivers.iter().filter(is_new) {
            let text = format!("member {id:x} needs compacted entries: sending it a snapshot");
            lines.push(Line::Info(text));
        }
        lines.extend(self.disk(now.disk_wait_ms));
        if let Some(obstacle) = now.obstacle.filter(|_| now.obstacle != self.last.obstacle) {
            lines.push(Line::Warning(format!("this member makes no progress: {obstacle}")));
        }
        self.last = now;
        lines
    }

    fn leader_change(&self, now: &Sample) -> Option<Line> {
        let Sample { id, term, leader, .. } = now;
        let last = &self.last;
        if *leader == last.leader && (*leader == 0 || *term == last.term) {
            return None;
        }
        Some(if leader == id {
            Line::Info(format!("this member ({id:x}) was elected leader in term {term}"))
        } else if *leader != 0 {
            Line::Info(format!("member {leader:x} is the leader in term {term}"))
        } else if last.leader == *id && last.term == *term && now.voters.contains(id) {
            let is_own_fault = last.disk_wait_ms >= limits::SLOW_DISK_MS
                || last.obstacle.is_some_and(|obstacle| obstacle != Obstacle::NoQuorum);
            let reason =
                if is_own_fault { "its disk holds the others up" } else { "no quorum responds" };
            Line::Warning(format!("stepped down as leader in term {term}: {reason}"))
        } else {
            Line::Info(format!("lost the leader {:x} of term {}", last.leader, last.term))
        })
    }

    fn leaderless(&mut self, now: &Sample) -> Option<Line> {
        if now.leader != 0 {
            self.leaderless_samples = 0;
            self.has_logged_campaign = false;
            return None;
        }
        self.leaderless_samples += 1;
        if self.leaderless_samples % LEADERLESS_REPEAT_SAMPLES == LEADERLESS_SAMPLES {
            let seconds = (SAMPLE_INTERVAL.as_millis() as u64 * self.leaderless_samples) / 1_000;
            let needed = now.voters.len() / 2 + 1;
            let voters = hex_list(&now.voters);
            // A member that joins learns the voters from the log.
            let quorum = if now.voters.is_empty() {
                "a majority of the voters".to_owned()
            } else {
                format!("{needed} of the voters [{voters}]")
            };
            return Some(Line::Warning(format!(
                "no quorum: there has been no leader for {seconds} s; {quorum} must be running and \
                 connected"
            )));
        }
        let is_first =
            now.is_campaigning && !std::mem::replace(&mut self.has_logged_campaign, true);
        is_first.then(|| Line::Info(format!("starting an election in term {}", now.term)))
    }

    fn disk(&mut self, wait_ms: u64) -> Option<Line> {
        self.slow_disk_pause = self.slow_disk_pause.saturating_sub(1);
        if wait_ms >= limits::SLOW_DISK_MS && self.slow_disk_pause == 0 {
            self.slow_disk_pause = SLOW_DISK_REPEAT_SAMPLES;
            self.has_logged_slow_disk = true;
            let text = format!(
                "slow disk: a WAL write has been pending for {wait_ms} ms. Check the disk (iostat, dmesg)"
            );
            return Some(Line::Warning(text));
        }
        let has_recovered = wait_ms == 0 && std::mem::take(&mut self.has_logged_slow_disk);
        has_recovered.then(|| Line::Info("the disk has caught up with the WAL".to_owned()))
    }
}

fn hex_list(ids: &[u64]) -> String {
    ids.iter().map(|id| format!("{id:x}")).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(term: u64, leader: u64) -> Sample {
        Sample { id: 1, term, leader, voters: vec![1, 2, 3], ..Sample::default() }
    }

    /// The lines of a minute of equal samples.
    fn minute(observer: &mut Observer, sample: &Sample) -> Vec<String> {
        let lines = (0..600).flat_map(|_| observer.observe(sample.clone()));
        lines.map(|(Line::Info(text) | Line::Warning(text))| text).collect()
    }

    #[test]
    fn each_change_is_logged_once() {
        let mut observer = Observer { last: sample(1, 2), ..Observer::default() };
        assert_eq!(minute(&mut observer, &sample(1, 2)), [""; 0]);
        let elected = minute(&mut observer, &sample(2, 1));
        assert_eq!(elected, ["this member (1) was elected leader in term 2"]);
        let isolated = minute(&mut observer, &Sample { is_campaigning: true, ..sample(2, 0) });
        let beginnings = ["stepped down", "starting an election", "no quorum"];
        assert_eq!(isolated.len(), beginnings.len(), "{isolated:?}");
        assert!(isolated.iter().zip(beginnings).all(|(line, start)| line.starts_with(start)));
        assert_eq!(minute(&mut observer, &sample(3, 3)), ["member 3 is the leader in term 3"]);
    }

    #[test]
    fn member_that_knows_no_voters_does_not_count_them() {
        let lines = minute(&mut Observer::default(), &Sample { id: 1, ..Sample::default() });
        assert!(lines[0].contains("; a majority of the voters must be running"), "{lines:?}");
    }

    #[test]
    fn slow_disk_is_logged_every_ten_seconds() {
        let mut observer = Observer::default();
        let stalled = Sample { disk_wait_ms: 1_500, ..Sample::default() };
        assert_eq!(minute(&mut observer, &stalled).len(), 6);
        assert_eq!(minute(&mut observer, &Sample::default()).len(), 1);
    }
}
