//! `mainstayctl import`: copies an etcd's data, with its revisions, into a new data directory.
//!
//! `source` finds and opens the database; `load` writes its content, and what `wal` has beyond it; `follow` keeps up with a
//! running etcd.

mod follow;
mod load;
mod source;
mod wal;

use std::path::{Path, PathBuf};

use clap::Args;

use load::Loaded;
pub(crate) use load::{LoadOptions, add_lease, load};
use mainstay_backup::location::Location;
pub(crate) use source::{Database, Reading};

use crate::failure::Failure;
use crate::keys::KeySource;
use crate::progress::rate;
use crate::remote::Access;
use crate::report::Losses;
use crate::staging::Staging;

#[derive(Args)]
#[group(id = "source", multiple = false)]
pub(crate) struct From {
    /// File from `etcdctl snapshot save`, or data directory of a stopped etcd
    #[arg(long, value_name = "PATH")]
    from: Option<PathBuf>,
    /// URLs of a running etcd, separated by commas, such as https://127.0.0.1:2379
    /// [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL", required_unless_present_any = ["from", "status", "finish"])]
    endpoints: Option<String>,
}

#[derive(Args)]
pub(crate) struct Import {
    #[command(flatten)]
    from: From,
    #[command(flatten)]
    access: Access,
    /// Data directory to create; it must be absent or empty
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Do not import users and roles. Every client then has full access
    #[arg(long)]
    without_auth: bool,
    /// Read a snapshot file even if its checksum does not match
    #[arg(long)]
    skip_hash_check: bool,
    #[command(flatten)]
    follow: follow::FollowFlags,
    #[command(flatten)]
    keys: KeySource,
}

impl Import {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        if self.follow.is_requested() {
            return follow::run(&self, losses);
        }
        let staging = Staging::begin(&self.data_dir, losses)?.with_keys(&self.keys)?;
        let database = match (&self.from.from, &self.from.endpoints) {
            (Some(path), _) => Database::find(
                &Location::parse(path)
                    .map_err(Failure::Other)?
                    .to_object()
                    .map_err(Failure::file("opening", path))?,
                Reading { skip_hash_check: self.skip_hash_check, scratch: Some(staging.folder()) },
            )?,
            (None, Some(endpoint)) => Database::fetch(endpoint, &self.access, &staging)?,
            (None, None) => return Err(Failure::other("give --from or --endpoints")),
        };
        let options = LoadOptions { without_auth: self.without_auth, history: None };
        let loaded = load(&database, &staging, options)?;
        // Only Mainstay's backups have keys. An etcd may go on running beside its imported data.
        if staging.came_with_keys() {
            staging.add_former_peers(loaded.peer_urls.clone());
        }
        staging.complete()?;
        report(&self.data_dir, &loaded);
        Ok(())
    }
}

pub(crate) fn report(data_dir: &Path, loaded: &Loaded) {
    println!(
        "{}: revision {}, compacted up to {}; {} versions, {} deletions, {} leases, {} users, \
         {} roles; {}",
        data_dir.display(),
        loaded.revisions.newest,
        loaded.revisions.compacted,
        loaded.versions,
        loaded.tombstones,
        loaded.leases,
        loaded.users,
        loaded.roles,
        rate(loaded.bytes, loaded.time)
    );
}
