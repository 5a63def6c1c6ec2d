//! etcd calls beside the measured hot path: login, paged ranges, cleanup and compaction.

use super::credential::{Credential, Issued};
use super::grpc::{CallError, Channel, Endpoint, frame};
use super::recorder::Recorder;
use super::runtime::{block_on, concurrently, within};
use super::wire::{self, Field, Fields, put_bytes, put_number, put_varint};
use crate::limits;
use bytes::Bytes;
use http::HeaderName;
use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

pub(crate) const RANGE: &str = "/etcdserverpb.KV/Range";
pub(crate) const TXN: &str = "/etcdserverpb.KV/Txn";
pub(crate) const LEASE_GRANT: &str = "/etcdserverpb.Lease/LeaseGrant";
pub(crate) const LEASE_REVOKE: &str = "/etcdserverpb.Lease/LeaseRevoke";
pub(crate) const COMPACT: &str = "/etcdserverpb.KV/Compact";
pub(crate) const STATUS: &str = "/etcdserverpb.Maintenance/Status";
const AUTHENTICATE: &str = "/etcdserverpb.Auth/Authenticate";

/// A client that moves to the next endpoint when its connection breaks.
pub struct EtcdClient {
    endpoints: Vec<Endpoint>,
    next_endpoint: Cell<usize>,
    channel: tokio::sync::Mutex<Option<Rc<Channel>>>,
    timeout: Duration,
}

/// Reads a key range page by page, at one revision.
pub(crate) struct Pages {
    /// The next key; `None` after the last page.
    next: Option<Vec<u8>>,
    end: Vec<u8>,
    limit: u64,
    keys_only: bool,
    /// The revision of the first page.
    pub(crate) revision: u64,
}

impl Pages {
    /// All keys that start with `prefix`, which is ASCII.
    pub(crate) fn of_prefix(prefix: &str, limit: u64) -> Self {
        let next = Some(prefix.as_bytes().to_vec());
        Self { next, end: prefix_end(prefix), limit, keys_only: false, revision: 0 }
    }

    /// The same without the values, and at no fixed revision.
    pub(crate) fn of_keys(prefix: &str) -> Self {
        Self { keys_only: true, ..Self::of_prefix(prefix, limits::CLEANUP_PAGE) }
    }

    /// The keys of the next page with their modification revisions, or `None` at the end.
    pub(crate) async fn next(
        &mut self,
        client: &EtcdClient,
    ) -> Result<Option<Vec<(Vec<u8>, u64)>>, CallError> {
        let Some(start) = self.next.take() else { return Ok(None) };
        let mut request = Vec::new();
        put_bytes(&mut request, 1, &start);
        put_bytes(&mut request, 2, &self.end);
        put_number(&mut request, 3, self.limit);
        // A listing for deletion needs no snapshot, and must survive compactions.
        put_number(&mut request, 4, if self.keys_only { 0 } else { self.revision });
        put_number(&mut request, 8, u64::from(self.keys_only));
        let response = client.call(RANGE, &request).await?;
        if self.revision == 0 {
            self.revision = header_revision(&response)?;
        }
        let mut keys = Vec::new();
        for field in Fields::of(&response) {
            if let (2, Field::Bytes(pair)) = field? {
                keys.push((
                    wire::message(pair, 1)?.unwrap_or_default().to_vec(),
                    wire::number(pair, 3)?,
                ));
            }
        }
        if wire::number(&response, 3)? != 0 {
            self.next = keys.last().map(|(last, _)| [last.as_slice(), &[0]].concat());
        }
        Ok(Some(keys))
    }
}

/// The end of the range of all keys that start with the ASCII text `prefix`.
pub(crate) fn prefix_end(prefix: &str) -> Vec<u8> {
    let mut end = prefix.as_bytes().to_vec();
    if let Some(last) = end.last_mut() {
        *last += 1;
    }
    end
}

/// The revision in a response's header.
pub(crate) fn header_revision(response: &[u8]) -> Result<u64, CallError> {
    Ok(wire::number(wire::message(response, 1)?.unwrap_or_default(), 3)?)
}

/// Fails unless a member has as many keys under `prefix` as were written. One that has lost them
/// would start faster and need less memory.
pub fn check_key_count(member: &Endpoint, prefix: &str, written: u64) -> Result<(), String> {
    const COUNT_ONLY: u64 = 9;
    const COUNT: u64 = 4;
    let mut request = Vec::new();
    put_bytes(&mut request, 1, prefix.as_bytes());
    put_bytes(&mut request, 2, &prefix_end(prefix));
    put_number(&mut request, COUNT_ONLY, 1);
    let client = EtcdClient::new(std::slice::from_ref(member), limits::PHASE_REQUEST_TIMEOUT);
    let count =
        async { Ok::<_, CallError>(wire::number(&client.call(RANGE, &request).await?, COUNT)?) };
    match block_on(async {
        count.await.map_err(|error| format!("cannot count the keys: {error}"))
    })? {
        found if found == written => Ok(()),
        found => Err(format!(
            "{} has {found} of the {written} keys that were written",
            member.authority()
        )),
    }
}

