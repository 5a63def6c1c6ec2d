//! `--service-account-signing-endpoint`: a gRPC service on a Unix socket has the private keys of
//! service account tokens. It signs them, and names the public keys that verify them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

use crate::limits::{SIGNER_FETCH_INTERVAL_MS, SIGNER_RETRY, SIGNER_STARTUP_WAIT, SIGNER_TIMEOUT};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use mainstay_credentials::issuer::{Claims, Issuer};
use mainstay_credentials::jwt::Unverified;
use mainstay_credentials::key::PublicKey;
use mainstay_json::Value;
use mainstay_kube_base::config_file::Shape;
use mainstay_net::metrics::Encoder;
use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timing::{self, Stage};
use mainstay_runtime::{run_standalone, timer};
use prost::Message;

/// The shortest lifetime that a token can be requested with.
const LIFETIME_MIN_SECONDS: i64 = 600;

/// What the signer may sign with, and the longest ID of a key, as its API defines them.
const ALGORITHMS: [&str; 4] = ["RS256", "ES256", "ES384", "ES512"];
const KEY_ID_BYTES: usize = 1024;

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
    /// When the signer read them from their source.
    #[prost(message, optional, tag = "2")]
    time: Option<Timestamp>,
    #[prost(int64, tag = "3")]
    refresh_hint_seconds: i64,
}

#[derive(Clone, PartialEq, Message)]
struct Timestamp {
    #[prost(int64, tag = "1")]
    seconds: i64,
    #[prost(int32, tag = "2")]
    nanoseconds: i32,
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
pub struct Keys {
    /// Verifies tokens with all of them.
    issuer: Issuer,
    /// Those for the issuer's discovery documents. Only these may sign.
    pub published: Vec<PublicKey>,
    refresh_after: Duration,
    /// When this server fetched them and when the signer had read them, in Unix seconds.
    fetched_at: f64,
    read_at: f64,
    /// Changes when the keys do.
    pub(super) generation: u64,
}

/// The connection to the signer, which all cores share.
#[derive(Debug)]
pub struct ExternalSigner {
    socket: PathBuf,
    /// The longest lifetime that it signs.
    pub token_seconds_max: i64,
    keys: Lock<Arc<Keys>>,
    /// Held during a fetch of the keys. It has the time at which the last one began.
    fetching: futures_util::lock::Mutex<u64>,
}

/// Blocks the thread.
const SERVICE: &str = "/v1.ExternalJWTSigner";

async fn call<A: Message + Default>(
    socket: &Path,
    method: &str,
    request: &impl Message,
) -> Result<A, String> {
    let _stage = timing::enter(Stage::Authentication);
    mainstay_kube_base::plugin::call(
        socket,
        &format!("{SERVICE}/{method}"),
        request,
        SIGNER_TIMEOUT,
    )
    .await
}

/// Waits a while for a signer that starts together with this server.
async fn first_responses(socket: PathBuf) -> Result<(MetadataResponse, KeysResponse), String> {
    let deadline = Instant::now() + SIGNER_STARTUP_WAIT;
    loop {
        match call(&socket, "Metadata", &()).await {
            Err(_) if Instant::now() < deadline => timer::sleep(SIGNER_RETRY / 10).await,
            metadata => return Ok((metadata?, call(&socket, "FetchKeys", &()).await?)),
        }
    }
}

impl Keys {
    /// The keys of `response`, for the issuer names and audiences of `like`.
    fn new(response: KeysResponse, like: &Issuer, generation: u64) -> Result<Keys, String> {
        let seconds = u64::try_from(response.refresh_hint_seconds).unwrap_or(0);
        if seconds == 0 || response.keys.is_empty() {
            return Err("the signer must name its keys and a positive refresh hint".to_owned());
        }
        let mut all = Vec::new();
        let mut published = Vec::new();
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
        let fetched_at = timer::wall_clock().duration_since(UNIX_EPOCH).unwrap_or_default();
        let time = response.time.unwrap_or_default();
        Ok(Keys {
            issuer,
            published,
            refresh_after,
            fetched_at: fetched_at.as_secs_f64(),
            read_at: time.seconds as f64 + f64::from(time.nanoseconds) / 1e9,
            generation,
        })
    }

    fn has(&self, id: &str) -> bool {
        self.issuer.keys().iter().any(|key| key.id == id)
    }
}

impl ExternalSigner {
    /// Asks the signer for its limits and keys, which verify the tokens of `issuer`. Blocks, and waits a
    /// while for a signer that starts together with this server.
    pub fn connect(socket: &Path, issuer: &Issuer) -> Result<ExternalSigner, String> {
        let path = socket.to_owned();
        let (metadata, keys) =
            run_standalone(|| first_responses(path)).map_err(|error| error.to_string())??;
        let token_seconds_max = metadata.max_token_expiration_seconds;
        if token_seconds_max < LIFETIME_MIN_SECONDS {
            return Err(format!(
                "the signer allows tokens {token_seconds_max} seconds, and they need at least \
                 {LIFETIME_MIN_SECONDS}"
            ));
        }
        let keys = Lock::new(Arc::new(Keys::new(keys, issuer, 0)?));
        let fetching = futures_util::lock::Mutex::new(0);
        Ok(ExternalSigner { socket: socket.to_owned(), token_seconds_max, keys, fetching })
    }

