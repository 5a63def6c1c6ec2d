//! Fills a new data directory so that a server never starts from half of it.
//!
//! The content is built in a subdirectory and then moved up. The directory itself is never renamed,
//! so it may be a mount point or a symbolic link. A server refuses it while the subdirectory exists.

use std::cell::RefCell;
use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use mainstay_bbolt::keys::{self, Keys};
use mainstay_engine::driver::disk::offline::STAGING_DIRECTORY;
use mainstay_engine::driver::disk::{place_guards, wal_dir};
use mainstay_join::restored::Restored;
use mainstay_pki::Shared;
use mainstay_pki::members::MemberAuthority;
use mainstay_pki::missing::StoredTrust;

use crate::failure::Failure;
use crate::files::sync_parent;
use crate::keys::{KeyOffers, KeySource, Source, write_files};
use crate::owner::Owner;
use crate::report::{Losses, note};

/// The only entry of a newly made ext4 file system.
const LOST_AND_FOUND: &str = "lost+found";

/// A data directory under construction. Dropping it before [`complete`](Staging::complete) removes
/// what was written.
pub(crate) struct Staging {
    target: PathBuf,
    staging: PathBuf,
    created_target: bool,
    /// Set once files have been moved up; after that a failure must leave the marker in place.
    is_moving: bool,
    owner: RefCell<Owner>,
    /// The keys that may take the place of the source's own.
    offers: KeyOffers,
    /// `None` once the data belongs to a cluster.
    restored: RefCell<Option<Restored>>,
    etcd_authority: Option<MemberAuthority>,
    /// Whether members with a token share that CA.
    is_authority_shared: bool,
    trust: RefCell<StoredTrust>,
    pub(crate) losses: Losses,
}

impl Staging {
    /// Fails unless `target` is absent or empty.
    pub(crate) fn begin(target: &Path, losses: &Losses) -> Result<Staging, Failure> {
        let staging = target.join(STAGING_DIRECTORY);
        if staging.exists() {
            return Err(Failure::other(format!(
                "{} exists: another import, restore or salvage is under way, or did not finish. If \
                 none is running, empty {} and try again",
                staging.display(),
                target.display()
            )));
        }
        let created_target = !target.exists();
        let owner = Owner::of(target);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(target);
        created.map_err(Failure::file("creating", target))?;
        for entry in fs::read_dir(target).map_err(Failure::file("reading", target))? {
            if entry.map_err(Failure::file("reading", target))?.file_name() != LOST_AND_FOUND {
                return Err(Failure::other(format!(
                    "{} is not empty; import, restore and salvage need an empty data directory",
                    target.display()
                )));
            }
        }
        let created = DirBuilder::new().mode(0o700).create(&staging);
        created.map_err(Failure::file("creating", &staging))?;
        sync_parent(&staging)?;
        let mut begun = Staging::resume(target, losses);
        begun.created_target = created_target;
        begun.is_moving = false;
        begun.owner = RefCell::new(owner);
        Ok(begun)
    }

    /// Continues in the subdirectory that an earlier process has left. Dropping it removes nothing.
    pub(crate) fn resume(target: &Path, losses: &Losses) -> Staging {
        let staging = target.join(STAGING_DIRECTORY);
        Staging {
            target: target.to_owned(),
            staging,
            created_target: false,
            is_moving: true,
            owner: RefCell::new(Owner::of(target)),
            offers: KeyOffers::default(),
            restored: RefCell::new(Some(Restored::default())),
            etcd_authority: None,
            is_authority_shared: false,
            trust: RefCell::default(),
            losses: losses.clone(),
        }
    }

    /// Reads the keys that the flags name, so that a mistake shows before the data is copied.
    pub(crate) fn with_keys(mut self, source: &KeySource) -> Result<Staging, Failure> {
        self.offers = source.read()?;
        self.add_former_peers(source.peer_urls()?);
        self.etcd_authority = source.etcd_authority()?;
        self.is_authority_shared = source.member_authority()?.is_some();
        Ok(self)
    }

    /// Takes note of a version that is written, to learn which keys the data needs.
    pub(crate) fn observe(&self, key: &[u8], value: &[u8]) {
        self.trust.borrow_mut().observe(key, value);
    }

    /// Where to build the data directory. It does not exist yet.
    pub(crate) fn data(&self) -> PathBuf {
        self.staging.join("data")
    }

    /// The folder for temporary files.
    pub(crate) fn folder(&self) -> &Path {
        &self.staging
    }

    /// A path for a temporary file.
    pub(crate) fn scratch(&self) -> PathBuf {
        self.staging.join("download")
    }

    /// Adds the certificate authority and the service account key that came with the data.
    pub(crate) fn add_keys(&self, keys: &Keys) -> Result<(), Failure> {
        write_files(keys, &self.data())
    }

