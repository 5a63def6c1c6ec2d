//! Messages between cores, and when they wake their receiver.
//!
//! A wake-up costs more than a small request, so a core is woken only if it can act on a message,
//! and at most once per round of the sender's scheduler:
//!
//! * A committed batch wakes the cores that have a request waiting or a watcher that may match.
//! * A response that waits for a commit leaves the wake-up to that commit.
//! * While the log is full, neither that nor an effect wakes core 0: the next completed write does.
//! * While core 0 holds a batch back for busy cores, only the last of them wakes it.
//!
//! Every core also reads its rings at each tick, after [`UNREAD_COMMITS`] commits, and while unread
//! commits take a quarter of their limit.

use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{Ordering, fence};

use mainstay_runtime::spawn_local;
use mainstay_runtime::timer::monotonic_ms;

use super::CoreState;
use super::peer_hashes::HashRequest;
use crate::driver::mesh::{Mesh, Received};
use crate::driver::simulated;
use crate::effect::{Effect, Item, SharedBatch};
use crate::limits::{BACKLOG_COMMITS_MIN, BACKLOG_OVERHEAD_BYTES, RING_SLOTS, UNREAD_COMMITS};
use crate::message::{LeadershipEpoch, Message};
use crate::placement::cores_in;
use crate::record::Revision;
use crate::replica::{Output, Replica};
use crate::sequencer::EncodedEffect;
use crate::shared::Shared;
use crate::watch::Summary;

/// Messages received from one ring before yielding to other tasks.
const MESSAGES_AT_ONCE: usize = 128;

/// Messages handled under one lock of the replica, during which other cores cannot read its shard.
const MESSAGES_PER_STEP: usize = 16;

/// What travels through the rings.
pub(in crate::driver) enum Envelope {
    Message(Message),
    /// [`Message::Effect`], encoded by its owner.
    Effect(Effect, EncodedEffect, LeadershipEpoch),
    PeerHash(HashRequest),
}

/// What core 0 publishes: [`Message::Committed`], with the summary that all cores share.
pub(in crate::driver) struct Commit {
    batch: SharedBatch,
    summary: Summary,
    /// What it counts as unread, until the last core has passed it.
    bytes: usize,
    shared: Arc<Shared>,
}

impl Drop for Commit {
    fn drop(&mut self) {
        self.shared.remove_unread(self.bytes);
    }
}

pub(in crate::driver) type CoreMesh = Mesh<Envelope, Commit>;

impl CoreState {
    /// Publishes a committed batch for all other cores.
    pub(super) fn broadcast(&self, batch: SharedBatch, summary: Summary) {
        let others = 1..self.shared.cores();
        if others.is_empty() {
            return;
        }
        let max_bytes = self.shared.backlog_bytes_max();
        let bytes = bytes_of(&batch, &summary).min(max_bytes / BACKLOG_COMMITS_MIN);
        let is_crowded = self.shared.add_unread(bytes) > max_bytes / 4;
        let shared = Arc::clone(&self.shared);
        let number = self.mesh.publish(Commit { batch, summary: summary.clone(), bytes, shared });
        // A core publishes a new interest and then reads the commits: either it finds the batch, or
        // this finds the interest.
        fence(Ordering::SeqCst);
        for core in others {
            let has_turn = (number + core as u64).is_multiple_of(UNREAD_COMMITS);
            if self.shared.take_wake_up(core, &summary) || has_turn || is_crowded {
                self.wake_soon(core);
            }
        }
    }

    pub(super) fn send(&self, core: usize, message: Message) {
        let is_effect = matches!(message, Message::Effect { .. });
        let visible_at = match &message {
            Message::Evaluated { due: condition, .. } => condition.visible_at,
            _ => 0,
        };
        if let Message::Evaluate { .. } = message {
            self.shared.set_busy(core);
        }
        if is_part_of_write(&message) && !self.is_busy.replace(true) {
            self.shared.set_busy(self.number);
            self.has_cores_to_wake.raise();
        }
        let envelope = match message {
            Message::Effect { effect, epoch } => {
                let encoded = EncodedEffect::of(&effect);
                Envelope::Effect(effect, encoded, epoch)
            }
            message => Envelope::Message(message),
        };
        self.shared.messages_of(self.number).add_own(1);
        self.mesh.send_quietly(core, envelope);
        let can_wait = if core != 0 {
            visible_at > 0 && self.shared.defer_wake_up(core, visible_at)
        } else if is_effect || visible_at > self.shared.committed_revision() {
            // Pairs with the fences of `wake_self` in `drive_log` and `gather_from_cores`.
            fence(Ordering::SeqCst);
            self.shared.log_is_full() || self.shared.is_gathering()
        } else {
            false
        };
        if !can_wait || self.mesh.is_crowded(core) {
            self.wake_soon(core);
        }
    }

    /// Wakes `core` once the tasks that are runnable now have sent their messages too.
    fn wake_soon(&self, core: usize) {
        self.cores_to_wake.set(self.cores_to_wake.get() | 1 << core);
        self.has_cores_to_wake.raise();
    }

