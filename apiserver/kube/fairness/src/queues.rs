//! The running and waiting requests of one priority level on one core.
//!
//! Each flow may use a few of the queues. Each queue has a virtual time (**progress**) at which its
//! next request may start. The queue whose request would finish first is served next and is charged
//! for the work, so a busy queue gets no more than a quiet one. This is fair queuing (Demers,
//! Keshav and Shenker, 1989) with seats instead of bits.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};

use slab::Slab;

use crate::config::{LevelSpec, Queuing};
use crate::dealer::Hand;
use crate::demand::{Meter, Observed};
use crate::division::Part;
use crate::estimate::Seats;
use crate::limits::{ASSUMED_SERVICE_US, MAX_QUEUES};

/// What happens to a request that cannot run immediately.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Discipline {
    /// Every request runs at once.
    Exempt,
    Reject,
    Queue(Queuing),
}

impl Discipline {
    /// The discipline that a level's configuration specifies.
    pub fn of(level: &LevelSpec) -> Discipline {
        match (level.is_exempt(), level.queuing()) {
            (true, _) => Discipline::Exempt,
            (false, None) => Discipline::Reject,
            (false, Some(queuing)) => {
                let queues = queuing.queues.clamp(1, MAX_QUEUES);
                Discipline::Queue(Queuing { queues, ..queuing })
            }
        }
    }
}

/// Identifies a running or waiting request.
pub type Id = usize;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Runs(Id),
    /// It waits until [`Queues::take_begun`] returns it.
    Waits(Id),
    Refused(Refusal),
}

/// Why a request is refused. The texts are metric label values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Refusal {
    QueueFull,
    ConcurrencyLimit,
    TimeOut,
}

impl Refusal {
    pub const ALL: [Refusal; 3] = [Refusal::QueueFull, Refusal::ConcurrencyLimit, Refusal::TimeOut];

    pub fn text(self) -> &'static str {
        match self {
            Refusal::QueueFull => "queue-full",
            Refusal::ConcurrencyLimit => "concurrency-limit",
            Refusal::TimeOut => "time-out",
        }
    }
}

/// Seats times nanoseconds. It cannot overflow in practice.
pub type Work = i128;

fn work(seats: u32, duration_us: u64) -> Work {
    Work::from(seats) * Work::from(duration_us) * 1_000
}

/// A request, with the caller's data in `detail`.
#[derive(Debug)]
pub struct Request<T> {
    pub detail: T,
    pub seats: Seats,
    pub arrived_us: u64,
    /// `None` while it waits.
    pub begun_us: Option<u64>,
    /// `None` if the level has no queues.
    pub queue: Option<u32>,
    /// It has finished, but still holds its final seats.
    pub lingers: bool,
    arrived_at: Work,
}

impl<T> Request<T> {
    fn work(&self) -> Work {
        work(self.seats.first, ASSUMED_SERVICE_US) + work(self.seats.last, self.seats.lingers_us)
    }
}

#[derive(Debug, Default)]
pub struct Queue {
    waiting: VecDeque<Id>,
    pub waiting_seats: u32,
    pub waiting_work: Work,
    pub running: u32,
    pub seats_in_use: u32,
    /// The virtual time at which its next request may start.
    pub next_start: Work,
}

/// The memory of a level that asks for this many queues, on one core.
pub fn queue_bytes(queues: u32) -> usize {
    queues.min(MAX_QUEUES) as usize * size_of::<Queue>()
}

impl Queue {
    pub fn waiting(&self) -> impl ExactSizeIterator<Item = Id> + '_ {
        self.waiting.iter().copied()
    }

    fn is_active(&self) -> bool {
        self.running > 0 || !self.waiting.is_empty()
    }
}

