//! The parameters that each seed draws: request weights, and the fault rates of network, disks and
//! clocks. Many histories with skewed mixes find more than histories with a little of everything.

use mainstay_engine::driver::disk::{Durability, LogOptions};
use mainstay_engine::limits::WATCH_RING_BYTES;

use crate::planted::Plant;
use crate::random::Random;

/// The weight of each nemesis action; 0 disables it.
#[derive(Debug, Clone, Default)]
pub(crate) struct FaultWeights {
    pub(crate) crash: usize,
    pub(crate) crash_all: usize,
    pub(crate) pause: usize,
    pub(crate) partition: usize,
    pub(crate) cut_clients: usize,
    pub(crate) clear_partitions: usize,
    pub(crate) slow_disk: usize,
    pub(crate) full_disk: usize,
    pub(crate) transfer: usize,
    pub(crate) change_members: usize,
    pub(crate) lose_disk: usize,
    pub(crate) flip_bits: usize,
    pub(crate) stop: usize,
    pub(crate) skip_time: usize,
    pub(crate) small_disk: usize,
    pub(crate) fail_opens: usize,
    pub(crate) flip_any_bit: usize,
    pub(crate) change_auth: usize,
    pub(crate) nothing: usize,
}

impl FaultWeights {
    pub(crate) fn weights(&self) -> [usize; 19] {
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
            self.stop,
            self.skip_time,
            self.small_disk,
            self.fail_opens,
            self.flip_any_bit,
            self.change_auth,
            self.nothing,
        ]
    }
}

/// Loss, duplication and delay rates.
#[derive(Debug, Clone)]
pub(crate) struct Conditions {
    /// Per 1000 messages between members.
    pub(crate) lost: usize,
    pub(crate) repeated: usize,
    /// Per 1000 messages; they take up to `slow_us`.
    pub(crate) slow: usize,
    pub(crate) delay_us: usize,
    pub(crate) slow_us: usize,
}

/// Kinds of requests.
pub(crate) const KINDS: usize = 12;

pub(crate) fn peer_url(id: u64) -> String {
    format!("http://member-{id}:2380")
}

#[derive(Debug, Clone)]
pub(crate) struct Swarm {
    pub(crate) plant: Option<Plant>,
    pub(crate) members: usize,
    /// Additional members that may join.
    pub(crate) spares: usize,
    /// The only member runs without cluster flags.
    pub(crate) is_standalone: bool,
    /// Only a majority heals at first.
    pub(crate) demands_progress: bool,
    /// Some keys have relaxed durability classes.
    pub(crate) is_relaxed: bool,
    /// A few keys count as many, so that work on them is sliced or moved to another thread.
    pub(crate) has_small_thresholds: bool,
    pub(crate) cores_max: usize,
    pub(crate) network: Conditions,
    pub(crate) fault_weights: FaultWeights,
    /// The longest time between two faults.
    pub(crate) fault_interval_us: usize,
    /// The length of the fault phase.
    pub(crate) fault_phase_us: u64,
    /// The fault phase also ends after so many requests.
    pub(crate) requests: usize,
    pub(crate) clients: usize,
    pub(crate) watchers: usize,
    /// Clients send only what the linearizability checker understands, and record it.
    pub(crate) is_recorded: bool,
    /// The longest time between a response and the next request: usually, and during a burst.
    pub(crate) think_us: usize,
    pub(crate) burst_think_us: usize,
    /// Requests of the burst that accompanies each fault.
    pub(crate) burst: usize,
    pub(crate) timeout_us: u64,
    /// The weight of each request kind; see `clients::requests` and `clients::recorded`.
    pub(crate) request_weights: [usize; KINDS],
    pub(crate) keys: usize,
    /// Keys written at the start, for a bulk deletion.
    pub(crate) bulk: usize,
    pub(crate) value_bytes: usize,
    pub(crate) ttl_max: usize,
    /// Percent of requests that are cancelled, and of reads that are at older revisions.
    pub(crate) abandoned: usize,
    pub(crate) old_reads: usize,
    /// The longest disk operation, normally and on a slow disk.
    pub(crate) write_us: usize,
    pub(crate) slow_write_us: usize,
    /// How long a task that was woken usually waits at most.
    pub(crate) task_us: usize,
    /// The largest clock drift, in parts per million.
    pub(crate) drift_ppm: usize,
    pub(crate) ring_bytes: usize,
    pub(crate) checkpoint_seconds: i64,
    pub(crate) pre_vote: bool,
    pub(crate) lease_reads: bool,
    /// Raft's limits, small enough to be reached.
    pub(crate) message_bytes: usize,
    pub(crate) cache_bytes: usize,
    pub(crate) part_bytes: usize,
    pub(crate) inflight_messages: usize,
    /// Log bytes after which another snapshot is taken.
    pub(crate) snapshot_bytes: u64,
    pub(crate) log: LogOptions,
    /// The time from which data directories may be raised to format 4, and to format 5.
    pub(crate) dense_from_us: u64,
    pub(crate) compressed_from_us: u64,
}

