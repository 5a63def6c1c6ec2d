//! Lists and watches like client-go's reflector: it resumes a watch that ended, lists again when
//! its revision has expired, and backs off after errors.

use super::backend::{Source, Stream, WatchMessage};
use super::journal::{Clock, Journal};
use super::ledger::{Finding, Topic};
use super::recorder::{PendingGuard, Recorder};
use super::request::{Row, Watched};
use super::result::Class;
use crate::limits;
use crate::load::grpc::CallError;
use crate::load::runtime::within;
use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, mpsc};
use tokio::task::JoinHandle;

const RELIST: Row = ("relist", Class::List);

/// A topic that writers and informers share.
pub(super) struct SharedTopic {
    resource: Watched,
    topic: RefCell<Topic>,
    advanced: Notify,
}

impl SharedTopic {
    pub(super) fn new(resource: Watched) -> Rc<Self> {
        Rc::new(Self { resource, topic: RefCell::default(), advanced: Notify::new() })
    }

    pub(super) fn acknowledge(&self, revision: u64, due: Instant, recorder: &Recorder) {
        self.topic.borrow_mut().acknowledge(revision, due, self.report_to(recorder));
    }

    /// Waits until every watcher has received something newer than `revision`.
    pub(super) async fn beyond(&self, revision: u64) {
        while !self.topic.borrow().is_beyond(revision) {
            self.advanced.notified().await;
        }
    }

    pub(super) fn is_delivered(&self) -> bool {
        self.topic.borrow().undelivered().next().is_none()
    }

    /// Counts the events that have not arrived as failures.
    pub(super) fn fail_undelivered(&self, recorder: &Recorder) {
        for due in self.topic.borrow().undelivered() {
            recorder.finding(self.resource.row(), Finding::Undelivered { due }, 1);
        }
    }

    pub(super) fn open_journal(&self, clock: Clock) {
        self.topic.borrow_mut().open_journal(Journal::new(self.resource), clock);
    }

    pub(super) fn close_journal(&self) -> Option<Journal> {
        self.topic.borrow_mut().close_journal()
    }

    fn report_to(&self, recorder: &Recorder) -> impl Fn(Finding, u64) {
        move |finding, count| recorder.finding(self.resource.row(), finding, count)
    }
}

/// One watcher's cursor in a topic.
pub(super) struct Subscription {
    shared: Rc<SharedTopic>,
    watcher: usize,
}

impl Subscription {
    pub(super) fn to(shared: &Rc<SharedTopic>) -> Rc<Self> {
        let watcher = shared.topic.borrow_mut().subscribe();
        Rc::new(Self { shared: shared.clone(), watcher })
    }

    fn update(&self, change: impl FnOnce(&mut Topic, usize)) {
        change(&mut self.shared.topic.borrow_mut(), self.watcher);
        self.shared.advanced.notify_waiters();
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.update(Topic::unsubscribe);
    }
}

/// A running informer; dropping it ends it.
pub(super) struct Informer {
    task: JoinHandle<()>,
    pub(super) subscription: Option<Rc<Subscription>>,
}

impl Drop for Informer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Informer {
    /// Starts an informer. With `connected`, it is one of the setup and stands for an informer that
    /// has run for long: it needs no list, and drops `connected` once it watches.
    pub(super) fn start<S: Source>(
        source: S,
        subscription: Option<Rc<Subscription>>,
        recorder: &Rc<Recorder>,
        connected: Option<mpsc::Sender<()>>,
    ) -> Self {
        let state = State {
            source,
            subscription: subscription.clone(),
            recorder: recorder.clone(),
            revision: 0,
            needs_list: true,
            failures: 0,
            catching_up: None,
            connected,
        };
        Self { task: tokio::task::spawn_local(state.run()), subscription }
    }
}

struct State<S> {
    source: S,
    subscription: Option<Rc<Subscription>>,
    recorder: Rc<Recorder>,
    revision: u64,
    needs_list: bool,
    /// Recent failures, which set the backoff.
    failures: u32,
    /// After an interruption: the revision at which it has all that it missed.
    catching_up: Option<(u64, PendingGuard)>,
    connected: Option<mpsc::Sender<()>>,
}

impl<S: Source> State<S> {
    async fn run(mut self) {
        let mut error = None;
        let mut is_broken = false;
        loop {
            // Boxed, so that a waiting informer does not carry the state of connecting.
            let (mut stream, opened) = Box::pin(self.connect(error.take(), is_broken)).await;
            (error, is_broken) = loop {
                match stream.next().await {
                    Ok(Some(message)) => self.receive(message),
                    Ok(None) => break (None, false),
                    Err(error) if error.breaks_connection() => break (None, true),
                    Err(error) => break (Some(error), true),
                }
            };
            match opened.elapsed() {
                lived if lived > limits::BACKOFF_RESET => self.failures = 0,
                // Resuming at once would be a busy loop.
                lived if lived < Duration::from_secs(1) && error.is_none() => {
                    error = Some(CallError::Transport("the watch ended at once".to_owned()));
                }
                _ => {}
            }
        }
    }

