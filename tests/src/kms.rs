//! A mock KMS v2 plugin: gRPC on a Unix socket, on its own thread.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;

use bytes::{BufMut, Bytes, BytesMut};
use http::{HeaderMap, HeaderValue, Response};
use prost::Message;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::oneshot;

#[derive(Clone, PartialEq, Message)]
struct Status {
    #[prost(string, tag = "1")]
    version: String,
    #[prost(string, tag = "2")]
    healthz: String,
    #[prost(string, tag = "3")]
    key_id: String,
}

/// `DecryptRequest`, and with other fields set `EncryptRequest`: both begin with the bytes.
#[derive(Clone, PartialEq, Message)]
struct KmsRequest {
    #[prost(bytes = "vec", tag = "1")]
    bytes: Vec<u8>,
    #[prost(string, tag = "2")]
    uid: String,
    #[prost(string, tag = "3")]
    key_id: String,
    #[prost(btree_map = "string, bytes", tag = "4")]
    annotations: BTreeMap<String, Vec<u8>>,
}

/// `EncryptResponse`, and with the first field alone `DecryptResponse`.
#[derive(Clone, PartialEq, Message)]
struct KmsResponse {
    #[prost(bytes = "vec", tag = "1")]
    bytes: Vec<u8>,
    #[prost(string, tag = "2")]
    key_id: String,
    #[prost(btree_map = "string, bytes", tag = "3")]
    annotations: BTreeMap<String, Vec<u8>>,
}

/// The annotation returned with every encrypted key, which must be presented to decrypt it.
const ANNOTATION: (&str, &[u8]) = ("vault.example.com", b"north");

/// The service's configuration and request counts.
#[derive(Debug, Clone, Default)]
pub struct State {
    pub key_id: String,
    /// The `healthz` of `Status`; `ok` when healthy.
    pub healthz: String,
    pub encrypted: usize,
    pub decrypted: usize,
}

/// The service's keys and memory; it may stop and start again.
#[derive(Debug, Clone)]
pub struct Vault(Arc<Mutex<State>>);

/// A running service. Dropping it stops it and removes its socket.
pub struct Service {
    socket: PathBuf,
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Vault {
    pub fn new(key_id: &str) -> Vault {
        let key_id = key_id.to_owned();
        let healthz = "ok".to_owned();
        Vault(Arc::new(Mutex::new(State { key_id, healthz, ..State::default() })))
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().expect("no panic while held")
    }

    pub fn serve(&self, socket: &Path) -> Service {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.expect("a runtime");
        let listener = {
            let _entered = runtime.enter();
            UnixListener::bind(socket).expect("a free path")
        };
        let (stop, stopped) = oneshot::channel();
        let vault = self.clone();
        let thread = std::thread::spawn(move || {
            runtime.block_on(async move {
                tokio::select! {
                    () = vault.accept(listener) => {}
                    _ = stopped => {}
                }
            });
        });
        Service { socket: socket.to_owned(), stop: Some(stop), thread: Some(thread) }
    }

    async fn accept(self, listener: UnixListener) {
        while let Ok((stream, _)) = listener.accept().await {
            let vault = self.clone();
            // A client that goes away is no failure of the service.
            tokio::spawn(async move { vault.serve_connection(stream).await });
        }
    }

    async fn serve_connection(self, stream: UnixStream) -> Result<(), h2::Error> {
        let mut connection = h2::server::handshake(stream).await?;
        while let Some(request) = connection.accept().await {
            let (request, mut respond) = request?;
            let method = request.uri().path().to_owned();
            let mut body = request.into_body();
            let vault = self.clone();
            tokio::spawn(async move {
                let mut kms_request = BytesMut::new();
                while let Some(part) = body.data().await {
                    let part = part?;
                    body.flow_control().release_capacity(part.len())?;
                    kms_request.extend_from_slice(&part);
                }
                let result = vault.handle(&method, kms_request.get(5..).unwrap_or_default());
                let head = Response::builder().header("content-type", "application/grpc");
                let mut sending = respond.send_response(head.body(()).expect("a head"), false)?;
                let mut trailers = HeaderMap::new();
                match result {
                    Ok(message) => {
                        let mut frame = BytesMut::new();
                        frame.put_u8(0);
                        frame.put_u32(message.len() as u32);
                        frame.extend_from_slice(&message);
                        sending.send_data(Bytes::from(frame), false)?;
                        trailers.insert("grpc-status", HeaderValue::from_static("0"));
                    }
                    Err(reason) => {
                        trailers.insert("grpc-status", HeaderValue::from_static("9"));
                        trailers.insert("grpc-message", HeaderValue::from_static(reason));
                    }
                }
                sending.send_trailers(trailers)
            });
        }
        Ok(())
    }

    fn handle(&self, method: &str, kms_request: &[u8]) -> Result<Vec<u8>, &'static str> {
        let mut state = self.state();
        let kms_request = KmsRequest::decode(kms_request).map_err(|_| "unreadable")?;
        let key_id = state.key_id.clone();
        match method {
            "/v2.KeyManagementService/Status" => {
                let version = "v2".to_owned();
                let healthz = state.healthz.clone();
                Ok(Status { version, healthz, key_id }.encode_to_vec())
            }
            "/v2.KeyManagementService/Encrypt" => {
                state.encrypted += 1;
                let bytes = scramble(&key_id, &kms_request.bytes);
                let annotations = [(ANNOTATION.0.to_owned(), ANNOTATION.1.to_vec())].into();
                Ok(KmsResponse { bytes, key_id, annotations }.encode_to_vec())
            }
            "/v2.KeyManagementService/Decrypt" => {
                state.decrypted += 1;
                let annotation = kms_request.annotations.get(ANNOTATION.0);
                if annotation.map(Vec::as_slice) != Some(ANNOTATION.1) {
                    return Err("the annotations are not those that were given");
                }
                let bytes = scramble(&kms_request.key_id, &kms_request.bytes);
                Ok(KmsResponse { bytes, ..KmsResponse::default() }.encode_to_vec())
            }
            _ => Err("no such method"),
        }
    }
}

/// A self-inverse stand-in for a cipher that distinguishes keys.
fn scramble(key_id: &str, text: &[u8]) -> Vec<u8> {
    let key = key_id.bytes().fold(0x5bu8, |key, byte| key.rotate_left(3) ^ byte) | 1;
    text.iter().map(|byte| byte ^ key).collect()
}

impl Drop for Service {
    fn drop(&mut self) {
        if let Some(stop) = self.stop.take() {
            let _ended = stop.send(());
        }
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
        let _gone = std::fs::remove_file(&self.socket);
    }
}
