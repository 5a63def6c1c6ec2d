//! Client errors, worded as in Go's HTTP client: kube-apiserver passes them on to users, and
//! scripts and dashboards match them.

use std::error::Error as _;
use std::io;
use std::net::SocketAddr;

use http::{Method, Uri};
use rustls::{AlertDescription, CertificateError};

/// A request that got no response. Displays as `Post "https://10.0.0.1:443/x": EOF`.
#[derive(Debug, thiserror::Error)]
#[error("{} \"{url}\": {failure}", verb(.method))]
pub struct ClientError {
    pub method: Method,
    pub url: Uri,
    pub failure: Failure,
}

impl ClientError {
    /// Returns a function that wraps the failures of one request.
    pub(super) fn about(method: &Method, url: &Uri) -> impl Fn(Failure) -> ClientError + use<> {
        let method = method.clone();
        let url = url.clone();
        move |failure| ClientError { method: method.clone(), url: url.clone(), failure }
    }
}

/// `Post` for `POST`.
fn verb(method: &Method) -> String {
    let (first, rest) = method.as_str().split_at(1);
    format!("{first}{}", rest.to_lowercase())
}

/// The cause of a failed request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The URL is unusable.
    #[error("{0}")]
    Url(String),
    #[error("dial tcp: lookup {0}: no such host")]
    NoSuchHost(String),
    /// No address accepted the connection.
    #[error("dial tcp {address}: {reason}")]
    Dial { address: SocketAddr, reason: String },
    /// The handshake failed or the certificate is invalid.
    #[error("{0}")]
    Tls(String),
    /// The timeout expired.
    #[error("context deadline exceeded")]
    Deadline,
    /// The server closed the connection without responding.
    #[error("EOF")]
    Closed,
    /// The connection broke or the response is not HTTP.
    #[error("{0}")]
    Broken(String),
    #[error("the response is larger than {0} bytes")]
    TooLarge(usize),
    #[error("stopped after {0} redirects")]
    Redirects(usize),
}

impl Failure {
    pub(super) fn of_dial(address: SocketAddr, error: &io::Error) -> Failure {
        let reason = match error.kind() {
            io::ErrorKind::TimedOut => "i/o timeout".to_owned(),
            _ => format!("connect: {}", system_text(error)),
        };
        Failure::Dial { address, reason }
    }

    pub(super) fn of_handshake(error: &io::Error) -> Failure {
        if let Some(inner) = error.get_ref().and_then(|inner| inner.downcast_ref()) {
            return Failure::Tls(tls_text(inner));
        }
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Failure::Closed,
            _ => Failure::Broken(format!("read: {}", system_text(error))),
        }
    }

    pub(super) fn of_hyper(error: &hyper::Error) -> Failure {
        if let Some(failure) = of_stream(error) {
            return failure;
        }
        if error.is_incomplete_message() || error.is_canceled() || error.is_closed() {
            return Failure::Closed;
        }
        if error.is_parse() {
            let text = "net/http: HTTP/1.x transport connection broken: malformed HTTP response";
            return Failure::Broken(text.to_owned());
        }
        Failure::Broken(error.to_string())
    }

    /// For an error after the response head was received.
    pub(super) fn of_body(error: &hyper::Error) -> Failure {
        match Failure::of_hyper(error) {
            Failure::Closed => Failure::Broken("unexpected EOF".to_owned()),
            other => other,
        }
    }
}

/// The underlying I/O error, if that is the cause.
fn of_stream(error: &hyper::Error) -> Option<Failure> {
    let mut source = error.source();
    while let Some(cause) = source {
        if let Some(error) = cause.downcast_ref::<io::Error>() {
            // TLS 1.3 reports a rejected client certificate only after the handshake.
            return Some(match error.kind() {
                io::ErrorKind::UnexpectedEof => Failure::Closed,
                _ => Failure::of_handshake(error),
            });
        }
        source = cause.source();
    }
    None
}

/// The operating system's error text, formatted as Go does.
fn system_text(error: &io::Error) -> String {
    let text = error.to_string();
    let text = text.split(" (os error").next().unwrap_or_default();
    let mut letters = text.chars();
    letters.next().map(|first| first.to_lowercase().chain(letters).collect()).unwrap_or_default()
}

fn tls_text(error: &rustls::Error) -> String {
    match error {
        rustls::Error::InvalidCertificate(CertificateError::Other(refused)) => {
            format!("tls: failed to verify certificate: {refused}")
        }
        rustls::Error::InvalidCertificate(other) => {
            format!("tls: failed to verify certificate: x509: {other:?}")
        }
        rustls::Error::AlertReceived(alert) => format!("remote error: tls: {}", alert_text(*alert)),
        rustls::Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType) => {
            "http: server gave HTTP response to HTTPS client".to_owned()
        }
        other => format!("tls: {other}"),
    }
}

fn alert_text(alert: AlertDescription) -> String {
    match alert {
        AlertDescription::BadCertificate => "bad certificate".to_owned(),
        AlertDescription::CertificateExpired => "expired certificate".to_owned(),
        AlertDescription::CertificateRequired => "certificate required".to_owned(),
        AlertDescription::CertificateUnknown => "unknown certificate".to_owned(),
        AlertDescription::UnknownCA => "unknown certificate authority".to_owned(),
        AlertDescription::HandshakeFailure => "handshake failure".to_owned(),
        AlertDescription::ProtocolVersion => "protocol version not supported".to_owned(),
        AlertDescription::UnrecognisedName => "unrecognized name".to_owned(),
        AlertDescription::InternalError => "internal error".to_owned(),
        AlertDescription::AccessDenied => "access denied".to_owned(),
        other => format!("alert({})", u8::from(other)),
    }
}
