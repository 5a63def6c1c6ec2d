//! The names of admitted members. The member list has a name only once its member has started, which
//! is too late for candidates that join at the same time, perhaps through different members.

use std::collections::BTreeMap;

use mainstay_engine::cluster::MemberInfo;
use mainstay_engine::{Store, StoreError};
use mainstay_join::admission;
use mainstay_join::limits::{NAME_ATTEMPTS, RETRY_INTERVAL};
use mainstay_join::protocol::Candidate;
use mainstay_runtime::timer;

/// A JSON object of member IDs and names.
const DOCUMENT: &[u8] = b"join/names";

type Names = BTreeMap<u64, String>;

/// The members, with the names under which they were admitted, and the document as it was read. The
/// candidate's own entry stays without a name, so an interrupted join may be repeated with another.
pub(super) async fn members(
    store: &Store,
    candidate: &Candidate,
) -> Result<(Vec<MemberInfo>, Option<Vec<u8>>), StoreError> {
    store.read_barrier().await?;
    let stored = store.document(DOCUMENT).await.map(Vec::from);
    let mut names: Names =
        stored.as_ref().and_then(|bytes| serde_json::from_slice(bytes).ok()).unwrap_or_default();
    // The list is read second, so it has every member that the document names.
    let mut members = store.members(true).await?;
    for member in &mut members {
        if member.name.is_empty()
            && !member.peer_urls.iter().any(|url| candidate.peer_urls.contains(url))
        {
            member.name = names.remove(&member.id).unwrap_or_default();
        }
    }
    Ok((members, stored))
}

/// Records the candidate's name for the member `id`. The inner error says who has that name.
pub(super) async fn claim(
    store: &Store,
    id: u64,
    candidate: &Candidate,
) -> Result<Result<(), String>, StoreError> {
    for _ in 0..NAME_ATTEMPTS {
        let (members, stored) = members(store, candidate).await?;
        if let Err(conflict) = admission::find(&members, candidate) {
            return Ok(Err(conflict));
        }
        let names: Names = members
            .into_iter()
            .map(|it| (it.id, it.name))
            .chain([(id, candidate.name.clone())])
            .collect();
        let content = serde_json::to_vec(&names).expect("names are text");
        match store.swap_document(DOCUMENT, stored.map(Into::into), content.into()).await {
            Err(StoreError::DocumentChanged) => timer::sleep(RETRY_INTERVAL).await,
            swapped => return swapped.map(Ok),
        }
    }
    Err(StoreError::DocumentChanged)
}
