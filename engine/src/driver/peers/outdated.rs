//! Logs each peer that is too old once, although both ends dial again every second.

use std::cell::RefCell;
use std::collections::BTreeSet;

use super::limits::OUTDATED_PEERS;
use crate::peer::OutdatedPeer;

/// The ids and names of the peers that were logged. Those that ask to join all have the id 0.
#[derive(Default)]
pub(super) struct OutdatedPeers(RefCell<BTreeSet<(u64, String)>>);

impl OutdatedPeers {
    pub(super) fn report(&self, peer: &OutdatedPeer) {
        if self.insert(peer) {
            tracing::error!("{peer}");
        }
    }

    /// Member `id` has been upgraded, so its rollback is worth another error.
    pub(super) fn forget(&self, id: u64) {
        self.0.borrow_mut().retain(|(logged, _)| *logged != id);
    }

    /// Returns whether the peer is to be logged.
    fn insert(&self, OutdatedPeer { identity, .. }: &OutdatedPeer) -> bool {
        let mut logged = self.0.borrow_mut();
        logged.len() < OUTDATED_PEERS && logged.insert((identity.member_id, identity.name.clone()))
    }

    #[cfg(test)]
    pub(super) fn ids(&self) -> Vec<u64> {
        self.0.borrow().iter().map(|(id, _)| *id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::peer::Identity;

    #[test]
    fn a_peer_is_logged_once_until_it_is_upgraded_and_the_peers_are_bounded() {
        let peer = |member_id| OutdatedPeer {
            identity: Identity { member_id, ..Identity::default() },
            newest_version: 4,
        };
        let peers = OutdatedPeers::default();
        assert_eq!([1, 1, 2, 1].map(|id| peers.insert(&peer(id))), [true, false, true, false]);
        peers.forget(1);
        assert_eq!([1, 2].map(|id| peers.insert(&peer(id))), [true, false]);
        assert_eq!((3..1_000).filter(|id| peers.insert(&peer(*id))).count(), OUTDATED_PEERS - 2);
    }
}