    fn lock(&self) -> LockGuard<'_, Arc<Keys>> {
        self.keys.lock()
    }

    pub fn keys(&self) -> Arc<Keys> {
        self.lock().clone()
    }

    /// Renders the age of the keys, which shows a signer that has been down.
    pub fn encode_metrics(&self, page: &mut Encoder) {
        let keys = self.keys();
        page.gauge(
            "apiserver_externaljwt_fetch_keys_success_timestamp",
            "When the keys of the external signer were last fetched, in Unix seconds.",
            keys.fetched_at,
        );
        page.gauge(
            "apiserver_externaljwt_fetch_keys_data_timestamp",
            "When the external signer had read those keys from their source, in Unix seconds.",
            keys.read_at,
        );
    }

    /// Fetches the keys as often as the signer suggests. While that fails, the old ones stay in use.
    pub async fn refresh_keys(&self, shutdown: &Shutdown) {
        let mut delay = self.keys().refresh_after;
        while timer::wait_timeout(delay, shutdown.requested()).await.is_none() {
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
        let response = call(&self.socket, "FetchKeys", &()).await?;
        let old = self.keys();
        *self.lock() = Arc::new(Keys::new(response, &old.issuer, old.generation)?);
        Ok(())
    }

    /// The keys, fetched again if none has this ID: the signer may have rotated them.
    async fn keys_with(&self, id: &str) -> Arc<Keys> {
        let _stage = timing::enter(Stage::Authentication);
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
        let Some(unverified) = result.is_err().then(|| Unverified::read(token)).flatten() else {
            return result;
        };
        // A fetch that is under way may replace the key that has this ID.
        drop(self.fetching.lock().await);
        self.keys_with(unverified.key_id()).await.issuer.read(token)
    }

    /// As in kube-apiserver, the signature is not verified: a signer may use a key before it names it.
    pub(super) async fn sign(&self, claims: &Value) -> Result<String, String> {
        let claims = BASE64.encode(claims.to_string());
        let request = SignRequest { claims: claims.clone() };
        let SignResponse { header, signature } = call(&self.socket, "Sign", &request).await?;
        let invalid = |reason: String| format!("while validating header: {reason}");
        let id = key_id(&header).map_err(invalid)?;
        let keys = self.keys_with(&id).await;
        if keys.has(&id) && !keys.published.iter().any(|key| key.id == id) {
            return Err(invalid(format!(
                "key used for signing JWT (kid: {id}) is excluded from OIDC discovery docs"
            )));
        }
        Ok(format!("{header}.{claims}.{signature}"))
    }
}

/// The key that an encoded header names, if the header is as the signer's API demands. The errors are
/// worded as by kube-apiserver.
fn key_id(header: &str) -> Result<String, String> {
    const HEADER: Shape =
        Shape::Struct(&[("alg", Shape::String), ("kid", Shape::String), ("typ", Shape::String)]);
    let json =
        BASE64.decode(header).map_err(|error| format!("while unwrapping header: {error}"))?;
    let header = mainstay_json::parser::parse_value(&json)
        .map_err(|error| error.to_string())
        .and_then(|header| HEADER.check(&header).map(|()| header))
        .map_err(|reason| format!("while parsing header JSON: {reason}"))?;
    match ["typ", "kid", "alg"].map(|name| header[name].as_str().unwrap_or_default()) {
        [kind, ..] if kind != "JWT" => Err("bad type".to_owned()),
        [_, "", _] => Err("key id missing".to_owned()),
        [_, id, _] if id.len() > KEY_ID_BYTES => Err("key id longer than 1 kb".to_owned()),
        [_, id, algorithm] if ALGORITHMS.contains(&algorithm) => Ok(id.to_owned()),
        [.., algorithm] => Err(format!("bad signing algorithm {algorithm:?}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_has_a_type_a_key_and_a_known_algorithm() {
        let read = |header: &str| key_id(&BASE64.encode(header));
        assert_eq!(read(r#"{"typ": "JWT", "kid": "a", "alg": "ES256"}"#).unwrap(), "a");
        let long = format!(r#"{{"typ": "JWT", "kid": "{}"}}"#, "a".repeat(KEY_ID_BYTES + 1));
        for (header, expected) in [
            (r#"{"typ": "ABC", "kid": "a", "alg": "ES256"}"#, "bad type"),
            (r#"{"typ": "JWT", "alg": "ES256"}"#, "key id missing"),
            (&long, "key id longer"),
            (r#"{"typ": "JWT", "kid": "a", "alg": "none"}"#, "bad signing algorithm \"none\""),
            (r#"{"typ": "JWT", "kid": "a", "alg": "ES256", "jku": "b"}"#, "unknown field \"jku\""),
            ("{", "while parsing header JSON"),
        ] {
            let error = read(header).unwrap_err();
            assert!(error.contains(expected), "{header}: {error}");
        }
        assert!(key_id("!").unwrap_err().starts_with("while unwrapping header"));
    }
}
