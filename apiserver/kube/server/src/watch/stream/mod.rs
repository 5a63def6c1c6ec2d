//! One watch's stream: initial events, changes, bookmarks and a final error.
//!
//! * The stream is polled only while the client can receive, so a slow client costs only its cursor.
//! * It advances in steps, each of which yields at most one part of the response. Between them, and while it is
//!   quiet, it holds no future: a large cluster has hundreds of thousands of quiet watches.

mod changes;
mod initial;
mod source;
#[cfg(test)]
mod tests;
mod wait;

use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::{LocalBoxFuture, ready};
use futures_util::stream::Stream;
use http::StatusCode;
use mainstay_json::Text;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::storage::Changes;
use mainstay_machinery::request::negotiation::{Representation, Shape};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::outlet::Outlet;
use mainstay_net::{BoxError, in_a_box};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use self::initial::Initial;
use self::source::Source;
use self::wait::{Signals, WakeReason};
use super::bookmarks::Bookmarks;
use super::definition;
use super::event::Format;
use super::events::write_error;
use super::feeds::Feeds;
use super::group::Group;
use super::gzip::Gzip;
use crate::fairness::Seats;
use crate::fairness::shared::Counted;
use crate::metrics::watch_cache::{self, TERMINATIONS};
use crate::reader::ObjectReader;
use crate::reader::selection::Selection;
use crate::response::shape::IncludeObject;

/// A watch request.
pub struct WatchRequest {
    pub target: Target,
    pub options: ListOptions,
    pub representation: Representation,
    pub include: IncludeObject,
    /// The timeout if the client sets none.
    pub seconds: u64,
    /// A number that all watches of a connection have in common.
    pub phase: u64,
    /// The flow control seats that it holds during initialization.
    pub held: Option<Seats>,
}

struct Watch {
    reader: Rc<ObjectReader>,
    feeds: Rc<Feeds>,
    entry: Rc<Entry>,
    namespace: Text,
    selection: Rc<Selection>,
    representation: Representation,
    include: IncludeObject,
    /// The state that the watch starts from, while it is being sent.
    initial: Option<Box<Initial>>,
    source: Source,
    /// The watches of this core that are equal to it, and where their group sends its events.
    group: Option<(Rc<Group>, Outlet)>,
    /// The first revision to watch.
    start_revision: i64,
    columns_sent: bool,
    deadline_ms: u64,
    bookmarks: Bookmarks,
    signals: Signals,
    /// It has not looked for changes yet.
    is_new: bool,
    /// The rest of a batch whose events were too long to send at once.
    unwritten: Option<Box<Changes>>,
    /// Counts the watch in flow control's estimate of the cost of writes.
    counted: Option<Counted>,
    gzip: Option<Rc<Gzip>>,
    has_sent: bool,
}

/// What a step yields.
enum Output {
    Bytes(Bytes),
    Nothing,
    /// The watch's time is over, or the server stops.
    End,
}