/// One level on one core.
#[derive(Debug)]
pub struct Queues<T> {
    discipline: Discipline,
    /// The seats that may be in use at once.
    limit: u32,
    queues: Vec<Queue>,
    /// The queues that have waiting requests.
    occupied: Vec<u32>,
    requests: Slab<Request<T>>,
    /// When finished requests release their final seats.
    lingering: BinaryHeap<Reverse<(u64, Id)>>,
    /// The requests dispatched since the last `take_begun`.
    begun: Vec<Id>,
    now_us: u64,
    /// Virtual time: the work given to each active queue since all were idle.
    progress: Work,
    active: u32,
    running: u32,
    seats_in_use: u32,
    seats_waiting: u32,
    arrivals: usize,
    last_served: u32,
    demand: Meter,
}

impl<T> Queues<T> {
    pub fn new(discipline: Discipline, limit: u32, now_us: u64) -> Queues<T> {
        let mut queues = Queues {
            discipline,
            limit,
            queues: Vec::new(),
            occupied: Vec::new(),
            requests: Slab::new(),
            lingering: BinaryHeap::new(),
            begun: Vec::new(),
            now_us,
            progress: 0,
            active: 0,
            running: 0,
            seats_in_use: 0,
            seats_waiting: 0,
            arrivals: 0,
            last_served: 0,
            demand: Meter::new(now_us),
        };
        queues.set_discipline(discipline);
        queues
    }

    /// Changes the discipline. Requests in surplus queues are still served.
    pub fn set_discipline(&mut self, discipline: Discipline) {
        self.discipline = discipline;
        let desired = self.configured_queues();
        if self.queues.len() < desired {
            self.queues.resize_with(desired, Queue::default);
        }
        self.drop_surplus();
        self.queues.shrink_to_fit();
    }

    fn configured_queues(&self) -> usize {
        match self.discipline {
            Discipline::Queue(queuing) => queuing.queues.max(1) as usize,
            _ => 0,
        }
    }

    fn drop_surplus(&mut self) {
        let is_idle = |queue: &Queue| !queue.is_active() && queue.seats_in_use == 0;
        while self.queues.len() > self.configured_queues()
            && self.queues.last().is_some_and(is_idle)
        {
            self.queues.pop();
        }
    }

    pub fn limit(&self) -> u32 {
        self.limit
    }

    pub fn set_limit(&mut self, now_us: u64, limit: u32) {
        self.pass(now_us);
        self.limit = limit;
        self.serve();
    }

    /// Whether a request of this many seats would run immediately.
    pub fn has_room(&self, seats: u32) -> bool {
        self.occupied.is_empty() && self.fits(seats)
    }

    /// A request that is wider than the level runs when nothing else does.
    fn fits(&self, seats: u32) -> bool {
        match self.discipline {
            Discipline::Exempt => true,
            _ if seats > self.limit => self.running == 0,
            _ => self.seats_in_use + seats <= self.limit,
        }
    }

    /// Admits, queues or refuses a request. `hash` is the hash of its flow.
    pub fn arrive(&mut self, now_us: u64, seats: Seats, hash: u64, detail: T) -> Verdict {
        self.pass(now_us);
        let mut request = Request {
            detail,
            seats,
            arrived_us: now_us,
            begun_us: None,
            queue: None,
            lingers: false,
            arrived_at: self.progress,
        };
        let Discipline::Queue(queuing) = self.discipline else {
            if !self.fits(seats.most()) {
                return Verdict::Refused(Refusal::ConcurrencyLimit);
            }
            request.begun_us = Some(now_us);
            self.running += 1;
            self.seats_in_use += seats.most();
            self.record_demand();
            return Verdict::Runs(self.requests.insert(request));
        };
        let index = self.choose_queue(queuing, hash);
        let length = self.queues[index as usize].waiting.len();
        if self.seats_in_use >= self.limit && length >= queuing.queue_length_limit as usize {
            return Verdict::Refused(Refusal::QueueFull);
        }
        request.queue = Some(index);
        let id = self.requests.insert(request);
        self.enqueue(index, id);
        self.serve();
        if self.requests[id].begun_us.is_none() {
            return Verdict::Waits(id);
        }
        self.begun.retain(|one| *one != id);
        Verdict::Runs(id)
    }

