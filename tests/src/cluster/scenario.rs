//! Helpers for cluster tests: serialization, the choice of server, and history checks.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::{Cluster, Kind, NetworkKind, Options};
use crate::history::{History, Load, Run, Summary, check};
use crate::simulation::random::Random;

/// Serializes the cluster tests that generate load or depend on timing. Those that only wait for
/// events run side by side.
pub fn one_at_a_time() -> MutexGuard<'static, ()> {
    static SERIAL: Mutex<()> = Mutex::new(());
    SERIAL.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Options for three members of the server under test. Reports a skip and returns `None` if it is
/// missing.
pub fn options(what: &str, network: NetworkKind) -> Option<Options> {
    let kind = Kind::under_test();
    announce(&format!("{what}: three members of {kind:?}"));
    kind.is_present(what).then(|| Options { network, ..Options::three(kind) })
}

/// Whether long tests are enabled by `MAINSTAY_TEST_LONG=1`. Reports a skip otherwise.
pub fn is_long(what: &str) -> bool {
    let long = std::env::var_os("MAINSTAY_TEST_LONG").is_some();
    if !long {
        crate::skip(what, "MAINSTAY_TEST_LONG is not set");
    }
    long
}

/// Whether the tests are enabled that a run of all CI steps on two CPUs has no time for. Reports a skip
/// otherwise.
pub fn is_extended(what: &str) -> bool {
    let is_enabled = std::env::var_os("MAINSTAY_TEST_EXTENDED").is_some();
    if !is_enabled {
        crate::skip(&format!("{what} in the long run"), "MAINSTAY_TEST_EXTENDED is not set");
    }
    is_enabled
}

/// Prints a progress line.
pub fn announce(what: &str) {
    eprintln!("{what}");
}

/// Checks a history and prints its summary.
///
/// # Panics
/// On a violation, after writing the whole history to a file.
pub fn judge(what: &str, history: &History) -> Summary {
    match check(history) {
        Ok(summary) => {
            announce(&format!("{what}: {summary}"));
            summary
        }
        Err(found) => {
            let file = format!("mainstay-history-{}.txt", std::process::id());
            let path = std::env::temp_dir().join(file);
            let _lost = std::fs::write(&path, format!("{history:#?}"));
            panic!("{what}: {found}\nthe whole history is in {}", path.display());
        }
    }
}

/// Runs a cluster under random faults until `end`, then checks the history.
pub fn random_faults(options: Options, seed: u64, end: Instant) {
    let mut cluster = Cluster::start(options);
    let run = Run::start(&cluster, &Load { seed, ..Load::usual() });
    let mut random = Random::new(seed);
    while Instant::now() < end {
        fault(&mut cluster, &mut random);
        run.wait_for_responses(20);
    }
    judge("random faults", &run.finish(&cluster));
}

/// Injects one fault and recovers from it.
fn fault(cluster: &mut Cluster, random: &mut Random) {
    let size = cluster.size();
    let member = random.below(size);
    let other = (member + 1 + random.below(size - 1)) % size;
    let time = Duration::from_millis(random.between(50, 4000) as u64);
    let kind = random.below(6);
    announce(&format!("fault {kind} of member {member} (and {other}) for {time:?}"));
    match kind {
        0 => {
            cluster.kill(member);
            std::thread::sleep(time);
            cluster.start_member(member);
        }
        1 => {
            cluster.stop(member);
            cluster.start_member(member);
        }
        2 => {
            cluster.pause(member);
            std::thread::sleep(time);
            cluster.resume(member);
        }
        3 => {
            cluster.network().isolate(member, size);
            std::thread::sleep(time);
        }
        4 => {
            cluster.network().cut(member, other);
            std::thread::sleep(time);
        }
        _ => {
            (0..size).for_each(|member| cluster.kill(member));
            (0..size).for_each(|member| cluster.start_member(member));
        }
    }
    cluster.network().heal();
    cluster.wait_healthy();
}
