//! Gathers flow control reports from all cores, for metrics and debug dumps.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::task::{Poll, Waker};
use std::time::Duration;

use mainstay_fairness::levels::Bounds;
use mainstay_request::Lock;
use mainstay_runtime::timer;

use super::counts::FlowCounts;
use super::shared::Loan;

/// How often, and how many times, to check whether all cores have reported.
const POLL_INTERVAL: Duration = Duration::from_millis(1);
const POLLS: usize = 500;

/// One core's priority levels.
#[derive(Debug, Clone, Default)]
pub struct Report(pub Vec<LevelReport>);

#[derive(Debug, Clone, Default)]
pub struct LevelReport {
    pub name: String,
    /// The level was removed but is not yet empty.
    pub quiescing: bool,
    pub idle: bool,
    pub waiting: u64,
    pub executing: u64,
    pub seats_in_use: u64,
    pub bounds: Bounds,
    pub limit: u32,
    pub loan: Loan,
    pub queues: Vec<QueueReport>,
    pub requests: Vec<RequestReport>,
    pub flows: BTreeMap<String, FlowCounts>,
}

#[derive(Debug, Clone, Default)]
pub struct QueueReport {
    pub waiting: usize,
    pub executing: u32,
    pub seats_in_use: u32,
    pub next_start: i128,
    pub waiting_seats: u32,
    pub waiting_work: i128,
}

#[derive(Debug, Clone, Default)]
pub struct RequestReport {
    pub schema: String,
    pub queue: Option<u32>,
    /// Its place in the queue; nothing when it runs.
    pub place: Option<usize>,
    pub distinguisher: String,
    /// RFC 3339.
    pub arrived: String,
    pub begun: Option<String>,
    pub first_seats: u32,
    pub last_seats: u32,
    pub lingers_us: u64,
    /// User, verb, path, namespace, name, version, resource and subresource.
    pub details: [String; 8],
}

/// Each core's latest report, and the cores that wait for a request.
#[derive(Debug, Default)]
pub struct Reports(Lock<State>);

#[derive(Debug, Default)]
struct State {
    sequence: u64,
    /// By core: the sequence number of its latest report, and the report.
    reports: BTreeMap<usize, (u64, Report)>,
    waiting: BTreeMap<usize, Waker>,
}

impl Reports {
    /// Requests a report from every core. A core that is too busy contributes its previous one.
    pub(crate) async fn gather(&self, cores: usize) -> Vec<Report> {
        let (sequence, wakers) = {
            let mut state = self.0.lock();
            state.sequence += 1;
            (state.sequence, std::mem::take(&mut state.waiting))
        };
        wakers.into_values().for_each(Waker::wake);
        for _ in 0..POLLS {
            if self.published(sequence) >= cores {
                break;
            }
            timer::sleep(POLL_INTERVAL).await;
        }
        self.0.lock().reports.values().map(|(_, report)| report.clone()).collect()
    }

    fn published(&self, sequence: u64) -> usize {
        let state = self.0.lock();
        state.reports.values().filter(|(published, _)| *published >= sequence).count()
    }

    /// Waits for a report request that this core has not served.
    pub async fn requested(&self, core: usize) -> u64 {
        poll_fn(|context| {
            let mut state = self.0.lock();
            let published = state.reports.get(&core).map_or(0, |(sequence, _)| *sequence);
            if state.sequence > published {
                return Poll::Ready(state.sequence);
            }
            state.waiting.insert(core, context.waker().clone());
            Poll::Pending
        })
        .await
    }

    pub(crate) fn publish(&self, core: usize, sequence: u64, report: Report) {
        self.0.lock().reports.insert(core, (sequence, report));
    }
}
