//! Kills a member of one cluster repeatedly.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::cli::failover::{FailoverArgs, Victim};
use crate::report::members::Members;
use mainstay_generator::load::prober::{self, ProbeResults, Prober};
use mainstay_generator::result::host::HostMeter;
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::servers::fleet::Fleet;
use mainstay_generator::servers::peer::Peer;
use mainstay_generator::servers::testbed::Testbed;
use mainstay_generator::{interrupt, limits};

/// The effect of one kill.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Kill {
    /// The longest time without an acknowledged write.
    pub gap_ms: f64,
    /// From the kill to the first acknowledgement of a write sent after it.
    pub first_answer_ms: f64,
    /// Writes that failed or timed out.
    pub failed: u64,
    /// From the restart of the killed member to its first linearizable read.
    pub back_ms: f64,
}

/// All kills of one cluster.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Outcome {
    /// The peer's name.
    pub peer: String,
    /// In the order in which they happened.
    pub kills: Vec<Kill>,
    /// Median write latency without faults.
    pub undisturbed_ms: f64,
    /// Failed writes by kind.
    pub failures: BTreeMap<String, u64>,
}

/// Measures a fresh cluster of `peer`.
///
/// # Errors
/// When a member does not start, or writes are not acknowledged any more.
pub(crate) fn measure_cluster(
    testbed: &Testbed,
    peer: &Peer,
    options: &FailoverArgs,
) -> Result<(Outcome, Members), String> {
    let mut fleet = Fleet::start(testbed, peer, "failover", options.members)?;
    fleet.impose_conditions(&peer.name)?;
    let slow = testbed.conditions.slow_member(options.members);
    let first_metrics = FirstMetrics::scrape(fleet.addresses());
    let mut host = HostMeter::begin(&fleet.processes());
    let prober = Prober::start(fleet.endpoints()?, options.every, options.request_timeout)?;
    let mut outcome = Outcome {
        peer: peer.name.clone(),
        kills: Vec::new(),
        undisturbed_ms: 0.0,
        failures: BTreeMap::new(),
    };
    let mut undisturbed = Vec::new();
    let mut return_gaps_ms = Vec::new();
    let mut record =
        Record { prober: &prober, end: Instant::now(), failures: &mut outcome.failures };
    for number in 0..options.kills {
        let mut cycle = || {
            // Each kill finds the slow disk in the same role.
            if slow.is_some() {
                fleet.move_leader(0)?;
            }
            if number == 0 || slow.is_some() {
                undisturbed.extend(times_ms(&record.extend(&fleet, options.settle)?.1));
            }
            host.sample(&fleet.processes());
            kill(&mut fleet, &mut record, options, slow)
        };
        let (kill, return_gap_ms) = cycle().map_err(|error| {
            format!("{}: kill {}: {error}; its log:\n{}", peer.name, number + 1, fleet.log_end())
        })?;
        eprintln!(
            "{:<10} kill {:>3}/{}: {:>7.0} ms without an answered write, {} failed, {:.0} ms at the return",
            peer.name,
            number + 1,
            options.kills,
            kill.gap_ms,
            kill.failed,
            return_gap_ms
        );
        outcome.kills.push(kill);
        return_gaps_ms.push(return_gap_ms);
    }
    host.sample(&fleet.processes());
    let members = Members {
        host: host.end(),
        by_endpoint: prober.finish()?,
        logs: fleet.logs(),
        metrics: first_metrics.changes(),
        return_gaps_ms,
    };
    fleet.stop();
    undisturbed.sort_by(f64::total_cmp);
    outcome.undisturbed_ms = undisturbed.get(undisturbed.len() / 2).copied().unwrap_or_default();
    Ok((outcome, members))
}

fn times_ms(results: &ProbeResults) -> impl Iterator<Item = f64> {
    results.answers.iter().map(|ack| (ack.answered - ack.sent).as_secs_f64() * 1e3)
}

/// The number of the member to kill, among three or more. `slow` has the slow disk.
fn choose(victim: Victim, leader: usize, slow: Option<usize>) -> usize {
    let is_fast_follower = |member: &usize| *member != leader && Some(*member) != slow;
    match victim {
        Victim::Leader => leader,
        Victim::Follower => (0..3).find(is_fast_follower).expect("at most two are excluded"),
    }
}

/// The prober's results, in periods that each end with an acknowledged write. Every gap therefore
/// lies within one period.
struct Record<'a> {
    prober: &'a Prober,
    /// The last acknowledgement of the previous period.
    end: Instant,
    failures: &'a mut BTreeMap<String, u64>,
}

impl Record<'_> {
    /// Ends the period after `wait` and one more write. Returns its longest gap in milliseconds.
    fn extend(&mut self, fleet: &Fleet, wait: Duration) -> Result<(f64, ProbeResults), String> {
        std::thread::sleep(wait);
        interrupt::check()?;
        wait_for_ack(fleet, self.prober, Instant::now())?;
        let results = self.prober.take();
        let responses: Vec<_> = results.answers.iter().map(|ack| ack.answered).collect();
        let gap = prober::longest_gap(&responses, self.end);
        self.end = responses.last().copied().unwrap_or(self.end);
        for (kind, count) in prober::count(&results.failures) {
            *self.failures.entry(kind).or_default() += count;
        }
        Ok((gap.as_secs_f64() * 1e3, results))
    }
}

/// Kills and restarts a member. Also returns the longest gap after the restart, in milliseconds.
fn kill(
    fleet: &mut Fleet,
    record: &mut Record<'_>,
    options: &FailoverArgs,
    slow: Option<usize>,
) -> Result<(Kill, f64), String> {
    let member = choose(options.victim, fleet.leader()?, slow);
    let killed = Instant::now();
    fleet.kill(member);
    // Writes sent while it was dying may still have been acknowledged with its help.
    let first = wait_for_ack(fleet, record.prober, Instant::now())?;
    // Another gap may follow the first acknowledgement.
    let (gap_ms, down) = record.extend(fleet, limits::GAP_TAIL)?;
    let restarted = Instant::now();
    fleet.restart(member)?;
    let back_ms = restarted.elapsed().as_secs_f64() * 1e3;
    let (return_gap_ms, back) = record.extend(fleet, options.settle)?;
    let first_answer_ms = first.duration_since(killed).as_secs_f64() * 1e3;
    let failed = (down.failures.len() + back.failures.len()) as u64;
    Ok((Kill { gap_ms, first_answer_ms, failed, back_ms }, return_gap_ms))
}

fn wait_for_ack(fleet: &Fleet, prober: &Prober, since: Instant) -> Result<Instant, String> {
    while since.elapsed() < limits::GAP_MAX {
        mainstay_generator::proc::check_running(&fleet.processes())?;
        if let Some(responded) = prober.acknowledged_since(since) {
            return Ok(responded);
        }
        interrupt::check()?;
        std::thread::sleep(Duration::from_millis(5));
    }
    Err(format!("no write was acknowledged within {:?}", limits::GAP_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_killed_follower_is_neither_the_leader_nor_slow() {
        for (leader, slow, expected) in
            [(0, Some(2), 1), (1, Some(2), 0), (1, Some(0), 2), (0, None, 1)]
        {
            assert_eq!(choose(Victim::Follower, leader, slow), expected);
            assert_eq!(choose(Victim::Leader, leader, slow), leader);
        }
    }
}
