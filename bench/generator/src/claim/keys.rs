//! A prefix of an etcd server as a scope. Its record is a key under the prefix, so a user needs no
//! rights beyond it.

use super::quota::Gauge;
use super::record::{Record, Stored};
use super::{Area, Scope};
use crate::limits;
use crate::load::etcd_client::{EtcdClient, Pages, TXN, if_unchanged};
use crate::load::grpc::{CallError, Endpoint};
use crate::load::runtime::{block_on, concurrently};
use crate::load::template::KeyShape;
use crate::load::wire::{self, put_bytes};
use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

/// The record's key after the prefix. It sorts behind the load's keys.
pub(crate) const RECORD: &str = "~mainstay-bench-claim";
/// gRPC's code for a missing permission.
const PERMISSION_DENIED: u32 = 7;

#[derive(Clone)]
pub struct KeyScope {
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) timeout: Duration,
    pub(crate) prefix: String,
    pub(crate) shard: Option<KeyShard>,
}

/// One of the parts of a simulated cluster, which share a prefix.
#[derive(Clone)]
pub(crate) struct KeyShard {
    pub(crate) number: u64,
    /// Text that the keys of all shards contain.
    pub(crate) common: &'static str,
    /// The key that declares the data complete. It is removed first.
    pub(crate) marker: String,
}

impl fmt::Display for KeyScope {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "the prefix {} at {}", self.prefix, Endpoint::urls(&self.endpoints))
    }
}

/// No scope can limit a compaction, so the run must own all keys, or have the user's consent.
pub fn claim_history(
    endpoints: &[Endpoint],
    own_prefix: Option<&str>,
    has_consent: bool,
) -> Result<(), String> {
    if !has_consent {
        let client = EtcdClient::new(endpoints, limits::SETUP_REQUEST_TIMEOUT);
        block_on(async {
            let obstacle = match client.key_outside(own_prefix).await {
                Ok(None) => return Ok(()),
                Ok(Some(key)) => format!("{:?} is not the run's", String::from_utf8_lossy(&key)),
                Err(error) => format!("they cannot be listed ({error})"),
            };
            Err(format!(
                "--compact-every discards the history of all keys, and {obstacle}; \
                 --compact-all allows that"
            ))
        })?;
    }
    super::announce("the history of ALL keys of that server, which --compact-every discards");
    Ok(())
}

/// Whether an area has the key that follows the scope's prefix with `rest`.
fn contains(area: &Area, rest: &[u8]) -> bool {
    match area {
        Area::Numbered { infix, count, .. } => {
            rest.strip_prefix(infix.as_bytes()).is_some_and(|number| {
                number.len() == KeyShape::digits_for(*count)
                    && number.iter().all(u8::is_ascii_digit)
                    && String::from_utf8_lossy(number)
                        .parse()
                        .is_ok_and(|number: u64| number < *count)
            })
        }
        Area::Directory(directory) => rest.starts_with(directory.as_bytes()),
        Area::Collection(_) | Area::Namespaces(_) | Area::Template { .. } => false,
    }
}

async fn record_at(client: &EtcdClient, key: &[u8]) -> Result<Option<Stored>, CallError> {
    let Some((value, version)) = client.get(key).await? else { return Ok(None) };
    let record = serde_json::from_slice(&value);
    let record = record.map_err(|_| CallError::Protocol("the key of a claim has another value"))?;
    Ok(Some(Stored { record, version }))
}

impl KeyScope {
    fn key(&self) -> String {
        match &self.shard {
            None => format!("{}{RECORD}", self.prefix),
            Some(shard) => format!("{}{RECORD}-{}", self.prefix, shard.number),
        }
    }

    /// Puts or deletes the record if it has this version.
    async fn swap(
        &self,
        client: &EtcdClient,
        record: Option<&Record>,
        version: u64,
    ) -> Result<bool, CallError> {
        let key = self.key();
        let mut change = Vec::new();
        let mut operation = Vec::new();
        put_bytes(&mut change, 1, key.as_bytes());
        put_bytes(&mut change, 2, record.map(Record::json).unwrap_or_default().as_bytes());
        put_bytes(&mut operation, if record.is_some() { 2 } else { 3 }, &change);
        let response = client.call(TXN, &if_unchanged(&key, version, &operation)).await?;
        Ok(wire::write_response(&response)?.succeeded)
    }
}

async fn records_under(client: Rc<EtcdClient>, prefix: String) -> Result<Vec<String>, CallError> {
    let mut pages = Pages::of_keys(&prefix);
    let mut found = Vec::new();
    loop {
        let page = match pages.next(&client).await {
            Ok(Some(page)) => page,
            Ok(None) | Err(CallError::Status { code: PERMISSION_DENIED, .. }) => return Ok(found),
            Err(error) => return Err(error),
        };
        let keys = page.into_iter().filter_map(|(key, _)| String::from_utf8(key).ok());
        found.extend(keys.filter(|key| key.contains(RECORD)));
    }
}

