//! Core 0's handling of a commit: every member applies the controls, and the one that ordered them
//! responds.

use std::collections::hash_map::Entry;

use bytes::Bytes;

use crate::auth_version::{AUTH_DOCUMENT, AuthVersion};
use crate::cluster::MemberInfo;
use crate::durability::ceiling_of;
use crate::effect::{Batch, Control, Item};
use crate::message::Response;
use crate::record::Revision;
use crate::replica::{GlobalRequestId, Outbox, StoreController, reply};
use crate::sequencer::NOBODY;
use crate::shared::Shared;

/// The waiter for the commit of a control that was ordered here.
#[derive(Debug)]
pub(crate) enum Pending {
    Compact { requester: GlobalRequestId, revision: Revision, physical: bool },
    Lease { requester: Option<GlobalRequestId>, control: Control },
    Document { name: Bytes, then: AfterCommit },
}

/// What to do when a document is committed.
#[derive(Debug)]
pub(crate) enum AfterCommit {
    Response(GlobalRequestId),
    RespondWithMembers(GlobalRequestId),
    /// Continue the membership change that wrote it.
    ContinueChange,
    Nothing,
}

impl Pending {
    pub(crate) fn into_requester(self) -> Option<GlobalRequestId> {
        match self {
            Pending::Lease { requester, .. } => requester,
            Pending::Compact { requester, .. } => Some(requester),
            Pending::Document {
                then: AfterCommit::Response(requester) | AfterCommit::RespondWithMembers(requester),
                ..
            } => Some(requester),
            Pending::Document { .. } => None,
        }
    }
}

impl StoreController {
    /// Applies the controls of a committed batch, on every member.
    pub(crate) fn apply_controls(&mut self, batch: &Batch, shared: &Shared, now_ms: u64) {
        for item in &batch.items {
            let Item::Control(control) = item else { continue };
            match control {
                Control::LeaseGrant { .. }
                | Control::LeaseRevoke { .. }
                | Control::LeaseCheckpoint { .. } => self.leases.apply(control, now_ms),
                Control::Compact { revision } => {
                    self.compact_requested = self.compact_requested.max(*revision);
                    self.compaction.entry(*revision).or_default();
                }
                Control::Document { name, content } => {
                    self.documents.insert(name.clone(), content.clone());
                    self.cluster.members_changed |= MemberInfo::id_of_document(name).is_some();
                    if shared.alarms().name() == Some(name) {
                        shared.alarms().apply(content);
                    }
                    if ceiling_of(control).is_none() {
                        shared.document_changed();
                    }
                    if name == AUTH_DOCUMENT {
                        self.publish_auth_version(shared);
                    }
                }
            }
        }
    }

    /// Must follow [`Shared::document_changed`], so that whoever sees the version also reads its document.
    pub(crate) fn publish_auth_version(&self, shared: &Shared) {
        shared.leader_gate().set_auth_version(AuthVersion::of(self.documents.get(AUTH_DOCUMENT)));
    }

    /// Completes a control that was ordered here and is committed.
    pub(crate) fn control_committed(
        &mut self,
        control_id: u64,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        if control_id == NOBODY {
            return;
        }
        let (pending, bytes) =
            self.pending.remove(&control_id).expect("every control has its consequence");
        self.pending_bytes -= bytes;
        match pending {
            Pending::Lease { requester, control } => {
                self.lease_changed(requester, control, shared, outbox)
            }
            Pending::Document { name, then } => {
                if let Entry::Occupied(mut ordered) = self.ordered_documents.entry(name) {
                    ordered.get_mut().1 -= 1;
                    if ordered.get().1 == 0 {
                        ordered.remove();
                    }
                }
                match then {
                    AfterCommit::Response(requester) => {
                        reply(requester, Ok(Response::Done), outbox)
                    }
                    AfterCommit::RespondWithMembers(requester) => {
                        reply(requester, Ok(Response::Members(self.members())), outbox);
                    }
                    AfterCommit::ContinueChange => {
                        self.cluster.reconfiguring.documented();
                        self.cluster.raft_pending = true;
                    }
                    AfterCommit::Nothing => {}
                }
            }
            Pending::Compact { requester, revision, physical } => {
                let compaction = self.compaction.entry(revision).or_default();
                if physical {
                    compaction.waiting.push(requester);
                } else {
                    let revision = shared.committed_revision();
                    reply(requester, Ok(Response::Revision(revision)), outbox);
                }
            }
        }
    }

    fn lease_changed(
        &mut self,
        requester: Option<GlobalRequestId>,
        control: Control,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        let revoked = matches!(control, Control::LeaseRevoke { .. });
        let response = match control {
            Control::LeaseGrant { id, ttl } => Response::LeaseGranted { id, ttl },
            // A keep-alive's checkpoint holds the full TTL.
            Control::LeaseCheckpoint { remaining } => {
                Response::TimeToLive(remaining.first().map_or(0, |(_, seconds)| *seconds))
            }
            _ => Response::Revision(shared.committed_revision()),
        };
        if let Some(requester) = requester {
            reply(requester, Ok(response), outbox);
        }
        if revoked {
            self.revoking -= 1;
            if self.revoking == 0 {
                self.coordinator.revoked(outbox);
                // More leases may have expired behind these.
                self.expiring = true;
                outbox.out.work = true;
            }
        }
    }

    /// A core has finished the compaction to `revision`, and so all earlier ones.
    pub(crate) fn compaction_done(
        &mut self,
        core: usize,
        revision: Revision,
        shared: &Shared,
        outbox: &mut Outbox<'_>,
    ) {
        let Some(compaction) = self.compaction.get_mut(&revision) else { return };
        compaction.cores_done.insert(core);
        if compaction.cores_done.len() < self.cores {
            return;
        }
        let later = self.compaction.split_off(&(revision + 1));
        let done = std::mem::replace(&mut self.compaction, later);
        for requester in done.into_values().flat_map(|compaction| compaction.waiting) {
            let revision = shared.committed_revision();
            reply(requester, Ok(Response::Revision(revision)), outbox);
        }
    }
}
