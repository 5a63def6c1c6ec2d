//! Follows the source over one connection, until the import can finish or has to do something else.

use std::time::{Duration, Instant};

use mainstay_bbolt::etcd::Auth;
use mainstay_engine::Record;
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::effect::{Change, Effect};
use mainstay_proto::watch::WatchResponse;
use mainstay_proto::{Event, EventType};
use tokio::time::timeout;

use super::control::Control;
use super::copy::LiveCopy;
use super::limits::{
    AUTH_INTERVAL, FINISH_GRACE, IDLE_WAIT, POLL_INTERVAL, QUIET_PERIOD,
    QUIET_PERIOD_OF_KUBERNETES, READY_LAG, RECEIVE_SLICE, STALL_TIMEOUT, TRANSACTIONS_PER_TURN,
};
use super::status::{State, Status};
use crate::failure::Failure;
use crate::import::load::REVISION_BYTES_MAX;
use crate::remote::{CallError, Client, Grants, OUT_OF_RANGE, ResponseStream};

/// Where kube-apiservers register. One that stops cleanly removes its key.
const API_SERVERS: &[u8] = b"/registry/masterleases/";

/// How a session ends well.
pub(super) enum Next {
    /// The copy equals the source, whose clients have stopped.
    Finish,
    /// The copy has grown, and the source is compacted up to this revision.
    Compact(i64),
}

/// Why a follower cannot go on as it was.
pub(super) enum Stop {
    /// It continues on a new connection.
    Disconnected(Failure),
    /// It needs a new copy, for this reason.
    Outdated(String),
    Failed(Failure),
}

impl From<CallError> for Stop {
    fn from(error: CallError) -> Stop {
        if error.is_permanent() {
            Stop::Failed(error.into())
        } else {
            Stop::Disconnected(error.into())
        }
    }
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Stop {
        Stop::Failed(failure)
    }
}

impl From<DiskError> for Stop {
    fn from(error: DiskError) -> Stop {
        Stop::Failed(error.into())
    }
}

#[derive(Clone, Copy)]
pub(super) struct SessionOptions {
    pub(super) without_auth: bool,
    pub(super) history_bytes: u64,
}

pub(super) struct Session<'a> {
    client: Client,
    watch: ResponseStream<WatchResponse>,
    copy: &'a mut LiveCopy,
    control: &'a mut Control,
    options: SessionOptions,
    /// The revision that is being received, and its size.
    partial: Option<(Effect, usize)>,
    /// The newest revision that the source is known to have.
    source_revision: i64,
    /// A revision of the source that the copy lacks, and when it was seen.
    behind: Option<(i64, Instant)>,
    /// Whether the copy has reached a revision that this session read from the source. Until then,
    /// its lag has an unknown beginning.
    has_caught_up: bool,
    /// When the copy last advanced or had everything.
    progressed: Instant,
    /// The last change by a client, and when it arrived or the session began.
    last_write: Option<Record>,
    quiet_since: Instant,
}

