//! Members whose disks differ in speed, in simulated time. A disk does one flush at a time, which
//! covers every write that was waiting when it began.

use std::collections::BTreeMap;

use bytes::Bytes;
use mainstay_raft::{Body, Options};

use crate::cluster::Cluster;

/// A message takes one step.
const ROUND_TRIP: u64 = 2;
const STEPS_PER_TICK: u64 = 100;

#[derive(Default)]
struct Disk {
    flush_steps: u64,
    /// When the current flush ends, and the writes that it covers.
    flush: Option<(u64, usize)>,
    flushes: u64,
}

/// Three voters, of which 1 leads.
struct Timed {
    cluster: Cluster,
    disks: BTreeMap<u64, Disk>,
    now: u64,
}

impl Timed {
    fn new(flush_steps: [u64; 3]) -> Timed {
        let options = Options { entry_bytes: 4096, message_bytes: 4 << 20, ..Options::default() };
        let mut cluster = Cluster::new(&[1, 2, 3], &[], options);
        cluster.node(1).campaign();
        cluster.settle();
        cluster.slow_disks = true;
        let disks = flush_steps.map(|flush_steps| Disk { flush_steps, ..Disk::default() });
        Timed { cluster, disks: (1..).zip(disks).collect(), now: 0 }
    }

    /// Sends messages and starts flushes, then lets one step pass.
    fn step(&mut self) {
        for (&id, disk) in &mut self.disks {
            self.cluster.ready(id);
            let waiting = self.cluster.pending_writes(id);
            if disk.flush.is_none() && waiting > 0 {
                disk.flush = Some((self.now + disk.flush_steps, waiting));
                disk.flushes += 1;
            }
        }
        self.now += 1;
        while self.cluster.deliver_one() {}
        for (&id, disk) in &mut self.disks {
            if let Some((_, writes)) = disk.flush.take_if(|(end, _)| *end <= self.now) {
                self.cluster.write(id, writes);
            }
        }
        if self.now.is_multiple_of(STEPS_PER_TICK) {
            self.cluster.tick(1, 1);
        }
        self.cluster.transcript.clear();
    }

    fn propose(&mut self) -> u64 {
        self.cluster.node(1).propose(Bytes::from_static(b"x")).expect("1 leads")
    }

    /// Proposes an entry in each step.
    fn stream(&mut self, entries: u64) {
        for _ in 0..entries {
            self.propose();
            self.step();
        }
    }

    fn steps_until(&mut self, is_done: impl Fn(&mut Cluster) -> bool) -> u64 {
        let began = self.now;
        while !is_done(&mut self.cluster) {
            assert!(self.now - began < 10_000, "no progress");
            self.step();
        }
        self.now - began
    }

    /// The steps from a proposal to its commit.
    fn write(&mut self) -> u64 {
        let index = self.propose();
        self.steps_until(|cluster| cluster.node(1).commit() >= index)
    }
}

#[test]
fn lone_write_takes_one_round_trip_and_one_flush_whichever_disk_is_slow() {
    for flush_steps in [[5, 5, 5], [200, 5, 5], [5, 200, 5], [5, 5, 200]] {
        let mut timed = Timed::new(flush_steps);
        for _ in 0..100 {
            assert_eq!(timed.write(), ROUND_TRIP + 5, "{flush_steps:?}");
        }
    }
}

#[test]
fn slow_follower_is_at_most_two_flushes_behind() {
    const SLOW: u64 = 20;
    let mut timed = Timed::new([1, 1, SLOW]);
    timed.stream(4000);
    assert!(timed.disks[&3].flushes <= 4000 / SLOW + 1);
    timed.cluster.isolated.insert(2);
    assert!(timed.write() <= ROUND_TRIP + 2 * SLOW);
}

/// The window of messages fills, and the entries behind it then share messages.
#[test]
fn follower_that_is_slower_than_the_window_builds_no_backlog() {
    const SLOW: u64 = 500;
    let mut timed = Timed::new([1, 1, SLOW]);
    timed.stream(10_000);
    timed.cluster.isolated.insert(2);
    assert!(timed.write() <= 3 * (ROUND_TRIP + SLOW));
}

#[test]
fn follower_catches_up_with_a_few_flushes() {
    let mut timed = Timed::new([1, 1, 1]);
    timed.cluster.isolated.insert(3);
    timed.stream(4000);
    timed.cluster.isolated.clear();
    let last = timed.cluster.node(1).last_index();
    timed.steps_until(|cluster| cluster.member(3).disk.log.contains_key(&last));
    assert!(timed.disks[&3].flushes <= 2, "{} flushes", timed.disks[&3].flushes);
}

#[test]
fn next_append_announces_a_commit() {
    let mut timed = Timed::new([1, 1, 1]);
    timed.write();
    let committed = timed.cluster.node(1).commit();
    assert_eq!(timed.cluster.node(1).ready_before_proposal().messages, []);
    timed.propose();
    let messages = timed.cluster.node(1).ready().messages;
    let announces =
        |body: &Body| matches!(body, Body::Append { commit, .. } if *commit == committed);
    assert!(messages.iter().all(|message| announces(&message.body)), "{messages:?}");
    assert_eq!(messages.len(), 2);
}
