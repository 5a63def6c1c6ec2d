//! `member/identity`: the member and cluster ids, as checksummed text. Written to a temporary file,
//! synced and renamed.
//!
//! Its lines are:
//!
//! * `mainstay-identity 1`
//! * `cluster` and `member`, with their ids, and `incarnation`.
//! * One `voter` line for each voter at the start of the WAL; none for a member that joined later.
//! * `known`, `name`, `peer-url` and `client-url` for each known member.
//! * A CRC-32 of the word `identity`, the salt (8 bytes) and all earlier lines.

use std::fmt::Write as _;
use std::io;
use std::path::{Path, PathBuf};

use mainstay_raft::Membership;

use crate::cluster::MemberInfo;
use crate::driver::disk::error::DiskError;
use crate::driver::disk::fs::{self, sync_directory};
use crate::log::replay::Voter;
use crate::snapshot::{Layout, SnapshotBytes, SnapshotError};

/// The only supported file version.
const VERSION: &str = "mainstay-identity 1";

/// The identity of a member.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Identity {
    pub cluster_id: u64,
    /// Also the member's Raft id. Never 0.
    pub member_id: u64,
    /// Changes when the member rejoins after losing its disk.
    pub incarnation: u64,
    /// The voters at the start of the log. Empty for a member that was added or has rejoined, which
    /// learns them from the log.
    pub voters: Vec<u64>,
    /// The members and their URLs when this file was written.
    pub members: Vec<MemberInfo>,
}

impl Identity {
    /// What this member knows about its WAL from its snapshots, which are given oldest first.
    pub(in crate::driver) fn voter<'a>(
        &self,
        snapshots: impl IntoIterator<Item = (&'a Layout, &'a (impl SnapshotBytes + 'a))>,
    ) -> Result<Voter, SnapshotError> {
        // The log names the voters only once they have changed. A member that joined has the initial ones
        // if the cluster ID is the hash of its list.
        let has_initial = self.voters.is_empty()
            && self.incarnation == 0
            && crate::cluster::ids::cluster_id(&self.members) == self.cluster_id;
        let initial =
            has_initial.then(|| Vec::from_iter(self.members.iter().map(|member| member.id)));
        let mut memberships =
            vec![(0, Membership::of_voters(initial.as_ref().unwrap_or(&self.voters)))];
        let mut commit = 0;
        for (layout, bytes) in snapshots {
            if let Some(membership) = layout.membership(bytes)? {
                memberships.retain(|(index, _)| *index < layout.header.index);
                memberships.push((layout.header.index, membership));
            }
            // A snapshot's last entry is committed before the snapshot completes.
            commit = layout.footer.end.index;
        }
        Ok(Voter { id: self.member_id, incarnation: self.incarnation, memberships, commit })
    }
}

/// An empty file beside the identity, which records a fact about the member.
#[derive(Debug, Clone, Copy)]
pub(in crate::driver) enum Marker {
    /// The member has learned that it was removed. Without that record, removed members could form a
    /// quorum among themselves while the one that refuses them is down.
    Removed,
    /// Its last start had `--force-new-cluster`.
    Forced,
    /// The WAL has had a segment. Unlike the WAL's own records, this stays if its volume is lost.
    HasLog,
}

/// The identity of one data directory, and the markers beside it. Every operation blocks; the caller
/// must hold the directory's lock.
#[derive(Debug, Clone)]
pub(in crate::driver) struct IdentityFile {
    pub(crate) root: PathBuf,
    pub(crate) salt: u64,
}

impl IdentityFile {
    pub(in crate::driver) fn write(&self, identity: &Identity) -> Result<(), DiskError> {
        write(&self.root, self.salt, identity)
    }

    pub(in crate::driver) fn has(&self, marker: Marker) -> bool {
        has_marker(&self.root, marker)
    }

    /// Durably sets or removes a marker.
    pub(in crate::driver) fn set(&self, marker: Marker, is_set: bool) -> Result<(), DiskError> {
        let path = path_of(&self.root, marker);
        let changed = match (self.has(marker), is_set) {
            (false, true) => fs::replace(&path, b""),
            (true, false) => clear_marker(&self.root, marker),
            _ => Ok(()),
        };
        changed.map_err(DiskError::directory(&self.root, "updating a marker in member/"))
    }
}

pub(in crate::driver) fn has_marker(root: &Path, marker: Marker) -> bool {
    fs::exists(&path_of(root, marker))
}

/// Durably removes a marker, if it exists.
pub(in crate::driver::disk) fn clear_marker(root: &Path, marker: Marker) -> io::Result<()> {
    if !has_marker(root, marker) {
        return Ok(());
    }
    fs::remove_file(&path_of(root, marker)).and_then(|()| sync_directory(&root.join("member")))
}

fn path_of(root: &Path, marker: Marker) -> PathBuf {
    root.join("member").join(match marker {
        Marker::Removed => "removed",
        Marker::Forced => "forced",
        Marker::HasLog => "has-log",
    })
}

fn file(root: &Path) -> PathBuf {
    root.join("member").join("identity")
}

/// Reads the identity; `None` if the file does not exist.
pub(crate) fn read(root: &Path, salt: u64) -> Result<Option<Identity>, DiskError> {
    let path = file(root);
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(DiskError::directory(root, "reading member/identity")(error)),
    };
    let wrong = "its content or checksum is invalid, or it belongs to another data directory";
    parse(&text, salt).map(Some).ok_or(DiskError::BadFormat { path, reason: wrong.to_owned() })
}

