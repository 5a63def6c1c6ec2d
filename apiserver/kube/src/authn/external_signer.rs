//! `--service-account-signing-endpoint`: a gRPC service on a Unix socket has the private keys of
//! service account tokens. It signs them, and names the public keys that verify them.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{blocking, timer};
use mainstay_gate::issuer::{Claims, Issuer};
use mainstay_gate::jwt::Unverified;
use mainstay_gate::key::PublicKey;
use mainstay_json::Value;
use mainstay_net::grpc::call_unix;
use prost::Message;

use crate::limits::{SIGNER_FETCH_INTERVAL_MS, SIGNER_RETRY, SIGNER_STARTUP_WAIT, SIGNER_TIMEOUT};

/// The shortest lifetime that a token can be requested with.
const LIFETIME_MIN_SECONDS: i64 = 600;

#[derive(Clone, PartialEq, Message)]
struct SignRequest {
    #[prost(string, tag = "1")]
    claims: String,
}

#[derive(Clone, PartialEq, Message)]
struct SignResponse {
    #[prost(string, tag = "1")]
    header: String,
    #[prost(string, tag = "2")]
    signature: String,
}

#[derive(Clone, PartialEq, Message)]
struct KeysResponse {
    #[prost(message, repeated, tag = "1")]
    keys: Vec<Key>,
    #[prost(int64, tag = "3")]
    refresh_hint_seconds: i64,
}

#[derive(Clone, PartialEq, Message)]
struct Key {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(bytes = "vec", tag = "2")]
    encoded: Vec<u8>,
    #[prost(bool, tag = "3")]
    is_unpublished: bool,
}

#[derive(Clone, PartialEq, Message)]
struct MetadataResponse {
    #[prost(int64, tag = "1")]
    max_token_expiration_seconds: i64,
}

/// The signer's public keys at one time.
#[derive(Debug)]
pub(crate) struct Keys {
    /// Verifies tokens with all of them.
    issuer: Issuer,
    /// Those for the issuer's discovery documents. Only these may sign.
    pub(crate) published: Vec<PublicKey>,
    refresh_after: Duration,
    /// Changes when the keys do.
    pub(super) generation: u64,
}

/// The connection to the signer, which all cores share.
#[derive(Debug)]
pub struct ExternalSigner {
    socket: PathBuf,
    /// The longest lifetime that it signs.
    pub token_seconds_max: i64,
    keys: Mutex<Arc<Keys>>,
    /// Held during a fetch of the keys. It has the time at which the last one began.
    fetching: futures_util::lock::Mutex<u64>,
}

/// Blocks the thread.
fn call<A: Message + Default>(socket: &Path, method: &str, request: &[u8]) -> Result<A, String> {
    let path = format!("/v1.ExternalJWTSigner/{method}");
    let response = call_unix(socket, &path, request, SIGNER_TIMEOUT)?;
    A::decode(&response[..]).map_err(|error| format!("the response to {method}: {error}"))
}

impl Keys {
    /// The keys of `response`, for the issuer names and audiences of `like`.
    fn new(response: KeysResponse, like: &Issuer, generation: u64) -> Result<Keys, String> {
        let seconds = u64::try_from(response.refresh_hint_seconds).unwrap_or(0);
        if seconds == 0 || response.keys.is_empty() {
            return Err("the signer must name its keys and a positive refresh hint".to_owned());
        }
        let (mut all, mut published) = (Vec::new(), Vec::new());
        for Key { id, encoded, is_unpublished } in response.keys {
            let invalid = |reason: &str| format!("the signer's key {id:?}: {reason}");
            let mut key = PublicKey::from_der(&encoded).map_err(|reason| invalid(&reason))?;
            if id.is_empty() {
                return Err(invalid("it needs an ID"));
            }
            key.id = id;
            published.extend((!is_unpublished).then(|| key.clone()));
            all.push(key);
        }
        let generation = generation + u64::from(all != like.keys());
        let issuer = Issuer::verifying(like.names(), like.audiences(), all)?;
        let refresh_after = Duration::from_secs(seconds.min(u32::MAX.into()));
        Ok(Keys { issuer, published, refresh_after, generation })
    }

    fn has(&self, id: &str) -> bool {
        self.issuer.keys().iter().any(|key| key.id == id)
    }
}

