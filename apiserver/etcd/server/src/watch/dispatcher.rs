//! Delivers new events to the synced watchers of all streams of a core, in one loop.
//!
//! The store wakes the dispatcher, not the stream. Watchers with the same backlog share one read
//! of it, and their messages go to the [`Outlet`]s of their streams. In every other case, such as a
//! slow client, an error or a change of permissions, the stream is woken and reads for itself. Each
//! watcher has one cursor, which both of them advance.

use std::cell::{Cell, RefCell, RefMut};
use std::future::poll_fn;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use mainstay_engine::StoreError;
use mainstay_engine::auth_version::AuthVersion;
use mainstay_engine::request::WatchBatch;
use mainstay_engine::watch::Backlog;
use mainstay_net::outlet::Outlet;
use mainstay_net::ready::{self, Ready};
use mainstay_net::usage::{self, Cost};
use mainstay_runtime::{pacer, spawn_local, timer};
use slab::Slab;

use super::cursor::{self, Cursor};
use crate::EtcdServer;
use crate::limits::{self, DISPATCH_READ_STEPS, DISPATCH_STEP_BYTES, DISPATCH_STEPS};

#[derive(Default)]
pub(crate) struct Dispatcher {
    members: RefCell<Slab<Member>>,
    /// The members that the store has woken.
    ready: Arc<Ready>,
    /// Its task runs while it has members.
    is_running: Cell<bool>,
}

struct Member {
    cursor: Cursor,
    /// Wakes the dispatcher for this member.
    waker: Waker,
    /// Wakes the stream for this member.
    stream: Waker,
    outlet: Outlet,
    /// The auth version at which its stream last let it read.
    permitted_at: Option<AuthVersion>,
}

/// A watcher's place in the dispatcher, until it is dropped.
pub(super) struct Membership {
    server: Rc<EtcdServer>,
    slot: usize,
}

impl Membership {
    pub(super) fn new(
        server: &Rc<EtcdServer>,
        cursor: Cursor,
        stream: Waker,
        outlet: Outlet,
    ) -> Membership {
        let Dispatcher { members, ready, is_running } = &server.dispatcher;
        let slot = members.borrow().vacant_key();
        let waker = ready::waker(ready, u32::try_from(slot).expect("watchers are limited"));
        members.borrow_mut().insert(Member { cursor, waker, stream, outlet, permitted_at: None });
        if !is_running.replace(true) {
            spawn_local(run(server.clone()));
        }
        Membership { server: server.clone(), slot }
    }

    fn member(&self) -> RefMut<'_, Member> {
        RefMut::map(self.server.dispatcher.members.borrow_mut(), |all| &mut all[self.slot])
    }

    pub(super) fn cursor(&self) -> RefMut<'_, Cursor> {
        RefMut::map(self.member(), |member| &mut member.cursor)
    }

    /// Reads for the stream, whose watchers were checked at `auth_version`.
    pub(super) fn poll_next(
        &self,
        auth_version: AuthVersion,
        max_bytes: usize,
    ) -> Poll<Result<WatchBatch, StoreError>> {
        let member = &mut *self.member();
        member.permitted_at = Some(auth_version);
        if let Some(batch) = member.cursor.unsent.take() {
            // Later events may be waiting.
            member.stream.wake_by_ref();
            return Poll::Ready(Ok(*batch));
        }
        member.read(max_bytes).0
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let Dispatcher { members, ready, .. } = &self.server.dispatcher;
        let _member = members.borrow_mut().remove(self.slot);
        if members.borrow().is_empty() {
            members.take();
            ready.wake_task();
        }
    }
}

impl Member {
    /// Also returns whether the batch is the whole backlog. If not, the stream is woken for the
    /// rest, or for the error, which a watcher repeats.
    fn read(&mut self, max_bytes: usize) -> (Poll<Result<WatchBatch, StoreError>>, bool) {
        let watcher = &mut self.cursor.watcher;
        let polled = watcher.poll_next(&mut Context::from_waker(&self.waker), max_bytes);
        let is_whole = matches!(polled, Poll::Ready(Ok(_))) && watcher.wait_if_synced(&self.waker);
        if polled.is_ready() && !is_whole {
            self.stream.wake_by_ref();
        }
        (polled, is_whole)
    }

    /// Returns the bytes that it has sent.
    fn send(&mut self, server: &EtcdServer, batch: &WatchBatch) -> usize {
        let mut bytes = 0;
        self.cursor.deliver(server, batch, |message| {
            bytes += message.len();
            server.metrics.count_sent(crate::Method::Watch, message.len());
            self.outlet.send(message);
        });
        usage::add(Cost::SentBytes, bytes);
        bytes
    }
}

async fn run(server: Rc<EtcdServer>) {
    let dispatcher = &server.dispatcher;
    let mut woken = Vec::new();
    while poll_fn(|context| dispatcher.poll_woken(context, &mut woken)).await {
        let mut slots = woken.drain(..);
        // Its slices do not grow, because their size bounds the bytes that no account has yet.
        pacer::fan_out(|_| {
            dispatcher.dispatch(&server, &mut slots);
            slots.len() > 0
        })
        .await;
    }
    dispatcher.is_running.set(false);
}

impl Dispatcher {
    /// Waits for woken members. Returns false once no member is left.
    fn poll_woken(&self, context: &Context<'_>, woken: &mut Vec<u32>) -> Poll<bool> {
        if self.members.borrow().is_empty() {
            return Poll::Ready(false);
        }
        self.ready.start(context.waker());
        loop {
            self.ready.take(woken);
            if !woken.is_empty() {
                return Poll::Ready(true);
            }
            if self.ready.stop() {
                return Poll::Pending;
            }
        }
    }

    /// Serves one slice of the woken members.
    fn dispatch(&self, server: &EtcdServer, slots: &mut impl Iterator<Item = u32>) {
        let auth_version = server.auth.version();
        let max_bytes = limits::watch_batch_bytes();
        let mut members = self.members.borrow_mut();
        let mut steps = 0;
        let mut shared: Option<(Backlog, WatchBatch)> = None;
        let begun_us = timer::monotonic_us();
        let mut responses = 0;
        let mut events = 0;
        let mut send = |member: &mut Member, batch: &WatchBatch| {
            responses += usize::from(!batch.events.is_empty());
            events += batch.events.len();
            member.send(server, batch)
        };
        while steps < DISPATCH_STEPS
            && let Some(slot) = slots.next()
        {
            steps += 1;
            let Some(member) = members.get_mut(slot as usize) else { continue };
            let may_send = member.permitted_at == Some(auth_version)
                && member.outlet.is_open()
                && member.cursor.unsent.is_none();
            let Some(backlog) = member.cursor.watcher.backlog().filter(|_| may_send) else {
                member.stream.wake_by_ref();
                continue;
            };
            if let Some((_, batch)) = shared.as_ref().filter(|(known, _)| *known == backlog) {
                member.cursor.watcher.skip_backlog(&member.waker);
                steps += send(member, batch) / DISPATCH_STEP_BYTES;
                continue;
            }
            steps += DISPATCH_READ_STEPS;
            if let (Poll::Ready(Ok(batch)), is_whole) = member.read(max_bytes) {
                if cursor::is_large(&batch) {
                    member.cursor.unsent = Some(Box::new(batch));
                    member.stream.wake_by_ref();
                    continue;
                }
                steps += send(member, &batch) / DISPATCH_STEP_BYTES;
                shared = is_whole.then_some((backlog, batch));
            }
        }
        server.metrics.watches.events_sent(begun_us, responses, events);
    }
}
