//! Both ends of a write that runs on another core than its connection.

use std::panic::{AssertUnwindSafe, resume_unwind};
use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use futures_channel::oneshot;
use futures_util::future::select;
use futures_util::{FutureExt as _, StreamExt as _};
use http::StatusCode;
use mainstay_access::authn::User;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::interruption::Attempt;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::status::ApiError;
use mainstay_net::BoxedBody;
use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_net::request::RequestScope;
use mainstay_runtime::classes::Class;
use mainstay_runtime::spawn_local;

use super::ResourceRequest;
use super::target::find_target;
use crate::handover::{Job, Outcome};
use crate::request_context::RequestContext;
use crate::response::HttpResponse;
use crate::server::Kube;

static HANDED_OVER: Counter<2> = Counter::new(
    &REGISTRY,
    "mainstay_writes_handed_over_total",
    "Writes that ran on another core than their connection, because that one was saturated.",
    &["group", "resource"],
);

/// A write that another core has been given.
pub(super) struct PendingHandover(oneshot::Receiver<Option<Outcome>>);

fn definition(target: &Target) -> Option<&(String, i64)> {
    target.entry.custom.as_ref().map(|custom| custom.schema.spec_revision())
}

impl ResourceRequest<'_> {
    /// Gives the write to another core, if this one is saturated.
    pub(super) fn hand_over(&self, body: &Bytes) -> Option<PendingHandover> {
        let ResourceRequest { kube, call, target, .. } = self;
        // A heartbeat costs less than its handover.
        if target.entry.heartbeat_fields().is_some() && matches!(call.info.verb, "update" | "patch")
        {
            return None;
        }
        let core = kube.handover.helper(kube.writes_in_flight.get() + Class::Ordinary.waiting())?;
        let (job, handed) = self.job(body);
        kube.handover.send(core, job).then_some(handed)
    }

    /// The write, for another executor.
    pub(super) fn job(&self, body: &Bytes) -> (Box<Job>, PendingHandover) {
        let ResourceRequest { call, target, user, .. } = self;
        let (reply, outcome) = oneshot::channel();
        let job = Job {
            head: call.head.clone(),
            info: call.info.clone(),
            query: call.query.clone(),
            audit: call.audit.fork(),
            user: User::clone(user),
            body: body.clone(),
            scope: RequestScope::current(),
            definition: definition(target).cloned(),
            reply,
        };
        (Box::new(job), PendingHandover(outcome))
    }
}

impl PendingHandover {
    /// The response, or `None` if the write is left to this core after all.
    pub(super) async fn response(self, call: &RequestContext) -> Option<Attempt<HttpResponse>> {
        let Ok(outcome) = self.0.await else {
            let code = StatusCode::SERVICE_UNAVAILABLE;
            let message = "apiserver is shutting down, and may have made the change";
            return Some(Ok(Err(ApiError::new(code, "ServiceUnavailable", message))));
        };
        let Outcome { response, warnings, audit } = outcome?;
        call.warnings.absorb(&warnings);
        call.audit.absorb(&audit);
        let response = response.unwrap_or_else(|panic| resume_unwind(panic));
        Some(response.map(|result| result.map(|response| response.map(BoxedBody::full))))
    }
}

impl Kube {
    /// Lets core `number` hand writes to others, and take theirs. Call it on each of the `cores`.
    pub fn share_writes(self: &Rc<Self>, number: usize, cores: usize) {
        if cores == 1 {
            return;
        }
        let kube = self.clone();
        let mut jobs = self.handover.join(number);
        spawn_local(async move {
            let serving = async {
                while let Some(job) = jobs.next().await {
                    spawn_local(run(kube.clone(), job, &HANDED_OVER));
                }
            };
            select(pin!(serving), pin!(kube.shutdown.requested())).await;
        });
    }
}

pub(super) async fn run(kube: Rc<Kube>, job: Box<Job>, counter: &'static Counter<2>) {
    job.scope.wait_for_executor().await;
    let Job { head, info, query, audit, user, body, scope, definition: served, reply } = *job;
    let (warnings, flow_control) = Default::default();
    let call =
        Rc::new(RequestContext { head, info, query, warnings, flow_control, audit, phase: 0 });
    let target = find_target(&kube, &call).ok().flatten();
    let Some(target) = target.filter(|target| definition(target) == served.as_ref()) else {
        return drop(reply.send(None));
    };
    counter.add([&target.entry.resource.group, &target.entry.resource.plural], 1);
    let request = ResourceRequest { kube: &kube, call: &call, target, user: Rc::new(user) };
    let responding =
        pin!(async { Ok(request.write(None, &body).await?.map(crate::response::large::detach)) });
    let response = AssertUnwindSafe(scope.resume(responding)).catch_unwind().await;
    let warnings = Warnings::default();
    let audit = call.audit.fork();
    warnings.absorb(&call.warnings);
    drop(reply.send(Some(Outcome { response, warnings, audit })));
}
