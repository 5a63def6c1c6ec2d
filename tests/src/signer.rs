//! A mock external signer of service account tokens.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use mainstay_credentials::signer::Signer;
use prost::Message;
use rcgen::PublicKeyData as _;
use serde_json::json;
use tokio::net::UnixListener;

use crate::mock::{Background, Outcome, Requests, Responses, serve_grpc};

/// The longest lifetime of its tokens.
pub const TOKEN_SECONDS: i64 = 7200;

/// The request and the response of `Sign`.
#[derive(Clone, PartialEq, Message)]
struct Texts {
    #[prost(string, tag = "1")]
    first: String,
    #[prost(string, tag = "2")]
    second: String,
}

/// The response of `Metadata`, and a timestamp.
#[derive(Clone, PartialEq, Message)]
struct Seconds {
    #[prost(int64, tag = "1")]
    seconds: i64,
}

#[derive(Clone, PartialEq, Message)]
struct PublicKeys {
    #[prost(message, repeated, tag = "1")]
    keys: Vec<PublicKey>,
    #[prost(message, optional, tag = "2")]
    time: Option<Seconds>,
    #[prost(int64, tag = "3")]
    refresh_hint_seconds: i64,
}

#[derive(Clone, PartialEq, Message)]
struct PublicKey {
    #[prost(string, tag = "1")]
    id: String,
    #[prost(bytes = "vec", tag = "2")]
    encoded: Vec<u8>,
    #[prost(bool, tag = "3")]
    is_unpublished: bool,
}

pub struct Key(PublicKey, Signer);

impl Key {
    pub fn new(id: &str, is_published: bool) -> Key {
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let id = id.to_owned();
        let encoded = pair.subject_public_key_info();
        let signer = Signer::from_pem(pair.serialize_pem().as_bytes()).expect("a usable key");
        Key(PublicKey { id, encoded, is_unpublished: !is_published }, signer)
    }
}

/// A signer that runs until it is dropped.
pub struct ExternalSigner {
    keys: Arc<Mutex<Vec<Key>>>,
    _thread: Background,
}

impl ExternalSigner {
    pub fn start(socket: &Path, key: Key) -> ExternalSigner {
        let listener = std::os::unix::net::UnixListener::bind(socket).expect("a free path");
        let keys = Arc::new(Mutex::new(vec![key]));
        let shared = keys.clone();
        let thread = Background::run(async move {
            listener.set_nonblocking(true)?;
            let listener = UnixListener::from_std(listener)?;
            loop {
                let stream = listener.accept().await?.0;
                let keys = shared.clone();
                let call = move |requests, responses| serve(requests, responses, keys.clone());
                tokio::spawn(serve_grpc(stream, "/v1.ExternalJWTSigner/", call));
            }
        });
        ExternalSigner { keys, _thread: thread }
    }

    /// The last one signs.
    pub fn keys(&self) -> MutexGuard<'_, Vec<Key>> {
        self.keys.lock().expect("no panic while held")
    }
}

async fn serve(
    mut requests: Requests,
    mut responses: Responses,
    keys: Arc<Mutex<Vec<Key>>>,
) -> Outcome {
    let claims = requests.next::<Texts>().await?.ok_or("no request")?.first;
    let keys = keys.lock().expect("no panic while held");
    match requests.method.as_str() {
        "Metadata" => responses.send(&Seconds { seconds: TOKEN_SECONDS })?,
        "FetchKeys" => responses.send(&PublicKeys {
            keys: keys.iter().map(|key| key.0.clone()).collect(),
            time: Some(Seconds { seconds: 1 }),
            refresh_hint_seconds: 1,
        })?,
        "Sign" => {
            let Key(public, signer) = keys.last().ok_or("no key")?;
            let header = json!({"alg": signer.algorithm(), "kid": public.id, "typ": "JWT"});
            let header = BASE64.encode(header.to_string());
            let signature =
                signer.sign(format!("{header}.{claims}").as_bytes()).ok_or("no signature")?;
            responses.send(&Texts { first: header, second: BASE64.encode(signature) })?;
        }
        _ => return Err("no such method".into()),
    }
    responses.finish()
}
