//! Each member's settings in the store, for members that join and for a rebuild from a backup.

use std::collections::BTreeSet;
use std::sync::Arc;

use mainstay_engine::request::{DeleteRange, KeyRange, Operation, Put, RangeRequest, Transaction};
use mainstay_engine::{Store, StoreError};
use mainstay_join::limits::MEMBERS_CHECK;
use mainstay_join::recorded::{self, Record};
use mainstay_net::serving::{Service, Serving};
use mainstay_runtime::timer;

/// The flags that any member has set, and that a new one therefore probably needs. `own` has this one's.
pub(super) async fn names_in_use(
    store: &Store,
    own: &Record,
) -> Result<BTreeSet<String>, StoreError> {
    let records = recorded::of_members(store).await?;
    Ok(records.iter().chain([own]).flat_map(Record::shared_names).cloned().collect())
}

/// A warning about those of the members' flags that this machine has not set.
pub(super) fn lacking(given: &Record, mut names: BTreeSet<String>) -> Option<String> {
    given.shared_names().for_each(|own| _ = names.remove(own));
    (!names.is_empty()).then(|| {
        format!(
            "other members have settings that this one lacks. Set those that it needs too: {}",
            Vec::from_iter(names).join(", ").escape_debug()
        )
    })
}

/// Stores this member's encoded settings, and deletes those of former members.
pub(in crate::serve) async fn record(store: &Store, encoded: &str) {
    if let Err(error) = write_record(store, encoded).await {
        tracing::warn!(%error, "backups lack changes to this member's settings for now");
    }
}

/// Updates the records whenever the members change, so that no rebuild takes a removed one's.
pub(in crate::serve) async fn follow_members(store: Store, serving: Arc<Serving>, encoded: String) {
    let mut recorded_for = None;
    timer::sleep(MEMBERS_CHECK).await;
    while serving.wait_for(Service::Background).await {
        let members = store.members(false).await.ok();
        if members != recorded_for && write_record(&store, &encoded).await.is_ok() {
            recorded_for = members;
        }
        timer::sleep(MEMBERS_CHECK).await;
    }
}

async fn write_record(store: &Store, encoded: &str) -> Result<(), StoreError> {
    let key_of = |id: u64| format!("{}{id:016x}", recorded::prefix()).into_bytes();
    let stored = store
        .range(RangeRequest::new(KeyRange::prefix(recorded::prefix().as_bytes())))
        .await?
        .records;
    let members = store.members(true).await?;
    let own = key_of(store.member_id());
    let former =
        stored.iter().filter(|it| members.iter().all(|member| it.key() != key_of(member.id)));
    let mut success: Vec<_> = former
        .map(|it| {
            Operation::DeleteRange(DeleteRange {
                range: KeyRange::Single(it.key().to_vec().into()),
                previous: false,
            })
        })
        .collect();
    if members.iter().any(|member| member.id == store.member_id())
        && !stored.iter().any(|it| it.key() == own && it.value() == encoded.as_bytes())
    {
        success.push(Operation::Put(Put {
            key: own.into(),
            value: encoded.to_owned().into(),
            lease: 0,
            previous: false,
            ignore_value: false,
            ignore_lease: false,
        }));
    }
    store.transact(Transaction { success, ..Transaction::default() }).await.map(drop)
}
