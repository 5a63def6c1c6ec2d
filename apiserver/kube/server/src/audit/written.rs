//! Audit modes, and waiting for an event to be written.

use std::future::poll_fn;
use std::task::{Poll, Waker};

use mainstay_request::Lock;

/// Whether requests wait for their audit events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
pub enum Mode {
    /// Buffer events and write them asynchronously; drop events when the buffer is full
    Batch,
    /// Each request waits until its events are written
    #[default]
    Blocking,
    /// Like blocking, and reject a request whose RequestReceived event cannot be written
    BlockingStrict,
}

/// Reports to a request whether its event was written.
#[derive(Debug, Default)]
pub struct Written(Lock<(Option<bool>, Option<Waker>)>);

impl Written {
    pub(crate) fn complete(&self, success: bool) {
        let mut state = self.0.lock();
        state.0 = Some(success);
        if let Some(waker) = state.1.take() {
            waker.wake();
        }
    }

    pub async fn wait(&self) -> bool {
        poll_fn(|context| {
            let mut state = self.0.lock();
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