/// The parts of a watch's response.
enum Parts {
    /// Between two steps.
    Ready(Box<Watch>),
    /// It has sent all changes, and waits for its feed or its group.
    Quiet(Box<Watch>),
    /// In a step, which returns the watch.
    Busy(LocalBoxFuture<'static, (Box<Watch>, Result<Output, ApiError>)>),
    Ended,
}

/// Starts a watch. Failures before the response starts are errors. Later ones are ERROR events.
/// The outlet is for the response's body. With `gzip`, the caller [frames](Gzip::frame) the stream.
pub(crate) async fn start(
    reader: Rc<ObjectReader>,
    feeds: Rc<Feeds>,
    mut request: WatchRequest,
    gzip: Option<Rc<Gzip>>,
    shutdown: Shutdown,
) -> Result<(impl Stream<Item = Result<Bytes, BoxError>> + use<>, Option<Outlet>), ApiError> {
    let selection = Rc::new(Selection::of_watch(&request.target, &request.options)?);
    let initial = Initial::read(&reader, &mut request).await?;
    let WatchRequest { target, options, representation, include, seconds, phase, held } = request;
    let version = options.resource_version.unwrap_or(0);
    let revision = initial.as_ref().map_or(version, |initial| initial.revision);
    let now_ms = timer::monotonic_ms();
    let seconds = options.timeout_seconds.filter(|seconds| *seconds > 0).unwrap_or(seconds);
    let deadline_ms = now_ms.saturating_add(seconds.saturating_mul(1000));
    let bookmarks = Bookmarks::new(options.allow_bookmarks, now_ms, phase, revision)
        .ending_at(now_ms, deadline_ms);
    let Target { entry, namespace, .. } = target;
    let outdated = entry
        .custom
        .is_some()
        .then(|| definition::outdated(reader.clone(), entry.clone()).boxed_local());
    let mut watch = Box::new(Watch {
        reader,
        feeds,
        entry,
        namespace,
        selection,
        representation,
        include,
        initial,
        source: Source::Nothing,
        group: None,
        start_revision: revision + 1,
        columns_sent: false,
        deadline_ms,
        bookmarks,
        signals: Signals::new(&shutdown, outdated),
        is_new: true,
        unwritten: None,
        counted: None,
        gzip,
        has_sent: false,
    });
    let group = watch.format().and_then(|format| Group::of(&watch.entry, watch.interest(), format));
    let outlet = group.is_some().then(Outlet::default);
    watch.group = group.zip(outlet.clone());
    // Opened before the initial state is sent: its changes wait in the store's history.
    let failure = if watch.join_running_feed() { None } else { watch.connect().await };
    Box::pin(watch.share_initial_events()).await;
    watch.counted = held.and_then(Seats::begun);
    let parts = match failure {
        Some(error) => Parts::Busy(Box::pin(ready((watch, Err(error))))),
        None => Parts::Ready(watch),
    };
    Ok((parts, outlet))
}

impl Watch {
    /// `None` for a table, whose rows differ between watches.
    fn format(&self) -> Option<Format> {
        let Representation { encoding, shape, .. } = self.representation;
        (!matches!(shape, Shape::Table(_))).then_some((encoding, shape))
    }

    /// Chooses what follows a step.
    fn next_step(mut self: Box<Self>) -> Parts {
        if self.initial.is_some() {
            self.step(Watch::write_initial)
        } else if std::mem::take(&mut self.is_new) {
            self.step(async |watch| {
                watch.resume().await;
                Ok(Output::Nothing)
            })
        } else if timer::monotonic_ms() >= self.deadline_ms {
            Parts::Ended
        } else if let Some(rest) = self.unwritten.take() {
            self.step(async |watch| watch.write_rest(*rest).await)
        } else if self.prepare_to_wait() {
            Parts::Quiet(self)
        } else {
            self.step(async |watch| {
                let reason = watch.wait_for_backlog().await;
                watch.handle(reason).await
            })
        }
    }

    fn step_after(self: Box<Self>, reason: WakeReason) -> Parts {
        self.step(async |watch| watch.handle(reason).await)
    }

    fn step(
        mut self: Box<Self>,
        work: impl AsyncFnOnce(&mut Watch) -> Result<Output, ApiError> + 'static,
    ) -> Parts {
        Parts::Busy(in_a_box(|| async move {
            let output = work(&mut self).await;
            (self, output)
        }))
    }

    /// The last event of a watch that has failed.
    fn error_event(&self, error: &ApiError) -> Bytes {
        if self.has_sent && error.code() == StatusCode::GONE {
            watch_cache::count(&TERMINATIONS, &self.entry, 1);
        }
        let mut out = Vec::new();
        write_error(error, self.representation.encoding, &mut out);
        self.encoded(out.into())
    }
}

impl Stream for Parts {
    type Item = Result<Bytes, BoxError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        loop {
            *self = match std::mem::replace(&mut *self, Parts::Ended) {
                Parts::Ready(watch) => watch.next_step(),
                Parts::Quiet(mut watch) => match watch.poll_shared(context) {
                    Poll::Ready(reason) => watch.step_after(reason),
                    Poll::Pending => {
                        *self = Parts::Quiet(watch);
                        return Poll::Pending;
                    }
                },
                Parts::Busy(mut step) => match step.poll_unpin(context) {
                    Poll::Ready((mut watch, Ok(Output::Bytes(bytes)))) => {
                        watch.has_sent = true;
                        *self = Parts::Ready(watch);
                        return Poll::Ready(Some(Ok(bytes)));
                    }
                    Poll::Ready((watch, Ok(Output::Nothing))) => Parts::Ready(watch),
                    Poll::Ready((_, Ok(Output::End))) => Parts::Ended,
                    Poll::Ready((watch, Err(error))) => {
                        return Poll::Ready(Some(Ok(watch.error_event(&error))));
                    }
                    Poll::Pending => {
                        *self = Parts::Busy(step);
                        return Poll::Pending;
                    }
                },
                Parts::Ended => return Poll::Ready(None),
            };
        }
    }
}
