//! What requests wait for: that their events are written.

use std::future::poll_fn;
use std::sync::{Mutex, PoisonError};
use std::task::{Poll, Waker};

/// What requests wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
pub enum Mode {
    /// For nothing: events are written soon, and lost when too many wait.
    Batch,
    /// Until their events are written.
    #[default]
    Blocking,
    /// The same, and a request whose arrival can't be written down is refused.
    BlockingStrict,
}

/// Tells a request that its event was written, or that it was not.
#[derive(Debug, Default)]
pub struct Written(Mutex<(Option<bool>, Option<Waker>)>);

impl Written {
    pub fn tell(&self, success: bool) {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        state.0 = Some(success);
        if let Some(waker) = state.1.take() {
            waker.wake();
        }
    }

    pub async fn wait(&self) -> bool {
        poll_fn(|context| {
            let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            match state.0 {
                Some(success) => Poll::Ready(success),
                None => {
                    state.1 = Some(context.waker().clone());
                    Poll::Pending
                }
            }
        })
        .await
    }
}