impl Scope for KeyScope {
    type Client = Rc<EtcdClient>;

    fn gauges(&self) -> Vec<Gauge> {
        self.endpoints.iter().cloned().map(Gauge::Member).collect()
    }

    /// Prefers the first endpoint that responds, since a load may be aimed at a stalled member.
    async fn connect(&self) -> Result<Rc<EtcdClient>, CallError> {
        let mut endpoints = self.endpoints.clone();
        for _ in 1..endpoints.len() {
            let probe = EtcdClient::new(&endpoints[..1], limits::CLAIM_PROBE_TIMEOUT);
            match probe.get(self.key().as_bytes()).await {
                Ok(_) => break,
                Err(_) => endpoints.rotate_left(1),
            }
        }
        Ok(Rc::new(EtcdClient::new(&endpoints, self.timeout.max(limits::CONNECT_TIMEOUT))))
    }

    async fn read(&self, client: &Rc<EtcdClient>) -> Result<Option<Stored>, CallError> {
        record_at(client, self.key().as_bytes()).await
    }

    async fn write(
        &self,
        client: &Rc<EtcdClient>,
        record: &Record,
        version: u64,
    ) -> Result<bool, CallError> {
        self.swap(client, Some(record), version).await
    }

    async fn erase(&self, client: &Rc<EtcdClient>, version: u64) -> Result<(), CallError> {
        self.swap(client, None, version).await.map(drop)
    }

    async fn foreign(
        &self,
        client: &Rc<EtcdClient>,
        areas: &BTreeSet<Area>,
        earlier: Option<&Stored>,
    ) -> Result<Option<String>, CallError> {
        let mut pages = Pages::of_keys(&self.prefix);
        let own_key = self.key();
        while let Some(page) = pages.next(client).await? {
            let mut checks = Vec::new();
            for (key, revision) in page {
                let name = String::from_utf8_lossy(&key).into_owned();
                let rest = key.get(self.prefix.len()..).unwrap_or_default();
                let is_of_other_shard = self.shard.as_ref().is_some_and(|shard| {
                    (name.contains(shard.common) || rest.starts_with(RECORD.as_bytes()))
                        && !areas.iter().any(|area| contains(area, rest))
                });
                if name == own_key || is_of_other_shard {
                    continue;
                }
                let Some(earlier) = earlier else { return Ok(Some(name)) };
                let mut recorded =
                    earlier.record.areas.iter().filter(|area| contains(area, rest)).peekable();
                if recorded.peek().is_none() {
                    return Ok(Some(name));
                }
                if revision <= earlier.version || self.shard.is_some() {
                    continue;
                }
                // A run that was killed has written after its last renewal. So may someone else.
                let lengths = recorded.filter_map(|area| match area {
                    Area::Numbered { value_bytes, .. } => Some(*value_bytes),
                    _ => None,
                });
                let lengths = lengths.collect::<Vec<_>>();
                let client = client.clone();
                checks.push(async move {
                    let other = client
                        .get(&key)
                        .await?
                        .filter(|(value, _)| !lengths.contains(&value.len()));
                    Ok::<_, CallError>(other.map(|_| name))
                });
            }
            let others = concurrently(limits::CLEANUP_IN_FLIGHT, checks.into_iter()).await?;
            if let Some(name) = others.into_iter().flatten().next() {
                return Ok(Some(name));
            }
        }
        Ok(None)
    }

    async fn overlap(
        &self,
        client: &Rc<EtcdClient>,
        shards: u64,
    ) -> Result<Option<String>, CallError> {
        let outer = (1..self.prefix.len())
            .filter_map(|length| Some([self.prefix.get(..length)?, RECORD].concat()));
        let lists =
            outer.chain([self.prefix.clone()]).map(|prefix| records_under(client.clone(), prefix));
        let same_prefix = [&self.prefix, RECORD].concat();
        for key in concurrently(limits::CLEANUP_IN_FLIGHT, lists).await?.concat() {
            let overlaps = |Stored { record, .. }| {
                if key.starts_with(&same_prefix) {
                    record.shards != shards
                } else {
                    record.is_active()
                }
            };
            if key != self.key() && record_at(client, key.as_bytes()).await?.is_some_and(overlaps) {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    async fn remove(
        &self,
        client: &Rc<EtcdClient>,
        areas: &BTreeSet<Area>,
    ) -> Result<(), CallError> {
        if let Some(shard) = &self.shard {
            client.delete_keys(&shard.marker, <[u8]>::is_empty).await?;
        }
        client.delete_keys(&self.prefix, |rest| areas.iter().any(|area| contains(area, rest))).await
    }
}
