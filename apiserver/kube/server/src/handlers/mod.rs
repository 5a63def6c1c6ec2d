//! Routes a request to the handler of its verb, or to the non-resource paths.

mod body;
mod create;
mod debug;
mod delete;
mod get;
mod handover;
pub(crate) mod health;
mod kinds;
mod list;
mod metrics;
pub(crate) mod non_resource;
mod patch;
mod placement;
mod reply;
mod target;
mod trust;
mod unsafe_delete;
mod update;
mod watch;
mod zpages;

use std::future::poll_fn;
use std::ops::Deref;
use std::pin::pin;
use std::rc::Rc;

use crate::limits::INFORMER_TIMEOUT;
use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use mainstay_access::authn::User;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::interruption::Attempt;
use mainstay_kube_base::write_context::{Warnings, WriteContext};
use mainstay_kube_base::{detached, journal};
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_net::request::RequestScope;
use mainstay_request::{Section, Stop};
use mainstay_runtime::timer;
use mainstay_runtime::watchdog::{self, Activity};

use self::placement::Placement;
use self::target::find_target;
use self::update::UpdatePath;
use crate::registry::update_request::GeneralUpdate;
use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

/// Handles an authorized request.
pub(crate) async fn dispatch(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: Rc<User>,
    body: Bytes,
) -> Result<HttpResponse, ApiError> {
    if !call.info.is_resource {
        return Box::pin(non_resource::serve(kube, call)).await;
    }
    let Some(target) = find_target(kube, call)? else {
        return Ok(response::page_not_found());
    };
    route(&ResourceRequest { kube, call, target, user }, &body).await
}

/// Starts an authorized write and returns the future of its response. `guard` is dropped when the write
/// ends.
///
/// A heartbeat is one atomic write and runs in the returned future. Any other write runs in a task of its
/// own, so that a client that disconnects leaves nothing half done.
pub(crate) async fn begin_write<G: 'static>(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: Rc<User>,
    body: Bytes,
    guard: G,
) -> Result<LocalBoxFuture<'static, Result<HttpResponse, ApiError>>, ApiError> {
    let Some(target) = find_target(kube, call)? else {
        return Ok(Box::pin(std::future::ready(Ok(response::page_not_found()))));
    };
    let request = ResourceRequest { kube, call, target, user };
    request.check_accept()?;
    let scope = RequestScope::current();
    let mut update = None;
    scope.set_purpose(request.purpose());
    let mut placement = request.place(&body);
    if matches!((&placement, call.info.verb), (Placement::Here, "update" | "patch")) {
        request.warn_of_deprecation();
        let path = kube.reader.repeatable().run(pin!(request.begin_update(&body))).await;
        match path.ok().transpose()? {
            None => placement = Placement::Background,
            Some(UpdatePath::General(general, context)) => update = Some((general, context)),
            Some(UpdatePath::Heartbeat(heartbeat)) => {
                // It only waits for the next commit now. With seats, a level could pass no more heartbeats
                // per commit than it has seats. An external etcd needs that protection.
                if kube.reader.storage.properties().bounds_pending_writes {
                    drop(call.flow_control.take());
                }
                let storing = heartbeat.store(kube.registry.clone(), request.target);
                return Ok(Box::pin(storing.inspect(|_| drop(guard))));
            }
        }
    }
    let kube = kube.clone();
    let call = call.clone();
    let ResourceRequest { target, user, .. } = request;
    let write = mainstay_net::in_a_box(|| async move {
        let _guard = guard;
        let request = ResourceRequest { kube: &kube, call: &call, target, user };
        let attempt = match placement {
            Placement::Here => request.write(update, &body).await,
            Placement::OtherCore(pending) => match pending.response(&call).await {
                Some(attempt) => attempt,
                None => Box::pin(request.write(None, &body)).await,
            },
            Placement::Background => Err(Stop::InlineBudget),
        };
        let response = match attempt {
            Ok(response) => response,
            Err(stop) => Box::pin(request.repeat(stop, &body)).await,
        };
        // A client that has disconnected gets no response, but its audit event is still complete.
        call.audit.annotate(&call.warnings);
        response
    });
    let (working, waiting) = detached::detach(write);
    scope.spawn(working);
    Ok(Box::pin(waiting))
}