    /// The flow's queue with the least waiting work. Ties rotate.
    fn choose_queue(&mut self, queuing: Queuing, hash: u64) -> u32 {
        let hand = Hand::deal(hash, queuing.queues.max(1), queuing.hand_size.max(1));
        let cards = hand.cards();
        let offset = self.arrivals % cards.len();
        self.arrivals = self.arrivals.wrapping_add(1);
        let rotated = cards[offset..].iter().chain(&cards[..offset]).copied();
        let least = rotated.min_by_key(|card| self.queues[*card as usize].waiting_work);
        least.expect("a hand has a card")
    }

    /// Modifies a queue and updates the count of active queues.
    fn change(&mut self, index: u32, change: impl FnOnce(&mut Queue)) {
        let queue = &mut self.queues[index as usize];
        let was_active = queue.is_active();
        change(queue);
        match (was_active, queue.is_active()) {
            (false, true) => self.active += 1,
            (true, false) => self.active -= 1,
            _ => {}
        }
    }

    fn enqueue(&mut self, index: u32, id: Id) {
        let seats = self.requests[id].seats.most();
        let work = self.requests[id].work();
        let progress = self.progress;
        if self.queues[index as usize].waiting.is_empty() {
            self.occupied.push(index);
        }
        self.change(index, |queue| {
            if !queue.is_active() {
                queue.next_start = progress;
            }
            queue.waiting.push_back(id);
            queue.waiting_seats += seats;
            queue.waiting_work += work;
        });
        self.seats_waiting += seats;
        self.record_demand();
        self.clamp_next_start(index);
    }

    /// Takes a request out of its queue.
    fn leave_queue(&mut self, index: u32, id: Id) {
        let seats = self.requests[id].seats.most();
        let work = self.requests[id].work();
        self.change(index, |queue| {
            match queue.waiting.front() {
                Some(first) if *first == id => drop(queue.waiting.pop_front()),
                _ => queue.waiting.retain(|one| *one != id),
            }
            queue.waiting_seats -= seats;
            queue.waiting_work -= work;
        });
        if self.queues[index as usize].waiting.is_empty() {
            self.occupied.retain(|one| *one != index);
        }
        self.seats_waiting -= seats;
    }

    /// A queue earns no credit for the time before its oldest request arrived.
    fn clamp_next_start(&mut self, index: u32) {
        let queue = &mut self.queues[index as usize];
        if let Some(oldest) = queue.waiting.front() {
            queue.next_start = queue.next_start.max(self.requests[*oldest].arrived_at);
        }
    }

    /// Dispatches as many waiting requests as fit.
    fn serve(&mut self) {
        while !self.occupied.is_empty() && self.seats_in_use < self.limit {
            let Some(index) = self.next_queue() else { return };
            let id = self.queues[index as usize].waiting[0];
            if !self.fits(self.requests[id].seats.most()) {
                return;
            }
            self.begin(index, id);
        }
    }

    /// The queue whose oldest request would finish first. Ties are broken round-robin.
    fn next_queue(&self) -> Option<u32> {
        let count = self.queues.len() as u32;
        let key = |index: &u32| {
            let queue = &self.queues[*index as usize];
            let end = queue.next_start + self.requests[queue.waiting[0]].work();
            (end, (index + count - 1 - self.last_served % count) % count)
        };
        self.occupied.iter().copied().min_by_key(key)
    }

    fn begin(&mut self, index: u32, id: Id) {
        self.leave_queue(index, id);
        let now_us = self.now_us;
        let request = &mut self.requests[id];
        request.begun_us = Some(now_us);
        let seats = request.seats.most();
        let work = request.work();
        self.change(index, |queue| {
            queue.running += 1;
            queue.seats_in_use += seats;
            queue.next_start += work;
        });
        self.last_served = index;
        self.running += 1;
        self.seats_in_use += seats;
        self.record_demand();
        self.begun.push(id);
        self.clamp_next_start(index);
    }

