//! The parameters that each seed draws: request weights, and the fault rates of network, disks and
//! clocks.

use super::super::random::Random;
use super::bugs::Bug;
use super::network::Conditions;

/// The weight of each nemesis action; 0 disables it.
#[derive(Debug, Clone, Default)]
pub(super) struct FaultWeights {
    pub(super) crash: usize,
    pub(super) crash_all: usize,
    pub(super) pause: usize,
    pub(super) partition: usize,
    pub(super) cut_clients: usize,
    pub(super) clear_partitions: usize,
    pub(super) slow_disk: usize,
    pub(super) full_disk: usize,
    pub(super) transfer: usize,
    pub(super) change_members: usize,
    pub(super) lose_disk: usize,
    pub(super) flip_bits: usize,
    pub(super) nothing: usize,
}

impl FaultWeights {
    pub(super) fn weights(&self) -> [usize; 13] {
        [
            self.crash,
            self.crash_all,
            self.pause,
            self.partition,
            self.cut_clients,
            self.clear_partitions,
            self.slow_disk,
            self.full_disk,
            self.transfer,
            self.change_members,
            self.lose_disk,
            self.flip_bits,
            self.nothing,
        ]
    }
}

/// Kinds of requests.
pub(super) const KINDS: usize = 12;

#[derive(Debug, Clone)]
pub(super) struct Swarm {
    pub(super) members: usize,
    /// Additional members that may join.
    pub(super) spares: usize,
    pub(super) cores_max: usize,
    pub(super) weather: Conditions,
    pub(super) fault_weights: FaultWeights,
    /// The longest time between two faults.
    pub(super) fault_interval_us: usize,
    /// The length of the fault phase.
    pub(super) fault_phase_us: u64,
    pub(super) clients: usize,
    pub(super) watchers: usize,
    /// The longest time between a response and the next request.
    pub(super) think_us: usize,
    pub(super) timeout_us: u64,
    /// The weight of each request kind; see `requests`.
    pub(super) request_weights: [usize; KINDS],
    pub(super) keys: usize,
    pub(super) value_bytes: usize,
    pub(super) ttl_max: usize,
    /// The longest disk write, normally and on a slow disk.
    pub(super) write_us: usize,
    pub(super) slow_write_us: usize,
    /// The largest clock drift, in parts per million.
    pub(super) drift_ppm: usize,
    pub(super) ring_bytes: usize,
    pub(super) checkpoint_seconds: i64,
    /// The most tasks that a process runs per event.
    pub(super) burst: usize,
    pub(super) pre_vote: bool,
    pub(super) lease_reads: bool,
    /// Raft's limits, small enough to be reached.
    pub(super) message_bytes: usize,
    pub(super) cache_bytes: usize,
    pub(super) part_bytes: usize,
    pub(super) inflight_messages: usize,
    /// Log bytes after which another snapshot is taken.
    pub(super) snapshot_bytes: u64,
    /// The size of log segments.
    pub(super) segment_bytes: u64,
}

impl Swarm {
    /// Draws the parameters. `members` fixes the member count.
    pub(super) fn draw(random: &mut Random, members: Option<usize>, bug: Option<Bug>) -> Swarm {
        let mut request_weights = [0; KINDS];
        for weight in &mut request_weights {
            *weight = [0, 1, 1, 3, 8][random.below(5)];
        }
        request_weights[0] = request_weights[0].max(3);
        let drawn = [1, 3, 3, 3, 3, 5][random.below(6)];
        let members = members.unwrap_or(drawn);
        let lease_reads = random.chance(25);
        let mut swarm = Swarm {
            members,
            spares: random.below(3),
            cores_max: random.between(1, 3),
            weather: Conditions {
                lost: [0, 0, 5, 30, 120][random.below(5)],
                repeated: [0, 0, 20, 100][random.below(4)],
                slow: [0, 5, 30][random.below(3)],
                delay_us: [200, 1_000, 10_000, 60_000][random.below(4)],
                slow_us: [100_000, 1_000_000, 4_000_000][random.below(3)],
            },
            fault_weights: fault_weights(random),
            fault_interval_us: [300_000, 1_000_000, 3_000_000, 8_000_000][random.below(4)],
            fault_phase_us: [10, 20, 40][random.below(3)] * 1_000_000,
            clients: random.between(1, 6),
            watchers: random.below(5),
            think_us: [1_000, 50_000, 400_000][random.below(3)],
            timeout_us: [300_000, 2_000_000, 8_000_000][random.below(3)],
            request_weights,
            keys: [1, 2, 4, 12][random.below(4)],
            value_bytes: [8, 40, 300, 3000][random.below(4)],
            ttl_max: [2, 6, 60][random.below(3)],
            write_us: [100, 1_000, 10_000][random.below(3)],
            slow_write_us: [200_000, 2_000_000][random.below(2)],
            drift_ppm: [0, 1_000, 50_000][random.below(3)],
            ring_bytes: [1, 1_000, 100_000][random.below(3)],
            checkpoint_seconds: [1, 5, 300][random.below(3)],
            burst: [1, 8, 64][random.below(3)],
            pre_vote: random.chance(80),
            lease_reads,
            message_bytes: random.between(100, 5_000),
            cache_bytes: random.between(0, 20_000),
            part_bytes: random.between(500, 10_000),
            inflight_messages: random.between(1, 12),
            snapshot_bytes: [20_000, 200_000, 1 << 40][random.below(3)],
            segment_bytes: [16, 64, 512][random.below(3)] << 10,
        };
        if let Some(bug) = bug {
            bug.provoke(&mut swarm);
        }
        if swarm.lease_reads {
            // Leader leases assume that processes and clocks keep running.
            swarm.fault_weights.pause = 0;
        }
        swarm
    }
}

fn fault_weights(random: &mut Random) -> FaultWeights {
    let mut weight = |most: usize| if random.chance(40) { 0 } else { 1 + random.below(most) };
    FaultWeights {
        crash: weight(6),
        crash_all: weight(2),
        pause: weight(4),
        partition: weight(6),
        cut_clients: weight(3),
        clear_partitions: 3,
        slow_disk: weight(3),
        full_disk: weight(2),
        transfer: weight(3),
        change_members: weight(4),
        lose_disk: weight(2),
        flip_bits: weight(2),
        nothing: 2,
    }
}