    pub(super) async fn wake_cores(self: Rc<Self>) {
        loop {
            self.has_cores_to_wake.wait().await;
            let ends_gathering = self.is_busy.take() && self.shared.clear_busy(self.number);
            let cores = self.cores_to_wake.take() | u64::from(ends_gathering);
            cores_in(cores).for_each(|core| self.mesh.wake(core));
        }
    }

    pub(super) async fn exchange_messages(self: Rc<Self>) {
        loop {
            self.receive_messages();
            self.has_received.raise();
            self.mesh.flush();
            self.mesh.sleep().await;
        }
    }

    /// Handles a bounded number of messages from each core.
    pub(super) fn receive_messages(self: &Rc<Self>) {
        let origins = self.mesh.origins();
        if origins != 0 {
            self.receive_from(origins, simulated::at_most(MESSAGES_AT_ONCE));
        }
    }

    /// Applies the committed batches that this core was not woken for.
    pub(in crate::driver) fn receive_commits(self: &Rc<Self>) {
        if self.replica.borrow().applied_index() < self.shared.committed_index() {
            self.receive_from(1, RING_SLOTS);
        }
    }

    /// The newest revision that this core's watchers can have reached.
    pub(in crate::driver) fn published_revision(self: &Rc<Self>) -> Revision {
        self.receive_commits();
        self.with_hub(|hub| hub.revision())
    }

    /// Handles up to `max` messages from each core whose bit is set in `cores`.
    fn receive_from(self: &Rc<Self>, cores: u64, max: usize) {
        let mut origins = Origins { cores, max, taken: 0, has_more: false };
        let now_ms = monotonic_ms();
        while origins.cores != 0 {
            match self.drive(|replica, out| self.receive_step(&mut origins, replica, now_ms, out)) {
                Some(AfterStep::WakeOthers) => {
                    let others = (0..self.shared.cores()).filter(|&core| core != self.number);
                    others.for_each(|core| self.wake_soon(core));
                }
                Some(AfterStep::Relay(request)) => {
                    spawn_local(Rc::clone(self).relay_hash_request(request));
                }
                None => {}
            }
        }
        if origins.has_more {
            self.mesh.wake_self();
        }
    }

    fn receive_step(
        &self,
        origins: &mut Origins,
        replica: &mut Replica,
        now_ms: u64,
        out: &mut Output,
    ) -> Option<AfterStep> {
        for _ in 0..MESSAGES_PER_STEP {
            let sent = out.messages.len();
            match origins.pop(&self.mesh)? {
                (_, Received::Message(Envelope::Effect(effect, encoded, epoch))) => {
                    replica.receive_effect(effect, encoded, epoch, out);
                }
                (from, Received::Message(Envelope::Message(message))) => {
                    let steps_down = matches!(message, Message::StepDown { .. });
                    replica.receive(from, message, now_ms, out);
                    if steps_down {
                        return Some(AfterStep::WakeOthers);
                    }
                }
                (_, Received::Published(commit)) => {
                    replica.receive_committed(&commit.batch, &commit.summary, now_ms, out);
                }
                (_, Received::Message(Envelope::PeerHash(request))) => {
                    return Some(AfterStep::Relay(request));
                }
            }
            let mut messages = out.messages[sent..].iter();
            if out.resume || !messages.all(|(_, message)| may_follow_commits(message)) {
                break;
            }
        }
        None
    }
}

/// The cores that there is something to receive from, in turn.
struct Origins {
    /// A bit for each core; the lowest is being received from.
    cores: u64,
    /// The limit for each core, and what has been taken from the present one.
    max: usize,
    taken: usize,
    /// A core's turn ended at the limit.
    has_more: bool,
}

impl Origins {
    fn pop(&mut self, mesh: &CoreMesh) -> Option<(usize, Received<Envelope, Commit>)> {
        loop {
            let from = cores_in(self.cores).next()?;
            if self.taken == self.max {
                self.has_more = true;
            } else if let Some(received) = mesh.pop(from) {
                self.taken += 1;
                return Some((from, received));
            }
            self.cores &= !(1 << from);
            self.taken = 0;
        }
    }
}

/// What is left to do after a step.
enum AfterStep {
    /// Responses that this core has sent may wait for a commit that never comes.
    WakeOthers,
    Relay(HashRequest),
}

/// The approximate size of a commit in memory.
fn bytes_of(batch: &SharedBatch, summary: &Summary) -> usize {
    let items = if summary.has_controls { &batch.items[..] } else { &[] };
    let controls = items.iter().map(|item| match item {
        Item::Control(control) => control.bytes(),
        Item::Effect(_) | Item::Deletion(_) => 0,
    });
    BACKLOG_OVERHEAD_BYTES + summary.bytes + controls.sum::<usize>()
}

fn is_part_of_write(message: &Message) -> bool {
    matches!(message, Message::Evaluate { .. } | Message::Evaluated { .. } | Message::Effect { .. })
}

/// Whether the commits of a later step may overtake `message`, as they do in a shared output.
fn may_follow_commits(message: &Message) -> bool {
    matches!(message, Message::Evaluated { .. } | Message::Effect { .. })
}