    /// Opens a watch, after a list if one is needed. `error` ended the previous watch. Also returns
    /// when the watch was requested. Resuming a watch that has expired is not an interruption.
    async fn connect(
        &mut self,
        mut error: Option<CallError>,
        is_broken: bool,
    ) -> (S::Stream, Instant) {
        let recorder = self.recorder.clone();
        let _disconnected = recorder.disconnected.add();
        let mut interrupted = None;
        loop {
            if is_broken || self.needs_list || error.is_some() {
                interrupted
                    .get_or_insert_with(|| (recorder.reopening.add(), recorder.catching_up.add()));
            }
            if let Some(error) = error.take() {
                let is_throttled = matches!(error, CallError::Refused { status: 429, .. });
                self.needs_list |= !error.breaks_connection() && !is_throttled;
                recorder.watch_error(&error);
                tokio::time::sleep(backoff(self.failures, recorder.jitter())).await;
                self.failures += 1;
            }
            let requested = Instant::now();
            match self.open().await {
                Ok(stream) => {
                    self.connected = None;
                    if let Some((reopening, guard)) = interrupted {
                        drop(reopening);
                        let topic = self.subscription.as_ref().map(|own| own.shared.topic.borrow());
                        let missed = topic.map_or(0, |topic| topic.newest_pending());
                        self.catching_up = (self.revision < missed).then_some((missed, guard));
                    }
                    return (stream, requested);
                }
                Err(failure) => error = Some(failure),
            }
        }
    }

    async fn open(&mut self) -> Result<S::Stream, CallError> {
        if self.connected.is_some() {
            let (revision, stream) = within(limits::RELIST_TIMEOUT, self.source.join()).await?;
            self.listed(revision);
            return Ok(stream);
        }
        if self.needs_list {
            let started = Instant::now();
            let listed = within(limits::RELIST_TIMEOUT, self.source.list(self.revision)).await;
            self.recorder.outcome(RELIST, started, &listed);
            // After a restore from a backup, the server may never reach the old revision.
            let (revision, stream) = listed.inspect_err(|error| {
                if matches!(error, CallError::Refused { status: 410 | 504, .. }) {
                    self.revision = 0;
                }
            })?;
            self.listed(revision);
            if let Some(stream) = stream {
                return Ok(stream);
            }
        } else {
            self.recorder.count(|counts| counts.watches_resumed += 1);
        }
        within(limits::RELIST_TIMEOUT, self.source.watch(self.revision)).await
    }

    fn listed(&mut self, revision: u64) {
        self.revision = revision;
        self.needs_list = false;
        if let Some(subscription) = &self.subscription {
            let found = subscription.shared.report_to(&self.recorder);
            subscription.update(|topic, id| topic.list(id, revision, Instant::now(), found));
        }
    }

    fn receive(&mut self, message: WatchMessage) {
        let (WatchMessage::Event(revision) | WatchMessage::Bookmark(revision)) = message;
        self.revision = revision;
        self.catching_up.take_if(|(missed, _)| revision >= *missed);
        if let WatchMessage::Bookmark(_) = message {
            self.recorder.count(|counts| counts.bookmarks += 1);
        }
        let Some(subscription) = &self.subscription else { return };
        let found = subscription.shared.report_to(&self.recorder);
        subscription.update(|topic, watcher| match message {
            WatchMessage::Event(_) => topic.event(watcher, revision, Instant::now(), found),
            WatchMessage::Bookmark(_) => topic.bookmark(watcher, revision, found),
        });
    }
}

/// client-go's backoff: doubling up to a limit, and extended by up to the same again.
fn backoff(failures: u32, jitter: f64) -> Duration {
    (limits::BACKOFF_FIRST * (1 << failures.min(8))).min(limits::BACKOFF_MAX).mul_f64(1.0 + jitter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::runtime::block_on;

    type Next = Result<Option<WatchMessage>, CallError>;

    /// Lists at revision 1. Its watches yield what the test sends.
    #[derive(Clone)]
    struct Scripted(Rc<RefCell<mpsc::UnboundedReceiver<Next>>>);

    impl Source for Scripted {
        type Stream = Self;

        async fn join(&self) -> Result<(u64, Self), CallError> {
            Ok((1, self.clone()))
        }

        async fn list(&self, _: u64) -> Result<(u64, Option<Self>), CallError> {
            Ok((1, None))
        }

        async fn watch(&self, _: u64) -> Result<Self, CallError> {
            Ok(self.clone())
        }
    }

    impl Stream for Scripted {
        async fn next(&mut self) -> Next {
            std::future::poll_fn(|context| self.0.borrow_mut().poll_recv(context)).await.unwrap()
        }
    }

    #[test]
    fn an_informer_is_in_sync_once_it_has_what_it_missed_and_an_expiry_changes_nothing() {
        let recorder = Rc::new(Recorder::new(1));
        let topic = SharedTopic::new(Watched::Slices);
        let (sender, receiver) = mpsc::unbounded_channel();
        let source = Scripted(Rc::new(receiver.into()));
        let start = Instant::now();
        let after = async |next: Next| {
            if !matches!(next, Ok(Some(_))) {
                // A watch that ends sooner has failed.
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
            sender.send(next).unwrap();
            while !source.0.borrow().is_empty() {
                tokio::task::yield_now().await;
            }
            [&recorder.reopening, &recorder.catching_up].map(|pending| pending.all_done(start))
        };
        let event = |revision| Ok(Some(WatchMessage::Event(revision)));
        let test = async {
            let _informer =
                Informer::start(source.clone(), Some(Subscription::to(&topic)), &recorder, None);
            let [listed, _] = after(event(2)).await;
            (3..=4).for_each(|revision| topic.acknowledge(revision, start, &recorder));
            let [reopened, in_sync] = after(Err(CallError::Transport("reset".to_owned()))).await;
            assert!(reopened > listed && in_sync.is_none());
            assert_eq!(after(event(3)).await, [reopened, None]);
            let [_, in_sync] = after(event(4)).await;
            assert!(in_sync >= reopened);
            assert_eq!(after(Ok(None)).await, [reopened, in_sync]);
            Ok(())
        };
        block_on(test).unwrap();
    }
}
