//! KV.RangeStream: a range of any size at one revision, in responses of similar size.
//!
//! Each response is read only after the client has taken the previous one, so a stream holds at
//! most one in memory. The number of keys to read is estimated from the previous response, and any
//! excess is read again.

use std::rc::Rc;

use bytes::Bytes;
use futures_util::stream;
use http::Response;
use mainstay_engine::Revision;
use mainstay_engine::request::{self as store, KeyRange};
use mainstay_net::grpc::{Code, Status};
use mainstay_net::{BoxedBody, RequestBody, grpc};
use mainstay_proto::KeyValue;
use mainstay_proto::kv::{RangeRequest, RangeResponse, RangeStreamResponse};
use prost::Message;

use super::auth::{Guarded, Permit};
use super::errors::from_store;
use super::{Caller, EtcdServer, convert, limits, validate};
use crate::metrics::CallGuard;

/// Responds with a stream of [`RangeStreamResponse`].
pub(super) async fn serve(
    server: Rc<EtcdServer>,
    caller: Rc<Caller>,
    body: RequestBody,
    call: CallGuard,
) -> Response<BoxedBody> {
    let begun = match grpc::request::<_, RangeRequest>(body, limits::MESSAGE_BYTES).await {
        Ok(request) => Streamed::begin(server.clone(), &caller, request).await,
        Err(status) => Err(status),
    };
    let streamed = match begun {
        Ok(streamed) => streamed,
        Err(status) => {
            call.end(status.code);
            return grpc::refuse(&status);
        }
    };
    let messages = stream::unfold(Some((streamed, call)), async |state| {
        let (mut streamed, call) = state?;
        match streamed.next().await {
            Ok(None) => {
                call.end(Code::Ok);
                None
            }
            Ok(Some(response)) => {
                call.sent(response.len());
                Some((Ok(response), Some((streamed, call))))
            }
            Err(status) => {
                call.end(status.code);
                Some((Err(status), None))
            }
        }
    });
    server.stream(&caller, messages).await
}

/// A range stream in progress.
struct Streamed {
    server: Rc<EtcdServer>,
    permit: Permit,
    /// The remaining range. The first read fixes its revision.
    request: store::RangeRequest,
    keys_only: bool,
    /// The keys left under the client's limit; `None` without a limit.
    left: Option<usize>,
    /// The number of keys to read for the next response.
    chunk_keys: usize,
    sent: usize,
    /// The store's revision at the first read; 0 before it.
    header_revision: Revision,
    done: bool,
}

impl Streamed {
    async fn begin(
        server: Rc<EtcdServer>,
        caller: &Rc<Caller>,
        request: RangeRequest,
    ) -> Result<Streamed, Status> {
        server.auth.charge(caller, mainstay_net::usage::key_prefix(&request.key));
        validate::range_stream(&request)?;
        let permit = server.auth.permit(caller, request.required()?).await?;
        server.metrics.range_total.add(1);
        let keys_only = request.keys_only;
        let request = convert::range(request);
        let left = Some(request.limit).filter(|limit| *limit > 0);
        Ok(Streamed {
            server,
            permit,
            request,
            keys_only,
            left,
            chunk_keys: limits::STREAM_FIRST_KEYS,
            sent: 0,
            header_revision: 0,
            done: false,
        })
    }

