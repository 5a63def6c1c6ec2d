//! `mainstayctl export`: writes the data as an etcd snapshot file, for `etcdctl snapshot restore`.

use std::borrow::Cow;
use std::path::PathBuf;
use std::sync::Arc;

use clap::Args;
use mainstay_backup::location::Location;
use mainstay_bbolt::etcd::write::{Contents, DatabaseMetadata, KeyVersion};
use mainstay_bbolt::etcd::{Auth, Lease, document};
use mainstay_bbolt::keys::Keys;
use mainstay_engine::Record;

use crate::failure::Failure;
use crate::files;
use crate::progress::{Progress, rate};
use crate::remote::{self, Access};
use crate::report::{Losses, note};
use crate::state::State;
use crate::stopped::Stopped;

#[derive(Args)]
#[group(id = "source", required = true, multiple = false)]
pub(crate) struct Source {
    /// Data directory of a stopped server
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// URLs of running members, separated by commas, such as https://127.0.0.1:2379
    /// [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL")]
    endpoints: Option<String>,
}

#[derive(Args)]
pub(crate) struct Export {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    access: Access,
    /// Snapshot file to create, s3://BUCKET/KEY, or - for standard output; it must not exist
    #[arg(long, value_name = "FILE")]
    to: PathBuf,
    #[command(flatten)]
    stopped: Stopped,
}

impl Export {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let Export { source, access, to, stopped } = self;
        let to = Location::parse(&to).map_err(Failure::Other)?;
        match (source.data_dir, source.endpoints) {
            (Some(directory), _) => write(stopped.read(&directory, losses)?, &Keys::default(), &to),
            (None, Some(endpoint)) => download(&endpoint, &access, &Keys::default(), &to, losses),
            (None, None) => Err(Failure::other("give --data-dir or --endpoints")),
        }
    }
}

/// Saves a running server's data.
pub(crate) fn download(
    endpoint: &str,
    access: &Access,
    keys: &Keys,
    to: &Location,
    losses: &Losses,
) -> Result<(), Failure> {
    let progress = Progress::new("");
    let bytes = remote::snapshot(endpoint, access, keys, to, losses)?;
    report(to, &rate(bytes, progress.end()));
    Ok(())
}

fn report(to: &Location, text: &str) {
    if to.is_pipe() { note(text) } else { println!("{to}: {text}") }
}

/// Saves a stopped server's data.
pub(crate) fn write(state: State, key_files: &Keys, to: &Location) -> Result<(), Failure> {
    let progress = Progress::new("");
    let (metadata, keys, bytes) = save(state, key_files, to)?;
    let leases = metadata.leases.len();
    let rate = rate(bytes, progress.end());
    report(
        to,
        &format!("{keys} keys and {leases} leases at revision {}, {rate}", metadata.revision),
    );
    Ok(())
}

/// Writes a state as a snapshot file. Returns its metadata, and the number of its keys and bytes.
pub(crate) fn save(
    state: State,
    key_files: &Keys,
    to: &Location,
) -> Result<(DatabaseMetadata, usize, u64), Failure> {
    let metadata = metadata(&state)?;
    let mut versions: Vec<Version> = state.into_records().map(Version).collect();
    // Equal states give equal files, and so members that are restored from them one cluster.
    versions.sort_unstable_by(|left, right| {
        (left.mod_revision(), left.key()).cmp(&(right.mod_revision(), right.key()))
    });
    let contents = Contents::new(&metadata, versions);
    let contents = contents.map_err(Failure::other)?;
    let keys = contents.version_count();
    Ok((metadata, keys, files::write_database(to, Arc::new(contents), key_files)?))
}

fn metadata(state: &State) -> Result<DatabaseMetadata, Failure> {
    let auth = match state.documents.get(document::NAME) {
        Some(content) => document::decode(content).map_err(Failure::Other)?,
        None => Auth::default(),
    };
    let lease = |(id, ttl, left)| Lease { id, ttl, remaining_ttl: left };
    Ok(DatabaseMetadata {
        revision: state.reached.revision,
        // Only the newest versions are written.
        compacted: state.reached.revision,
        raft_index: state.reached.index,
        raft_term: state.reached.term,
        leases: state.leases.entries().map(lease).collect(),
        auth,
        members: state.members.clone(),
    })
}

#[derive(Debug)]
struct Version(Record);

impl KeyVersion for Version {
    fn key(&self) -> &[u8] {
        self.0.key()
    }
    fn value(&self) -> Cow<'_, [u8]> {
        self.0.value()
    }
    fn create_revision(&self) -> i64 {
        self.0.create_revision()
    }
    fn mod_revision(&self) -> i64 {
        self.0.mod_revision()
    }
    fn version(&self) -> i64 {
        self.0.version()
    }
    fn lease(&self) -> i64 {
        self.0.lease()
    }
}
