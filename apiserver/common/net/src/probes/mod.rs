//! Responds to liveness probes while a server's task holds a core.
//!
//! Probes repeat. So a successful `GET /livez` is remembered with its credentials, and the same
//! probe gets the same response while a core is blocked. Nothing here authenticates or authorizes.
//! `standby` is the thread that accepts connections for a blocked core.

mod standby;

use std::collections::BTreeMap;
use std::pin::pin;

use bytes::Bytes;
use futures_util::future::{Either, select};
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderValue, Method, Request, Response, StatusCode};
use http_body::Body as _;
use http_body_util::BodyExt as _;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use xxhash_rust::xxh3::Xxh3;

pub(crate) use self::standby::{Begun, Port};
use crate::http2::{PREFACE, probe};
use crate::limits::{PROBE_BLOCKED, PROBE_RESPONSE_BYTES, PROBE_RETAINED, PROBES};
use crate::{BoxedBody, ConnectionInfo};

const PLAIN: &str = "text/plain; charset=utf-8";

/// The body of each probe's latest response, and when it was sent.
static KNOWN: ServerLocal<Lock<BTreeMap<Probe, (Bytes, u64)>>> = ServerLocal::new(Lock::default);

/// The hash of a probe's listener, target and credentials.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Probe(u128);

impl Probe {
    fn new(listener: usize, target: &str, authorization: &[u8], certificate: &[u8]) -> Probe {
        let mut hash = Xxh3::with_seed(listener as u64);
        for part in [target.as_bytes(), authorization, certificate] {
            hash.update(&part.len().to_le_bytes());
            hash.update(part);
        }
        Probe(hash.digest128())
    }

    /// `None` for any other request.
    #[inline]
    pub(crate) fn of<B>(
        listener: usize,
        request: &Request<B>,
        connection: &ConnectionInfo,
    ) -> Option<Probe> {
        let target = request.uri().path_and_query()?.as_str();
        if !target.starts_with("/livez") || request.method() != Method::GET {
            return None;
        }
        let authorization = request.headers().get(AUTHORIZATION).map(HeaderValue::as_bytes);
        let certificate = connection.peer_certificates.first().map(|leaf| &leaf[..]);
        let [authorization, certificate] =
            [authorization, certificate].map(Option::unwrap_or_default);
        Some(Probe::new(listener, target, authorization, certificate))
    }

    fn last_response(self) -> Option<Bytes> {
        KNOWN
            .get()
            .lock()
            .get(&self)
            .filter(|(_, at_ms)| is_recent(*at_ms))
            .map(|(body, _)| body.clone())
    }

    /// A probe that repeats keeps its place, however many others come.
    fn remember(self, body: Bytes) {
        let known = KNOWN.get();
        let mut known = known.lock();
        known.retain(|probe, (_, at_ms)| *probe != self && is_recent(*at_ms));
        if known.len() < PROBES {
            known.insert(self, (body, timer::monotonic_ms()));
        }
        drop(known);
        standby::start();
    }

    /// Waits for the handler's response, unless a blocked core or leader delays it.
    pub(crate) async fn respond(
        self,
        handled: impl Future<Output = Response<BoxedBody>>,
    ) -> Response<BoxedBody> {
        let repeated = async {
            loop {
                timer::sleep(PROBE_BLOCKED).await;
                let is_blocked = standby::any_core_is_blocked()
                    || mainstay_runtime::standby::leader_is_blocked();
                if let Some(body) = self.last_response().filter(|_| is_blocked) {
                    return body;
                }
            }
        };
        let response = match select(pin!(handled), pin!(repeated)).await {
            Either::Left((response, _)) => response,
            Either::Right((body, _)) => {
                let mut response = Response::new(BoxedBody::full(body));
                response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(PLAIN));
                return response;
            }
        };
        let bytes = response.body().size_hint().exact();
        if response.status() != StatusCode::OK
            || bytes.is_none_or(|bytes| bytes > PROBE_RESPONSE_BYTES)
        {
            KNOWN.get().lock().remove(&self);
            return response;
        }
        let (head, body) = response.into_parts();
        let body = body.collect().await.map(|whole| whole.to_bytes()).unwrap_or_default();
        self.remember(body.clone());
        Response::from_parts(head, BoxedBody::full(body))
    }
}

fn is_recent(at_ms: u64) -> bool {
    u128::from(timer::monotonic_ms().saturating_sub(at_ms)) < PROBE_RETAINED.as_millis()
}

/// The first request of a connection.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum First {
    Incomplete,
    /// `stream` is that of HTTP/2.
    Get {
        target: String,
        authorization: Vec<u8>,
        stream: Option<u32>,
    },
    Other,
}

impl First {
    fn of(input: &[u8]) -> First {
        const GET: &[u8] = b"GET /livez";
        if input.starts_with(PREFACE) {
            return probe::first_request(input);
        }
        if !input.starts_with(GET) {
            let may_be = PREFACE.starts_with(input) || GET.starts_with(input);
            return if may_be { First::Incomplete } else { First::Other };
        }
        let text = String::from_utf8_lossy(input);
        let Some((head, _)) = text.split_once("\r\n\r\n") else { return First::Incomplete };
        let mut headers = head.lines().skip(1).filter_map(|line| line.split_once(':'));
        let authorization = headers.find(|(name, _)| name.eq_ignore_ascii_case("authorization"));
        First::Get {
            target: head.split(' ').nth(1).unwrap_or_default().to_owned(),
            authorization: authorization.map_or("", |(_, value)| value.trim()).into(),
            stream: None,
        }
    }
}

/// All that the server sends on a connection that ends after one response.
fn only_response(stream: Option<u32>, body: &[u8]) -> Vec<u8> {
    if let Some(stream) = stream {
        return probe::only_response(stream, PLAIN, body);
    }
    let length = body.len();
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: {PLAIN}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n"
    );
    [head.as_bytes(), body].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_request_is_recognized_once_it_is_complete() {
        let http1 = b"GET /livez?a HTTP/1.1\r\nHost: x\r\nAUTHORIZATION: Bearer t\r\n\r\n".to_vec();
        let settings = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        let headers = b"\0\0\x16\x01\x05\0\0\0\x03\x82\x04\x08/livez?a\x0f\x08\x08Bearer t";
        for (input, stream) in [(http1, None), ([PREFACE, &settings, headers].concat(), Some(3))] {
            for length in 0..input.len() {
                assert_eq!(First::of(&input[..length]), First::Incomplete, "{length}");
            }
            let target = "/livez?a".to_owned();
            let authorization = b"Bearer t".to_vec();
            assert_eq!(First::of(&input), First::Get { target, authorization, stream });
        }
        assert_eq!(First::of(b"GET /a"), First::Other);
        assert_eq!(First::of(b"PUT"), First::Other);
    }
}
