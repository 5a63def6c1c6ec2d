//! One request of either API: its user and priority, deadline, cancellation, memory, CPU time, timings, span
//! and feature gates.
//!
//! The HTTP server begins a [`RequestScope`] for each request, and makes it the thread's current one
//! while it polls the handler or the response. The runtime passes it to every job on another thread.
//! [`RequestScope::spawn`] and [`RequestScope::resume`] continue it in another task. Between requests, the
//! current scope is the connection's own.

mod interruption;
pub mod latency;
mod memory;
mod metrics;
mod room;
mod scheduling;
mod unchecked;

use std::any::Any;
use std::future::poll_fn;
use std::ops::Deref;
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64};
use std::sync::{Arc, OnceLock};
use std::task::ready;

use mainstay_request::{Interval, Owner, Stop, Unchecked, with_owner};
use mainstay_runtime::classes::Priority;
pub use mainstay_runtime::limits::OFFLOADING_USERS;
use mainstay_runtime::meter::{self, Meter};
use mainstay_runtime::test_switches::Switch;
use mainstay_runtime::{spawn_local, timer};
use once_cell::race::OnceBox;

use self::interruption::Interruption;
pub use self::interruption::allow_test_interruption;
use self::memory::Memory;
pub use self::memory::Purpose;
pub(crate) use self::metrics::encode_metrics;
pub use self::metrics::report;
pub use self::room::Room;
pub(crate) use self::scheduling::Resumption;
pub use self::scheduling::{
    Exemption, Held, call_timeout, set_class, wait_to_begin, wait_to_resume,
};
use self::unchecked::Finding;
use crate::client_memory::{Account, Requester};
use crate::trace::Span;
use crate::{limits, usage};

/// A handle of one request.
#[derive(Clone)]
pub struct RequestScope(Arc<dyn Owner>);

/// What all tasks and threads of a request share.
#[derive(Default)]
pub struct RequestState {
    /// Set in a [part](RequestScope::part), which has only `memory` and `journal` of its own.
    whole: Option<RequestScope>,
    pub(crate) account: Option<Arc<Account>>,
    /// The authenticated user. Without one, the request belongs to its connection's.
    pub(crate) requester: OnceLock<Requester>,
    pub(crate) cpu: OnceLock<Arc<Meter>>,
    pub(crate) span: OnceLock<Span>,
    timed: OnceBox<latency::Timed>,
    priority: Priority,
    exemptions: AtomicU32,
    /// 0 for none.
    deadline_ms: AtomicU64,
    is_abandoned: AtomicBool,
    shares_read_index: AtomicBool,
    has_read_index: AtomicBool,
    memory: Memory,
    finding: OnceBox<Finding>,
    interruption: OnceBox<Interruption>,
    journal: OnceLock<Box<dyn Any + Send + Sync>>,
}

/// Makes long work leave the calling thread, because it serves clients. A test can lower the inline budget,
/// so that ordinary requests are interrupted at all their steps.
pub fn keep_thread_responsive() {
    mainstay_request::set_inline_budget_of_thread(
        Switch::InlineBudget.number().unwrap_or(limits::INLINE_BUDGET),
    );
}

#[inline]
fn state_of(owner: &Arc<dyn Owner>) -> Option<&RequestState> {
    (&**owner as &dyn Any).downcast_ref()
}

/// Calls `read` with the current request, if there is one.
#[inline]
pub fn with_current<T>(read: impl FnOnce(&RequestState) -> T) -> Option<T> {
    with_owner(|owner| owner.and_then(state_of).map(read))
}

impl Deref for RequestScope {
    type Target = RequestState;

    #[inline]
    fn deref(&self) -> &RequestState {
        state_of(&self.0).expect("a scope is made from a state")
    }
}

impl RequestScope {
    pub(crate) fn of_account(account: Option<Arc<Account>>) -> RequestScope {
        RequestScope(Arc::new(RequestState { account, ..RequestState::default() }))
    }

    /// A new request of the current connection, or else of the server itself.
    pub fn begin() -> RequestScope {
        RequestScope::of_account(with_current(|current| current.whole().account.clone()).flatten())
    }

    /// The current request, or else a new one of the server itself.
    pub fn current() -> RequestScope {
        let current = with_owner(|owner| owner.filter(|one| state_of(one).is_some()).cloned());
        current.map_or_else(RequestScope::begin, RequestScope)
    }

    /// A piece of work with its own share of memory, such as one deletion of many. What it has not
    /// freed at its end has passed to the store, a cache or the connection.
    #[must_use]
    pub fn part(&self) -> RequestScope {
        let whole = Some(self.whole.as_ref().unwrap_or(self).clone());
        RequestScope(Arc::new(RequestState { whole, ..RequestState::default() }))
    }

