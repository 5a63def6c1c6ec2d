//! Kills a member of one cluster repeatedly.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde::Serialize;

use super::prober::{self, ProbeResults, Prober};
use crate::cli::failover::{FailoverArgs, Victim};
use crate::compare::fleet::Fleet;
use crate::compare::peer::Peer;
use crate::compare::testbed::Testbed;
use crate::report::members::Members;
use crate::{interrupt, limits};

/// The effect of one kill.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Kill {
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
pub struct Outcome {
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
    let mut fleet = Fleet::start_on(testbed, peer, "failover", options.members)?;
    fleet.impose_conditions(&peer.name)?;
    let slow = testbed.conditions.slow_member(options.members);
    let prober = Prober::start(fleet.endpoints()?, options.every, options.request_timeout)?;
    let mut outcome = Outcome {
        peer: peer.name.clone(),
        kills: Vec::new(),
        undisturbed_ms: 0.0,
        failures: BTreeMap::new(),
    };
    let mut undisturbed = Vec::new();
    for number in 0..options.kills {
        // Each kill finds the slow disk in the same role.
        if slow.is_some() {
            fleet.move_leader(0)?;
        }
        std::thread::sleep(options.settle);
        interrupt::check()?;
        undisturbed.extend(times_ms(&prober.take()));
        let (kill, failures) = kill(&mut fleet, &prober, options.victim, slow)
            .map_err(|error| format!("{}: kill {}: {error}", peer.name, number + 1))?;
        eprintln!(
            "{:<10} kill {:>3}/{}: {:>7.0} ms without an answered write, {} failed",
            peer.name,
            number + 1,
            options.kills,
            kill.gap_ms,
            kill.failed
        );
        outcome.kills.push(kill);
        for (kind, count) in failures {
            *outcome.failures.entry(kind).or_default() += count;
        }
    }
    let members = Members { by_endpoint: prober.finish()?, logs: fleet.logs() };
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

fn kill(
    fleet: &mut Fleet,
    prober: &Prober,
    victim: Victim,
    slow: Option<usize>,
) -> Result<(Kill, BTreeMap<String, u64>), String> {
    let member = choose(victim, fleet.leader()?, slow);
    let killed = Instant::now();
    fleet.kill(member);
    // Writes sent while it was dying may still have been acknowledged with its help.
    let first = wait_for_ack(fleet, prober, Instant::now())?;
    // Another gap may follow the first acknowledgement.
    std::thread::sleep(limits::GAP_TAIL);
    let results = prober.take();
    let responses: Vec<Instant> = results.answers.iter().map(|ack| ack.answered).collect();
    let gap = prober::longest_gap(&responses, killed);
    let restarted = Instant::now();
    fleet.restart(member)?;
    let kill = Kill {
        gap_ms: gap.as_secs_f64() * 1e3,
        first_answer_ms: first.duration_since(killed).as_secs_f64() * 1e3,
        failed: results.failures.len() as u64,
        back_ms: restarted.elapsed().as_secs_f64() * 1e3,
    };
    Ok((kill, prober::count(&results.failures)))
}

fn wait_for_ack(fleet: &Fleet, prober: &Prober, since: Instant) -> Result<Instant, String> {
    while since.elapsed() < limits::GAP_MAX {
        crate::proc::check_running(&fleet.processes())?;
        if let Some(responded) = prober.acknowledged_since(since) {
            return Ok(responded);
        }
        interrupt::check()?;
        std::thread::sleep(Duration::from_millis(5));
    }
    Err(format!("no write was acknowledged within {:?}", limits::GAP_MAX))
}

#[doc(hidden)]
pub use crate::compat::failover_measure::*;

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
