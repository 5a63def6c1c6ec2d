//! Writes a salvaged state as a new data directory that belongs to no cluster.

use std::collections::BTreeSet;

use mainstay_bbolt::etcd::Lease;
use mainstay_engine::cluster::{MEMBER_PREFIX, MemberInfo, describes_member};
use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_engine::effect::{Change, Control, Effect};
use mainstay_engine::{LeaseId, Record, Revision};

use crate::failure::Failure;
use crate::import::add_lease;
use crate::new_history::{NewHistory, Revisions};
use crate::staging::Staging;
use crate::state::State;

/// The TTL of a lease whose grant is lost: time for its owner to return and keep it alive.
pub(super) const REPLACEMENT_LEASE_SECONDS: i64 = 3_600;

/// The prefix of the documents with the old members' alarms and advertised URLs.
const ETCD_MEMBER_DOCUMENTS: &[u8] = b"etcd/";

pub(super) struct Written {
    pub(super) revision: Revision,
    pub(super) keys: usize,
    pub(super) leases: usize,
    pub(super) replaced_leases: usize,
}

/// Writes the newest version of every key and compacts at `revision`. History with gaps must not
/// be served to watchers, so none is kept.
pub(super) fn write(
    state: State,
    revision: Revision,
    history: NewHistory,
    staging: &Staging,
) -> Result<Written, Failure> {
    // Damage may have left the members' documents, and not their list.
    let described = state.documents.iter().filter(|(name, _)| name.starts_with(MEMBER_PREFIX));
    let described = described.filter_map(|(_, content)| MemberInfo::decode(content));
    staging.add_former_peers(described.flat_map(|member| member.peer_urls));
    staging.add_former_peers(state.members.iter().flat_map(|member| member.peer_urls.clone()));
    let mut builder = DirectoryBuilder::create(&staging.data())?;
    for (name, content) in &state.documents {
        if !describes_member(name) && !name.starts_with(ETCD_MEMBER_DOCUMENTS) {
            builder.control(Control::Document { name: name.clone(), content: content.clone() })?;
        }
    }
    let mut leases: BTreeSet<LeaseId> = BTreeSet::new();
    for (id, ttl, remaining_ttl) in state.leases.entries() {
        leases.insert(id);
        add_lease(&mut builder, &Lease { id, ttl, remaining_ttl })?;
    }
    let known_leases = leases.len();
    let mut records: Vec<Record> = state.into_records().collect();
    records.sort_unstable_by(|left, right| {
        (left.mod_revision(), left.key()).cmp(&(right.mod_revision(), right.key()))
    });
    records.iter().for_each(|record| staging.observe(record.key(), &record.value()));
    for id in records.iter().map(Record::lease) {
        if id != 0 && leases.insert(id) {
            let lease = Lease { id, ttl: REPLACEMENT_LEASE_SECONDS, remaining_ttl: 0 };
            add_lease(&mut builder, &lease)?;
        }
    }
    for same in records.chunk_by(|left, right| left.mod_revision() == right.mod_revision()) {
        let change = |record: &Record| Change { record: record.clone(), previous: None };
        let changes = same.iter().map(change).collect();
        builder.effect(Effect { revision: same[0].mod_revision(), changes })?;
    }
    let old = Revisions { newest: revision, compacted: revision };
    let revision = history.begin(builder, old, staging)?.newest;
    let replaced_leases = leases.len() - known_leases;
    Ok(Written { revision, keys: records.len(), leases: leases.len(), replaced_leases })
}
