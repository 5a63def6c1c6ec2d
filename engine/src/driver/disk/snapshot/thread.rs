//! The snapshot thread, which keeps encoding and blocking writes off the executors.

use std::sync::{Arc, Mutex, PoisonError};

use mainstay_runtime::thread::Pool;

/// A `T`, and a low-priority thread that works on it. The thread exists only while it has jobs, and
/// never waits behind other work.
pub(crate) struct SnapshotThread<T> {
    pool: Arc<Pool>,
    state: Arc<Mutex<T>>,
}

impl<T: Send + 'static> SnapshotThread<T> {
    pub(crate) fn new(state: T) -> SnapshotThread<T> {
        SnapshotThread { pool: Pool::new("snapshot", 1), state: Arc::new(Mutex::new(state)) }
    }

    /// Runs `work` on the thread, after earlier jobs, and returns its result.
    pub(crate) async fn run<R: Send + 'static>(
        &self,
        work: impl FnOnce(&mut T) -> R + Send + 'static,
    ) -> R {
        let state = Arc::clone(&self.state);
        self.pool.run(move || work(&mut state.lock().unwrap_or_else(PoisonError::into_inner))).await
    }
}
