//! `mainstayctl import --follow`: copies a running etcd and keeps up with it until told to finish.
//!
//! The copy begins as an ordinary import of a snapshot. `session` then appends the events of one
//! watch to it and compares it with the source, by the digests in `index`. All work that grows with
//! the number of keys is done before the state is ready. `workspace` lets a new process continue,
//! `control` answers `--status` and `--finish`, and `compact` bounds the copy's history.

mod compact;
mod control;
mod copy;
mod index;
mod limits;
mod session;
mod status;
mod workspace;

use std::path::Path;
use std::time::Duration;

use clap::Args;
use control::{Control, Finish};
use copy::LiveCopy;
use mainstay_engine::Record;
use mainstay_engine::driver::disk::DiskError;
use session::{Next, Session, SessionOptions, Stop};
use status::State;
use workspace::Workspace;

use super::{Database, Import, LoadOptions, load};
use crate::failure::Failure;
use crate::remote::{self, Client};
use crate::report::{Losses, note};

#[derive(Args)]
pub(super) struct FollowFlags {
    /// Keep up with the etcd at --endpoints until --finish. The same command continues an
    /// interrupted import
    #[arg(long, requires = "endpoints", conflicts_with_all = ["from", "status"])]
    follow: bool,
    /// Print the state and lag of the import that follows into --data-dir. Exits with 1 unless it
    /// is ready to finish
    #[arg(long, conflicts_with_all = ["from", "endpoints", "finish"])]
    status: bool,
    /// Tell the import that follows into --data-dir to finish, and wait until a server can start.
    /// Stop etcd's clients first, and etcd afterwards
    #[arg(long, conflicts_with = "from")]
    finish: bool,
    /// How long no client must have written before --finish succeeds [default: 1s; 2.5s while a
    /// Kubernetes API server is registered in etcd]
    #[arg(long, value_name = "DURATION", requires = "finish", value_parser = mainstay_duration::parse)]
    quiet_period: Option<Duration>,
    /// Output format of --status [default: text]
    #[arg(short, long, value_name = "FORMAT", requires = "status", value_parser = ["text", "json"])]
    output: Option<String>,
    /// Growth of the copy, in bytes, after which --follow drops the history that etcd has compacted
    #[arg(long, value_name = "BYTES", default_value_t = limits::HISTORY_BYTES)]
    history_bytes: u64,
}

impl FollowFlags {
    pub(super) fn is_requested(&self) -> bool {
        self.follow || self.status || self.finish
    }
}

pub(super) fn run(import: &Import, losses: &Losses) -> Result<(), Failure> {
    let flags = &import.follow;
    let target = &import.data_dir;
    let report = match &import.from.endpoints {
        Some(endpoint) if flags.follow => follow(import, endpoint, losses)?,
        Some(_) => return Err(Failure::other("--finish takes --endpoints only with --follow")),
        None if import.without_auth || import.keys.is_given() => {
            return Err(Failure::other(
                "--keys and --without-auth belong to the command with --follow",
            ));
        }
        None if flags.status => return print_status(target, flags.output.as_deref()),
        None => {
            let status = control::request_status(target)?;
            if status.state != State::Ready {
                note(format!("waiting for the import, which is {status}"));
            }
            control::request_finish(target, flags.quiet_period)?
        }
    };
    println!("{report}");
    Ok(())
}

fn print_status(target: &Path, format: Option<&str>) -> Result<(), Failure> {
    let status = control::request_status(target)?;
    match format {
        Some("json") => println!("{}", serde_json::to_string(&status).map_err(Failure::other)?),
        _ => println!("{status}"),
    }
    match status.state {
        State::Ready => Ok(()),
        _ => Err(Failure::other("the import is not ready to finish")),
    }
}