    /// The next encoded response; `None` after the last.
    async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        if self.done {
            return Ok(None);
        }
        self.request.limit = self.left.map_or(self.chunk_keys, |left| left.min(self.chunk_keys));
        let read = self.server.store.range(self.request.clone()).await.map_err(from_store)?;
        self.server.auth.renew(&self.permit).await?;
        if self.header_revision == 0 {
            self.header_revision = read.revision;
            // The other chunks are read at a revision that this member has, so they need no read index.
            self.request.serializable = true;
            if self.request.revision <= 0 {
                self.request.revision = read.revision;
            }
        }
        let kvs = read.records.iter().map(|record| convert::key_value(record, self.keys_only));
        let kvs = fitting(kvs, self.server.options.request_bytes);
        let keys = kvs.len();
        let cut = keys < read.records.len();
        self.left = self.left.map(|left| left.saturating_sub(keys));
        self.done = !cut && (!read.more || self.left == Some(0));
        let mut response = RangeResponse { kvs, ..RangeResponse::default() };
        if self.done {
            response.header = Some(self.server.header(self.header_revision));
            response.more = read.more;
            // The count covers the whole range, including the keys already sent.
            response.count = (self.sent + read.count) as i64;
        }
        self.sent += keys;
        self.chunk_keys = if cut {
            keys
        } else {
            next_keys(self.request.limit, response.encoded_len(), self.server.options.request_bytes)
        };
        if let Some(last) = response.kvs.last() {
            self.request.range = range_after(&self.request.range, &last.key);
        }
        Ok(Some(grpc::encode(&RangeStreamResponse { range_response: Some(response) })))
    }
}

/// Takes as many entries as fit `target` bytes, and at least one.
fn fitting(kvs: impl Iterator<Item = KeyValue>, target: usize) -> Vec<KeyValue> {
    let mut bytes = 0;
    let mut taken: Vec<KeyValue> = Vec::new();
    for kv in kvs {
        bytes += kv.encoded_len();
        if bytes > target && !taken.is_empty() {
            break;
        }
        taken.push(kv);
    }
    taken
}

/// The number of keys for the next response, given that `keys` took `bytes`. It doubles or halves
/// only when far from `target`, so that it converges.
fn next_keys(keys: usize, bytes: usize, target: usize) -> usize {
    if bytes < target / 2 {
        (keys * 2).min(limits::STREAM_KEYS_MAX)
    } else if bytes > target * 2 {
        (keys / 2).max(1)
    } else {
        keys
    }
}

/// The part of `range` after `key`.
fn range_after(range: &KeyRange, key: &[u8]) -> KeyRange {
    let start = Bytes::from([key, &[0]].concat());
    match range {
        KeyRange::Interval { end, .. } => KeyRange::Interval { start, end: end.clone() },
        KeyRange::From(_) => KeyRange::From(start),
        // Nothing follows a single key, so return an empty range.
        KeyRange::Single(_) => KeyRange::Interval { end: start.clone(), start },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_sizes_converge_on_the_target() {
        let target = limits::REQUEST_BYTES;
        for (keys, bytes, expected) in [
            (10, 100, 20),
            (10, target / 2, 10),
            (10, target * 2, 10),
            (10, target * 2 + 1, 5),
            (1, target * 9, 1),
            (limits::STREAM_KEYS_MAX - 1, 100, limits::STREAM_KEYS_MAX),
        ] {
            assert_eq!(next_keys(keys, bytes, target), expected, "{keys} keys of {bytes} bytes");
        }
    }

    #[test]
    fn a_response_is_cut_at_the_target_size() {
        // Value sizes, and how many are taken.
        for (values, expected) in [
            (&[][..], 0),
            (&[1, 1, 1], 3),
            (&[93, 1, 1], 2),
            (&[1, 200, 1], 1),
            (&[200, 1], 1),
            (&[30, 30, 30, 30], 3),
        ] {
            let kvs = values
                .iter()
                .map(|bytes| KeyValue { value: vec![b'v'; *bytes].into(), ..KeyValue::default() });
            assert_eq!(fitting(kvs, 99).len(), expected, "{values:?}");
        }
    }

    #[test]
    fn a_range_goes_on_behind_a_key() {
        let interval = |start: &'static [u8], end: &'static str| KeyRange::Interval {
            start: Bytes::from_static(start),
            end: end.into(),
        };
        for (range, expected) in [
            (interval(b"a", "c"), interval(b"b\0", "c")),
            (KeyRange::From("a".into()), KeyRange::From(Bytes::from_static(b"b\0"))),
        ] {
            assert_eq!(range_after(&range, b"b"), expected);
        }
        assert!(!range_after(&KeyRange::Single("b".into()), b"b").contains(b"b\0"));
    }
}