pub(crate) fn write(root: &Path, salt: u64, identity: &Identity) -> Result<(), DiskError> {
    let failed = DiskError::directory(root, "writing member/identity");
    let text = text(identity, salt).map_err(&failed)?;
    fs::replace(&file(root), text.as_bytes()).map_err(failed)
}

/// One field per line. The last line is a checksum of the others, seeded with the directory's salt.
fn text(identity: &Identity, salt: u64) -> io::Result<String> {
    let Identity { cluster_id, member_id, incarnation, voters, members } = identity;
    let mut lines = vec![
        VERSION.to_owned(),
        format!("cluster {cluster_id:016x}"),
        format!("member {member_id:016x}"),
        format!("incarnation {incarnation}"),
    ];
    lines.extend(voters.iter().map(|voter| format!("voter {voter:016x}")));
    for info in members {
        let id = info.id;
        lines.push(format!("known {id:016x}{}", if info.is_learner { " learner" } else { "" }));
        lines.push(format!("name {}", info.name));
        lines.extend(info.peer_urls.iter().map(|url| format!("peer-url {url}")));
        lines.extend(info.client_urls.iter().map(|url| format!("client-url {url}")));
    }
    if lines.iter().any(|line| line.contains(['\n', '\r'])) {
        return Err(io::Error::other("a name or an address contains a line break"));
    }
    let mut text = lines.join("\n");
    text.push('\n');
    let crc = checksum(&text, salt);
    writeln!(text, "crc32 {crc:08x}").map_err(io::Error::other)?;
    Ok(text)
}

fn checksum(text: &str, salt: u64) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(b"identity");
    hasher.update(&salt.to_le_bytes());
    hasher.update(text.as_bytes());
    hasher.finalize()
}

fn parse(whole: &str, salt: u64) -> Option<Identity> {
    let fields = whole.strip_suffix('\n')?.rsplit_once('\n')?.0;
    let mut identity = Identity::default();
    let mut lines = fields.lines();
    if lines.next() != Some(VERSION) {
        return None;
    }
    let hex = |text: &str| u64::from_str_radix(text, 16).ok();
    for line in lines {
        let (what, value) = line.split_once(' ')?;
        match what {
            "cluster" => identity.cluster_id = hex(value)?,
            "member" => identity.member_id = hex(value)?,
            "incarnation" => identity.incarnation = value.parse().ok()?,
            "voter" => identity.voters.push(hex(value)?),
            "known" => {
                let learner = value.strip_suffix(" learner");
                let id = hex(learner.unwrap_or(value))?;
                let is_learner = learner.is_some();
                identity.members.push(MemberInfo { id, is_learner, ..MemberInfo::default() });
            }
            "name" => value.clone_into(&mut identity.members.last_mut()?.name),
            "peer-url" => identity.members.last_mut()?.peer_urls.push(value.to_owned()),
            "client-url" => identity.members.last_mut()?.client_urls.push(value.to_owned()),
            _ => return None,
        }
    }
    let same = text(&identity, salt).is_ok_and(|again| again == whole);
    (same && identity.member_id != 0).then_some(identity)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::driver::disk::DataDirectory;
    use crate::driver::disk::wal::tests::TestDirectory;

    fn identity() -> Identity {
        let urls = |texts: &[&str]| texts.iter().map(|&url| url.to_owned()).collect();
        let one = MemberInfo {
            id: 7,
            name: "one and only".to_owned(),
            peer_urls: urls(&["http://a:2380", "http://b:2380"]),
            client_urls: urls(&["http://a:2379"]),
            is_learner: false,
        };
        let two = MemberInfo { id: u64::MAX, is_learner: true, ..MemberInfo::default() };
        Identity {
            cluster_id: 0xfeed,
            member_id: 7,
            incarnation: 3,
            voters: vec![7, 9],
            members: vec![one, two],
        }
    }

    #[test]
    fn a_member_that_joined_without_voters_finds_the_initial_ones() {
        let joined = Identity { incarnation: 0, voters: Vec::new(), ..identity() };
        let voters = |identity: &Identity| {
            let no_snapshot = None::<(&Layout, &crate::driver::disk::SnapshotFile)>;
            identity.voter(no_snapshot).unwrap().memberships[0].1.voters.clone()
        };
        assert_eq!(voters(&joined), [0; 0]);
        let cluster_id = crate::cluster::ids::cluster_id(&joined.members);
        assert_eq!(voters(&Identity { cluster_id, ..joined }), [7, u64::MAX]);
    }

    #[test]
    fn identity_round_trips_and_damage_is_detected() {
        let directory = TestDirectory::new();
        let opened = DataDirectory::open(&directory.0).unwrap();
        assert_eq!(opened.identity(), Ok(None));
        for expected in [identity(), Identity { members: Vec::new(), ..identity() }] {
            opened.write_identity(&expected).unwrap();
            assert_eq!(opened.identity(), Ok(Some(expected)));
        }
        let path = directory.0.join("member/identity");
        let whole = fs::read(&path).unwrap();
        for offset in 0..whole.len() {
            let mut changed = whole.clone();
            changed[offset] ^= 1;
            fs::write(&path, &changed).unwrap();
            assert!(opened.identity().is_err(), "byte {offset}");
            fs::write(&path, &whole[..offset]).unwrap();
            assert!(opened.identity().is_err(), "{offset} bytes");
        }
        assert_eq!(parse(std::str::from_utf8(&whole).unwrap(), 1), None, "of another directory");
    }

    #[test]
    fn names_with_line_breaks_are_rejected() {
        let mut identity = identity();
        identity.members[0].name = "a\nvoter 1".to_owned();
        assert!(text(&identity, 5).is_err());
    }
}
