//! Divides a core's time among the classes by deficit round robin, and within a class among its users.
//!
//! In each **period** a class gets credit by its share, and begins slices while it has some. The period ends
//! when nothing else is runnable, or when the work outside slices has had its own share. So a class that is
//! alone has the whole core. This file reads no clock.

use std::collections::BTreeMap;
use std::task::Waker;

use super::Class;
use crate::limits::{
    CLASS_DEBT_US, CLASS_SHARES_US, CLASS_USER_FLOWS, PERIOD_SCALE_MAX, QUEUED_SLICE_US,
    SERVER_FLOW_WEIGHT, UNCLASSIFIED_SHARE_US,
};

/// Slices that wait behind each other. The flows of a class get about equal time.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Flow {
    /// Comes before all others, and cannot starve them, because its work began in one of them.
    Resumed,
    FanOuts,
    /// The new requests of a user.
    Requests(usize),
    /// The loops of a user; 0 is the server.
    Loops(usize),
}

const FLOWS: usize = 3 + 2 * CLASS_USER_FLOWS;
const SERVER_FLOW: usize = 2;

impl Flow {
    fn index(self) -> usize {
        let of_user = |user: usize| {
            ((user as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as usize % CLASS_USER_FLOWS
        };
        match self {
            Flow::Resumed => 0,
            Flow::FanOuts => 1,
            Flow::Loops(0) => SERVER_FLOW,
            Flow::Loops(user) => 3 + 2 * of_user(user),
            Flow::Requests(user) => 4 + 2 * of_user(user),
        }
    }
}

/// The place of a waiting slice.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Position {
    class: Class,
    flow: usize,
    /// Its virtual start time, and the number of its arrival.
    key: (u64, u64),
}

/// One class. The limits on connections and streams bound what waits here.
struct Queue {
    credit_us: i64,
    waiting: BTreeMap<(u64, u64), Waker>,
    /// Slices wait, or were woken in this round, so a new one may not pass them.
    is_contended: bool,
    /// The virtual start time of the last woken slice, and that of the next slice of each flow.
    virtual_us: u64,
    flows_us: [u64; FLOWS],
    /// The moving average of the slices that have waited, which tells how many to wake.
    slice_ns: u64,
    /// The first of those that were woken last. Tasks may run in another order, and must not starve it.
    first_woken: Option<(u64, u64)>,
}

struct Slice {
    class: Class,
    /// Known only if it has waited.
    flow: Option<usize>,
    begun_us: u64,
}

/// The classes of one core.
pub(crate) struct Queues {
    queues: [Queue; CLASS_SHARES_US.len()],
    running: Option<Slice>,
    /// The start of the period, plus the time of its slices.
    classified_until_us: u64,
    arrivals: u64,
}

impl Queues {
    pub(crate) fn new(now_us: u64) -> Queues {
        let queues = CLASS_SHARES_US.map(|share_us| Queue {
            credit_us: share_us as i64,
            waiting: BTreeMap::new(),
            is_contended: false,
            virtual_us: 1,
            flows_us: [0; FLOWS],
            slice_ns: 1000 * QUEUED_SLICE_US,
            first_woken: None,
        });
        Queues { queues, running: None, classified_until_us: now_us, arrivals: 0 }
    }

    /// Ends the running slice, and begins a new one unless that has to wait.
    #[inline]
    pub(crate) fn try_begin(&mut self, class: Class, now_us: u64) -> bool {
        self.end_slice(now_us);
        let queue = &self.queues[class as usize];
        let may_begin = queue.credit_us > 0 && !queue.is_contended;
        self.running = may_begin.then_some(Slice { class, flow: None, begun_us: now_us });
        may_begin
    }

    #[inline]
    pub(crate) fn end_slice(&mut self, now_us: u64) {
        let Some(Slice { class, flow, begun_us }) = self.running.take() else { return };
        let took_us = now_us.saturating_sub(begun_us);
        self.charge(class, took_us);
        if let Some(flow) = flow {
            let (queue, took_us) = (&mut self.queues[class as usize], took_us.min(CLASS_DEBT_US));
            let weight = if flow == SERVER_FLOW { SERVER_FLOW_WEIGHT } else { 1 };
            queue.flows_us[flow] += (took_us / weight).saturating_sub(QUEUED_SLICE_US);
            queue.slice_ns = (7 * queue.slice_ns + 1000 * took_us) / 8;
        }
    }

