//! Records and checks the history of a real cluster's clients. `call` sends one call, `clients`
//! generate load, `watchers` watch every member and resume, `leases` keep keys alive, `check`
//! verifies by revisions, and `replay` uses the simulator's checker. `Run` combines them.

mod call;
mod check;
mod clients;
mod leases;
mod replay;
mod watchers;

use std::cell::RefCell;
use std::time::{Duration, Instant};

pub(crate) use check::Summary;
pub use check::check;
pub(crate) use clients::Clients;
pub use clients::{Load, seed};
pub use leases::LeaseHolder;
use mainstay_proto::watch::WatchResponse;
pub(crate) use watchers::{Watched, Watchers};

use crate::cluster::Cluster;
use crate::grpc::{Client, block_on};

/// All keys of a history begin with this.
pub(crate) const PREFIX: &str = "/history/";
/// The end of the range of them.
pub(crate) const PREFIX_END: &str = "/history0";
/// Written last, so that watchers know where the end is.
const END_KEY: &str = "/history/~end";

/// Microseconds since a run began; one clock for all clients.
pub type Micros = u64;

/// The clock of a run.
#[derive(Debug, Clone, Copy)]
pub struct Clock(Instant);

impl Clock {
    pub fn start() -> Clock {
        Clock(Instant::now())
    }

    pub(crate) fn now(&self) -> Micros {
        self.0.elapsed().as_micros() as Micros
    }
}

/// A client's request. Values are unique, so each identifies its write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Call {
    Put {
        key: String,
        value: String,
    },
    /// Both in one transaction.
    PutTwo {
        keys: [String; 2],
        value: String,
    },
    /// A put, if the key's modification is still this revision (0: it does not exist); else a read of the key.
    CompareAndPut {
        key: String,
        expected: i64,
        value: String,
    },
    Delete {
        key: String,
    },
    Get {
        key: String,
        serializable: bool,
    },
    /// All keys of the history.
    List {
        serializable: bool,
    },
}

impl Call {
    pub(crate) fn writes(&self) -> bool {
        !matches!(self, Call::Get { .. } | Call::List { .. })
    }

    /// Whether the response must reflect everything that completed before the request.
    pub(crate) fn is_linearizable(&self) -> bool {
        !matches!(self, Call::Get { serializable: true, .. } | Call::List { serializable: true })
    }

    /// The value that names the write, unless it is a deletion.
    pub fn value(&self) -> Option<&str> {
        match self {
            Call::Put { value, .. }
            | Call::PutTwo { value, .. }
            | Call::CompareAndPut { value, .. } => Some(value),
            _ => None,
        }
    }
}

/// A key as a read saw it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pair {
    pub key: String,
    pub value: String,
    pub created: i64,
    pub modified: i64,
    pub version: i64,
}

/// The outcome of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// Succeeded at this revision.
    Done {
        revision: i64,
        /// Something was written or deleted.
        changed: bool,
        /// What was read.
        pairs: Vec<Pair>,
    },
    /// No response, or an ambiguous one: the call may take effect at any later time.
    Unknown(String),
    /// Certainly not done.
    Refused(String),
}

/// One call of one client.
#[derive(Debug, Clone)]
pub struct Operation {
    pub client: usize,
    pub member: usize,
    pub call: Call,
    pub invoked: Micros,
    pub returned: Micros,
    pub outcome: Outcome,
}

/// A change of one key, as a watcher received it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub revision: i64,
    pub key: String,
    /// `None`: it was deleted.
    pub value: Option<String>,
}

/// Everything that was seen of a run.
#[derive(Debug, Default)]
pub struct History {
    pub operations: Vec<Operation>,
    /// All changes of the keys, in order, as read back at the end.
    pub changes: Vec<Change>,
    pub watched: Vec<Watched>,
}

/// Load and watchers on a cluster, from a start to an end.
pub struct Run {
    pub clock: Clock,
    clients: Clients,
    watchers: Watchers,
    /// What the test itself wrote.
    own: RefCell<Vec<Operation>>,
}

impl Run {
    /// Begins; prints the seed.
    pub fn start(cluster: &Cluster, load: &Load) -> Run {
        eprintln!("seed {} (MAINSTAY_TEST_SEED={} repeats it)", load.seed, load.seed);
        let clock = Clock::start();
        let watchers = Watchers::start(clock, &cluster.clients());
        let clients = Clients::start(clock, &cluster.clients(), load);
        Run { clock, clients, watchers, own: RefCell::default() }
    }