/// Follows until the copy is in place, and returns the report.
fn follow(import: &Import, endpoint: &str, losses: &Losses) -> Result<String, Failure> {
    let flags = &import.follow;
    let workspace = Workspace::open(&import.data_dir, &import.keys, losses)?;
    let finish = flags.finish.then(|| Finish::new(flags.quiet_period, None));
    let control = Control::listen(&import.data_dir, finish)?;
    let mut follower =
        Follower { import, endpoint, workspace, control, copy: None, has_connected: false };
    let outcome = follower.run();
    follower.control.end(&outcome.as_ref().map(String::clone).map_err(Failure::to_string));
    outcome
}

struct Follower<'a> {
    import: &'a Import,
    endpoint: &'a str,
    workspace: Workspace,
    control: Control,
    /// `None` while the copy is closed.
    copy: Option<LiveCopy>,
    /// Until the source has responded once, a failure to reach it is taken for a wrong flag.
    has_connected: bool,
}

impl Follower<'_> {
    fn run(&mut self) -> Result<String, Failure> {
        let mut needs_copy = self.workspace.source()?.is_none();
        let mut unverified_copies = 0;
        self.control.enter(State::Copying, None);
        loop {
            let step = if needs_copy { self.copy_source().map(|()| None) } else { self.keep_up() };
            match step {
                Ok(Some(report)) => return Ok(report),
                Ok(None) => needs_copy = false,
                Err(Stop::Failed(failure)) => return Err(failure),
                Err(Stop::Disconnected(failure)) if !self.has_connected => return Err(failure),
                Err(Stop::Disconnected(failure)) => self.pause(&failure)?,
                Err(Stop::Outdated(reason)) => {
                    let was_verified =
                        self.copy.take().is_some_and(|copy| copy.verification.has_passed());
                    unverified_copies = if was_verified { 0 } else { unverified_copies + 1 };
                    if unverified_copies == limits::COPIES {
                        return Err(Failure::other(format!(
                            "{unverified_copies} copies in a row were unusable, the last because \
                             {reason}"
                        )));
                    }
                    note(format!("{reason}; copying again"));
                    self.control.enter(State::Copying, Some(reason));
                    needs_copy = true;
                }
            }
        }
    }

    fn pause(&mut self, failure: &Failure) -> Result<(), Failure> {
        self.control.enter(State::Disconnected, Some(failure.to_string()));
        if self.control.finish().is_some_and(|one| one.received.elapsed() > limits::FINISH_GRACE) {
            self.control.refuse(format!(
                "the copy may lack the last writes, because the source does not respond \
                 ({failure}). etcd must run until the import has finished"
            ))?;
        }
        std::thread::sleep(limits::RECONNECT_PAUSE);
        Ok(())
    }

    /// Connects, and checks that the source is the one that was copied. Returns its cluster id too.
    async fn connect(&mut self) -> Result<(Client, u64), Stop> {
        let endpoint = self.endpoint;
        let query_failed = |error: String| Failure::other(format!("asking {endpoint}: {error}"));
        let client = Client::connect(endpoint, &self.import.access).await;
        let client =
            client.map_err(|failure| Stop::Disconnected(query_failed(failure.to_string())))?;
        let header = client.header().await.map_err(|error| {
            if error.is_permanent() {
                Stop::Failed(query_failed(error.to_string()))
            } else {
                Stop::Disconnected(query_failed(error.to_string()))
            }
        })?;
        self.has_connected = true;
        let revision = self.copy.as_ref().map_or(0, LiveCopy::revision);
        let problem = match self.workspace.source()? {
            Some(copied) if copied != header.cluster_id => {
                format!("belongs to cluster {:x}, and the copy to {copied:x}", header.cluster_id)
            }
            _ if header.revision < revision => {
                format!("is back at revision {}, and the copy is at {revision}", header.revision)
            }
            _ => return Ok((client, header.cluster_id)),
        };
        Err(Stop::Failed(Failure::other(format!(
            "{endpoint} {problem}. The copy is kept: check --endpoints, or empty {} to start over",
            self.import.data_dir.display()
        ))))
    }

    /// Imports a snapshot. An earlier copy stays until the download is complete.
    fn copy_source(&mut self) -> Result<(), Stop> {
        let (member, cluster_id) = remote::block_on(self.connect())??;
        self.control.enter(State::Copying, None);
        let staging = self.workspace.staging();
        workspace::remove(&staging.scratch())?;
        // A download is costly for the source, so a failed one counts as a copy.
        let database = match Database::fetch(member.url(), &self.import.access, staging) {
            Ok(database) => database,
            Err(Failure::Loss) => return Err(Stop::Failed(Failure::Loss)),
            Err(failure) => return Err(Stop::Outdated(format!("the download failed ({failure})"))),
        };
        let options = LoadOptions { without_auth: self.import.without_auth, history: None };
        // A later process that continues the copy would not know of its losses.
        let copy = || load(&database, staging, options).and_then(|_| staging.losses.check());
        self.workspace.replace_copy(cluster_id, copy)?;
        Ok(())
    }

    /// Runs one session. Returns the report if it has finished the import.
    fn keep_up(&mut self) -> Result<Option<String>, Stop> {
        if self.copy.is_none() {
            self.copy = Some(self.open_copy()?);
        }
        let options = SessionOptions {
            without_auth: self.import.without_auth,
            history_bytes: self.import.follow.history_bytes,
        };
        let (next, cluster_id) = remote::block_on(async {
            let (client, cluster_id) = self.connect().await?;
            let copy = self.copy.as_mut().expect("it was opened");
            let session = Session::begin(client, copy, &mut self.control, options).await?;
            Ok::<_, Stop>((session.run().await?, cluster_id))
        })??;
        let copy = self.copy.take().expect("it was opened");
        match next {
            Next::Compact(revision) => self.compact(copy, cluster_id, revision).map(|()| None),
            Next::Finish => Ok(Some(self.finish(copy)?)),
        }
    }

    fn open_copy(&self) -> Result<LiveCopy, Stop> {
        let staging = self.workspace.staging();
        // Removing large files later would add to the downtime.
        workspace::remove(&staging.scratch())?;
        self.workspace.next()?;
        let observe = |record: &Record| staging.observe(record.key(), &record.value());
        LiveCopy::open(&staging.data(), observe).map_err(|error| match error {
            DiskError::Log(_) | DiskError::NoLog { .. } | DiskError::BadFormat { .. } => {
                Stop::Outdated(format!("the copy is damaged ({error})"))
            }
            error => error.into(),
        })
    }

    fn compact(&mut self, copy: LiveCopy, cluster_id: u64, compacted: i64) -> Result<(), Stop> {
        self.control.enter(State::Compacting, None);
        let revision = copy.revision();
        let (contents, verification) = copy.close()?;
        let data = self.workspace.staging().data();
        let next = self.workspace.next()?;
        compact::rewrite((&data, &next), &contents, (compacted, revision))?;
        let rename = || std::fs::rename(&next, &data).map_err(Failure::file("moving", &next));
        self.workspace.replace_copy(cluster_id, rename)?;
        let mut copy = self.open_copy()?;
        // The same digests need no second comparison with the source.
        if copy.contents.index == contents.index {
            copy.verification = verification;
        }
        self.copy = Some(copy);
        Ok(())
    }

    fn finish(&mut self, copy: LiveCopy) -> Result<String, Failure> {
        let revision = copy.revision();
        let (contents, _) = copy.close()?;
        let report = format!(
            "{}: revision {revision}, compacted up to {}; {} keys and {} leases, verified against \
             the source. Stop etcd now: later writes are not imported",
            self.import.data_dir.display(),
            contents.compacted,
            contents.index.len(),
            contents.leases.len()
        );
        // The process ends next, and freeing each key would add to the downtime.
        std::mem::forget(contents);
        self.workspace.complete().map(|()| report)
    }
}
