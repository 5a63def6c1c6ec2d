//! `restored.json`: marks data that was restored, salvaged or imported, and has had no peers since.
//!
//! Such data is a cluster of its own wherever it starts, with the keys of the original. So it never
//! counts as a member that has joined, and it starts a cluster only while no former member runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use mainstay_engine::driver::disk::lineage::{self, Origin};
use mainstay_net::atomic_file;
use serde::{Deserialize, Serialize};

use crate::admitted::Admitted;
use crate::limits::FORMER_PEER_URLS;

/// The one way from a backup to a cluster whose members join with a token.
pub const RECOVERY: &str = "A cluster is restored on one member only: stop all members, and start that \
    one with --cluster-init (`mainstayctl init` with the package). Move the data of each other member \
    aside, and start it with --join and a new token (`mainstayctl join`)";

#[derive(Default, Serialize, Deserialize)]
pub struct Restored {
    /// Where the members of the original cluster listened.
    pub former_peer_urls: BTreeSet<String>,
}

impl Restored {
    pub fn path(data_dir: &Path) -> PathBuf {
        data_dir.join("restored.json")
    }

    /// A damaged file still marks the data.
    pub fn read(data_dir: &Path) -> Option<Restored> {
        Some(serde_json::from_slice(&fs::read(Restored::path(data_dir)).ok()?).unwrap_or_default())
    }

    pub fn write(&self, data_dir: &Path) -> io::Result<()> {
        let text = serde_json::to_string(self)?;
        atomic_file::replace(&Restored::path(data_dir), &text, 0o600, |_| Ok(()))
    }

    /// Called when the member has peers, which may be at the former addresses. Each start repeats it.
    pub fn remove(data_dir: &Path) {
        let _absent = fs::remove_file(Restored::path(data_dir));
    }

    /// Members with a token have only `https://` URLs.
    pub fn add_former_peers(&mut self, urls: impl IntoIterator<Item = String>) {
        let room = FORMER_PEER_URLS.saturating_sub(self.former_peer_urls.len());
        let secure = urls.into_iter().filter(|url| url.starts_with("https://"));
        self.former_peer_urls.extend(secure.take(room));
    }

    /// Whether the data is restored, and has not yet started a cluster.
    pub fn is_unstarted(data_dir: &Path) -> bool {
        // The `mainstayctl` of earlier releases leaves only its lineage.
        let member = data_dir.join("member");
        let origin = lineage::read(&member).ok().flatten().map(|it| it.origin);
        let is_unmarked = origin == Some(Origin::Restored) && !member.join("identity").exists();
        (Restored::path(data_dir).exists() || is_unmarked) && Admitted::read(data_dir).is_none()
    }
}