    /// Keeps what the data directory `old` knows of its former members and its replaced keys.
    pub(crate) fn add_records_of(&self, old: &Path) -> Result<(), Failure> {
        self.add_former_peers(Restored::read(old).unwrap_or_default().former_peer_urls);
        let replaced = Shared::replaced_in(old);
        replaced.iter().try_for_each(|keys| keys.set_aside(&self.data())).map_err(Failure::other)
    }

    pub(crate) fn came_with_keys(&self) -> bool {
        self.data().join(keys::DIRECTORY).exists()
    }

    /// Whether the data needs keys or came with some, or is from members with TLS.
    pub(crate) fn has_keys_or_peers(&self) -> bool {
        let has_peers = self.restored.borrow().iter().any(|it| !it.former_peer_urls.is_empty());
        self.trust.borrow().has_objects() || self.came_with_keys() || has_peers
    }

    /// Adds the keys of another backup to those that are considered.
    pub(crate) fn offer_keys(
        &mut self,
        source: Source,
        backup: (String, &Keys),
    ) -> Result<(), Failure> {
        self.offers.add(source, backup, &self.staging)
    }

    /// Takes note of the peer URLs of the cluster that had the data.
    pub(crate) fn add_former_peers(&self, urls: impl IntoIterator<Item = String>) {
        if let Some(restored) = &mut *self.restored.borrow_mut() {
            restored.add_former_peers(urls);
        }
    }

    /// Says that the data has become one of several members of a new cluster.
    pub(crate) fn set_seeded(&self) {
        self.restored.take();
    }

    /// Whether the data is known to be that of members with a token.
    pub(crate) fn has_member_authority(&self) -> bool {
        self.is_authority_shared
    }

    /// Moves the finished log to `directory`, which must be absent or empty, and links to it.
    pub(crate) fn relocate_wal(&self, directory: &Path) -> Result<(), Failure> {
        let absolute =
            |path: &Path| std::path::absolute(path).map_err(Failure::file("reading", path));
        let requested = absolute(directory)?;
        let member = absolute(&self.target)?.join("member");
        if requested == member.join("wal") {
            return Ok(());
        }
        if requested.starts_with(&member) || member.starts_with(&requested) {
            let message = "--wal-dir must not contain the data directory or be in its `member`";
            return Err(Failure::other(message));
        }
        self.owner.borrow_mut().include(directory);
        let built = self.data().join("member/wal");
        let aside = self.staging.join("wal");
        fs::rename(&built, &aside).map_err(Failure::file("moving", &built))?;
        wal_dir::link(&self.data(), directory).map_err(Failure::Other)?;
        copy_files(&aside, directory).map_err(Failure::file("writing", directory))
    }

    /// Moves the content into place, protected against etcd and owned by the server's user.
    pub(crate) fn complete(mut self) -> Result<(), Failure> {
        self.losses.check()?;
        let data = self.data();
        if let Some(authority) = &self.etcd_authority {
            let written = if self.is_authority_shared {
                authority.write(&data)
            } else {
                authority.write_unshared(&data)
            };
            written.map_err(Failure::other)?;
        }
        let offers = std::mem::take(&mut self.offers);
        let keys = offers.install(&self.trust.borrow(), (&data, &self.target))?;
        if let Some(restored) = self.restored.take() {
            restored.write(&data).map_err(Failure::file("writing to", &data))?;
        }
        // A log that `--wal-dir` has moved is reached through its link.
        place_guards(&data)?;
        let owned = self.owner.borrow().give(&data);
        let entries = fs::read_dir(&data).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        let entries = entries.map_err(Failure::file("reading", &data))?;
        self.is_moving = true;
        for entry in entries {
            let moved = fs::rename(entry.path(), self.target.join(entry.file_name()));
            moved.map_err(Failure::file("moving", &entry.path()))?;
        }
        sync_parent(&self.staging)?;
        fs::remove_dir_all(&self.staging).map_err(Failure::file("removing", &self.staging))?;
        sync_parent(&self.staging)?;
        sync_parent(&self.target)?;
        self.owner.borrow().report(&self.target, owned);
        keys.print(&self.trust.borrow(), &self.target);
        Ok(())
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        if self.is_moving {
            return;
        }
        let removed = fs::remove_dir_all(&self.staging)
            .and_then(|()| if self.created_target { fs::remove_dir(&self.target) } else { Ok(()) });
        if let Err(error) = removed {
            note(format!("cleaning up {}: {error}", self.target.display()));
        }
    }
}

/// Copies and syncs all files of a directory, or none.
fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    let names = fs::read_dir(from)?.map(|entry| Ok(entry?.file_name()));
    let names = names.collect::<io::Result<Vec<_>>>()?;
    let copy = |name| {
        fs::copy(from.join(name), to.join(name))?;
        File::open(to.join(name))?.sync_all()
    };
    names.iter().try_for_each(copy).and_then(|()| File::open(to)?.sync_all()).inspect_err(|_| {
        for name in &names {
            let _absent = fs::remove_file(to.join(name));
        }
    })
}