    /// The number of successful calls so far.
    pub(crate) fn answered(&self) -> u64 {
        self.clients.answered()
    }

    /// Waits for `more` further successful calls.
    pub fn wait_for_responses(&self, more: u64) {
        let begin = self.answered();
        let started = Instant::now();
        while self.answered() < begin + more {
            assert!(started.elapsed() < WORK_TIMEOUT, "no {more} answers within {WORK_TIMEOUT:?}");
            std::thread::sleep(Duration::from_millis(5));
        }
    }

    /// Writes a key through the first of these members that responds, as an extra client. Returns
    /// the revision and the value, which differs from `value` after a retry.
    pub fn put(
        &self,
        cluster: &Cluster,
        members: &[usize],
        key: &str,
        value: &str,
    ) -> (i64, String) {
        put(self.clock, &self.own, cluster, members, key, value)
    }

    /// Stops the load, waits for every watcher to see the last write, and collects the history. All
    /// members must be running.
    pub fn finish(self, cluster: &Cluster) -> History {
        let mut operations = self.clients.stop();
        let all: Vec<usize> = (0..cluster.size()).collect();
        let last = put(self.clock, &self.own, cluster, &all, END_KEY, "end").0;
        operations.extend(self.own.take());
        let watched = self.watchers.finish(last);
        // A call that timed out can still commit after the last write, and a watcher may see it.
        let newest = watched.iter().filter_map(|watched| watched.changes.last());
        let last = newest.map(|(change, _)| change.revision).fold(last, i64::max);
        let changes = read_back(cluster, last);
        cluster.assert_replicas_equal(last);
        History { operations, changes, watched }
    }
}

/// The longest accepted time without progress under load.
const WORK_TIMEOUT: Duration = Duration::from_secs(30);
/// The timeout of the test's own calls.
const OWN_TIMEOUT: Duration = Duration::from_secs(3);
/// The test's own number among the clients.
const OWN: usize = 1000;

fn put(
    clock: Clock,
    own: &RefCell<Vec<Operation>>,
    cluster: &Cluster,
    members: &[usize],
    key: &str,
    value: &str,
) -> (i64, String) {
    let started = Instant::now();
    for attempt in 0.. {
        assert!(started.elapsed() < WORK_TIMEOUT, "no put was answered within {WORK_TIMEOUT:?}");
        let value = match attempt {
            0 => value.to_owned(),
            again => format!("{value}, again {again}"),
        };
        let member = members[attempt % members.len()];
        let call = Call::Put { key: key.to_owned(), value: value.clone() };
        let invoked = clock.now();
        let result = block_on(async {
            let client = Client::try_connect(cluster.client(member)).await?;
            Some(call::send_call(&client, &call, OWN_TIMEOUT).await)
        });
        // What was never sent is no operation.
        let Some(outcome) = result else { continue };
        let done = match &outcome {
            Outcome::Done { revision, .. } => Some(*revision),
            _ => None,
        };
        let returned = clock.now();
        own.borrow_mut().push(Operation { client: OWN, member, call, invoked, returned, outcome });
        if let Some(revision) = done {
            return (revision, value);
        }
    }
    unreachable!("it ends by an answer or by the time")
}

/// Reads all changes up to `last` with a watch on each member, and checks that they agree.
fn read_back(cluster: &Cluster, last: i64) -> Vec<Change> {
    let mut reference: Option<Vec<Change>> = None;
    for member in 0..cluster.size() {
        let changes = block_on(watchers::all_changes(cluster.client(member), last));
        match &reference {
            None => reference = Some(changes),
            Some(first) => assert_same(first, &changes, member),
        }
    }
    reference.unwrap_or_default()
}

fn assert_same(first: &[Change], other: &[Change], member: usize) {
    let differs = first.iter().zip(other).position(|(one, other)| one != other);
    let at = differs.unwrap_or(first.len().min(other.len()));
    assert!(
        first == other,
        "member {member} tells another history than member 0, from change {at} of {} and {} on: \
         {:?}, not {:?}",
        other.len(),
        first.len(),
        other.get(at),
        first.get(at)
    );
}

/// The changes in one watch response, in order.
fn changes_of(response: &WatchResponse) -> Vec<Change> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    response
        .events
        .iter()
        .filter_map(|event| {
            let deleted = event.kind == mainstay_proto::EventType::Delete as i32;
            let pair = event.kv.as_ref()?;
            let value = (!deleted).then(|| text(&pair.value));
            Some(Change { revision: pair.mod_revision, key: text(&pair.key), value })
        })
        .collect()
}
