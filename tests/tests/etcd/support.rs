//! Calls that several tests make.

use mainstay_proto::kv::*;
use mainstay_proto::maintenance::*;
use mainstay_tests::grpc::{Client, Failure};

pub(crate) const RANGE: &str = "/etcdserverpb.KV/Range";
pub(crate) const PUT: &str = "/etcdserverpb.KV/Put";
pub(crate) const DELETE: &str = "/etcdserverpb.KV/DeleteRange";
pub(crate) const COMPACT: &str = "/etcdserverpb.KV/Compact";
pub(crate) const STATUS: &str = "/etcdserverpb.Maintenance/Status";

pub(crate) fn failure(code: u32, message: &str) -> Failure {
    Failure { code, message: message.to_owned() }
}

pub(crate) async fn put(client: &Client, key: &str, bytes: usize) -> Result<PutResponse, Failure> {
    let key = key.to_owned().into();
    let value = vec![b'v'; bytes].into();
    client.unary(PUT, &PutRequest { key, value, ..PutRequest::default() }).await
}

pub(crate) async fn delete(client: &Client, key: &str) -> DeleteRangeResponse {
    let request = DeleteRangeRequest { key: key.to_owned().into(), ..Default::default() };
    client.unary(DELETE, &request).await.expect("a deletion")
}

pub(crate) async fn status(client: &Client) -> StatusResponse {
    client.unary(STATUS, &StatusRequest {}).await.expect("a status")
}
