//! Whether a member serves. Every listener and background task asks here.
//!
//! `state` has the states and the table of what each serves, and `transitions` says how events move a
//! member between them. Neither does I/O. [`Serving`] shares the result with all cores.

mod state;
mod transitions;

use std::sync::atomic::{AtomicUsize, Ordering};

use http::header::{CONNECTION, RETRY_AFTER};
use http::{HeaderValue, Response, Version};
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
pub use state::{Admission, Service, State};
pub use transitions::{Event, Leader, Transitions};

use crate::limits::SERVING_WAIT;
use crate::{BoxedBody, GoAway};

/// A member's state, shared by its cores.
#[derive(Debug)]
pub struct Serving {
    /// The index in [`State::ALL`], which every request reads without the lock.
    state: AtomicUsize,
    inner: Lock<Inner>,
}

#[derive(Debug)]
struct Inner {
    transitions: Transitions,
    /// Raised and replaced at each change of the state.
    changed: Shutdown,
    /// How far a member that catches up has come.
    progress: String,
}

impl Default for Serving {
    /// For a server that is given no events: it always serves.
    fn default() -> Serving {
        let mut transitions = Transitions::new(1, true, 0);
        for event in [Event::Checked, Event::BarrierPassed { took_ms: 0 }, Event::Prepared] {
            transitions.apply(event, 0);
        }
        Serving::new(transitions)
    }
}

impl Serving {
    pub fn new(transitions: Transitions) -> Serving {
        Serving {
            state: AtomicUsize::new(transitions.state() as usize),
            inner: Lock::new(Inner {
                transitions,
                changed: Shutdown::default(),
                progress: String::new(),
            }),
        }
    }

    fn lock(&self) -> LockGuard<'_, Inner> {
        self.inner.lock()
    }

    #[inline]
    pub fn state(&self) -> State {
        State::ALL[self.state.load(Ordering::Acquire)]
    }

    #[inline]
    pub fn serves(&self, service: Service) -> bool {
        self.state().serves(service)
    }

    /// See [`Transitions::is_current`].
    pub fn is_current(&self) -> bool {
        self.lock().transitions.is_current()
    }

    /// See [`Transitions::is_known_to_be_behind`].
    pub fn is_known_to_be_behind(&self) -> bool {
        self.lock().transitions.is_known_to_be_behind()
    }

    pub fn apply(&self, event: Event) {
        let mut inner = self.lock();
        inner.transitions.apply(event, timer::monotonic_ms());
        let state = inner.transitions.state() as usize;
        if self.state.swap(state, Ordering::AcqRel) != state {
            let changed = std::mem::take(&mut inner.changed);
            drop(inner);
            changed.request();
        }
    }

    pub fn set_progress(&self, progress: String) {
        self.lock().progress = progress;
    }

    /// The state in words, with the progress of a member that is behind.
    pub fn describe(&self) -> String {
        let inner = self.lock();
        match inner.transitions.state() {
            state @ State::Behind => format!("{}: {}", state.description(), inner.progress),
            state => state.description().to_owned(),
        }
    }

    /// Waits for a state that meets the condition, or for a final one.
    pub async fn until(&self, condition: impl Fn(State) -> bool) -> State {
        loop {
            let (state, changed) = {
                let inner = self.lock();
                (inner.transitions.state(), inner.changed.clone())
            };
            if condition(state) || state.is_final() {
                return state;
            }
            changed.requested().await;
        }
    }

    /// For a task: waits until `service` is served. Returns false if the member stops instead.
    pub async fn wait_for(&self, service: Service) -> bool {
        !self.until(|state| state.serves(service)).await.is_final()
    }

    /// For a request: waits while the table says so.
    ///
    /// # Errors
    /// The reason why the request is refused.
    pub async fn admit(&self, service: Service) -> Result<State, String> {
        let decided = self.until(|state| state.admits(service) != Admission::Wait);
        let state = timer::wait_timeout(SERVING_WAIT, decided).await;
        state.filter(|state| state.serves(service)).ok_or_else(|| self.describe())
    }
}

/// Makes a refusal end its connection, so that the client tries another member.
pub fn redirect(response: &mut Response<BoxedBody>, version: Version) {
    response.headers_mut().entry(RETRY_AFTER).or_insert(HeaderValue::from_static("1"));
    match version {
        Version::HTTP_2 => drop(response.extensions_mut().insert(GoAway)),
        _ => drop(response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"))),
    }
}