async fn route(handler: &ResourceRequest<'_>, body: &Bytes) -> Result<HttpResponse, ApiError> {
    let call = handler.call;
    handler.warn_of_deprecation();
    // Large futures are boxed to keep the future of a read small.
    match (call.info.verb, call.info.subresource.as_str()) {
        ("get", "scale") => Box::pin(handler.get_scale()).await,
        ("get" | "list" | "create", "") if !handler.target.entry.resource.stored => {
            kinds::serve(handler, body).await
        }
        ("get", _) => handler.get().await,
        ("list", "") => Box::pin(handler.list()).await,
        ("watch", "") => Box::pin(handler.watch()).await,
        ("create", "") => Box::pin(handler.create(body)).await,
        ("create", _) => kinds::serve(handler, body).await,

        ("update" | "patch", _) => Box::pin(handler.update(body)).await,
        ("delete", "") => Box::pin(handler.delete(body)).await,
        ("deletecollection", "") => Box::pin(handler.delete_collection(body)).await,
        _ => Err(ApiError::method_not_allowed()),
    }
}

/// One request for one resource.
struct ResourceRequest<'a> {
    kube: &'a Rc<Kube>,
    call: &'a Rc<RequestContext>,
    target: Target,
    user: Rc<User>,
}

impl ResourceRequest<'_> {
    /// Runs a write, or the rest of an `update`, until it is in effect on all cores.
    async fn write(
        &self,
        update: Option<(GeneralUpdate, WriteContext)>,
        body: &Bytes,
    ) -> Attempt<HttpResponse> {
        let kube = self.kube;
        let call = self.call;
        let user = &self.user;
        let is_collection = call.info.verb == "deletecollection";
        let informers = kube.registry.informers_of(self.target.entry.directory("").as_bytes());
        let mut writing = pin!(async {
            if kube.reader.parent_core().is_some() {
                self.target.compile();
            }
            let response = match update {
                Some((update, context)) => self.finish_update(update, body, context).await,
                None => route(self, body).await,
            };
            // Before its commit, a write is interrupted and returns no such error.
            response.map_err(|error| {
                if error.is_from(Origin::RequestLimit) && !is_collection {
                    ApiError::internal(format!("the change was made, but has no response: {error}"))
                } else {
                    error
                }
            })
        });
        let describe = || Activity {
            route: format!("{} {}", call.head.method, call.head.uri.path()),
            user: user.name.clone(),
        };
        let watched =
            poll_fn(|context| watchdog::attribute(|| writing.as_mut().poll(context), describe));
        let section = if is_collection { Section::COMMITTED } else { kube.reader.repeatable() };
        let response = section.run(pin!(watched)).await?;
        if let Some(informers) = informers
            && Box::pin(timer::wait_timeout(INFORMER_TIMEOUT, informers.applied())).await.is_none()
        {
            call.warnings.add(
                "the server is busy, and the latest changes of this resource are not in effect yet",
            );
        }
        Ok(response)
    }

    fn warn_of_deprecation(&self) {
        let ResourceRequest { call, target, .. } = self;
        let of_custom = || target.entry.custom.as_ref()?.deprecation.as_deref();
        if let Some(warning) = target.entry.kind.deprecation.or_else(of_custom) {
            call.warnings.add(warning);
            call.warnings.annotate("k8s.io/deprecated", "true");
        }
    }

    fn now(&self) -> Now {
        Now::new(timer::wall_clock())
    }

    fn context(&self, options: WriteOptions) -> Write<'_> {
        self.attach(self.detached_context(options))
    }

    fn detached_context(&self, options: WriteOptions) -> WriteContext {
        WriteContext {
            field_manager: options.field_manager_or_agent(&self.call.head.headers),
            options,
            now: self.now(),
            warnings: Default::default(),
            user: self.user.clone(),
        }
    }

    fn attach(&self, mut context: WriteContext) -> Write<'_> {
        context.now = journal::time(context.now);
        Write { context, of_request: &self.call.warnings }
    }
}

/// The context of a request's write. However the write ends, its warnings reach the response, and its
/// annotations the audit event.
struct Write<'a> {
    context: WriteContext,
    of_request: &'a Warnings,
}

impl Deref for Write<'_> {
    type Target = WriteContext;

    fn deref(&self) -> &WriteContext {
        &self.context
    }
}

impl Drop for Write<'_> {
    fn drop(&mut self) {
        self.of_request.absorb(&self.context.warnings);
    }
}
