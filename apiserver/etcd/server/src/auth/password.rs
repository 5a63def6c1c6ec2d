//! Hashes and verifies passwords on blocking threads, with bounded concurrency.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use mainstay_runtime::{run_blocking, timer};

use super::permits::PermitQueue;
use crate::errors::{self, EtcdError};
use crate::limits;

/// bcrypt ignores further bytes, so longer passwords are refused.
const PASSWORD_BYTES: usize = 72;

/// The password hasher shared by all cores.
#[derive(Debug)]
pub(super) struct Passwords {
    cost: u32,
    /// The queue for logins, which anyone can join.
    logins: Arc<PermitQueue>,
    /// The queue for new passwords. Only root can join it, so a login flood does not delay it.
    changes: Arc<PermitQueue>,
    /// A dummy hash for unknown users, so that their logins take equally long.
    nobody: Arc<OnceLock<Bytes>>,
}

impl Passwords {
    /// Each step of `cost` (4 to 31) doubles the time.
    pub(super) fn new(cost: u32) -> Passwords {
        Passwords {
            cost,
            logins: PermitQueue::new(limits::LOGINS_AT_ONCE, limits::LOGINS_WAITING),
            changes: PermitQueue::new(limits::NEW_PASSWORDS_AT_ONCE, limits::NEW_PASSWORDS_WAITING),
            nobody: Arc::default(),
        }
    }

    /// Returns a salted bcrypt hash.
    pub(super) async fn hash(&self, password: String) -> Result<Bytes, EtcdError> {
        if password.len() > PASSWORD_BYTES {
            return Err(errors::PASSWORD_TOO_LONG);
        }
        let cost = self.cost;
        let hashed = run(&self.changes, move || bcrypt::hash(&password, cost)).await?;
        hashed.map(Bytes::from).map_err(|_| errors::STOPPED)
    }

    /// Whether `password` matches the hash. Without a hash, returns `false` after the same time.
    pub(super) async fn matches(
        &self,
        password: String,
        hashed: Option<Bytes>,
    ) -> Result<bool, EtcdError> {
        let cost = self.cost;
        let nobody = self.nobody.clone();
        run(&self.logins, move || {
            let known = hashed.is_some();
            let hashed = hashed.unwrap_or_else(|| {
                let made = || bcrypt::hash("", cost).map(Bytes::from).unwrap_or_default();
                nobody.get_or_init(made).clone()
            });
            let text = std::str::from_utf8(&hashed).unwrap_or_default();
            // An invalid hash matches nothing.
            bcrypt::verify(&password, text).unwrap_or(false) && known
        })
        .await
    }
}

/// Runs `work` once it has a permit; fails if the queue is full.
async fn run<R: Send + 'static>(
    line: &Arc<PermitQueue>,
    work: impl FnOnce() -> R + Send + 'static,
) -> Result<R, EtcdError> {
    let waiter = line.join().ok_or(errors::TOO_MANY_REQUESTS)?;
    for _ in 0..limits::PASSWORD_WAITS {
        if let Some(permit) = waiter.try_acquire() {
            // The work continues if the client disconnects, so it holds the permit until it finishes.
            let work = move || {
                let result = work();
                drop(permit);
                result
            };
            return run_blocking(work).await.map_err(|_| errors::TOO_MANY_REQUESTS);
        }
        timer::sleep(limits::PASSWORD_WAIT).await;
    }
    Err(errors::TOO_MANY_REQUESTS)
}
