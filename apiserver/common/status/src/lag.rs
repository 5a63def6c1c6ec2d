//! How many revisions each member is behind the leader, for the status page.

use std::collections::BTreeMap;

use crate::limits::SUMMARY_PEER_TIMEOUT;
use futures_channel::oneshot;
use futures_util::future::join_all;
use mainstay_engine::Store;
use mainstay_engine::error::StoreError;
use mainstay_engine::record::Revision;
use mainstay_runtime::spawn_local;

/// By member. It lacks those that do not respond, and is empty if the leader does not.
pub(super) type Lags = BTreeMap<u64, Revision>;

pub(super) async fn measure(store: &Store, members: impl Iterator<Item = u64>) -> Lags {
    let own = (store.member_id(), store.revision());
    let peers = members.filter(|id| *id != own.0).map(|id| revision_of(store.clone(), id));
    let revisions: Lags = join_all(peers).await.into_iter().flatten().chain([own]).collect();
    let Some(&newest) = revisions.get(&store.leader()) else { return Lags::new() };
    revisions.into_iter().map(|(id, revision)| (id, (newest - revision).max(0))).collect()
}

/// A hash is the one request that every member serves from its own state, also one of an earlier
/// release. For a future revision it computes nothing, and tells its current one.
async fn revision_of(store: Store, id: u64) -> Option<(u64, Revision)> {
    let (reply, response) = oneshot::channel();
    // The request cleans up only if it runs to its end.
    spawn_local(async move {
        let _nobody_waits = reply.send(store.peer_hash_kv(id, Revision::MAX).await);
    });
    match mainstay_net::request::call_timeout(SUMMARY_PEER_TIMEOUT, response).await? {
        Ok(Err(StoreError::FutureRevision { current, .. })) => Some((id, current)),
        _ => None,
    }
}
