//! The keys that each member uses, so that a rotation can wait for all.

use std::collections::BTreeMap;

use mainstay_engine::Store;
use mainstay_pki::fingerprints::Fingerprints;

/// A JSON object with the [`Fingerprints`] of each member, by its ID. It exists from the first rotation on.
const DOCUMENT: &[u8] = b"pki/in-use";

/// Records the keys that this member uses. Returns the members that are not known to use the cluster's.
pub(super) async fn exchange(
    store: &Store,
    own: &Fingerprints,
    cluster: &Fingerprints,
) -> Vec<String> {
    if cluster.steps + cluster.key_steps == 0 {
        return Vec::new();
    }
    let stored = store.document(DOCUMENT).await;
    let mut used: BTreeMap<u64, Fingerprints> =
        serde_json::from_slice(stored.as_deref().unwrap_or_default()).unwrap_or_default();
    let Ok(members) = store.members(false).await else { return vec!["(unknown)".to_owned()] };
    if used.insert(store.member_id(), own.clone()).as_ref() != Some(own) {
        used.retain(|id, _| members.iter().any(|member| member.id == *id));
        let content = serde_json::to_vec(&used).expect("it is text");
        let _repeated_by_the_next_round =
            store.swap_document(DOCUMENT, stored, content.into()).await;
    }
    let behind = members.into_iter().filter(|member| used.get(&member.id) != Some(cluster));
    // One that has never started has no name.
    behind
        .map(|member| if member.name.is_empty() { format!("{:x}", member.id) } else { member.name })
        .collect()
}
