//! Who has the permit among the writers of a contended key.
//!
//! Without permits, n concurrent writers would make n² attempts and the unlucky ones would starve. A
//! key has a queue only while it has such writers, so an uncontended write takes no lock.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll, Waker};

use mainstay_net::request::Exemption;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;

use super::claims::Claims;
use super::group::Group;
use crate::limits::WRITE_PERMIT_TIME;

/// The queues of all contended keys. Shared by the cores that write to one store.
#[derive(Debug, Default)]
pub struct WriteQueues {
    queues: Arc<Queues>,
    pub(super) claims: Claims,
}

#[derive(Debug, Default)]
struct Queues {
    /// The number of entries in `by_key`.
    count: AtomicUsize,
    next_number: AtomicU64,
    by_key: Lock<HashMap<String, Queue>>,
}

#[derive(Debug, Default)]
struct Queue {
    /// By number, which is the order of their first arrival.
    waiting: BTreeMap<u64, Option<Waker>>,
    permit: Option<Permit>,
    open: Option<OpenGroup>,
}

#[derive(Debug, Clone, Copy)]
struct Permit {
    number: u64,
    /// From then on, the next writer may begin.
    end_ms: u64,
}

/// A group that has not been submitted.
#[derive(Debug)]
struct OpenGroup {
    group: Arc<Group>,
    /// The queue entry and the waker of the task that submits it.
    number: u64,
    waker: Option<Waker>,
    /// The next writer cannot join it.
    is_complete: bool,
}

/// The place of a writer or of a group in a key's queue, until it is dropped.
#[derive(Debug)]
pub(super) struct QueueEntry {
    queues: Arc<Queues>,
    pub(super) key: String,
    number: u64,
    /// Later writers wait for this one, so it must not wait behind its user's other requests.
    _exemption: Exemption,
}

impl WriteQueues {
    /// The queues that all cores of this server share.
    pub(crate) fn of_server() -> Arc<WriteQueues> {
        static SHARED: ServerLocal<WriteQueues> = ServerLocal::new(WriteQueues::default);
        SHARED.get()
    }

    /// Whether no key is contended.
    pub(super) fn are_empty(&self) -> bool {
        self.queues.count.load(Ordering::Relaxed) == 0 && self.claims.are_empty()
    }

    /// A writer keeps its number, so that after a conflict it comes before later ones.
    pub(super) fn next_number(&self) -> u64 {
        self.queues.next_number.fetch_add(1, Ordering::Relaxed)
    }

    /// Joins a key's queue. Without `create`, returns `None` if the key has none.
    pub(super) fn join(&self, key: &str, number: u64, create: bool) -> Option<QueueEntry> {
        let mut by_key = self.queues.by_key.lock();
        if !create && !by_key.contains_key(key) {
            return None;
        }
        by_key.entry(key.to_owned()).or_default().waiting.insert(number, None);
        self.queues.count.store(by_key.len(), Ordering::Relaxed);
        Some(QueueEntry {
            queues: self.queues.clone(),
            key: key.to_owned(),
            number,
            _exemption: Exemption::of_current(),
        })
    }
}

impl Queue {
    /// Wakes whoever can take the permit, if it is free.
    fn wake_next(&mut self) {
        let waker = match (&mut self.open, self.waiting.values_mut().next()) {
            _ if self.permit.is_some() => return,
            (Some(open), next) if open.is_complete || next.is_none() => open.waker.take(),
            (_, next) => next.and_then(Option::take),
        };
        waker.into_iter().for_each(Waker::wake);
    }
}

impl QueueEntry {
    /// Ready with the open group, if any, when this writer has the permit. A writer that does not
    /// `share` waits for that group's commit instead. Revokes a permit that has lasted [`WRITE_PERMIT_TIME`].
    pub(super) fn poll_permit(
        &self,
        context: &Context<'_>,
        shares: bool,
        now_ms: u64,
    ) -> Poll<Option<Arc<Group>>> {
        let mut by_key = self.queues.by_key.lock();
        let queue = by_key.get_mut(&self.key).expect("a waiting writer keeps its queue");
        queue.permit.take_if(|permit| permit.end_ms <= now_ms);
        if queue.permit.is_none() && queue.waiting.keys().next() == Some(&self.number) {
            if let Some(open) = &mut queue.open {
                open.is_complete |= !shares || open.group.is_full(now_ms);
            }
            if queue.open.as_ref().is_none_or(|open| !open.is_complete) {
                queue.waiting.remove(&self.number);
                let end_ms = now_ms + WRITE_PERMIT_TIME.as_millis() as u64;
                queue.permit = Some(Permit { number: self.number, end_ms });
                return Poll::Ready(queue.open.as_ref().map(|open| open.group.clone()));
            }
        }
        queue.waiting.insert(self.number, Some(context.waker().clone()));
        queue.wake_next();
        Poll::Pending
    }

    /// Runs `add` while `group` is open, unless this writer's permit has expired. If that opens the group,
    /// also returns its queue entry.
    pub(super) fn add_to<T>(
        &self,
        group: &Arc<Group>,
        add: impl FnOnce() -> T,
    ) -> Option<(T, Option<QueueEntry>)> {
        let mut by_key = self.queues.by_key.lock();
        let queue = by_key.get_mut(&self.key)?;
        queue.permit.filter(|permit| permit.number == self.number)?;
        let entry = queue.open.is_none().then(|| {
            let number = self.queues.next_number.fetch_add(1, Ordering::Relaxed);
            let group = group.clone();
            queue.open = Some(OpenGroup { group, number, waker: None, is_complete: false });
            QueueEntry {
                queues: self.queues.clone(),
                key: self.key.clone(),
                number,
                _exemption: Exemption::of_current(),
            }
        });
        Some((add(), entry))
    }

