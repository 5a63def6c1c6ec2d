//! Cluster members as the APIs see them. Voting roles are in [`mainstay_raft::Membership`]; names
//! and URLs are stored as documents.

pub mod bootstrap;
mod encoding;
pub mod ids;

use bytes::Bytes;
use mainstay_raft::Membership;

use crate::limits;
use crate::log::frame::BLOCK_BYTES;

/// Name prefix of the documents that hold member attributes.
pub const MEMBER_PREFIX: &[u8] = b"member/";

/// The name of the document that holds the member and cluster ids of a standalone store.
pub(crate) const IDENTITY_DOCUMENT: &[u8] = b"identity";

/// Whether a document holds ids or member attributes, which must not be copied to another cluster.
pub fn describes_member(name: &[u8]) -> bool {
    name == IDENTITY_DOCUMENT || name.starts_with(MEMBER_PREFIX)
}

/// One member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberInfo {
    /// Also its Raft id. Never 0.
    pub id: u64,
    /// Empty until it has started for the first time.
    pub name: String,
    /// Where other members reach it.
    pub peer_urls: Vec<String>,
    /// Where clients reach it. Empty until it has started for the first time.
    pub client_urls: Vec<String>,
    /// Derived from Raft's membership, not from the document.
    pub is_learner: bool,
}

/// A membership change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MemberChange {
    Add {
        id: u64,
        peer_urls: Vec<String>,
        is_learner: bool,
    },
    Remove {
        id: u64,
    },
    /// Makes a learner a voter, once it has caught up.
    Promote {
        id: u64,
    },
}

/// New attributes of a member; `None` leaves one unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MemberUpdate {
    pub id: u64,
    pub name: Option<String>,
    pub peer_urls: Option<Vec<String>>,
    pub client_urls: Option<Vec<String>>,
}

/// One member's current view of its cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClusterStatus {
    pub member_id: u64,
    /// 0 when there is none, as far as this member knows.
    pub leader: u64,
    pub term: u64,
    /// The newest entry in its log.
    pub last_index: u64,
    pub committed_index: u64,
    pub applied_index: u64,
    pub is_learner: bool,
}

/// Configuration of a cluster member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterOptions {
    pub name: String,
    /// Where other members reach this one.
    pub peer_urls: Vec<String>,
    /// Where clients reach this one.
    pub client_urls: Vec<String>,
    /// Milliseconds between a leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Milliseconds without a heartbeat before an election.
    pub election_ms: u64,
    /// Run a pre-vote before each election.
    pub pre_vote: bool,
    /// Reject membership changes that would leave the cluster without an active quorum.
    pub strict_reconfig: bool,
    /// The maximum number of learners.
    pub max_learners: usize,
    /// Start a one-member cluster from this member's data.
    pub force_new_cluster: bool,
    /// Used only by a member that has no identity yet.
    pub initial: Initial,
}

/// How a member bootstraps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Initial {
    #[default]
    Alone,
    /// Forms a new cluster with members that have the same configuration.
    New { cluster_id: u64, member_id: u64, members: Vec<MemberInfo> },
    /// Joins an existing cluster that has added it, through one of these peers.
    Join { peer_urls: Vec<String> },
}

impl Initial {
    /// The peer URLs of the other members that the flags name.
    pub(crate) fn other_peer_urls(&self) -> Vec<String> {
        match self {
            Initial::Alone => Vec::new(),
            Initial::New { member_id, members, .. } => {
                let others = members.iter().filter(|member| member.id != *member_id);
                others.flat_map(|other| other.peer_urls.clone()).collect()
            }
            Initial::Join { peer_urls } => peer_urls.clone(),
        }
    }
}

impl Default for ClusterOptions {
    fn default() -> ClusterOptions {
        ClusterOptions {
            name: String::from("default"),
            peer_urls: Vec::new(),
            client_urls: Vec::new(),
            heartbeat_ms: 100,
            election_ms: 1000,
            pre_vote: true,
            strict_reconfig: true,
            max_learners: 1,
            force_new_cluster: false,
            initial: Initial::Alone,
        }
    }
}

impl ClusterOptions {
    /// Raft's options, with one tick per heartbeat interval.
    pub(crate) fn raft_options(&self) -> mainstay_raft::Options {
        let ticks = self.election_ms.div_ceil(self.heartbeat_ms.max(1)).clamp(2, 1000);
        mainstay_raft::Options {
            election_ticks: u32::try_from(ticks).expect("clamped"),
            heartbeat_ticks: 1,
            pre_vote: self.pre_vote,
            message_bytes: limits::PEER_MESSAGE_BYTES,
            entry_bytes: BLOCK_BYTES,
            inflight_bytes: limits::PEER_WINDOW_BYTES,
            ..mainstay_raft::Options::default()
        }
    }
}

impl MemberInfo {
    /// The name of the document that holds the attributes of member `id`.
    pub(crate) fn document_name(id: u64) -> Bytes {
        let mut name = MEMBER_PREFIX.to_vec();
        name.extend_from_slice(format!("{id:016x}").as_bytes());
        name.into()
    }

    /// The member that a document of this name is about.
    pub(crate) fn id_of_document(name: &[u8]) -> Option<u64> {
        let hex = std::str::from_utf8(name.strip_prefix(MEMBER_PREFIX)?).ok()?;
        u64::from_str_radix(hex, 16).ok().filter(|_| hex.len() == 16)
    }
}

/// All members in order of id. `find_document` looks up a document by name.
pub fn members<'a>(
    membership: &Membership,
    find_document: impl Fn(&[u8]) -> Option<&'a Bytes>,
) -> Vec<MemberInfo> {
    let info = |id: u64| {
        let document = find_document(&MemberInfo::document_name(id));
        let known = document.and_then(|content| MemberInfo::decode(content)).unwrap_or_default();
        MemberInfo { id, is_learner: membership.is_learner(id), ..known }
    };
    membership.members().into_iter().map(info).collect()
}

/// Fills in the peer URLs and names that are not applied yet, from the list that this member started
/// with. A name tells a joining member that it has run before, also while this one catches up.
pub(crate) fn add_initial_attributes(members: &mut [MemberInfo], initial: &[MemberInfo]) {
    for member in members {
        let Some(initial) = initial.iter().find(|one| one.id == member.id) else { continue };
        if member.peer_urls.is_empty() {
            member.peer_urls.clone_from(&initial.peer_urls);
        }
        if member.name.is_empty() {
            member.name.clone_from(&initial.name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::peer::JoinResponse;

    #[test]
    fn member_that_catches_up_tells_a_joiner_that_it_has_run_before() {
        let info = |id: u64, name: &str| MemberInfo {
            id,
            name: name.to_owned(),
            peer_urls: vec![format!("url{id}")],
            ..MemberInfo::default()
        };
        let at_join = [info(1, "a"), info(2, "b"), info(3, "")];
        let mut known = members(&Membership::of_voters(&[1, 2, 3]), |_| None);
        add_initial_attributes(&mut known, &at_join);
        assert_eq!(known, at_join);
        let response = JoinResponse::new(7, known, &["url2".to_owned()]);
        assert!(response.has_started(response.member_id) && !response.has_started(3));
    }
}
