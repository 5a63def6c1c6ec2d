//! Where servers are started, and under which conditions.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::peer::{Peer, PeerKind};
use super::server::{DATA, ScratchDirectory};
use crate::conditions::delay::Delay;
use crate::conditions::floor::Floor;
use crate::conditions::tuning::add_defaults;
use crate::conditions::user::User;
use crate::conditions::webhook::Webhook;
use crate::conditions::{ConditionOptions, Conditions, Record, disk, privileges, production};

/// What all clusters of one command have in common. Clones share their record.
#[derive(Clone, Debug)]
pub struct Testbed {
    /// The parent of the servers' directories.
    parent: PathBuf,
    /// The size of each cluster; where members are added, its final size.
    pub members: usize,
    pub conditions: Conditions,
    user: Option<User>,
    /// Runs with `--production`.
    pub(crate) webhook: Option<Arc<Webhook>>,
    record: Arc<Mutex<Record>>,
}

impl Testbed {
    /// Validates the options and measures the floor. Call it on the thread that starts the servers,
    /// and before any thread that reads their files.
    pub fn new(options: &ConditionOptions, parent: &Path, members: usize) -> Result<Self, String> {
        let conditions = options.resolve(members)?;
        if conditions.has_delayed_disk() {
            disk::prepare()?;
        }
        let mut scratch = ScratchDirectory::create(parent, "floor")?;
        let resolved = scratch.path().parent().unwrap_or(parent);
        let user = conditions.run_as.as_deref().map(|name| User::prepare(name, resolved));
        let user = user.transpose()?;
        let directory = probed_directory(&mut scratch, &conditions)?;
        let floor = Floor::measure(&directory, (members > 1).then_some(conditions.round_trip))?;
        let record = Arc::new(Mutex::new(Record::new(&conditions, floor)));
        let webhook = conditions.production.then(Webhook::start).transpose()?.map(Arc::new);
        Ok(Self { parent: parent.to_owned(), members, conditions, user, webhook, record })
    }

    /// Imposes nothing, and has no floor.
    pub fn plain(parent: &Path, members: usize) -> Self {
        let conditions = Conditions::default();
        let record = Arc::default();
        Self { parent: parent.to_owned(), members, conditions, user: None, webhook: None, record }
    }

    /// Adds the flags of `--etcd-flags` and `--tuning`. `is_kubernetes` tells which API is measured.
    pub fn tune(&self, peers: Vec<Peer>, is_kubernetes: bool) -> Result<Vec<Peer>, String> {
        let has_etcd = peers.iter().any(|peer| peer.kind != PeerKind::Mainstay);
        if !has_etcd && !self.conditions.etcd_flags.is_empty() {
            return Err("--etcd-flags has no effect unless a server is or uses etcd".to_owned());
        }
        if !has_etcd && !is_kubernetes && self.conditions.tuning.is_some() {
            return Err("--tuning has no effect on Mainstay's etcd API".to_owned());
        }
        if self.conditions.production && !is_kubernetes {
            return Err("--production has no effect on the etcd API".to_owned());
        }
        for peer in &peers {
            let version = peer.store.as_ref().map(|store| super::machine::version(&store.path));
            if let Some(warning) = version.and_then(|version| outdated_store(&peer.name, &version))
            {
                eprintln!("warning: {warning}");
                self.locked().peer_warnings.push(warning);
            }
        }
        Ok(peers.into_iter().map(|peer| self.tuned(peer, is_kubernetes)).collect())
    }

    fn tuned(&self, mut peer: Peer, is_kubernetes: bool) -> Peer {
        let tuning = self.conditions.tuning;
        let defaults = match peer.kind {
            PeerKind::Etcd => {
                // etcd takes the last value of a flag, so a server's own prevail.
                peer.arguments.splice(..0, self.conditions.etcd_flags.iter().cloned());
                tuning.map(|tuning| tuning.etcd_flags())
            }
            _ => tuning.filter(|_| is_kubernetes).map(|tuning| tuning.api_server_flags()),
        };
        add_defaults(&mut peer.arguments, defaults.unwrap_or_default());
        peer.store = peer.store.map(|store| Box::new(self.tuned(*store, false)));
        peer
    }

