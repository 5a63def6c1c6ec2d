//! A mock HTTPS webhook whose responses, valid or not, the test decides.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

use crate::tls::Authority;

/// A webhook's reaction to a request.
#[derive(Debug, Clone)]
pub enum Act {
    Answer(Value),
    /// A status, extra header lines and a body.
    Say(u16, String, String),
    /// No response for this long; then the connection is closed.
    Hang(Duration),
    /// An endless body.
    Flood,
}

/// Decides the reaction from the path and the request.
type Decide = dyn Fn(&str, &Value) -> Act + Send + Sync;

/// A webhook that runs until it is dropped.
pub struct Webhook {
    pub port: u16,
    /// The CA of its certificate, PEM.
    pub authority: String,
    asked: Arc<Mutex<Vec<(String, Value)>>>,
    stopped: Arc<AtomicBool>,
}

impl Webhook {
    /// `names` are what its certificate is for.
    pub fn start(
        names: &[&str],
        decide: impl Fn(&str, &Value) -> Act + Send + Sync + 'static,
    ) -> Webhook {
        let authority = Authority::new("webhooks");
        let identity = authority.sign("webhook", names, 7);
        let chain = CertificateDer::pem_slice_iter(identity.certificate.as_bytes());
        let chain = chain.collect::<Result<Vec<_>, _>>().expect("PEM");
        let key = PrivateKeyDer::from_pem_slice(identity.key.as_bytes()).expect("PEM");
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .expect("versions")
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .expect("they belong together");
        let config = Arc::new(config);
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let port = listener.local_addr().expect("an address").port();
        let asked = Arc::new(Mutex::new(Vec::new()));
        let stopped = Arc::new(AtomicBool::new(false));
        let decide: Arc<Decide> = Arc::new(decide);
        let reviews = asked.clone();
        let stop = stopped.clone();
        std::thread::spawn(move || {
            for stream in listener.incoming().map_while(Result::ok) {
                if stop.load(Ordering::Relaxed) {
                    return;
                }
                let config = config.clone();
                let decide = decide.clone();
                let reviews = reviews.clone();
                std::thread::spawn(move || {
                    // A client that goes away is no failure of the webhook.
                    let _gone = serve(stream, config, &*decide, &reviews);
                });
            }
        });
        Webhook { port, authority: authority.pem, asked, stopped }
    }

    /// All requests so far, each with its path. A review has the request's `authorization` and
    /// `traceparent` headers as fields, if there were any.
    pub fn asked(&self) -> Vec<(String, Value)> {
        self.asked.lock().expect("no panic while held").clone()
    }

    pub fn forget(&self) {
        self.asked.lock().expect("no panic while held").clear();
    }
}

impl Drop for Webhook {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::Relaxed);
        let _wakes = TcpStream::connect(("127.0.0.1", self.port));
    }
}

fn serve(
    stream: TcpStream,
    config: Arc<ServerConfig>,
    decide: &Decide,
    requested: &Mutex<Vec<(String, Value)>>,
) -> std::io::Result<()> {
    stream.set_read_timeout(Some(Duration::from_secs(20)))?;
    let session = ServerConnection::new(config).map_err(std::io::Error::other)?;
    let mut stream = BufReader::new(StreamOwned::new(session, stream));
    let mut first = String::new();
    stream.read_line(&mut first)?;
    let path = first.split(' ').nth(1).unwrap_or_default().to_owned();
    let mut length = 0;
    let mut headers = Vec::new();
    loop {
        let mut line = String::new();
        stream.read_line(&mut line)?;
        if line.trim().is_empty() {
            break;
        }
        if let Some((name @ ("authorization" | "traceparent"), value)) = line.split_once(':') {
            headers.push((name.to_owned(), value.trim().to_owned()));
        }
        if let Some(value) = line.to_ascii_lowercase().strip_prefix("content-length:") {
            length = value.trim().parse().unwrap_or(0);
        }
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body)?;
    let mut review: Value = serde_json::from_slice(&body).unwrap_or(Value::Null);
    for (name, value) in headers {
        review[name] = value.into();
    }
    requested.lock().expect("no panic while held").push((path.clone(), review.clone()));
    let stream = stream.get_mut();
    let mut respond = |status: u16, lines: &str, body: &str| {
        let length = body.len();
        let head = format!(
            "HTTP/1.1 {status} X\r\nconnection: close\r\n{lines}content-length: {length}\r\n\r\n"
        );
        stream.write_all(head.as_bytes())?;
        stream.write_all(body.as_bytes())?;
        stream.conn.send_close_notify();
        stream.flush()
    };
    match decide(&path, &review) {
        Act::Answer(value) => {
            respond(200, "content-type: application/json\r\n", &value.to_string())
        }
        Act::Say(status, lines, body) => respond(status, &lines, &body),
        Act::Hang(time) => {
            std::thread::sleep(time);
            Ok(())
        }
        Act::Flood => {
            stream.write_all(b"HTTP/1.1 200 X\r\nconnection: close\r\n\r\n")?;
            let block = vec![b' '; 1 << 16];
            loop {
                stream.write_all(&block)?;
            }
        }
    }
}

/// The response to an `AdmissionReview`, with extra fields for its `response`.
pub fn verdict(review: &Value, allowed: bool, more: &Value) -> Act {
    let mut response = json!({"uid": review["request"]["uid"], "allowed": allowed});
    for (field, value) in more.as_object().into_iter().flatten() {
        response[field] = value.clone();
    }
    Act::Answer(json!({
        "kind": "AdmissionReview", "apiVersion": review["apiVersion"], "response": response,
    }))
}

/// `text` in base64, as certificates and patches are sent.
pub fn base64(text: &str) -> String {
    const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut encoded = String::new();
    for three in text.as_bytes().chunks(3) {
        let bits = three.iter().fold(0, |bits, byte| bits << 8 | u32::from(*byte));
        let bits = bits << (8 * (3 - three.len()));
        for position in 0..4 {
            let letter = LETTERS[(bits >> (18 - 6 * position) & 63) as usize];
            encoded.push(if position > three.len() { '=' } else { char::from(letter) });
        }
    }
    encoded
}
