//! Keeps a member alive in its peers' eyes while a server's task holds core 0, or while that core works on a
//! [spilled](spill) entry.
//!
//! At each tick, Raft leaves [signs of life](mainstay_raft::Node::signs_of_life) here. A thread
//! repeats them on connections of its own while the core is blocked, for at most [`STANDBY_HOLD`]. To
//! Raft they are delayed duplicates, so they commit nothing and confirm no read.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::io::AsyncWriteExt;
use mainstay_raft::{Body, Message};
use mainstay_runtime::io_backend::IoBackend;
use mainstay_runtime::local::Flag;
use mainstay_runtime::memory::spill;
use mainstay_runtime::standby::{self, Monitor};
use mainstay_runtime::timer::{sleep, timeout};
use mainstay_runtime::{scheduler, spawn_local};

use super::connection::{ConnectionError, handshake, receive};
use super::limits::{DIAL_TIMEOUT, HANDSHAKE_TIMEOUT, STANDBY_HOLD, STANDBY_IDLE};
use super::{BoxedStream, Inner, PeerNetwork, Peers};
use crate::peer::{Event, Identity, Outbox, PeerMessage, PeerUrl, Roster, Session};

/// What core 0 shares with the thread.
#[derive(Default)]
pub(super) struct Standby {
    /// Each message with the URL of its receiver.
    messages: Mutex<Vec<(PeerUrl, Message)>>,
    has_stood_in: AtomicBool,
    is_started: AtomicBool,
    is_stopped: AtomicBool,
}

/// The next message for one peer.
#[derive(Default)]
struct Slot {
    message: Cell<Option<Message>>,
    is_filled: Flag,
}

impl Peers {
    /// Sets what the thread repeats every `heartbeat` if this core is blocked from now on.
    pub(super) fn prepare_standby(&self, messages: Vec<Message>, heartbeat: Duration) {
        let Inner { standby, own, network, .. } = &*self.0;
        if !messages.is_empty() && !standby.is_started.swap(true, Ordering::Relaxed) {
            let standby = standby.clone();
            let own = own.clone();
            let network = network.clone();
            let core = Monitor::current();
            let run = move || standby.run(core, own, network, heartbeat);
            let failed =
                |error| tracing::warn!("cannot start the standby thread for Raft: {error}");
            let thread =
                move || scheduler::run(IoBackend::Threads, None, run).unwrap_or_else(failed);
            standby::spawn("standby-raft", thread).unwrap_or_else(failed);
        }
        let address = |message: Message| Some((self.0.link(message.to)?.standby_url()?, message));
        *standby.messages() = messages.into_iter().filter_map(address).collect();
    }
}

impl Standby {
    fn messages(&self) -> MutexGuard<'_, Vec<(PeerUrl, Message)>> {
        self.messages.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether the core was blocked since the last call.
    pub(super) fn take_stood_in(&self) -> bool {
        self.has_stood_in.load(Ordering::Relaxed)
            && self.has_stood_in.swap(false, Ordering::Relaxed)
    }

    pub(super) fn stop(&self) {
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    async fn run(
        self: Arc<Self>,
        core: Monitor,
        own: Identity,
        network: Arc<dyn PeerNetwork>,
        heartbeat: Duration,
    ) {
        let mut slots: BTreeMap<u64, Weak<Slot>> = BTreeMap::new();
        while !self.is_stopped.load(Ordering::Relaxed) {
            if needs_stand_in(&core, heartbeat) {
                self.has_stood_in.store(true, Ordering::Relaxed);
                let messages = self.messages().clone();
                for (url, message) in messages {
                    let to = message.to;
                    let known = slots.get(&message.to).and_then(Weak::upgrade);
                    let slot = known.clone().unwrap_or_default();
                    slot.message.set(Some(message));
                    slot.is_filled.raise();
                    if known.is_none() {
                        slots.insert(to, Rc::downgrade(&slot));
                        let session = Session::standby(own.clone(), to);
                        let network = network.clone();
                        spawn_local(async move {
                            if let Err(ended) = send(&*network, &url, session, &slot).await {
                                tracing::debug!("standby connection to member {to:x}: {ended}");
                            }
                        });
                    }
                }
            }
            slots.retain(|_, slot| slot.strong_count() > 0);
            sleep(heartbeat).await;
        }
    }
}

fn needs_stand_in(core: &Monitor, heartbeat: Duration) -> bool {
    match core.blocked_for() {
        Some(blocked) => (heartbeat..STANDBY_HOLD).contains(&blocked),
        // An idle core sleeps for one heartbeat.
        None => spill::is_in_use() && (2 * heartbeat..STANDBY_HOLD).contains(&core.since_round()),
    }
}

/// Connects to a peer and sends the slot's messages until none has come for a while.
async fn send(
    network: &dyn PeerNetwork,
    url: &PeerUrl,
    mut session: Session,
    slot: &Slot,
) -> Result<(), ConnectionError> {
    let dialed = timeout(DIAL_TIMEOUT, network.dial(url)).await;
    let mut stream = dialed.ok_or(ConnectionError::TooSlow("it does not respond"))??;
    let peer = handshake(&mut stream, &mut session, &Roster::default).await?;
    let mut outbox = Outbox::default();
    let mut bytes = Vec::new();
    outbox.connect(peer.version);
    while timeout(STANDBY_IDLE, slot.is_filled.wait()).await.is_some() {
        let Some(message) = slot.message.take() else { continue };
        let _queued = outbox.push(&PeerMessage::Raft(message));
        bytes.clear();
        outbox.fill(&mut bytes);
        let write = async {
            stream.write_all(&bytes).await?;
            stream.flush().await
        };
        timeout(STANDBY_IDLE, write).await.ok_or(ConnectionError::TooSlow("write timed out"))??;
    }
    Ok(timeout(STANDBY_IDLE, stream.close()).await.unwrap_or(Ok(()))?)
}

impl Inner {
    /// Receives from a peer's standby thread. The peer's own connection stays open.
    pub(super) async fn serve_standby(
        &self,
        from: u64,
        mut stream: BoxedStream,
        mut session: Session,
    ) -> Result<(), ConnectionError> {
        while !self.is_stopped.get() {
            let event = session.next_event(&self.roster.borrow())?;
            match (event, self.link(from)) {
                (_, None) => break,
                (Some(Event::Message(PeerMessage::Raft(message))), Some(link)) => {
                    link.note_standby();
                    if matches!(message.body, Body::Heartbeat { .. }) {
                        standby::note_blocked_leader(STANDBY_IDLE);
                    }
                    self.handler.messages(from, vec![PeerMessage::Raft(message)]);
                }
                (Some(_), _) => {}
                (None, _) => {
                    let received = timeout(HANDSHAKE_TIMEOUT, receive(&mut stream, &mut session));
                    received.await.ok_or(ConnectionError::Over)??;
                }
            }
        }
        Ok(())
    }
}