impl<'a> Session<'a> {
    pub(super) async fn begin(
        client: Client,
        copy: &'a mut LiveCopy,
        control: &'a mut Control,
        options: SessionOptions,
    ) -> Result<Session<'a>, Stop> {
        // One revision early: older etcds omit the deletions at the revision that they compacted to.
        let watch = client.watch(copy.revision()).await?;
        Ok(Session {
            client,
            watch,
            source_revision: copy.revision(),
            copy,
            control,
            options,
            partial: None,
            behind: None,
            has_caught_up: false,
            progressed: Instant::now(),
            last_write: None,
            quiet_since: Instant::now(),
        })
    }

    pub(super) async fn run(mut self) -> Result<Next, Stop> {
        let mut poll_due = Instant::now();
        let mut auth_due = Instant::now();
        loop {
            if Instant::now() >= auth_due {
                self.compare_auth().await?;
                auth_due = Instant::now() + AUTH_INTERVAL;
            }
            if Instant::now() >= poll_due {
                self.poll().await?;
                self.copy.sync()?;
                if let Some(revision) = self.compaction().await? {
                    return Ok(Next::Compact(revision));
                }
                poll_due = Instant::now() + POLL_INTERVAL;
            }
            self.receive().await?;
            self.verify().await?;
            let status = self.status();
            self.control.publish(status);
            if self.try_to_finish().await? {
                return Ok(Next::Finish);
            }
        }
    }

    /// Reads the source's revision, and its leases, which no watch reports.
    async fn poll(&mut self) -> Result<(), Stop> {
        // The linearizable read also brings the member's list of leases up to date.
        self.read_revision().await?;
        let new = self.copy.retain_leases(self.client.lease_ids().await?)?;
        Ok(self.copy.grant(&self.client.lease_times(&new).await?)?)
    }

    async fn read_revision(&mut self) -> Result<(), Stop> {
        self.source_revision = self.client.header().await?.revision;
        if self.source_revision > self.copy.revision() {
            self.behind.get_or_insert((self.source_revision, Instant::now()));
        }
        Ok(())
    }

    /// The revision up to which the copy should be compacted now, if any.
    async fn compaction(&mut self) -> Result<Option<i64>, Stop> {
        let contents = &self.copy.contents;
        let is_due = self.has_caught_up && contents.has_grown_by(self.options.history_bytes);
        if !is_due || self.control.finish().is_some() {
            return Ok(None);
        }
        let known = contents.compacted.max(1);
        let oldest = self.client.oldest_revision(known, self.copy.revision()).await?;
        Ok((oldest > known).then_some(oldest))
    }

    /// Appends the events that arrive within one slice.
    async fn receive(&mut self) -> Result<(), Stop> {
        let until = Instant::now() + RECEIVE_SLICE;
        while Instant::now() < until {
            let Ok(response) = timeout(IDLE_WAIT, self.watch.next()).await else { break };
            let ended = || Stop::Disconnected(Failure::other("the source ended the watch"));
            self.apply(response?.ok_or_else(ended)?)?;
        }
        let revision = self.copy.revision();
        self.behind.take_if(|(seen, _)| *seen <= revision);
        self.has_caught_up |= self.behind.is_none();
        if revision >= self.source_revision {
            self.progressed = Instant::now();
        } else if self.progressed.elapsed() > STALL_TIMEOUT {
            let reason = format!("the watch delivers nothing after revision {revision}");
            return Err(Stop::Disconnected(Failure::Other(reason)));
        }
        Ok(())
    }

    fn apply(&mut self, response: WatchResponse) -> Result<(), Stop> {
        if response.compact_revision > 0 {
            return Err(Stop::Outdated(format!(
                "the source is compacted up to revision {}, and the copy ends at {}",
                response.compact_revision,
                self.copy.revision()
            )));
        }
        if response.canceled {
            let reason = format!("the source cancelled the watch: {}", response.cancel_reason);
            return Err(Stop::Disconnected(Failure::Other(reason)));
        }
        for event in response.events {
            self.add(record_of(event)?)?;
        }
        // Only a fragment can end within a revision.
        if !response.fragment {
            self.append_partial()?;
        }
        Ok(())
    }

    fn add(&mut self, record: Record) -> Result<(), Stop> {
        let revision = record.mod_revision();
        if self.partial.as_ref().is_some_and(|(effect, _)| effect.revision != revision) {
            self.append_partial()?;
        }
        let last = self.copy.revision();
        if revision <= last {
            return Ok(());
        }
        if revision != last + 1 {
            return Err(Stop::Outdated(format!(
                "the watch went from revision {last} to {revision}"
            )));
        }
        let (effect, bytes) = self.partial.get_or_insert((Effect { revision, changes: vec![] }, 0));
        *bytes += record.length() + 64;
        if *bytes > REVISION_BYTES_MAX {
            return Err(Stop::Outdated(format!("revision {revision} is too large for the WAL")));
        }
        effect.changes.push(Change { record, previous: None });
        Ok(())
    }

    fn append_partial(&mut self) -> Result<(), Stop> {
        let Some((effect, _)) = self.partial.take() else { return Ok(()) };
        self.progressed = Instant::now();
        if let Some(record) = self.copy.append(effect)? {
            self.last_write = Some(record);
            self.quiet_since = self.progressed;
        }
        Ok(())
    }

    /// Compares the next page and the changed keys, unless the source has compacted the copy's
    /// revision. Then the watch either catches up or fails.
    async fn verify(&mut self) -> Result<(), Stop> {
        match self.compare().await {
            Ok(compared) => compared.map_err(Stop::Outdated),
            Err(CallError::Refused { code: OUT_OF_RANGE, .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    async fn compare(&mut self) -> Result<Result<(), String>, CallError> {
        let revision = self.copy.revision();
        let index = &self.copy.contents.index;
        let verification = &mut self.copy.verification;
        let differs = |difference| Ok(Err(format!("at revision {revision}, {difference}")));
        if let Some(page) = verification.next_page(index) {
            let source = self.client.range(&page.request(revision)).await?;
            if let Err(difference) = index.compare(&page, &source.kvs) {
                return differs(difference);
            }
            verification.page_is_equal(page);
        }
        for _ in 0..TRANSACTIONS_PER_TURN {
            let spans = verification.next_changed();
            if spans.is_empty() {
                break;
            }
            let ranges =
                self.client.ranges(spans.iter().map(|span| span.request(revision))).await?;
            for (span, source) in spans.iter().zip(ranges) {
                if let Err(difference) = index.compare(span, &source.kvs) {
                    return differs(difference);
                }
                verification.key_is_equal(span);
            }
        }
        Ok(Ok(()))
    }

    /// Only a snapshot has the password hashes, so a change of users or roles needs a new copy.
    async fn compare_auth(&self) -> Result<(), Stop> {
        if self.options.without_auth {
            return Ok(());
        }
        let own = self.copy.contents.auth()?;
        let is_equal = match self.client.auth_status().await? {
            Some(status) if status.enabled != own.enabled => false,
            Some(status) if !own.is_empty() => status.auth_revision.max(1) == own.revision,
            None if self.client.is_signed_in() && !own.enabled => false,
            _ => without_root(self.client.grants().await?) == without_root(grants_of(own)),
        };
        if is_equal {
            Ok(())
        } else {
            Err(Stop::Outdated("the source's users or roles have changed".to_owned()))
        }
    }

    fn status(&self) -> Status {
        let revision = self.copy.revision();
        let contents = &self.copy.contents;
        let keys = contents.index.len();
        let verification = &self.copy.verification;
        let lag = self.behind.map_or(Duration::ZERO, |(_, seen)| seen.elapsed());
        let source_revision = self.source_revision.max(revision);
        let (state, verified_keys) = match verification.has_passed() {
            false => (State::Verifying, verification.passed.min(keys)),
            true if lag > READY_LAG || !self.has_caught_up => (State::CatchingUp, keys),
            true => (State::Ready, keys),
        };
        Status {
            state,
            revision,
            source_revision,
            lag_revisions: source_revision - revision,
            lag_seconds: lag.as_secs_f64(),
            keys,
            verified_keys,
            leases: contents.leases.len(),
            reason: None,
        }
    }

    /// Whether somebody has asked to finish, and the copy is now final.
    async fn try_to_finish(&mut self) -> Result<bool, Stop> {
        let Some(finish) = self.control.finish() else { return Ok(false) };
        if finish.last_allowed.is_none() && finish.received.elapsed() > FINISH_GRACE {
            finish.last_allowed = Some(self.client.header().await?.revision);
        }
        let is_late =
            |write: &&Record| finish.last_allowed.is_some_and(|last| write.mod_revision() > last);
        if let Some(write) = self.last_write.as_ref().filter(is_late) {
            self.control.refuse(format!(
                "clients still write to the source, last the key {} at revision {}. Stop all API \
                 servers and other clients, leave etcd running, and finish again",
                write.key().escape_ascii(),
                write.mod_revision()
            ))?;
            return Ok(false);
        }
        let has_api_servers = self.copy.contents.index.has_prefix(API_SERVERS);
        let default = if has_api_servers { QUIET_PERIOD_OF_KUBERNETES } else { QUIET_PERIOD };
        let is_quiet = self.quiet_since.elapsed() >= finish.quiet_period.unwrap_or(default);
        if !is_quiet || !self.copy.verification.has_passed() {
            return Ok(false);
        }
        // What follows takes time for each lease and each key that has just changed, and none for
        // the other keys. Leases may go on expiring meanwhile.
        let quiet_since = self.quiet_since;
        self.compare_auth().await?;
        self.poll().await?;
        let times = self.client.lease_times(&self.copy.contents.longest_leases()).await?;
        self.read_revision().await?;
        while self.copy.revision() < self.source_revision {
            self.receive().await?;
        }
        self.verify().await?;
        let is_final = self.quiet_since == quiet_since
            && self.copy.verification.is_complete()
            && self.control.finish().is_some();
        if is_final {
            self.copy.checkpoint(&times)?;
        }
        Ok(is_final)
    }
}

fn record_of(event: Event) -> Result<Record, Stop> {
    let invalid = || Stop::Failed(Failure::other("the source sent an invalid watch event"));
    let kv = event.kv.filter(|kv| !kv.key.is_empty()).ok_or_else(invalid)?;
    if event.kind == EventType::Delete as i32 {
        return Ok(Record::tombstone(&kv.key, kv.mod_revision));
    }
    if kv.version <= 0 || !(1..=kv.mod_revision).contains(&kv.create_revision) {
        return Err(invalid());
    }
    Ok(Record::new(&kv.key, &kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease))
}

fn grants_of(auth: Auth) -> Grants {
    Grants {
        users: auth.users.into_iter().map(|user| (user.name, user.roles)).collect(),
        roles: auth.roles.into_iter().map(|role| (role.name, role.permissions)).collect(),
    }
}

/// Some versions report all permissions for the role `root`, whatever they store.
fn without_root(mut grants: Grants) -> Grants {
    grants.roles.remove(&b"root"[..]);
    grants
}