    /// Finishes a running request.
    pub fn finish(&mut self, now_us: u64, id: Id) {
        self.pass(now_us);
        let request = &mut self.requests[id];
        assert!(!request.lingers, "a request ends once");
        let begun_us = request.begun_us.expect("what ends has begun");
        let seats = request.seats;
        if let Some(index) = request.queue {
            let took = work(seats.first, now_us.saturating_sub(begun_us));
            self.change(index, |queue| {
                queue.running -= 1;
                queue.next_start += took - work(seats.first, ASSUMED_SERVICE_US);
            });
            self.clamp_next_start(index);
        }
        self.running -= 1;
        if seats.lingers_us > 0 {
            self.requests[id].lingers = true;
            self.lingering.push(Reverse((now_us + seats.lingers_us, id)));
        } else {
            self.release(id);
        }
        self.serve();
    }

    fn release(&mut self, id: Id) {
        let request = self.requests.remove(id);
        let seats = request.seats.most();
        self.seats_in_use -= seats;
        if let Some(index) = request.queue {
            self.change(index, |queue| queue.seats_in_use -= seats);
            self.drop_surplus();
        }
        self.record_demand();
    }

    /// Cancels a waiting request. Returns `false` if it has already started, in which case the
    /// caller must [`finish`](Self::finish) it.
    pub fn give_up(&mut self, now_us: u64, id: Id) -> bool {
        self.pass(now_us);
        let request = &self.requests[id];
        let (None, Some(index)) = (request.begun_us, request.queue) else { return false };
        self.leave_queue(index, id);
        self.requests.remove(id);
        self.clamp_next_start(index);
        self.record_demand();
        self.serve();
        true
    }

    /// Advances time, releasing lingering seats and dispatching waiting requests.
    #[cfg(test)]
    pub(crate) fn advance(&mut self, now_us: u64) {
        self.pass(now_us);
        self.serve();
    }

    fn pass(&mut self, now_us: u64) {
        let passed_us = now_us.saturating_sub(self.now_us);
        self.now_us = now_us.max(self.now_us);
        if self.active == 0 {
            self.progress = 0;
        } else {
            let desired = (self.seats_in_use + self.seats_waiting).min(self.limit);
            let given = work(desired, passed_us) / Work::from(self.active);
            self.progress += given;
        }
        while let Some(Reverse((until_us, id))) = self.lingering.peek().copied()
            && until_us <= self.now_us
        {
            self.lingering.pop();
            self.release(id);
        }
    }

    fn record_demand(&mut self) {
        self.demand.set(self.now_us, self.seats_in_use + self.seats_waiting);
    }

    /// Returns the requests dispatched since the previous call.
    pub fn take_begun(&mut self) -> Vec<Id> {
        std::mem::take(&mut self.begun)
    }

    /// Returns the demand since the previous call.
    pub fn take_demand(&mut self, now_us: u64) -> Observed {
        self.demand.take(now_us)
    }

    /// This core's demand on the level.
    pub fn part(&self) -> Part {
        let flows = match self.discipline {
            Discipline::Queue(_) => self.active,
            _ => self.running,
        };
        Part { seats: self.seats_in_use + self.seats_waiting, flows }
    }

    /// Nothing runs, waits or lingers.
    pub fn is_idle(&self) -> bool {
        self.requests.is_empty()
    }

    pub fn running(&self) -> u32 {
        self.running
    }

    pub fn waiting(&self) -> usize {
        self.occupied.iter().map(|index| self.queues[*index as usize].waiting.len()).sum()
    }

    pub fn has_waiting(&self) -> bool {
        !self.occupied.is_empty()
    }

    pub fn seats_in_use(&self) -> u32 {
        self.seats_in_use
    }

    pub fn queues(&self) -> &[Queue] {
        &self.queues
    }

    pub fn requests(&self) -> impl Iterator<Item = (Id, &Request<T>)> {
        self.requests.iter()
    }

    pub fn request(&self, id: Id) -> Option<&Request<T>> {
        self.requests.get(id)
    }

    pub fn request_mut(&mut self, id: Id) -> Option<&mut Request<T>> {
        self.requests.get_mut(id)
    }
}

#[cfg(test)]
mod tests;