    /// Closes this queue entry's group when no other writer can join it, or if it `is_overdue`. The
    /// group then has the permit until its commit ends, since the store has its own timeouts.
    pub(super) fn poll_close(&self, context: &Context<'_>, is_overdue: bool) -> Poll<()> {
        let mut by_key = self.queues.by_key.lock();
        let queue = by_key.get_mut(&self.key).expect("an open group keeps its queue");
        let open = queue.open.as_mut().expect("only its own ticket closes a group");
        if is_overdue || open.is_complete || (queue.permit.is_none() && queue.waiting.is_empty()) {
            queue.open = None;
            queue.permit = Some(Permit { number: self.number, end_ms: u64::MAX });
            return Poll::Ready(());
        }
        open.waker = Some(context.waker().clone());
        Poll::Pending
    }
}

impl Drop for QueueEntry {
    fn drop(&mut self) {
        let mut by_key = self.queues.by_key.lock();
        let Some(queue) = by_key.get_mut(&self.key) else { return };
        queue.waiting.remove(&self.number);
        let abandoned = queue.open.take_if(|open| open.number == self.number);
        queue.permit.take_if(|permit| permit.number == self.number || abandoned.is_some());
        queue.wake_next();
        if queue.waiting.is_empty() && queue.permit.is_none() && queue.open.is_none() {
            by_key.remove(&self.key);
            self.queues.count.store(by_key.len(), Ordering::Relaxed);
        }
        // An abandoned group may hold queue entries, which need the lock.
        drop(by_key);
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use futures_util::FutureExt as _;
    use mainstay_net::request::{Held, RequestScope, wait_to_begin, wait_to_resume};
    use mainstay_runtime::{classes, run_standalone, timer};

    use super::*;

    fn join<const N: usize>(queues: &WriteQueues) -> [QueueEntry; N] {
        [(); N].map(|()| queues.join("k", queues.next_number(), true).unwrap())
    }

    fn takes_permit(entry: &QueueEntry, now_ms: u64) -> bool {
        entry.poll_permit(&Context::from_waker(Waker::noop()), true, now_ms).is_ready()
    }

    #[test]
    fn a_writer_in_a_queue_does_not_wait_for_its_class() {
        let goes_on = || async {
            let class = classes::Class::Ordinary;
            let group = classes::Group::ETCD_CALLS;
            wait_to_begin(class, group, timer::monotonic_us(), Held::Head, || 0).await;
            std::thread::sleep(std::time::Duration::from_millis(50));
            let entries = join::<1>(&WriteQueues::default());
            let in_queue = wait_to_resume().now_or_never();
            drop(entries);
            [in_queue, wait_to_resume().now_or_never()]
        };
        let test = async move || RequestScope::begin().run(std::pin::pin!(goes_on())).await;
        assert_eq!(run_standalone(test).unwrap(), [Some(()), None]);
    }

    #[test]
    fn writers_take_turns_in_the_order_of_their_first_arrival() {
        let queues = WriteQueues::default();
        assert!(queues.join("k", 0, false).is_none(), "no conflict yet");
        let [first, second, third, fourth] = join(&queues);
        assert!(queues.join("other", 0, false).is_none());
        assert_eq!(
            [&fourth, &first, &second].map(|one| takes_permit(one, 0)),
            [false, true, false]
        );
        drop((third, first));
        assert_eq!([&second, &fourth].map(|one| takes_permit(one, 0)), [true, false]);
        let first = queues.join("k", 0, false).unwrap();
        assert!(!takes_permit(&first, 0));
        drop(second);
        assert_eq!([&fourth, &first].map(|one| takes_permit(one, 0)), [false, true]);
        drop((first, fourth));
        assert!(queues.are_empty());
    }

    #[test]
    fn slow_writer_loses_its_turn() {
        let queues = WriteQueues::default();
        let [slow, second, third] = join(&queues);
        let permit_ms = WRITE_PERMIT_TIME.as_millis() as u64;
        assert!(takes_permit(&slow, 0) && !takes_permit(&second, permit_ms - 1));
        assert!(!takes_permit(&third, permit_ms), "one turn ends at a time");
        assert!(takes_permit(&second, permit_ms));
        assert!(slow.add_to(&Group::new(0), || ()).is_none());
        drop(slow);
        assert!(!takes_permit(&third, permit_ms));
    }

    #[test]
    fn a_group_stays_open_while_writers_can_join_it() {
        let queues = WriteQueues::default();
        let context = Context::from_waker(Waker::noop());
        let [first, second, alone] = join(&queues);
        assert!(takes_permit(&first, 0));
        let group = first.add_to(&Group::new(1), || ()).unwrap().1.unwrap();
        drop(first);
        assert!(group.poll_close(&context, false).is_pending());
        assert_matches!(second.poll_permit(&context, true, 0), Poll::Ready(Some(_)));
        drop(second);
        assert!(alone.poll_permit(&context, false, 0).is_pending());
        assert!(group.poll_close(&context, false).is_ready());
        assert!(!takes_permit(&alone, 60_000), "a commit keeps the turn");
        drop(group);
        assert_matches!(alone.poll_permit(&context, false, 0), Poll::Ready(None));
    }
}
