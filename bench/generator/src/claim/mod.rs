//! A run's exclusive right to a part of a server that it did not start.
//!
//! That part is a [`Scope`]: `keys` under a prefix, or Kubernetes `objects`. The scope holds a
//! `record` of who uses it and what was written there. The record changes only by compare-and-swap,
//! and is first written after the scope was found empty. A run removes data only through its
//! [`Claim`], which first checks that the record is still its own.

pub mod keys;
pub(crate) mod objects;
mod quota;
mod record;

use crate::load::grpc::CallError;
use crate::load::runtime::block_on;
use crate::result::summary::printable;
use crate::{interrupt, limits};
use quota::{Gauge, Quotas};
pub(crate) use record::Area;
use record::{Record, Stored};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::thread::JoinHandle;
use thiserror::Error;
use tokio::sync::oneshot;

/// A part of a server, and the requests that a claim on it needs.
#[expect(async_fn_in_trait, reason = "each future stays on the thread that made it")]
pub trait Scope: Clone + Display + Send + 'static {
    type Client;

    /// Where the size of the database that stores it can be read.
    fn gauges(&self) -> Vec<Gauge>;

    async fn connect(&self) -> Result<Self::Client, CallError>;

    async fn read(&self, client: &Self::Client) -> Result<Option<Stored>, CallError>;

    /// Stores the record if the stored one has this version (0: there is none). Returns whether it did.
    async fn write(
        &self,
        client: &Self::Client,
        record: &Record,
        version: u64,
    ) -> Result<bool, CallError>;

    /// Deletes the record with this version, and what was created to hold it.
    async fn erase(&self, client: &Self::Client, version: u64) -> Result<(), CallError>;

    /// The name of something in the way of `areas` that the `earlier` record does not account for.
    async fn foreign(
        &self,
        client: &Self::Client,
        areas: &BTreeSet<Area>,
        earlier: Option<&Stored>,
    ) -> Result<Option<String>, CallError>;

    /// The name of another record whose scope overlaps this one, if that is one of `shards`.
    async fn overlap(
        &self,
        client: &Self::Client,
        shards: u64,
    ) -> Result<Option<String>, CallError>;

    async fn remove(&self, client: &Self::Client, areas: &BTreeSet<Area>) -> Result<(), CallError>;
}

/// What a run will do with its scope.
#[derive(Clone, Debug, Default)]
pub(crate) struct Intent {
    pub(crate) areas: BTreeSet<Area>,
    /// The number of shards of a simulated cluster; 0 for other loads.
    pub(crate) shards: u64,
    /// The most that its requests write at one time, if that is known.
    pub(crate) in_flight_bytes: u64,
    /// The data is meant to outlast the run, or was prepared for it.
    pub(crate) keeps: bool,
    /// The run may take over what an earlier one has kept.
    pub(crate) takes_kept: bool,
    /// The caller has recognized the data as the benchmark's, so it needs no record.
    pub(crate) is_recognized: bool,
}

/// Why a scope cannot be used.
#[derive(Debug, Error)]
pub(crate) enum Refusal {
    #[error(
        "another run is active there; wait for its end, or for {} s after it was killed",
        limits::CLAIM_LIFETIME.as_secs()
    )]
    Active,
    #[error(
        "an earlier run has kept its data there; delete that, or take it over with --no-prepare (etcd, cluster with simulated controllers) or --keep-data"
    )]
    Kept,
    #[error(
        "{0:?} exists, and no run has recorded it as its own; choose an empty place, or delete it"
    )]
    Foreign(String),
    #[error(
        "it overlaps the run that is recorded in {0:?}; wait for its end, or repeat it to remove what it left"
    )]
    Overlap(String),
    #[error("a run with {0} shards has left its data there; repeat its --shard to remove that")]
    Shards(u64),
    #[error("{0}")]
    Full(String),
    #[error(transparent)]
    Failed(#[from] CallError),
}

impl Refusal {
    pub(crate) fn of(&self, scope: &impl Scope) -> String {
        format!("cannot claim {scope}: {self}")
    }
}

/// The note on a cleanup that has failed with `error`.
pub(crate) fn left_behind(error: &CallError) -> String {
    let note = format!("the run's data may be left on the server: {error}");
    if error.is_no_space() { format!("{note}; {}", quota::REMEDY) } else { note }
}

/// Tells the user what a command is about to use.
pub fn announce(target: impl Display) {
    eprintln!("target: {}", printable(&target.to_string()));
}

/// A scope that is held. If this is dropped without `finish`, the record expires.
pub struct Claim<S> {
    scope: S,
    record: Record,
    is_inherited: bool,
    /// One renews the record, and one guards the quota. Each ends when its sender is dropped.
    threads: [(oneshot::Sender<()>, JoinHandle<()>); 2],
}

