//! Reads the versions that a running server has not compacted. It has no times for them.

use mainstay_engine::Record;
use mainstay_engine::request::KeyRange;
use mainstay_proto::KeyValue;
use mainstay_proto::kv::RangeRequest;
use mainstay_proto::mvcc::EventType;

use super::versions::{Origin, Versions};
use crate::failure::Failure;
use crate::remote::{self, Access, Client, FIRST_KEY};

/// Keys per page: a few hundred MiB if all are as large as they can be.
const PAGE_KEYS: i64 = 200;

/// Adds to `versions`, and returns a description of what was searched.
pub(super) fn read(
    endpoint: &str,
    access: &Access,
    versions: &mut Versions<'_>,
) -> Result<String, Failure> {
    remote::run(endpoint, async {
        let client = Client::connect(endpoint, access).await?;
        let header = client.header().await?;
        let oldest = client.oldest_revision(1, header.revision).await?;
        let origin = Origin { cluster_id: header.cluster_id, history: None, time_ms: None };
        for range in versions.subject.ranges() {
            let (key, range_end) = match range.clone() {
                KeyRange::Single(key) => (key, Default::default()),
                KeyRange::Interval { start, end } => (start, end),
                KeyRange::From(start) => (start.max(FIRST_KEY), FIRST_KEY),
            };
            let revision = oldest;
            let limit = PAGE_KEYS;
            let mut request =
                RangeRequest { key, range_end, revision, limit, ..Default::default() };
            loop {
                let page = client.range(&request).await?;
                page.kvs.iter().for_each(|kv| versions.add_existing(origin, &record(kv)));
                let Some(last) = page.kvs.last().filter(|_| page.more) else { break };
                request.key = [&last.key[..], b"\0"].concat().into();
            }
        }
        if oldest < header.revision {
            add_changes(&client, (oldest + 1, header.revision), origin, versions).await?;
        }
        Ok(format!("{}: revisions {oldest} to {}", client.url(), header.revision))
    })
}

/// Watches all keys, because only then is there an event that marks the end.
async fn add_changes(
    client: &Client,
    (first, last): (i64, i64),
    origin: Origin,
    versions: &mut Versions<'_>,
) -> Result<(), Failure> {
    let mut responses = client.watch(first).await?;
    while let Some(response) = responses.next().await?.filter(|response| !response.canceled) {
        let mut reached = 0;
        for event in &response.events {
            let Some(kv) = &event.kv else { continue };
            reached = kv.mod_revision;
            if event.kind == EventType::Delete as i32 {
                versions.add_change(origin, &Record::tombstone(&kv.key, reached))
            } else {
                versions.add_change(origin, &record(kv))
            }
        }
        if reached >= last && !response.fragment {
            return Ok(());
        }
    }
    Err(Failure::other(
        "the server ended the watch of all keys: it has compacted meanwhile, or the user may not \
         read them",
    ))
}

fn record(kv: &KeyValue) -> Record {
    Record::new(&kv.key, &kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease)
}