    /// Runs `work` with this request as the current one.
    #[inline]
    pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        mainstay_request::enter(Some(&self.0), work)
    }

    /// Polls `work` with this request as the current one.
    pub fn run<F: Future + ?Sized>(self, mut work: Pin<&mut F>) -> impl Future<Output = F::Output> {
        poll_fn(move |context| self.enter(|| work.as_mut().poll(context)))
    }

    /// Like [`run`](Self::run), as all the work of a task on another executor.
    pub fn resume<F: Future + ?Sized>(self, work: Pin<&mut F>) -> impl Future<Output = F::Output> {
        if let Some(cpu) = self.whole().cpu.get() {
            usage::charge_like(cpu);
        }
        self.run_in_class(work)
    }

    /// Like [`run`](Self::run), with a slice of the request's class for each poll after the first.
    fn run_in_class<F: Future + ?Sized>(
        self,
        mut work: Pin<&mut F>,
    ) -> impl Future<Output = F::Output> {
        let mut resumption = Resumption::default();
        let mut is_first = true;
        poll_fn(move |context| {
            self.enter(|| {
                if !std::mem::take(&mut is_first) {
                    ready!(resumption.poll(&self, context));
                }
                work.as_mut().poll(context)
            })
        })
    }

    /// Waits until an executor that has been given this request may begin it.
    pub async fn wait_for_executor(&self) {
        self.enter(|| self.whole().priority.resume(true)).await;
    }

    /// Continues the request in a new task of this executor.
    pub fn spawn(self, mut work: impl Future<Output = ()> + Unpin + 'static) {
        let cpu = meter::current();
        spawn_local(async move {
            cpu.iter().for_each(meter::charge_to);
            self.run_in_class(Pin::new(&mut work)).await;
        });
    }
}

impl RequestState {
    #[inline]
    pub(crate) fn whole(&self) -> &RequestState {
        self.whole.as_deref().unwrap_or(self)
    }

    pub(crate) fn requester(&self) -> Requester {
        let of_connection = || self.whole().account.as_deref().map(Account::requester);
        self.whole().requester.get().cloned().or_else(of_connection).unwrap_or_default()
    }

    #[inline]
    fn timed(&self) -> Option<&latency::Timed> {
        self.whole().timed.get()
    }

    pub fn span(&self) -> Option<&Span> {
        self.whole().span.get()
    }

    /// A time of the monotonic clock, or `u64::MAX` for none.
    pub fn deadline_ms(&self) -> u64 {
        self.whole().deadline_ms.load(Relaxed).wrapping_sub(1)
    }

    pub fn set_deadline_ms(&self, deadline_ms: u64) {
        self.whole().deadline_ms.store(deadline_ms.wrapping_add(1), Relaxed);
    }

    /// Stops the request's long work, because nobody waits for it any more.
    pub fn abandon(&self) {
        self.whole().is_abandoned.store(true, Relaxed);
    }

    /// Lets the request's reads share one read index, until its response begins.
    pub fn share_read_index(&self) {
        self.whole().shares_read_index.store(true, Relaxed);
    }

    pub fn has_read_index(&self) -> bool {
        self.whole().has_read_index.load(Relaxed)
    }

    pub fn set_has_read_index(&self, has_one: bool) {
        let whole = self.whole();
        whole.has_read_index.store(has_one && whole.shares_read_index.load(Relaxed), Relaxed);
    }

    /// A streamed response lasts as long as its client reads, and its connection accounts for its buffers.
    pub(crate) fn begin_stream(&self) {
        self.set_deadline_ms(u64::MAX);
        self.whole().shares_read_index.store(false, Relaxed);
        self.set_has_read_index(false);
        self.memory.release_above(0);
    }

    /// What the work remembers in case it is repeated. All callers must name the same type.
    pub fn journal<T: Any + Default + Send + Sync>(&self) -> &T {
        self.journal.get_or_init(|| Box::new(T::default())).downcast_ref().expect("it has one type")
    }

    /// Follows the headers of a test; see [`allow_test_interruption`].
    pub fn interrupt_for_test(&self, headers: &http::HeaderMap) {
        if let Some(interruption) = Interruption::of(headers) {
            self.interruption.get_or_init(|| Box::new(interruption));
        }
    }

    /// Tells that test whether the request has had the step that it named.
    pub fn report_to_test(&self, headers: &mut http::HeaderMap) {
        if self.interruption.get().is_some_and(Interruption::is_reached) {
            headers.insert("mainstay-test-reached", http::HeaderValue::from_static("true"));
        }
    }

    pub fn set_purpose(&self, purpose: Purpose) {
        self.memory.set_purpose(purpose);
    }

    /// The most memory that the work has held, or 0 if that was little.
    pub fn peak_bytes(&self) -> usize {
        self.memory.peak_bytes()
    }
}

impl Owner for RequestState {
    fn check(&self, new_bytes: isize, is_long: bool) -> Result<(), Stop> {
        if is_long && timer::monotonic_ms() >= self.deadline_ms() {
            Err(Stop::Deadline)
        } else if is_long && self.whole().is_abandoned.load(Relaxed) {
            Err(Stop::Abandoned)
        } else {
            self.memory.check(new_bytes, || self.requester())
        }
    }

    fn count_test_step(&self) -> Result<(), Stop> {
        self.whole().interruption.get().map_or(Ok(()), Interruption::step)
    }

    fn charge(&self, new_bytes: isize) {
        self.memory.charge(new_bytes, || self.requester());
    }

    fn granted_bytes(&self) -> usize {
        self.memory.granted_bytes()
    }

    fn report(&self, unchecked: Unchecked) {
        let meter = self.whole().cpu.get().map(|meter| &**meter);
        self.finding.get_or_init(|| Box::new(Finding::new(unchecked, meter)));
    }

    fn settle(&self, bytes: isize) {
        self.memory.settle(bytes);
    }

    fn record(&self, interval: Interval) {
        self.memory.record(interval);
    }

    fn user_id(&self) -> usize {
        self.requester().user_id()
    }

    fn group_id(&self) -> usize {
        self.whole().priority.group_id()
    }

    fn timings(&self) -> Option<&dyn Any> {
        Some(&self.timed()?.timings)
    }
}

/// Abandons a request when it is dropped.
pub(crate) struct Awaited(pub(crate) RequestScope);

impl Drop for Awaited {
    fn drop(&mut self) {
        self.0.abandon();
    }
}

#[cfg(test)]
mod tests;