impl<S: Scope> Claim<S> {
    pub(crate) async fn acquire(scope: &S, intent: &Intent) -> Result<Self, Refusal> {
        let client = scope.connect().await?;
        let earlier = scope.read(&client).await?;
        let mut record = Record::of_this_process(intent);
        if let Some(Stored { record: earlier, .. }) = &earlier {
            earlier.yields_to(intent)?;
            record.areas.extend(earlier.areas.iter().cloned());
        }
        if !(intent.is_recognized && earlier.is_none())
            && let Some(name) =
                Box::pin(scope.foreign(&client, &intent.areas, earlier.as_ref())).await?
        {
            return Err(Refusal::Foreign(name));
        }
        let quotas = Box::pin(Quotas::read(scope.gauges(), intent.in_flight_bytes))
            .await
            .map_err(Refusal::Full)?;
        let version = earlier.as_ref().map_or(0, |earlier| earlier.version);
        if !Box::pin(scope.write(&client, &record.renewed(), version)).await? {
            return Err(Refusal::Active);
        }
        let threads = [start_renewer(scope.clone(), record.clone()), quotas.guard()];
        let mut claim =
            Self { scope: scope.clone(), record, is_inherited: earlier.is_some(), threads };
        // Each run writes before it looks, so at least one of two sees the other.
        let refusal = match Box::pin(scope.overlap(&client, intent.shards)).await {
            Ok(None) => {
                announce(scope);
                return Ok(claim);
            }
            Ok(Some(name)) => Refusal::Overlap(name),
            Err(error) => error.into(),
        };
        let has_data = earlier.is_some() || intent.is_recognized;
        if let Some(Stored { record: earlier, .. }) = earlier {
            claim.record.areas = earlier.areas;
            claim.record.is_kept = earlier.is_kept;
        }
        drop(Box::pin(claim.release(&client, has_data)).await);
        Err(refusal)
    }

    /// Claims the first of `count` scopes that can be used, and returns its number, from 1.
    pub(crate) async fn first_free(
        count: u32,
        intent: &Intent,
        numbered: impl Fn(u32) -> S,
    ) -> Result<(u32, Self), String> {
        for number in 1..=count {
            let scope = numbered(number);
            match Box::pin(Self::acquire(&scope, intent)).await {
                Ok(claim) => return Ok((number, claim)),
                Err(refusal)
                    if number == count
                        || matches!(refusal, Refusal::Failed(_) | Refusal::Full(_)) =>
                {
                    return Err(refusal.of(&scope));
                }
                Err(refusal) => eprintln!("not using {scope}: {refusal}"),
            }
        }
        unreachable!("there is at least one scope")
    }

    /// The areas of this run and of those whose data it took over.
    pub(crate) fn areas(&self) -> &BTreeSet<Area> {
        &self.record.areas
    }

    /// Removes what an earlier run has left.
    pub(crate) async fn clear(&self) -> Result<(), CallError> {
        if self.is_inherited { self.remove(&self.scope.connect().await?).await } else { Ok(()) }
    }

    /// Frees the scope, and empties it unless `keep_data`.
    pub(crate) async fn finish(self, keep_data: bool) -> Result<(), CallError> {
        let client = self.scope.connect().await?;
        if !keep_data {
            self.remove(&client).await?;
        }
        Box::pin(self.release(&client, keep_data)).await
    }

    async fn remove(&self, client: &S::Client) -> Result<(), CallError> {
        // A store that is full refuses the renewal, and still deletes.
        drop(Box::pin(renew(&self.scope, client, &self.record)).await);
        own_version(&self.scope, client, &self.record).await?.ok_or(LOST)?;
        Box::pin(self.scope.remove(client, &self.record.areas)).await
    }

    async fn release(self, client: &S::Client, has_data: bool) -> Result<(), CallError> {
        let Self { scope, record, threads, .. } = self;
        for (stop, thread) in threads {
            drop(stop);
            drop(thread.join());
        }
        let version = own_version(&scope, client, &record).await?.ok_or(LOST)?;
        if has_data {
            scope.write(client, &record.released(), version).await?.then_some(()).ok_or(LOST)
        } else {
            scope.erase(client, version).await
        }
    }
}

const LOST: CallError = CallError::Protocol("this run's claim was deleted or taken over");

/// The version of the stored record, unless that is missing or another run's.
async fn own_version<S: Scope>(
    scope: &S,
    client: &S::Client,
    record: &Record,
) -> Result<Option<u64>, CallError> {
    let stored = Box::pin(scope.read(client)).await?;
    Ok(stored.filter(|stored| stored.record.run == record.run).map(|stored| stored.version))
}

/// Returns whether the record was still this run's.
async fn renew<S: Scope>(
    scope: &S,
    client: &S::Client,
    record: &Record,
) -> Result<bool, CallError> {
    let Some(version) = own_version(scope, client, record).await? else { return Ok(false) };
    scope.write(client, &record.renewed(), version).await.map(|_| true)
}

/// Renews on a thread of its own, which a busy load cannot delay.
fn start_renewer<S: Scope>(scope: S, record: Record) -> (oneshot::Sender<()>, JoinHandle<()>) {
    let (stop, mut stopped) = oneshot::channel();
    let thread = std::thread::spawn(move || {
        drop(block_on(async {
            while tokio::time::timeout(limits::CLAIM_RENEWAL, &mut stopped).await.is_err() {
                let renewal = async { renew(&scope, &scope.connect().await?, &record).await };
                // After a failure, more attempts precede the expiry.
                if let Ok(false) = Box::pin(renewal).await {
                    interrupt::request(format!("the claim on {scope} is lost"));
                    break;
                }
            }
            Ok(())
        }));
    });
    (stop, thread)
}
