//! `mainstayctl restore`: makes a data directory from a backup. The flags are those of `etcdutl
//! snapshot restore`.

mod other_backups;

use std::path::PathBuf;

use clap::Args;
use mainstay_backup::location::Resolved;
use mainstay_engine::cluster::Initial;
use mainstay_engine::driver::disk::lineage::{Lineage, Origin};
use mainstay_engine::driver::disk::offline;
use mainstay_etcd::membership;
use mainstay_join::restored::RECOVERY;

use crate::archive::{Catalog, SourceFlags, Target, TargetFlags, format_time};
use crate::failure::Failure;
use crate::import::{self, Database, LoadOptions, Reading};
use crate::keys::KeySource;
use crate::new_history::{Bump, NewHistory};
use crate::report::{Losses, note};
use crate::staging::Staging;

/// The server's default for `--initial-advertise-peer-urls`.
const PEER_URL: &str = "http://localhost:2380";

#[derive(Args)]
pub(crate) struct Restore {
    /// File from `mainstayctl backup`, a scheduled backup or `etcdctl snapshot save`, also as gzip, zip or
    /// zstd; or a server's --backup-dir. A path, s3://BUCKET/KEY, or - for standard input
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Data directory to create; it must be absent or empty [default: NAME.etcd]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Directory for the log, as the server's --wal-dir; it must be absent or empty [default: in the
    /// data directory]
    #[arg(long, value_name = "DIR")]
    wal_dir: Option<PathBuf>,
    /// Name of this member in --initial-cluster
    #[arg(long, value_name = "NAME", default_value = "default")]
    name: String,
    /// All members of the restored cluster, such as one=http://10.0.0.1:2380,two=... Without it and
    /// --initial-advertise-peer-urls, the flags of the server's first start decide
    #[arg(long, value_name = "MEMBERS")]
    initial_cluster: Option<String>,
    /// Token that distinguishes the restored cluster from others with the same members
    #[arg(long, value_name = "TOKEN", default_value = "etcd-cluster")]
    initial_cluster_token: String,
    /// Comma-separated peer URLs of this member [default: http://localhost:2380]
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = membership::peer_url)]
    initial_advertise_peer_urls: Vec<String>,
    #[command(flatten)]
    bump: Bump,
    /// As in etcdutl. A restore compacts whenever it raises the revision
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          value_name = "BOOL")]
    mark_compacted: Option<bool>,
    /// Read the file even if its checksum is wrong or absent
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    skip_hash_check: bool,
    #[command(flatten)]
    target: TargetFlags,
    #[command(flatten)]
    source: SourceFlags,
    #[command(flatten)]
    keys: KeySource,
}

/// The data to restore.
struct Found {
    database: Database,
    /// The name of the backup that it begins with.
    backup: String,
    /// `None` unless that is a scheduled one.
    history: Option<u64>,
    /// What else its folder has.
    catalog: Option<Catalog>,
}