impl ExternalSigner {
    /// Asks the signer for its limits and keys, which verify the tokens of `issuer`. Blocks, and waits a
    /// while for a signer that starts together with this server.
    pub fn connect(socket: &Path, issuer: &Issuer) -> Result<ExternalSigner, String> {
        let deadline = Instant::now() + SIGNER_STARTUP_WAIT;
        let metadata: MetadataResponse = loop {
            match call(socket, "Metadata", &[]) {
                Err(_) if Instant::now() < deadline => std::thread::sleep(SIGNER_RETRY / 10),
                result => break result?,
            }
        };
        let token_seconds_max = metadata.max_token_expiration_seconds;
        if token_seconds_max < LIFETIME_MIN_SECONDS {
            return Err(format!(
                "the signer allows tokens {token_seconds_max} seconds, and they need at least \
                 {LIFETIME_MIN_SECONDS}"
            ));
        }
        let keys = Mutex::new(Arc::new(Keys::new(call(socket, "FetchKeys", &[])?, issuer, 0)?));
        let fetching = futures_util::lock::Mutex::new(0);
        Ok(ExternalSigner { socket: socket.to_owned(), token_seconds_max, keys, fetching })
    }

    fn lock(&self) -> MutexGuard<'_, Arc<Keys>> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn keys(&self) -> Arc<Keys> {
        self.lock().clone()
    }

    /// Fetches the keys as often as the signer suggests. While that fails, the old ones stay in use.
    pub(crate) async fn refresh_keys(&self, shutdown: &Shutdown) {
        let mut delay = self.keys().refresh_after;
        while timer::timeout(delay, shutdown.requested()).await.is_none() {
            delay = match self.fetch().await {
                Ok(()) => self.keys().refresh_after,
                Err(reason) => {
                    tracing::warn!("cannot refresh the keys of the external signer: {reason}");
                    SIGNER_RETRY
                }
            };
        }
    }

    /// Callers share a fetch that began after they arrived. Fetches are paced, because any client can
    /// cause one.
    async fn fetch(&self) -> Result<(), String> {
        let arrived_ms = timer::monotonic_ms();
        let mut begun_ms = self.fetching.lock().await;
        if *begun_ms > arrived_ms {
            return Ok(());
        }
        let wait_ms = (*begun_ms + SIGNER_FETCH_INTERVAL_MS).saturating_sub(timer::monotonic_ms());
        timer::sleep(Duration::from_millis(wait_ms)).await;
        *begun_ms = timer::monotonic_ms();
        let socket = self.socket.clone();
        let response = blocking(move || call(&socket, "FetchKeys", &[])).await?;
        let old = self.keys();
        *self.lock() = Arc::new(Keys::new(response, &old.issuer, old.generation)?);
        Ok(())
    }

    /// The keys, fetched again if none has this ID: the signer may have rotated them.
    async fn keys_with(&self, id: &str) -> Arc<Keys> {
        if !id.is_empty()
            && !self.keys().has(id)
            && let Err(reason) = self.fetch().await
        {
            tracing::warn!("cannot fetch the keys of the external signer: {reason}");
        }
        self.keys()
    }

    /// Like [`Issuer::read`].
    pub(super) async fn read(&self, token: &str) -> Result<Option<Claims>, &'static str> {
        let result = self.keys().issuer.read(token);
        match Unverified::read(token).filter(|_| result.is_err()) {
            Some(unverified) => self.keys_with(unverified.key_id()).await.issuer.read(token),
            None => result,
        }
    }

    /// Returns a token only if the published keys verify it.
    pub(super) async fn sign(&self, claims: &Value) -> Result<String, String> {
        let (socket, claims) = (self.socket.clone(), BASE64.encode(claims.to_string()));
        let request = SignRequest { claims: claims.clone() }.encode_to_vec();
        let SignResponse { header, signature } =
            blocking(move || call(&socket, "Sign", &request)).await?;
        let token = format!("{header}.{claims}.{signature}");
        let id =
            Unverified::read(&token).ok_or("it returned a malformed token")?.key_id().to_owned();
        let keys = self.keys_with(&id).await;
        if !keys.published.iter().any(|key| key.id == id) {
            return Err(format!("it signed with the key {id:?}, which it does not publish"));
        }
        keys.issuer.read(&token).map_err(|_| "its signature is invalid")?;
        Ok(token)
    }
}
