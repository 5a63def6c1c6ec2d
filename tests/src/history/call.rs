//! Sends one call to one member and converts the response to an outcome.

use std::time::Duration;

use mainstay_proto::KeyValue;
use mainstay_proto::header::ResponseHeader;
use mainstay_proto::kv::{
    Compare, CompareResult, CompareTarget, DeleteRangeRequest, DeleteRangeResponse, PutRequest,
    PutResponse, RangeRequest, RangeResponse, Request, RequestOp, Response, TargetUnion,
    TxnRequest, TxnResponse,
};
use prost::Message;

use super::{Call, Outcome, PREFIX, PREFIX_END, Pair};
use crate::grpc::Client;

/// gRPC codes that leave a write's outcome unknown: cancelled, unknown, deadline exceeded,
/// internal, unavailable, data loss.
const UNCERTAIN: [u32; 6] = [1, 2, 4, 13, 14, 15];

/// Errors of those codes that promise that nothing was written, so that clients repeat the write.
const WITHOUT_EFFECT: [&str; 4] = [
    "etcdserver: leader changed",
    "etcdserver: no leader",
    "etcdserver: rpc not supported for learner",
    "etcdserver: unhealthy cluster",
];

/// Sends a call and waits up to `timeout` for the response.
pub(super) async fn send_call(client: &Client, call: &Call, timeout: Duration) -> Outcome {
    match call {
        Call::Put { key, value } => {
            let request = put(key, value);
            let path = "/etcdserverpb.KV/Put";
            send(client, path, &request, timeout, |reply: PutResponse| {
                done(reply.header, true, Vec::new())
            })
            .await
        }
        Call::Delete { key } => {
            let request = DeleteRangeRequest { key: key.clone().into(), ..Default::default() };
            let path = "/etcdserverpb.KV/DeleteRange";
            send(client, path, &request, timeout, |reply: DeleteRangeResponse| {
                done(reply.header, reply.deleted > 0, Vec::new())
            })
            .await
        }
        Call::PutTwo { keys, value } => {
            let puts = keys.iter().map(|key| operation(Request::Put(put(key, value))));
            let request = TxnRequest { success: puts.collect(), ..Default::default() };
            transact(client, &request, timeout).await
        }
        Call::CompareAndPut { key, expected, value } => {
            let request = compare_and_put(key, *expected, value);
            transact(client, &request, timeout).await
        }
        Call::Get { key, serializable } => {
            read(client, &range(key, "", *serializable), timeout).await
        }
        Call::List { serializable } => {
            read(client, &range(PREFIX, PREFIX_END, *serializable), timeout).await
        }
    }
}

async fn read(client: &Client, request: &RangeRequest, timeout: Duration) -> Outcome {
    send(client, "/etcdserverpb.KV/Range", request, timeout, |reply: RangeResponse| {
        done(reply.header, false, pairs(reply.kvs))
    })
    .await
}

async fn transact(client: &Client, request: &TxnRequest, timeout: Duration) -> Outcome {
    send(client, "/etcdserverpb.KV/Txn", request, timeout, |reply: TxnResponse| {
        let read = reply.responses.into_iter().filter_map(|one| match one.response {
            Some(Response::Range(range)) => Some(pairs(range.kvs)),
            _ => None,
        });
        done(reply.header, reply.succeeded, read.flatten().collect())
    })
    .await
}

async fn send<Q: Message, A: Message + Default>(
    client: &Client,
    path: &str,
    request: &Q,
    timeout: Duration,
    read: impl FnOnce(A) -> Outcome,
) -> Outcome {
    let lost = |reason: &str| Outcome::Unknown(reason.to_owned());
    match tokio::time::timeout(timeout, client.try_unary(path, request)).await {
        Err(_) => lost("no answer in time"),
        Ok(None) => lost("the connection broke"),
        Ok(Some(Ok(reply))) => read(reply),
        Ok(Some(Err(failure))) => {
            let text = format!("{}: {}", failure.code, failure.message);
            if UNCERTAIN.contains(&failure.code)
                && !WITHOUT_EFFECT.contains(&failure.message.as_str())
            {
                Outcome::Unknown(text)
            } else {
                Outcome::Refused(text)
            }
        }
    }
}

fn done(header: Option<ResponseHeader>, changed: bool, pairs: Vec<Pair>) -> Outcome {
    let revision = header.expect("every answer has a header").revision;
    Outcome::Done { revision, changed, pairs }
}

fn pairs(found: Vec<KeyValue>) -> Vec<Pair> {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let pair = |pair: KeyValue| Pair {
        key: text(&pair.key),
        value: text(&pair.value),
        created: pair.create_revision,
        modified: pair.mod_revision,
        version: pair.version,
    };
    found.into_iter().map(pair).collect()
}

fn put(key: &str, value: &str) -> PutRequest {
    PutRequest { key: key.to_owned().into(), value: value.to_owned().into(), ..Default::default() }
}

fn range(key: &str, end: &str, serializable: bool) -> RangeRequest {
    let key = key.to_owned().into();
    let range_end = end.to_owned().into();
    RangeRequest { key, range_end, serializable, ..Default::default() }
}

fn operation(request: Request) -> RequestOp {
    RequestOp { request: Some(request) }
}

fn compare_and_put(key: &str, expected: i64, value: &str) -> TxnRequest {
    let compare = Compare {
        result: CompareResult::Equal as i32,
        target: CompareTarget::Mod as i32,
        key: key.to_owned().into(),
        target_union: Some(TargetUnion::ModRevision(expected)),
        ..Default::default()
    };
    TxnRequest {
        compare: vec![compare],
        success: vec![operation(Request::Put(put(key, value)))],
        failure: vec![operation(Request::Range(range(key, "", false)))],
    }
}
