//! The store documents by which members accept each other's simple tokens.

use std::time::Duration;

use bytes::Bytes;
use mainstay_engine::{Store, StoreError};
use mainstay_net::grpc::Status;
use mainstay_runtime::timer;

use super::Tokens;
use super::sealed::SECRET_BYTES;
use crate::errors::{self, from_store};
use crate::limits;

/// The secret that members sign with. The first one to need it chooses it.
const SECRET: &[u8] = b"auth/token-secret";

/// The numbers of a member's newest [batches of logins](super::logins), newest first, as little-endian `u64`.
fn logins_of(member: u64) -> Vec<u8> {
    format!("auth/logins/{member:x}").into()
}

impl Tokens {
    /// Reads the documents. It must be called after each change.
    pub(in crate::auth) async fn load_shared(&self, store: &Store) {
        let Tokens::Simple(tokens) = self else { return };
        if !tokens.seal().is_known()
            && let Some(secret) = store.document(SECRET).await
        {
            tokens.seal().set(&secret);
        }
        let mut listed = Vec::new();
        if tokens.seal().is_known() {
            for member in store.members(false).await.unwrap_or_default() {
                let batches = store.document(&logins_of(member.id)).await.unwrap_or_default();
                listed.extend(batches.as_chunks().0.iter().copied().map(u64::from_le_bytes));
            }
        }
        tokens.logins().observe(&listed, timer::monotonic_ms());
    }

    /// Regularly confirms that this member knows of all logins.
    pub(in crate::auth) async fn follow_logins(&self, store: &Store) {
        let Tokens::Simple(tokens) = self else { return };
        loop {
            let begun_ms = timer::monotonic_ms();
            let mut pause = limits::AUTH_CHANGE_INTERVAL;
            if store.read_barrier().await.is_ok() {
                self.load_shared(store).await;
                tokens.logins().set_current(begun_ms);
                pause = Duration::from_millis(tokens.logins().precision_ms());
            }
            timer::sleep(pause).await;
        }
    }

    /// Prepares the other members for a token, and returns the batch that it must name.
    pub(in crate::auth) async fn share_login(&self, store: &Store) -> Result<Option<u64>, Status> {
        let Tokens::Simple(tokens) = self else { return Ok(None) };
        for _ in 0..limits::AUTH_CHANGE_ATTEMPTS {
            if let Some(batch) = tokens.logins().open_batch(timer::monotonic_ms()) {
                return Ok(Some(batch));
            }
            let written = if tokens.seal().is_known() {
                add_batch(store).await.map(Some)
            } else {
                add_secret(store).await.map(|()| None)
            };
            self.load_shared(store).await;
            match written {
                Ok(Some(batch)) => {
                    tokens.logins().set_own(batch, timer::monotonic_ms());
                    return Ok(Some(batch));
                }
                Ok(None) => {}
                Err(StoreError::DocumentChanged) => timer::sleep(limits::AUTH_CHANGE_WAIT).await,
                // An operator must be able to log in to free the disk.
                Err(StoreError::NoSpace) => return Ok(None),
                Err(error) => return Err(from_store(error)),
            }
        }
        Err(errors::TOO_MANY_REQUESTS.into())
    }
}

async fn add_secret(store: &Store) -> Result<(), StoreError> {
    store.swap_document(SECRET, None, Bytes::copy_from_slice(&random::<SECRET_BYTES>()?)).await
}

async fn add_batch(store: &Store) -> Result<u64, StoreError> {
    let name = logins_of(store.member_id());
    let batch = random()?;
    let before = store.document(&name).await;
    let mut listed = [&batch, before.as_deref().unwrap_or_default()].concat();
    listed.truncate(limits::LOGIN_BATCHES_LISTED * batch.len());
    store.swap_document(&name, before, listed.into()).await?;
    Ok(u64::from_le_bytes(batch))
}

fn random<const BYTES: usize>() -> Result<[u8; BYTES], StoreError> {
    let mut bytes = [0; BYTES];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| StoreError::Stopped)?;
    Ok(bytes)
}
