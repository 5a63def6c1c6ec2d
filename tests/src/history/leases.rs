//! Checks leases. A holder grants a lease, attaches a key and renews it for a while. Across leader
//! changes, the key must live for the TTL after the last renewal and expire some time later.

use std::thread::JoinHandle;
use std::time::Duration;

use mainstay_proto::kv::{PutRequest, PutResponse, RangeRequest, RangeResponse};
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};

use super::{Clock, Micros};
use crate::grpc::{Client, Failure, Stream, block_on};

const TIMEOUT: Duration = Duration::from_secs(2);
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// The interval between reads of the key.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Attempts, round-robin over the members, before the cluster counts as dead.
const TRIES: usize = 200;

/// The parameters of one lease.
#[derive(Debug, Clone, Copy)]
pub struct LeaseHolder {
    pub number: usize,
    pub ttl_seconds: i64,
    /// How long it is renewed, every third of its TTL; zero for never.
    pub renewed_for: Duration,
    /// How long it may outlive its TTL: an election plus a new leader's extension.
    pub grace: Duration,
}

/// The recorded life of one lease.
#[derive(Debug, Clone)]
pub struct LeaseHistory {
    pub holder: LeaseHolder,
    /// When the last acknowledged renewal (or the grant) was sent. The lease lives at least its TTL
    /// from then.
    pub renewed: Micros,
    /// Acknowledged renewals.
    pub renewals: usize,
    /// When the key was first seen to be gone.
    pub gone: Option<Micros>,
    /// When a renewal reported that the lease does not exist.
    pub forgotten: Option<Micros>,
}

impl LeaseHistory {
    /// # Errors
    /// Describes the violation.
    pub fn check(&self) -> Result<(), String> {
        let due = self.renewed + self.holder.ttl_seconds as Micros * 1_000_000;
        match (self.gone, self.forgotten) {
            (_, Some(at)) if at < due => Err(format!("forgotten before {due}: {self:?}")),
            (Some(at), _) if at < due => Err(format!("the key went before {due}: {self:?}")),
            (None, _) => Err(format!("the key never went: {self:?}")),
            _ => Ok(()),
        }
    }
}

impl LeaseHolder {
    /// Runs the holder on its own thread.
    pub fn start(self, clock: Clock, members: Vec<String>) -> JoinHandle<LeaseHistory> {
        std::thread::spawn(move || block_on(Life { holder: self, clock, members }.run()))
    }
}

struct Life {
    holder: LeaseHolder,
    clock: Clock,
    members: Vec<String>,
}

impl Life {
    fn key(&self) -> String {
        format!("/leased/{}", self.holder.number)
    }

    /// Retries on successive members until one responds. Returns the response and when its request
    /// was sent.
    async fn retry_on_members<T, F: Future<Output = Option<T>>>(
        &self,
        what: &str,
        request: impl Fn(String) -> F,
    ) -> (T, Micros) {
        for attempt in 0..TRIES {
            let member = (self.holder.number + attempt) % self.members.len();
            let sent_at = self.clock.now();
            let response =
                tokio::time::timeout(TIMEOUT, request(self.members[member].clone())).await;
            if let Some(response) = response.ok().flatten() {
                return (response, sent_at);
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        panic!("{what} was not answered in {TRIES} tries");
    }

    async fn run(self) -> LeaseHistory {
        // A fixed ID, because a grant without a response may have taken effect.
        let id = 0x1ea5e000 + self.holder.number as i64;
        let (_, granted) = self
            .retry_on_members("the grant", |member| grant(member, id, self.holder.ttl_seconds))
            .await;
        let key = self.key();
        self.retry_on_members("the put", |member| put(member, key.clone(), id)).await;
        let mut record = LeaseHistory {
            holder: self.holder,
            renewed: granted,
            renewals: 0,
            gone: None,
            forgotten: None,
        };
        self.renew(id, &mut record).await;
        self.watch(&mut record).await;
        record
    }

    async fn renew(&self, id: i64, record: &mut LeaseHistory) {
        let every = Duration::from_millis(self.holder.ttl_seconds as u64 * 1000 / 3);
        let end = self.clock.now() + self.holder.renewed_for.as_micros() as Micros;
        while self.clock.now() + (every.as_micros() as Micros) < end {
            tokio::time::sleep(every).await;
            let (ttl, sent) = self.retry_on_members("a renewal", |member| renew(member, id)).await;
            if ttl <= 0 {
                record.forgotten = Some(self.clock.now());
                return;
            }
            record.renewed = sent;
            record.renewals += 1;
        }
    }

    /// Polls until the key is gone.
    async fn watch(&self, record: &mut LeaseHistory) {
        let lives = Duration::from_secs(self.holder.ttl_seconds as u64) + self.holder.grace;
        let until = record.renewed + lives.as_micros() as Micros;
        let key = self.key();
        while self.clock.now() < until {
            let (found, _) =
                self.retry_on_members("a read", |member| exists(member, key.clone())).await;
            if !found {
                record.gone = Some(self.clock.now());
                return;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

async fn grant(member: String, id: i64, ttl: i64) -> Option<()> {
    let client = Client::try_connect(&member).await?;
    let request = LeaseGrantRequest { ttl, id };
    let path = "/etcdserverpb.Lease/LeaseGrant";
    let response: Result<LeaseGrantResponse, Failure> = client.try_unary(path, &request).await?;
    match response {
        Ok(granted) => {
            assert_eq!((granted.id, granted.ttl), (id, ttl));
            Some(())
        }
        // An earlier attempt took effect.
        Err(failure) if failure.message.contains("lease already exists") => Some(()),
        Err(_) => None,
    }
}

async fn put(member: String, key: String, lease: i64) -> Option<()> {
    let client = Client::try_connect(&member).await?;
    let request = PutRequest { key: key.into(), value: "held".into(), lease, ..Default::default() };
    let response: Result<PutResponse, Failure> =
        client.try_unary("/etcdserverpb.KV/Put", &request).await?;
    response.ok().map(|_| ())
}

/// The time that is left; 0 when there is no such lease.
async fn renew(member: String, id: i64) -> Option<i64> {
    let client = Client::try_connect(&member).await?;
    let request = LeaseKeepAliveRequest { id };
    let mut stream: Stream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> =
        client.try_stream_with("/etcdserverpb.Lease/LeaseKeepAlive", &request).await?;
    stream.try_next().await?.map(|response| response.ttl)
}

async fn exists(member: String, key: String) -> Option<bool> {
    let client = Client::try_connect(&member).await?;
    let request = RangeRequest { key: key.into(), ..Default::default() };
    let response: Result<RangeResponse, Failure> =
        client.try_unary("/etcdserverpb.KV/Range", &request).await?;
    response.ok().map(|found| !found.kvs.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leases_that_end_early_or_never_are_noticed() {
        let holder = LeaseHolder {
            number: 0,
            ttl_seconds: 5,
            renewed_for: Duration::ZERO,
            grace: Duration::ZERO,
        };
        let record =
            |gone, forgotten| LeaseHistory { holder, renewed: 1000, renewals: 0, gone, forgotten };
        for (gone, forgotten, good) in [
            (Some(5_001_001), None, true),
            (Some(4_999_999), None, false),
            (None, None, false),
            (Some(5_001_001), Some(4_000_000), false),
        ] {
            assert_eq!(record(gone, forgotten).check().is_ok(), good, "{gone:?} {forgotten:?}");
        }
    }
}