impl Swarm {
    /// Draws the parameters of a cluster. `members` fixes the member count.
    pub(crate) fn of_cluster(
        random: &mut Random,
        members: Option<usize>,
        plant: Option<Plant>,
    ) -> Swarm {
        let mut swarm = Swarm::draw(random, plant);
        swarm.members = members.unwrap_or(swarm.members);
        if let Some(plant) = plant {
            plant.provoke_in_cluster(&mut swarm);
        }
        if swarm.lease_reads {
            // Leader leases assume that processes and clocks keep running.
            swarm.fault_weights.pause = 0;
        }
        let FaultWeights { slow_disk, full_disk, pause, .. } = swarm.fault_weights;
        if slow_disk + full_disk + pause > 0 {
            swarm.allow_lagging_wal();
        }
        let faults = 2 * swarm.fault_phase_us as usize / swarm.fault_interval_us;
        swarm.burst = (swarm.requests / 2 / faults).clamp(4, 60);
        swarm
    }

    /// Draws the parameters of a cluster of one that never grows: a dense history of `requests`
    /// requests, with the faults of one machine.
    pub(crate) fn of_single_node(
        random: &mut Random,
        requests: usize,
        plant: Option<Plant>,
    ) -> Swarm {
        let drawn = Swarm::draw(random, plant);
        let FaultWeights { crash, slow_disk, full_disk, stop, change_auth, .. } =
            drawn.fault_weights;
        let skip_time = random.below(4);
        let nothing = 2;
        let weights = FaultWeights {
            crash,
            slow_disk,
            full_disk,
            stop,
            change_auth,
            ..FaultWeights::default()
        };
        let mut swarm = Swarm {
            members: 1,
            spares: 0,
            is_standalone: random.chance(50),
            is_relaxed: plant.is_none() && random.chance(15),
            cores_max: random.between(1, 4),
            network: Conditions { lost: 0, repeated: 0, slow: 0, delay_us: 100, slow_us: 100 },
            fault_weights: FaultWeights { skip_time, nothing, ..weights },
            fault_interval_us: random.pick(&[100_000, 400_000]),
            fault_phase_us: 3_600_000_000,
            requests,
            clients: random.pick(&[2, 6, 16]),
            is_recorded: false,
            think_us: 1_000_000,
            burst: random.pick(&[8, 20, 50]),
            slow_write_us: 100_000,
            snapshot_bytes: random.pick(&[1, 1, 20_000, 1 << 40]),
            ..drawn
        };
        if swarm.has_small_thresholds && random.chance(50) {
            // Range deletions that find several keys count as bulk deletions.
            swarm.keys = swarm.keys.max(12);
            swarm.request_weights[0] = 12;
            swarm.request_weights[2] = 4;
        }
        if swarm.is_relaxed {
            swarm.relax_durability();
        }
        if let Some(plant) = plant {
            plant.provoke_in_single_node(&mut swarm);
        }
        swarm
    }

    /// Entries that are committed before they are durable here must stay in the watch ring until
    /// the WAL can serve them. The engine bounds them by a part of the ring's real size.
    pub(crate) fn allow_lagging_wal(&mut self) {
        self.ring_bytes = WATCH_RING_BYTES;
    }

    /// Adds the faults that never heal by themselves, and ends the fault phase at any moment.
    pub(crate) fn demand_progress(&mut self, random: &mut Random) {
        let faults = &mut self.fault_weights;
        [faults.small_disk, faults.fail_opens, faults.flip_any_bit] =
            [6, 2, 6].map(|weight| random.pick(&[0, weight]));
        self.fault_phase_us = random.between(2_000_000, self.fault_phase_us as usize) as u64;
        self.demands_progress = true;
        self.dense_from_us = 0;
        self.allow_lagging_wal();
    }

    /// Makes everything but the limited links fast, and Raft's messages as large as in production.
    pub(crate) fn make_links_the_limit(&mut self) {
        self.network.delay_us = 200;
        self.write_us = 100;
        self.task_us = 2;
        self.message_bytes = 4 << 20;
        self.part_bytes = 1 << 20;
        self.inflight_messages = 256;
        self.cache_bytes = 8 << 20;
        self.dense_from_us = 0;
        self.lease_reads = false;
    }

