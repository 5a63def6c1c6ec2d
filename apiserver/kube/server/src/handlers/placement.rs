//! Decides where a write runs.
//!
//! Most writes begin on the core of their connection. One that outlasts its slice there is interrupted
//! before it has stored anything, and is repeated on a background executor.
//!
//! ```text
//!             +-> Here --------+-------------------------------------> response
//! place() ----+-> OtherCore ---+-> interrupted -> repeat() --+
//!             +-> Background --------------------------------+-> background executor -> response
//! ```
//!
//! A repetition starts from the request's body. `registry/edit.rs` says up to which point a write can be interrupted.

use bytes::Bytes;
use mainstay_kube_base::executors::Executor;
use mainstay_kube_base::interruption::Attempt;
use mainstay_kube_base::journal;
use mainstay_kube_base::limits::INLINE_BODY_BYTES;
use mainstay_machinery::status::ApiError;
use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_net::request::Purpose;
use mainstay_request::Stop;

use super::ResourceRequest;
use super::handover::{self, PendingHandover};
use super::target::find_target;
use crate::response::HttpResponse;

static LARGE_WRITES: Counter<2> = Counter::new(
    &REGISTRY,
    "mainstay_background_writes_total",
    "Writes that ran on a background executor, because they are large or compile expressions.",
    &["group", "resource"],
);

/// Where a write begins.
pub(super) enum Placement {
    Here,
    /// This core is saturated, and another has been given the write.
    OtherCore(PendingHandover),
    /// The write has long steps that cannot be interrupted, such as the compilation of a pattern.
    Background,
}

impl ResourceRequest<'_> {
    pub(super) fn place(&self, body: &Bytes) -> Placement {
        let verb = self.call.info.verb;
        // Its response is a stream, and each of its deletions is placed by itself.
        if verb == "deletecollection" {
            return Placement::Here;
        }
        let has_long_steps =
            body.len() > INLINE_BODY_BYTES || (verb != "delete" && self.target.may_compile());
        if has_long_steps && self.kube.reader.is_core() {
            return Placement::Background;
        }
        self.hand_over(body).map_or(Placement::Here, Placement::OtherCore)
    }

    pub(super) fn purpose(&self) -> Purpose {
        match self.call.info.verb {
            "create" if self.target.subresource.is_empty() => Purpose::Creation,
            "delete" | "deletecollection" => Purpose::Read,
            _ => Purpose::Update,
        }
    }

    /// Repeats a write that has ended with `stop`.
    pub(super) async fn repeat(&self, stop: Stop, body: &Bytes) -> Result<HttpResponse, ApiError> {
        self.kube.reader.repeat(stop, &|executor| Box::pin(self.run_on(executor, body))).await
    }

    async fn run_on(&self, executor: Executor, body: &Bytes) -> Attempt<HttpResponse> {
        let ResourceRequest { kube, call, .. } = *self;
        // The executor has the definition that this core serves by now.
        let target = match find_target(kube, call) {
            Ok(Some(target)) => target,
            other => return Ok(Err(other.err().unwrap_or_else(ApiError::no_such_path))),
        };
        journal::rewind();
        let (job, pending) =
            ResourceRequest { kube, call, target, user: self.user.clone() }.job(body);
        executor.spawn(async move |kube| handover::run(kube, job, &LARGE_WRITES).await);
        pending.response(call).await.expect("the background executor serves its core's resources")
    }
}
