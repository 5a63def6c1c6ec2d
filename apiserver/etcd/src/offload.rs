//! Moves the conversion of large messages to another thread.

use std::sync::Arc;

use futures_util::lock::Mutex;
use mainstay_engine::runtime::blocking;

thread_local! {
    /// Held during a job, so that requests leave pool threads for the store.
    static TURN: Arc<Mutex<()>> = Arc::default();
}

/// Runs `work` on another thread, one job of this core at a time.
pub(crate) async fn offload<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    // The job has the turn, because it goes on if its call is canceled.
    let turn = TURN.with(Arc::clone).lock_owned().await;
    blocking(move || {
        let _turn = turn;
        work()
    })
    .await
}

/// Runs `work` on another thread if its input `is_large`, and otherwise at once.
pub(crate) async fn offload_if<T: Send + 'static>(
    is_large: bool,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    // Boxed to keep the future of a small call small.
    if is_large { Box::pin(offload(work)).await } else { work() }
}