    #[inline]
    pub(crate) fn charge(&mut self, class: Class, took_us: u64) {
        self.queues[class as usize].credit_us -= took_us as i64;
        self.classified_until_us += took_us;
    }

    pub(crate) fn credit_us(&self, class: Class) -> u64 {
        self.queues[class as usize].credit_us.max(0) as u64
    }

    pub(crate) fn slice_begun_us(&self) -> Option<u64> {
        Some(self.running.as_ref()?.begun_us)
    }

    pub(crate) fn enqueue(&mut self, class: Class, flow: Flow) -> Position {
        let (queue, index) = (&mut self.queues[class as usize], flow.index());
        let start_us = match flow {
            Flow::Resumed => 0,
            _ => queue.flows_us[index].max(queue.virtual_us),
        };
        queue.flows_us[index] = start_us + QUEUED_SLICE_US;
        queue.is_contended = true;
        self.arrivals += 1;
        queue.waiting.insert((start_us, self.arrivals), Waker::noop().clone());
        Position { class, flow: index, key: (start_us, self.arrivals) }
    }

    /// Begins a slice that was woken. If those before it have used up the credit, it keeps its place.
    pub(crate) fn poll(&mut self, position: Position, waker: &Waker, now_us: u64) -> bool {
        let Position { class, flow, key } = position;
        self.end_slice(now_us);
        let queue = &mut self.queues[class as usize];
        let has_credit = queue.credit_us > 0 || queue.first_woken == Some(key);
        if !has_credit || queue.waiting.contains_key(&key) {
            queue.is_contended = true;
            queue.waiting.insert(key, waker.clone());
            return false;
        }
        self.running = Some(Slice { class, flow: Some(flow), begun_us: now_us });
        true
    }

    pub(crate) fn remove(&mut self, position: Position) -> Option<Waker> {
        self.queues[position.class as usize].waiting.remove(&position.key)
    }

    pub(crate) fn waiting(&self, class: Class) -> usize {
        self.queues[class as usize].waiting.len()
    }

    pub(crate) fn has_waiting(&self) -> bool {
        self.queues.iter().any(|queue| !queue.waiting.is_empty())
    }

    /// The core has slept, with no slice waiting.
    pub(crate) fn restart(&mut self, now_us: u64) {
        self.classified_until_us = now_us;
        self.begin_period(now_us);
    }

    /// Where the work outside slices has taken more than its share, the classes get more in proportion.
    pub(crate) fn begin_period(&mut self, now_us: u64) {
        let unclassified_us = now_us.saturating_sub(self.classified_until_us);
        let scale = (unclassified_us / UNCLASSIFIED_SHARE_US).clamp(1, PERIOD_SCALE_MAX);
        self.classified_until_us = now_us;
        for (queue, share_us) in self.queues.iter_mut().zip(CLASS_SHARES_US) {
            let debt_max_us = if queue.waiting.is_empty() { 0 } else { CLASS_DEBT_US as i64 };
            queue.credit_us = queue.credit_us.clamp(-debt_max_us, 0) + (share_us * scale) as i64;
        }
    }

    /// Ends a round of the scheduler, and returns the slices to wake for the next one.
    pub(crate) fn end_round(&mut self, now_us: u64) -> Vec<Waker> {
        if now_us >= self.classified_until_us + UNCLASSIFIED_SHARE_US {
            self.begin_period(now_us);
        }
        let mut woken = Vec::new();
        for queue in self.queues.iter_mut().filter(|queue| queue.is_contended) {
            queue.is_contended = !queue.waiting.is_empty();
            queue.first_woken = queue.waiting.keys().next().copied();
            for _ in 0..(1000 * queue.credit_us.max(0) as u64).div_ceil(queue.slice_ns + 1) {
                let Some(((start_us, _), waker)) = queue.waiting.pop_first() else { break };
                queue.virtual_us = queue.virtual_us.max(start_us);
                woken.push(waker);
            }
        }
        woken
    }
}