    /// Makes everything fast, and Raft's windows and the segments as wide as in production.
    pub(crate) fn make_flushes_the_limit(&mut self) {
        self.allow_lagging_wal();
        self.network.delay_us = 200;
        self.write_us = 100;
        self.task_us = 2;
        self.message_bytes = 4 << 20;
        self.inflight_messages = 256;
        self.log.first_segment_bytes = 8 << 20;
        self.log.segment_bytes = 8 << 20;
        self.snapshot_bytes = 1 << 40;
    }

    /// Gives some keys relaxed durability classes.
    pub(crate) fn relax_durability(&mut self) {
        self.is_relaxed = true;
        // These would lose writes that were acknowledged, as the classes allow.
        self.fault_weights.crash = 0;
        self.fault_weights.full_disk = 0;
        self.allow_lagging_wal();
    }

    fn draw(random: &mut Random, plant: Option<Plant>) -> Swarm {
        let mut request_weights = [0; KINDS].map(|_| random.pick(&[0, 1, 1, 3, 8]));
        // Without a write nothing happens.
        request_weights[0] = request_weights[0].max(3);
        let has_small_thresholds = random.chance(60);
        let has_bulk = !has_small_thresholds && random.chance(30);
        let segment_bytes = random.pick(&[16, 32, 64, 256]) << 10;
        Swarm {
            plant,
            members: random.pick(&[1, 3, 3, 3, 3, 5]),
            spares: random.below(3),
            is_standalone: false,
            demands_progress: false,
            is_relaxed: false,
            has_small_thresholds,
            cores_max: random.pick(&[1, 2, 3, 3, 4, 8]),
            network: Conditions {
                lost: random.pick(&[0, 0, 5, 30, 120]),
                repeated: random.pick(&[0, 0, 20, 100]),
                slow: random.pick(&[0, 5, 30]),
                delay_us: random.pick(&[200, 1_000, 10_000, 60_000]),
                slow_us: random.pick(&[100_000, 1_000_000, 4_000_000]),
            },
            fault_weights: fault_weights(random),
            fault_interval_us: random.pick(&[300_000, 1_000_000, 3_000_000, 8_000_000]),
            fault_phase_us: random.pick(&[10, 20, 40]) * 1_000_000,
            requests: 1_500,
            clients: random.between(1, 6),
            watchers: random.below(6),
            is_recorded: random.chance(60),
            think_us: random.pick(&[200_000, 400_000, 1_000_000]),
            burst_think_us: random.pick(&[50, 1_000, 5_000]),
            burst: 0,
            timeout_us: random.pick(&[300_000, 2_000_000, 8_000_000]),
            request_weights,
            keys: random.pick(&[1, 4, 12, 12, 40]),
            bulk: if has_bulk { random.between(520, 1_700) } else { 0 },
            value_bytes: random.pick(&[8, 40, 300, 6_000]),
            ttl_max: random.pick(&[2, 6, 60, 1_000]),
            abandoned: random.below(5),
            old_reads: random.pick(&[0, 20, 60]),
            write_us: random.pick(&[100, 1_000, 10_000]),
            slow_write_us: random.pick(&[200_000, 2_000_000]),
            task_us: random.pick(&[2, 30, 200]),
            drift_ppm: random.pick(&[0, 1_000, 50_000]),
            ring_bytes: random.pick(&[1, 1_000, 4_000, 100_000]),
            checkpoint_seconds: random.pick(&[1, 5, 60, 300]),
            pre_vote: random.chance(80),
            lease_reads: random.chance(25),
            message_bytes: random.between(100, 5_000),
            cache_bytes: random.between(0, 20_000),
            part_bytes: random.between(500, 10_000),
            inflight_messages: random.between(1, 12),
            snapshot_bytes: random.pick(&[20_000, 200_000, 1 << 40]),
            log: LogOptions {
                durability: random.pick(&[Durability::DataSync, Durability::SyncedWrites]),
                direct_io: true,
                depth: random.between(1, 6),
                prefer_threads: false,
                first_segment_bytes: segment_bytes / 2,
                segment_bytes,
            },
            dense_from_us: random.pick(&[0, 0, 0, 3_000_000, 10_000_000, u64::MAX]),
            compressed_from_us: random.pick(&[0, 0, 0, 3_000_000, 10_000_000, u64::MAX]),
        }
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
        stop: weight(2),
        change_auth: weight(4),
        nothing: 2,
        ..FaultWeights::default()
    }
}