    /// Adds the flags of `--production` for an API server, and writes their files to its `directory`.
    pub(crate) fn configure_api_server(
        &self,
        directory: &Path,
        flags: &mut Vec<String>,
    ) -> Result<(), String> {
        if self.conditions.production { production::configure(directory, flags) } else { Ok(()) }
    }

    /// A directory for one process. It is the user's once a server has been started on it.
    pub fn directory(&self, label: &str) -> Result<ScratchDirectory, String> {
        Ok(ScratchDirectory::create(&self.parent, label)?.for_user(self.user))
    }

    /// Records the privileges that these processes of the server `name` have now.
    pub(crate) fn observe(&self, name: &str, processes: &[u32]) {
        let seen = processes.iter().flat_map(|process| privileges::of_process(*process));
        self.locked().privileges.entry(name.to_owned()).or_default().extend(seen);
    }

    /// The conditions, with what has been observed so far.
    pub fn record(&self) -> Record {
        self.locked().clone()
    }

    fn locked(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A directory in `scratch` on a disk like that of most members.
pub fn probed_directory(
    scratch: &mut ScratchDirectory,
    conditions: &Conditions,
) -> Result<PathBuf, String> {
    if conditions.flush_latency == Duration::ZERO {
        return Ok(scratch.path().to_owned());
    }
    scratch.mount_data(Delay::of(conditions.flush_latency), conditions.disk_limits)?;
    Ok(scratch.path().join(DATA))
}

/// A warning if the etcd of the kube-apiserver `name` is older than 3.6, by its `--version`.
fn outdated_store(name: &str, version: &str) -> Option<String> {
    let mut numbers = version.strip_prefix("etcd Version: ")?.split(['.', '-', '+']);
    let mut next = || numbers.next()?.parse::<u32>().ok();
    let major = next()?;
    let minor = next()?;
    let patch = next()?;
    let effect = match (major, minor, patch) {
        (4.., ..) | (3, 6.., _) => return None,
        // These have the progress notifications that kube-apiserver needs.
        (3, 4, 31..) | (3, 5, 13..) => "which is outdated",
        _ => "on which it turns off consistent reads from its cache",
    };
    Some(format!(
        "{name} runs on etcd {major}.{minor}.{patch}, {effect}; for a fair comparison, name etcd \
         3.6 or later with --etcd-bin"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conditions::tuning::Tuning;

    #[test]
    fn flags_reach_both_api_servers_and_the_etcd_behind_one() {
        let mut testbed = Testbed::plain(Path::new("."), 1);
        testbed.conditions.tuning = Some(Tuning::Scalability);
        testbed.conditions.etcd_flags = vec!["--snapshot-count=5".to_owned()];
        let peer = |text| Peer::parse(text).unwrap();
        let mut kube = peer("k=kube-apiserver:/k --max-requests-inflight 9");
        kube.store = Some(Box::new(peer("e=etcd:/e")));
        let tuned = testbed.tune(vec![kube, peer("m=mainstay:/m")], true).unwrap();
        let all = Tuning::Scalability.api_server_flags();
        assert_eq!(tuned[0].arguments, [&["--max-requests-inflight", "9"], &all[1..]].concat());
        assert_eq!(
            tuned[0].store.as_ref().unwrap().arguments,
            ["--snapshot-count=5", "--quota-backend-bytes=8589934592"]
        );
        assert_eq!(tuned[1].arguments, all);
        let stores = testbed.tune(vec![peer("e=etcd:/e"), peer("m=mainstay:/m")], false).unwrap();
        assert_eq!(stores[1].arguments, [""; 0]);
        let error = testbed.tune(vec![peer("m=mainstay:/m")], true).unwrap_err();
        assert!(error.contains("--etcd-flags has no effect"), "{error}");
    }

    #[test]
    fn an_old_etcd_behind_kube_apiserver_is_a_warning() {
        for (version, loses_cache) in [
            ("3.4.23", Some(true)),
            ("3.5.12", Some(true)),
            ("3.5.13", Some(false)),
            ("3.6.0-rc.1", None),
            ("3.10.0", None),
        ] {
            let warning = outdated_store("k", &format!("etcd Version: {version}"));
            assert_eq!(
                warning.map(|text| text.contains("consistent reads")),
                loses_cache,
                "{version}"
            );
        }
    }
}
