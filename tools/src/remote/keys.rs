//! Builds a database file by listing keys, for etcd-compatible servers without the Snapshot method.
//!
//! It holds the newest version of every key at one revision, and the leases. All of it is in memory
//! once.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_bbolt::etcd::Lease;
use mainstay_bbolt::etcd::write::{Contents, DatabaseMetadata, KeyVersion};
use mainstay_bbolt::keys::Keys;
use mainstay_proto::KeyValue;
use mainstay_proto::kv::RangeRequest;

use super::UNIMPLEMENTED;
use super::client::{CallError, Client};
use crate::failure::Failure;
use crate::files;
use crate::report::Losses;

/// Keys per page.
const PAGE_KEYS: i64 = 1000;

/// Writes the database to `path`.
pub(super) async fn fetch(client: &Client, path: &Path, losses: &Losses) -> Result<(), Failure> {
    let mut leases = BTreeMap::new();
    let lists_leases = add_leases(client, &mut leases).await?;
    let (revision, versions) = read_keys(client).await?;
    add_leases(client, &mut leases).await?;
    let lost = versions
        .iter()
        .filter(|Version(kv)| kv.lease != 0 && !leases.contains_key(&kv.lease))
        .count();
    let metadata = DatabaseMetadata {
        revision,
        compacted: revision,
        leases: leases.into_values().collect(),
        ..DatabaseMetadata::default()
    };
    let contents = Contents::new(&metadata, versions).map_err(Failure::other)?;
    files::write_database(&path.into(), Arc::new(contents), &Keys::default())?;
    let mut loss = "the server has no snapshots: the newest versions were listed, without older \
                    ones, users and roles"
        .to_owned();
    if !lists_leases {
        loss += "; it does not list its leases either";
    }
    if lost > 0 {
        loss += &format!(
            "; {lost} keys are attached to leases that it does not have, and will not expire"
        );
    }
    losses.add(loss);
    losses.check()
}

/// False when the server does not list leases.
async fn add_leases(client: &Client, leases: &mut BTreeMap<i64, Lease>) -> Result<bool, CallError> {
    let ids = match client.lease_ids().await {
        Err(CallError::Refused { code: UNIMPLEMENTED, .. }) => return Ok(false),
        ids => ids?,
    };
    for time in client.lease_times(&ids).await?.into_iter().filter(|time| time.ttl > 0) {
        let id = time.id;
        let ttl = time.granted_ttl;
        let remaining_ttl = time.ttl;
        leases.insert(id, Lease { id, ttl, remaining_ttl });
    }
    Ok(true)
}

/// All keys at one revision, page by page.
async fn read_keys(client: &Client) -> Result<(i64, Vec<Version>), CallError> {
    let mut request = RangeRequest {
        key: Bytes::from_static(b"\0"),
        range_end: Bytes::from_static(b"\0"),
        limit: PAGE_KEYS,
        ..RangeRequest::default()
    };
    let mut versions: Vec<Version> = Vec::new();
    loop {
        let page = client.range(&request).await?;
        if request.revision == 0 {
            request.revision = page.header.map_or(0, |header| header.revision);
        }
        let last = page.kvs.last().map(|kv| kv.key.clone());
        versions.extend(page.kvs.into_iter().map(Version));
        match last {
            Some(last) if page.more => {
                request.key = [&last[..], b"\0"].concat().into();
            }
            _ => return Ok((request.revision, versions)),
        }
    }
}

#[derive(Debug)]
struct Version(KeyValue);

impl KeyVersion for Version {
    fn key(&self) -> &[u8] {
        &self.0.key
    }
    fn value(&self) -> Cow<'_, [u8]> {
        Cow::Borrowed(&self.0.value)
    }
    fn create_revision(&self) -> i64 {
        self.0.create_revision
    }
    fn mod_revision(&self) -> i64 {
        self.0.mod_revision
    }
    fn version(&self) -> i64 {
        self.0.version
    }
    fn lease(&self) -> i64 {
        self.0.lease
    }
}
