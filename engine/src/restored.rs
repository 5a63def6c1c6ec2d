//! A store's state as recovered from a snapshot and the log after it.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use mainstay_raft::{Config, HardState, Node, Snapshot};

use crate::effect::Control;
use crate::lease::LeaseTable;
use crate::log::raw::RawBatch;
use crate::log::replay::{LogPosition, Replayed};
use crate::record::Revision;
use crate::replica::StoreController;
use crate::sequencer::{LogEntry, Sequencer};
use crate::shard::{Restoring, Shard};
use crate::snapshot::{Layout, SnapshotBytes, SnapshotError};
use crate::{log, placement};

/// The state of a store.
#[derive(Default)]
pub struct State {
    /// One for each core.
    pub shards: Vec<Shard>,
    pub rest: Rest,
}

/// State that belongs to no shard.
#[derive(Default)]
pub struct Rest {
    pub leases: LeaseTable,
    pub documents: BTreeMap<Bytes, Bytes>,
    pub compacted: Revision,
}

impl State {
    /// An empty store for so many cores.
    pub(crate) fn new(cores: usize) -> State {
        State { shards: (0..cores).map(|_| Shard::default()).collect(), rest: Rest::default() }
    }

    /// Loads a snapshot's leases, documents and compaction revision. Its records are already in the
    /// shards.
    ///
    /// # Errors
    /// The snapshot is damaged.
    pub(crate) fn load_rest(
        &mut self,
        layout: &Layout,
        bytes: &impl SnapshotBytes,
    ) -> Result<(), SnapshotError> {
        for lease in layout.leases(bytes)? {
            self.control(&Control::LeaseGrant { id: lease.id, ttl: lease.ttl });
            if lease.remaining != lease.ttl {
                let remaining = vec![(lease.id, lease.remaining)];
                self.control(&Control::LeaseCheckpoint { remaining });
            }
        }
        for document in layout.documents(bytes)? {
            self.rest.documents.insert(document.name, document.content);
        }
        if layout.header.compacted > 0 {
            self.control(&Control::Compact { revision: layout.header.compacted });
        }
        for shard in &mut self.shards {
            shard.settle(layout.footer.end.revision);
        }
        Ok(())
    }

    /// Marks history before `revision` as compacted.
    pub(crate) fn forget_history_before(&mut self, revision: Revision) {
        if revision > self.rest.compacted {
            self.control(&Control::Compact { revision });
        }
    }

    fn control(&mut self, control: &Control) {
        self.shards.iter_mut().for_each(|shard| shard.apply_control(control));
        self.rest.follow(control);
    }
}

impl Rest {
    /// A document that an API layer or the engine stores beside the keys.
    pub fn document(&self, name: &[u8]) -> Option<&Bytes> {
        self.documents.get(name)
    }

    /// Whether the name of a document begins with `prefix`.
    pub(crate) fn has_document_under(&self, prefix: &[u8]) -> bool {
        self.documents.keys().any(|name| name.starts_with(prefix))
    }

    /// Applies the controls of a logged batch.
    pub(crate) fn follow_batch(&mut self, batch: &RawBatch) {
        batch.controls().for_each(|control| self.follow(control));
    }

    fn follow(&mut self, control: &Control) {
        // Lease timers begin when the member starts.
        self.leases.apply(control, 0);
        match control {
            Control::Compact { revision } => self.compacted = self.compacted.max(*revision),
            Control::Document { name, content } => {
                self.documents.insert(name.clone(), content.clone());
            }
            _ => {}
        }
    }

    /// Core 0's state for a single node whose log ends at `reached`, with the given hard state.
    pub(crate) fn into_lone_member(
        self,
        cores: usize,
        persisted_state: log::HardState,
        reached: LogPosition,
    ) -> StoreController {
        let hard_state = HardState {
            term: persisted_state.term.max(reached.term),
            vote: persisted_state.vote,
            commit: 0,
        };
        let config = Config {
            id: 1,
            voters: vec![1],
            hard_state,
            last_index: reached.index,
            last_term: reached.term,
            ..Config::default()
        };
        let revision = reached.revision;
        self.into_member(cores, Restart { config, revision, pending: Vec::new() })
    }

    /// Core 0's state for a restarting member, clustered or not.
    pub(crate) fn into_member(self, cores: usize, restart: Restart) -> StoreController {
        let Restart { config, revision, pending } = restart;
        let applied = config.applied;
        let seed = config.seed;
        let damaged: Vec<u64> = config.damaged.iter().map(|damage| damage.index).collect();
        let node = Node::new(config);
        let alone = node.is_single_node();
        let mut sequencer = Sequencer::after(node, revision);
        if !alone {
            sequencer = sequencer.into_clustered(applied, revision, pending, &damaged);
        } else {
            assert!(pending.is_empty(), "a single node's whole log is committed");
        }
        let mut controller =
            StoreController::new(cores, sequencer, self.leases, self.documents, self.compacted);
        controller.number_requests_from(seed);
        controller
    }
}

/// The recovered state from which Raft and the sequencer continue.
#[derive(Debug, Default)]
pub struct Restart {
    pub config: Config,
    /// The store's revision after the entry `config.applied`.
    pub revision: Revision,
    /// The entries after it, in order; damaged ones have no payload. Empty on a single node, which
    /// has applied them all.
    pub pending: Vec<LogEntry>,
}

impl Restart {
    /// The restart state of member `id` with `incarnation` after log replay. `known` is the
    /// snapshot's hard state, used if the log no longer has one.
    pub(crate) fn after_replay(
        (id, incarnation): (u64, u64),
        replayed: &Replayed,
        known: log::HardState,
        partial_snapshot: Option<(Snapshot, u64)>,
    ) -> Restart {
        let Replayed { reached, applied, terms, .. } = replayed;
        let (base_index, base_term) = terms.base();
        let mut memberships = replayed.memberships.clone();
        let before = memberships.iter().filter(|(index, _)| *index <= base_index).count();
        memberships.drain(..before.saturating_sub(1));
        // The log's hard state is newer, if there is one after the snapshot.
        let persisted_state = match replayed.hard_state {
            log::HardState { term: 0, commit, .. } => log::HardState { commit, ..known },
            persisted_state => persisted_state,
        };
        let config = Config {
            id,
            incarnation,
            hard_state: HardState {
                term: persisted_state.term.max(reached.term),
                // Only a single node ever had the placeholder id 1.
                vote: if persisted_state.vote == 1 { id } else { persisted_state.vote },
                commit: persisted_state.commit.max(applied.index).min(reached.index),
            },
            last_index: reached.index,
            last_term: reached.term,
            memberships,
            base_index,
            base_term,
            terms: terms.runs().to_vec(),
            applied: applied.index,
            damaged: replayed.damaged.clone(),
            partial_snapshot,
            ..Config::default()
        };
        Restart { config, revision: applied.revision, pending: replayed.pending.clone() }
    }
}

/// Batches in order, as they are in the log.
pub type Portion = Arc<Vec<RawBatch>>;

/// Installs in shard `number` of `count` what the log has for it.
/// `make_room` is called before each batch.
pub(crate) fn follow(
    shard: &mut Shard,
    (number, count): (usize, usize),
    portions: impl IntoIterator<Item = Portion>,
    mut make_room: impl FnMut(&mut Restoring, &RawBatch),
) {
    let mut restoring = Restoring::new(std::mem::take(shard));
    let mine = |hash| placement::shard_of(hash, count) == number;
    for portion in portions {
        for batch in portion.iter() {
            make_room(&mut restoring, batch);
            restoring.replay(batch, mine);
        }
    }
    *shard = restoring.finish();
}