/// Fails unless `endpoint` responds to a call. A refusal is a response too.
pub fn check_responds(endpoint: &Endpoint) -> Result<(), String> {
    let client = EtcdClient::new(std::slice::from_ref(endpoint), limits::SETUP_REQUEST_TIMEOUT);
    block_on(async {
        match client.call(STATUS, &[]).await {
            Ok(_) | Err(CallError::Status { .. }) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    })
}

/// The first of `endpoints` that is the leader, and its term.
pub fn find_leader(endpoints: &[Endpoint]) -> Result<(Endpoint, u64), String> {
    let mut others = Vec::new();
    for endpoint in endpoints {
        let client = EtcdClient::new(std::slice::from_ref(endpoint), limits::SERVER_PROBE_TIMEOUT);
        let term = async {
            let status = client.call(STATUS, &[]).await?;
            let member = wire::number(wire::message(&status, 1)?.unwrap_or_default(), 2)?;
            let leader = wire::number(&status, 4)?;
            let term = wire::number(&status, 6)?;
            Ok::<_, CallError>((member == leader).then_some(term))
        };
        match block_on(async { term.await.map_err(|error| error.to_string()) }) {
            Ok(Some(term)) => return Ok((endpoint.clone(), term)),
            Ok(None) => others.push(format!("{} is a follower", endpoint.authority())),
            Err(error) => others.push(format!("{}: {error}", endpoint.authority())),
        }
    }
    Err(format!("no endpoint is the leader: {}", others.join("; ")))
}

impl EtcdClient {
    pub(crate) fn new(endpoints: &[Endpoint], timeout: Duration) -> Self {
        assert!(!endpoints.is_empty(), "a client has an endpoint");
        let channel = tokio::sync::Mutex::new(None);
        Self { endpoints: endpoints.to_vec(), next_endpoint: Cell::new(0), channel, timeout }
    }

    /// One client for each endpoint, which it tries first.
    pub fn for_each(endpoints: &[Endpoint], timeout: Duration) -> Vec<Rc<Self>> {
        let client = |first| {
            Rc::new(Self::new(&[&endpoints[first..], &endpoints[..first]].concat(), timeout))
        };
        (0..endpoints.len()).map(client).collect()
    }

    /// The endpoint that was dialed last.
    pub(crate) fn endpoint(&self) -> &Endpoint {
        &self.endpoints[self.next_endpoint.get().saturating_sub(1) % self.endpoints.len()]
    }

    /// The store's revision, from a linearizable read of `key`.
    pub(crate) async fn revision(&self, key: &str) -> Result<u64, CallError> {
        let mut request = Vec::new();
        put_bytes(&mut request, 1, key.as_bytes());
        header_revision(&self.call(RANGE, &request).await?)
    }

    /// The current connection, which is opened if necessary.
    pub(crate) async fn channel(&self) -> Result<Rc<Channel>, CallError> {
        let mut current = self.channel.lock().await;
        let mut attempts = self.endpoints.len();
        loop {
            if let Some(channel) = &*current
                && channel.link().ready().await.is_ok()
            {
                return Ok(channel.clone());
            }
            let next = self.next_endpoint.replace(self.next_endpoint.get() + 1);
            attempts -= 1;
            match Channel::open(&self.endpoints[next % self.endpoints.len()]).await {
                Ok(channel) => return Ok(current.insert(Rc::new(channel)).clone()),
                Err(error) if attempts == 0 => return Err(error),
                Err(_) => {}
            }
        }
    }

    /// A unary call with an encoded message.
    pub(crate) async fn call(&self, path: &str, message: &[u8]) -> Result<Bytes, CallError> {
        let call = async { self.channel().await?.unary_at(path, frame(message)).await };
        within(self.timeout, Box::pin(call)).await
    }

    /// The value of a key and its modification revision.
    pub(crate) async fn get(&self, key: &[u8]) -> Result<Option<(Vec<u8>, u64)>, CallError> {
        let mut request = Vec::new();
        put_bytes(&mut request, 1, key);
        let response = self.call(RANGE, &request).await?;
        let Some(pair) = wire::message(&response, 2)? else { return Ok(None) };
        Ok(Some((wire::message(pair, 5)?.unwrap_or_default().to_vec(), wire::number(pair, 3)?)))
    }

    /// Grants a lease and returns its ID.
    pub(crate) async fn grant(&self, ttl_seconds: u64) -> Result<u64, CallError> {
        let response = self.call(LEASE_GRANT, &number_message(ttl_seconds)).await?;
        Ok(wire::number(&response, 2)?)
    }

    /// Any key that does not start with `prefix`; without one, any key at all.
    pub(crate) async fn key_outside(
        &self,
        prefix: Option<&str>,
    ) -> Result<Option<Vec<u8>>, CallError> {
        // A zero byte is the least key, and as an end means no end.
        let before = prefix.map(|prefix| (vec![0], prefix.as_bytes().to_vec()));
        let after = (prefix.map_or(vec![0], prefix_end), vec![0]);
        for (start, end) in before.into_iter().chain([after]) {
            let mut pages =
                Pages { next: Some(start), end, limit: 1, keys_only: true, revision: 0 };
            if let Some((key, _)) = pages.next(self).await?.unwrap_or_default().pop() {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    /// Deletes the keys under `prefix` whose remainder satisfies `is_ours`. It deletes by name,
    /// never by range, so that other keys under a user's prefix are safe.
    pub(crate) async fn delete_keys(
        self: &Rc<Self>,
        prefix: &str,
        is_ours: impl Fn(&[u8]) -> bool,
    ) -> Result<(), CallError> {
        let mut pages = Pages::of_keys(prefix);
        while let Some(mut keys) = pages.next(self).await? {
            keys.retain(|(key, _)| key.strip_prefix(prefix.as_bytes()).is_some_and(&is_ours));
            let deletions = keys.chunks(limits::TXN_OPERATIONS).map(|keys| {
                let mut request = Vec::new();
                for (key, _) in keys {
                    let mut delete = Vec::new();
                    let mut operation = Vec::new();
                    put_bytes(&mut delete, 1, key);
                    put_bytes(&mut operation, 3, &delete);
                    put_bytes(&mut request, 2, &operation);
                }
                let client = self.clone();
                async move { client.call(TXN, &request).await.map(drop) }
            });
            concurrently(limits::CLEANUP_TXNS_IN_FLIGHT, deletions).await?;
        }
        Ok(())
    }

    /// Compacts every `period` to the revision of one period earlier, as kube-apiserver does. The
    /// calls are recorded as the request kind `compact`, not as operations. Never returns.
    pub(crate) async fn compact_periodically(&self, period: Duration, recorder: &Recorder) {
        let mut compacted = 0;
        loop {
            let status = self.call(STATUS, &[]).await;
            tokio::time::sleep(period).await;
            let started = Instant::now();
            let result = match status.and_then(|status| header_revision(&status)) {
                Ok(revision) if revision <= compacted.max(1) => continue,
                Ok(revision) => {
                    compacted = revision;
                    self.call(COMPACT, &number_message(revision)).await.map(drop)
                }
                Err(error) => Err(error),
            };
            recorder.with(|metrics| match result {
                Ok(()) => metrics.part("compact", started.elapsed()),
                Err(error) => metrics.failure(&format!("compact: {error}")),
            });
        }
    }
}

/// A transaction that runs `operation` if `key` has this modification revision (0: it is absent).
pub(crate) fn if_unchanged(key: &str, revision: u64, operation: &[u8]) -> Vec<u8> {
    let mut compare = Vec::new();
    let mut request = Vec::new();
    put_number(&mut compare, 2, 2); // target: the modification revision
    put_bytes(&mut compare, 3, key.as_bytes());
    put_varint(&mut compare, 6 << 3); // present even when 0, because it is a oneof
    put_varint(&mut compare, revision);
    put_bytes(&mut request, 1, &compare);
    put_bytes(&mut request, 2, operation);
    request
}

/// A message whose only field is the varint with number 1.
pub(crate) fn number_message(value: u64) -> Vec<u8> {
    let mut message = Vec::new();
    put_number(&mut message, 1, value);
    message
}

/// Logs in, and again before the token expires or after it is refused.
pub fn log_in(
    endpoints: &[Endpoint],
    user: &str,
    password: &str,
    timeout: Duration,
) -> Result<Credential, String> {
    let mut request = Vec::new();
    put_bytes(&mut request, 1, user.as_bytes());
    put_bytes(&mut request, 2, password.as_bytes());
    let endpoints = endpoints.to_vec();
    let user = user.to_owned();
    let issue = move || -> Result<Issued, String> {
        block_on(async {
            let response = EtcdClient::new(&endpoints, timeout).call(AUTHENTICATE, &request).await;
            let response =
                response.map_err(|error| format!("cannot log in as {user:?}: {error}"))?;
            let token = wire::message(&response, 2).ok().flatten().unwrap_or_default();
            Ok((String::from_utf8_lossy(token).into_owned(), Some(limits::TOKEN_LIFETIME)))
        })
    };
    Credential::refreshed(HeaderName::from_static("token"), issue()?, issue)
}

/// Adds an encoded `PutRequest` to what a transaction does when it succeeds.
pub(crate) fn add_put(transaction: &mut Vec<u8>, put: &[u8]) {
    let mut operation = Vec::new();
    put_bytes(&mut operation, 2, put);
    put_bytes(transaction, 2, &operation);
}
