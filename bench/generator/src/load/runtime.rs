//! Single-threaded event loops, and bounded concurrency on them.

use super::grpc::CallError;
use std::time::Duration;
use tokio::task::JoinSet;

/// Runs `work` on a new event loop on this thread.
pub fn block_on<T>(work: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .max_io_events_per_tick(crate::limits::SOCKETS_PER_TICK)
        .build()
        .map_err(|error| format!("cannot start an event loop: {error}"))?;
    tokio::task::LocalSet::new().block_on(&runtime, work)
}

/// Fails a call with [`CallError::Timeout`] after `timeout`.
pub(crate) async fn within<T>(
    timeout: Duration,
    call: impl Future<Output = Result<T, CallError>>,
) -> Result<T, CallError> {
    tokio::time::timeout(timeout, call).await.unwrap_or(Err(CallError::Timeout))
}

/// Runs `tasks`, at most `in_flight` at a time, and returns their results in order of completion.
/// The first error cancels the rest.
pub(crate) async fn concurrently<T: 'static, E: 'static>(
    in_flight: usize,
    mut tasks: impl Iterator<Item = impl Future<Output = Result<T, E>> + 'static>,
) -> Result<Vec<T>, E> {
    let mut running = JoinSet::new();
    let mut results = Vec::new();
    loop {
        while running.len() < in_flight
            && let Some(task) = tasks.next()
        {
            running.spawn_local(task);
        }
        match running.join_next().await {
            None => return Ok(results),
            Some(Ok(result)) => results.push(result?),
            Some(Err(error)) => std::panic::resume_unwind(error.into_panic()),
        }
    }
}
