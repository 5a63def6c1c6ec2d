//! Sends wide, deep and large input to every route of both APIs, and fails if a task holds an executor
//! for long. The watchdog measures that in CPU time.
//!
//! With `MAINSTAY_TEST_SEED` all input may be as large as the server accepts.

mod etcd;
mod kubernetes;
mod resources;
mod search;
mod shapes;
mod stored;
mod survival;

use std::cell::{Cell, RefCell};
use std::time::Duration;

use mainstay_tests::cpu_time::{Reading, cpu_time_of, wait_until_idle};
use mainstay_tests::simulation::random::Random;

use super::{MAPS, metric};
use crate::support::Server;

const DEFAULT_SEED: u64 = 39;

/// The CPU time of the reference request in a release build.
const REFERENCE: Duration = Duration::from_millis(15);

/// Five times the target of 50 ms, because a virtual CPU's pauses count as CPU time.
const LONGEST_STALL: Duration = Duration::from_millis(250);

/// The most by which a release build and a debug build may raise the bound. Without a cap, a server that
/// has become slower in general would raise its own bound.
const RELEASE_SLOWDOWN_MAX: f64 = 3.0;
const DEBUG_SLOWDOWN_MAX: f64 = 30.0;

fn number(name: &str) -> Option<u64> {
    std::env::var(format!("MAINSTAY_TEST_{name}")).ok().map(|text| text.parse().unwrap())
}

/// How many times slower a server is than a release build on the reference machine.
fn slowdown_of(server: &Server) -> f64 {
    let pid = server.process.pid();
    let mut admin = server.api.connect().patiently();
    let labels = shapes::members(240_000, "\"\"");
    let body = format!(r#"{{"metadata":{{"name":"a","labels":{labels}}}}}"#);
    wait_until_idle(pid);
    let reference = cpu_time_of(pid, || {
        let created = admin.ask("POST", &format!("{MAPS}?dryRun=All"), "", Some(body));
        assert_eq!(created.status, 201);
    });
    eprintln!("the reference request takes {reference:?}");
    let is_release = mainstay_tests::process::is_optimized();
    let cap = if is_release { RELEASE_SLOWDOWN_MAX } else { DEBUG_SLOWDOWN_MAX };
    reference.div_duration_f64(REFERENCE).clamp(1.0, cap)
}

/// One server, and the random choices of one test.
struct Run {
    server: Server,
    started: Reading,
    seed: u64,
    random: RefCell<Random>,
    is_long: bool,
    /// How many times slower this server is than a release build.
    slowdown: f64,
    requests: Cell<usize>,
    /// How much of the server's log was searched for stalls.
    log_bytes: Cell<usize>,
}

/// A source of random choices.
trait Choose {
    fn below(&self, end: usize) -> usize;

    fn pick<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

impl Choose for Run {
    fn below(&self, end: usize) -> usize {
        self.random.borrow_mut().below(end)
    }
}

impl Run {
    fn start(flags: &[&str]) -> Run {
        let chosen = std::env::var("MAINSTAY_TEST_SEED").ok().map(|text| text.parse().unwrap());
        let seed = chosen.unwrap_or(DEFAULT_SEED);
        eprintln!("seed {seed}; MAINSTAY_TEST_SEED chooses another, and larger input");
        let server = Server::start(&[&["--cores=1"], flags].concat());
        let pid = server.process.pid();
        let slowdown = slowdown_of(&server);
        let random = Random::new(seed).into();
        let (requests, log_bytes) = Default::default();
        Run {
            server,
            started: Reading::of(pid),
            seed,
            random,
            is_long: chosen.is_some(),
            slowdown,
            requests,
            log_bytes,
        }
    }

    /// Makes the following choices depend only on the seed and on `name`, so that a new resource
    /// changes no other's input.
    fn begin(&self, name: &str) {
        let mix = |sum: u64, byte| sum.wrapping_mul(31).wrapping_add(u64::from(byte));
        self.random.replace(Random::new(name.bytes().fold(self.seed, mix)));
    }

    /// Sizes on both sides of those at which the server leaves the executor.
    fn bytes(&self) -> usize {
        let doublings = if self.is_long { 8 } else { 4 };
        (22_000 << self.below(doublings)) + self.below(8000)
    }

    /// Counts a request, and prints the stalls that were logged since the last one.
    fn sent(&self, what: &str) {
        self.requests.set(self.requests.get() + 1);
        let log = self.server.process.stderr();
        let new = log.get(self.log_bytes.replace(log.len())..).unwrap_or_default();
        for line in new.lines().filter(|line| line.contains("held an executor")) {
            eprintln!("at {what:.200}: {line:.300}");
        }
    }

    fn finish(self) {
        wait_until_idle(self.server.process.pid());
        let requests = self.requests.get();
        self.sent("the end");
        let longest = metric(&self.server, "mainstay_executor_longest_stall_seconds");
        let longest = Duration::from_secs_f64(longest);
        let bound = LONGEST_STALL.mul_f64(self.slowdown);
        let used = self.started.used_since();
        eprintln!(
            "{requests} requests took {used:.1?} of CPU time; the longest stall above 50 ms: {longest:?}; the bound: {bound:?}"
        );
        assert!(longest < bound, "a task held the executor for {longest:?}");
        assert!(!self.server.process.stderr().contains("panicked"));
    }
}