impl Restore {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let raises = self.bump.bump_revision != Some(0);
        if self.mark_compacted.is_some_and(|compacts| compacts != raises) {
            return Err(Failure::other(
                "--mark-compacted required exactly if the revision is raised: leave it out. To keep \
                 the old revisions, give only --bump-revision=0",
            ));
        }
        let initial = self.initial().map_err(Failure::Other)?;
        let default_dir = || PathBuf::from(format!("{}.etcd", self.name));
        let data_dir = self.data_dir.clone().unwrap_or_else(default_dir);
        let mut staging = Staging::begin(&data_dir, losses)?.with_keys(&self.keys)?;
        let Found { database, backup, history: parent, catalog } = self.database(&staging)?;
        let seen = if raises {
            let scheduled = catalog.as_ref().filter(|_| parent.is_some());
            scheduled.map_or(Ok(0), Catalog::highest_revision)?.max(self.keys.last_revision())
        } else {
            0
        };
        let lineage = Lineage { origin: Origin::Restored, parent };
        let history = NewHistory { bump: self.bump, lineage, seen };
        let options = LoadOptions { without_auth: false, history: Some(history) };
        let loaded = import::load(&database, &staging, options)?;
        staging.add_former_peers(loaded.peer_urls.clone());
        if let Some(catalog) = catalog.as_ref().filter(|_| staging.has_keys_or_peers()) {
            other_backups::consult(&mut staging, catalog, parent, &backup, &self.keys)?;
        }
        let newest = catalog.as_ref().zip(parent).and_then(|(all, id)| all.backups_of(id).pop());
        if !loaded.settings.is_empty() && newest.is_some_and(|it| it.has_earlier_layout()) {
            note(
                "the newest backup is of an earlier release, which does not record changes to settings. Check those that `mainstayctl init` prints",
            );
        }
        let source = self.source.decryption.location(&self.file)?.parent();
        let source = catalog.map_or(source, |catalog| catalog.inventory.location);
        loaded.settings.leave_for_init(&staging.data(), &source)?;
        let identity = match initial {
            Some(Initial::New { cluster_id, member_id, members }) => {
                if members.len() > 1 {
                    staging.set_seeded();
                }
                Some(offline::seed_cluster(&staging.data(), cluster_id, member_id, members)?)
            }
            _ => None,
        };
        if let Some(directory) = &self.wal_dir {
            staging.relocate_wal(directory)?;
        }
        let had_tokens = staging.has_member_authority() || !loaded.settings.is_empty();
        staging.complete()?;
        import::report(&data_dir, &loaded);
        history.print();
        if parent.is_none() && !self.keys.is_given() && data_dir.join("pki").exists() {
            println!(
                "A single backup knows of no later rotation. If there was one, repeat this with the current keys as --keys."
            );
        }
        if had_tokens && identity.is_none() {
            println!("{RECOVERY}.");
        }
        if let Some(identity) = identity {
            let member = identity.member_id;
            let cluster = identity.cluster_id;
            let count = identity.members.len();
            if count > 1 {
                println!(
                    "Restore all members before you start any: a running one's backups change the result."
                );
            }
            println!("member {member:x} of cluster {cluster:x}, which has {count} member(s)");
        }
        Ok(())
    }

    fn database(&self, staging: &Staging) -> Result<Found, Failure> {
        let reading =
            Reading { skip_hash_check: self.skip_hash_check, scratch: Some(staging.folder()) };
        let file = self.source.decryption.location(&self.file)?;
        let failed = Failure::at("reading", &file);
        let one = match (file.resolve().map_err(&failed)?, file.local()) {
            (Resolved::Object(one), _) | (Resolved::Absent(one), Some(_)) => Some(one),
            // An etcd's data directory stands for the database in it.
            (_, Some(path)) if path.join("member").is_dir() => Some(path.into()),
            _ => None,
        };
        if let (Some(file), None) = (one, self.target.given()) {
            // The file need not lie among backups, nor its folder be readable.
            let beside = Catalog::read(&file.parent()).ok();
            let backup = beside.as_ref().and_then(|it| it.inventory.named(file.name())).cloned();
            let history = backup.as_ref().and_then(|backup| backup.history);
            if let Some((backup, id)) = backup.zip(history) {
                if !self.source.admits(id) {
                    return Err(Failure::other(format!(
                        "{file} is of history {id:016x}, which --history does not name"
                    )));
                }
                println!(
                    "{file} was taken at {}, in history {id:016x}",
                    format_time(backup.taken_at * 1000)
                );
            }
            let database = Database::of_backup(&file, reading)?;
            let backup = file.name().to_owned();
            return Ok(Found { database, backup, history, catalog: beside });
        }
        let catalog = self.source.catalog(&self.file)?;
        let target = self.target.given().unwrap_or(Target::Latest);
        let copies = self.source.choose_for(&catalog, target)?;
        if self.target.given().is_none() && copies.has_archive() {
            return Err(Failure::other(format!(
                "{file} holds a WAL archive: give --to-time or --to-revision, or one backup file"
            )));
        }
        let rebuilt = target.rebuild(&copies, reading, &staging.losses)?;
        println!("{rebuilt}");
        if target == Target::Latest {
            catalog.report_newer(&rebuilt, &staging.losses);
        }
        // The newest backup is always older than the directory. Only the archive claims to be current.
        if self.target.given() == Some(Target::Latest) {
            self.keys.report_later(rebuilt.state.reached.revision, &staging.losses);
        }
        staging.losses.check()?;
        let scratch = &staging.scratch();
        crate::export::save(rebuilt.state, &rebuilt.keys, &scratch.into())?;
        // It has just been read back.
        let reading = Reading { skip_hash_check: true, ..reading };
        Ok(Found {
            database: Database::of_backup(&scratch.into(), reading)?,
            backup: rebuilt.backup.name().to_owned(),
            history: Some(copies.history),
            catalog: Some(catalog),
        })
    }

    /// The cluster that the flags describe, if they describe one.
    fn initial(&self) -> Result<Option<Initial>, String> {
        let advertised = match (&self.initial_cluster, &self.initial_advertise_peer_urls[..]) {
            (None, []) => return Ok(None),
            (Some(_), []) => vec![PEER_URL.to_owned()],
            (_, urls) => membership::peer_urls(urls)?,
        };
        let cluster = match &self.initial_cluster {
            Some(text) => membership::parse_initial_cluster(text)?,
            None => [(self.name.clone(), advertised.clone())].into(),
        };
        membership::new_cluster(&cluster, &self.name, &advertised, &self.initial_cluster_token)
            .map(Some)
    }
}
