//! Routes a request to the handler of its verb, or to the non-resource paths.

mod components;
pub mod health;
pub mod non_resource;
mod update;

use std::rc::Rc;

use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use futures_util::{FutureExt as _, StreamExt as _};
use http::StatusCode;
use mainstay_engine::runtime::{spawn_local, timer};
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::{Decoded, Format, ObjectError};
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::negotiation;
use mainstay_machinery::request::negotiation::{Offer, Representation};
use mainstay_machinery::request::options::{
    DeleteOptions, FieldValidation, ListOptions, WriteOptions, read_resource_version,
};
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::schema::{GroupVersionKind, Schema};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{codec, object};

use super::admission::Deletion;
use super::authn::{User, token_request, token_review};
use super::authz::reviews;
use super::metrics::{Labels, Running};
use super::registry::Target;
use super::registry::catalog::Entry;
use super::registry::context::WriteContext;
use super::registry::create::check_namespace;
use super::registry::delete::{Deleted, success_status};
use super::registry::list::ListReader;
use super::registry::selection::Selection;
use super::registry::update::Saved;
use super::request_context::RequestContext;
use super::response::HttpResponse;
use super::server::Kube;
use super::storage::Stored;
use super::watch::WatchRequest;
use super::{admission, detached, response, watch};
use crate::handlers::{components, non_resource};
use crate::limits::INLINE_BODY_BYTES;
use crate::response::encoding::BodyFormat;
use crate::response::shape::IncludeObject;
use crate::response::{encoding, lists};

/// Handles an authorized request.
pub async fn dispatch(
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
    route(ResourceRequest { kube, call, target, user }, body).await
}

/// Starts an authorized write and returns the future of its response. `guard` is dropped when the write
/// ends.
///
/// A heartbeat is one atomic write and runs in the returned future. Any other write runs in a task of its
/// own, which completes it even if the client disconnects.
pub(crate) async fn begin_write<G: 'static>(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: Rc<User>,
    body: Bytes,
    deadline_ms: u64,
    guard: G,
) -> Result<LocalBoxFuture<'static, Result<HttpResponse, ApiError>>, ApiError> {
    let Some(target) = find_target(kube, call)? else {
        return Ok(Box::pin(std::future::ready(Ok(response::page_not_found()))));
    };
    let request = ResourceRequest { kube, call, target, user };
    request.check_accept()?;
    if let Some(heartbeat) = request.recognize_heartbeat(&body).await? {
        // It only waits for the next commit now. With seats, a level could pass no more heartbeats
        // per commit than it has seats. An external etcd needs that protection.
        if kube.registry.storage.is_embedded() {
            drop(call.turn.take());
        }
        let storing = heartbeat.store(kube.registry.clone(), request.target);
        return Ok(Box::pin(storing.inspect(|_| drop(guard))));
    }
    let (kube, call, ResourceRequest { target, user, .. }) = (kube.clone(), call.clone(), request);
    let (working, waiting) = detached::detach(async move {
        let _guard = guard;
        let request = ResourceRequest { kube: &kube, call: &call, target, user };
        crate::storage::with_deadline(deadline_ms, std::pin::pin!(route(request, body))).await
    });
    spawn_local(working);
    Ok(Box::pin(waiting))
}

/// Returns the future that stores a recognized heartbeat, or `None` for any other request.
#[doc(hidden)]
#[deprecated(note = "`dispatch` serves every write")]
pub async fn heartbeat(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: &Rc<User>,
    body: &Bytes,
) -> Result<Option<impl Future<Output = Result<HttpResponse, ApiError>> + use<>>, ApiError> {
    let Some(target) = find_target(kube, call)? else { return Ok(None) };
    let request = ResourceRequest { kube, call, target, user: user.clone() };
    let heartbeat = request.recognize_heartbeat(body).await?;
    Ok(heartbeat.map(|heartbeat| heartbeat.store(kube.registry.clone(), request.target)))
}

async fn route(handler: ResourceRequest<'_>, body: Bytes) -> Result<HttpResponse, ApiError> {
    let ResourceRequest { call, target, .. } = &handler;
    if let Some(warning) = deprecation(target) {
        call.warnings.add(warning);
    }
    let custom = target.entry.custom.as_ref();
    if let Some(warning) = custom.and_then(|custom| custom.deprecation.as_ref()) {
        call.warnings.add(warning.as_str());
    }

    // Large futures are boxed to keep the future of a read small.
    match (call.info.verb, call.info.subresource.as_str()) {
        ("get", "scale") => Box::pin(handler.get_scale()).await,
        ("get" | "list", "") if handler.is_components() => Box::pin(handler.components()).await,
        ("get", _) => handler.get().await,
        ("list", "") => Box::pin(handler.list()).await,
        ("watch", "") => Box::pin(handler.watch()).await,
        ("create", "") if handler.is_bindings() => Box::pin(handler.bind(&body)).await,
        ("create", "binding") => Box::pin(handler.bind(&body)).await,
        ("create", "eviction") => Box::pin(handler.evict(&body)).await,
        ("create", "token") => Box::pin(handler.token(&body)).await,
        ("create", "") if !handler.target.entry.resource.stored => {
            Box::pin(handler.review(&body)).await
        }
        ("create", "") => Box::pin(handler.create(&body)).await,

        ("update", _) => Box::pin(handler.update(&body)).await,
        ("patch", _) => Box::pin(handler.patch(&body)).await,
        ("delete", "") => Box::pin(handler.delete(&body)).await,
        ("deletecollection", "") => Box::pin(handler.delete_collection(&body)).await,
        _ => Err(ApiError::method_not_allowed()),
    }
}

/// Resolves the resource that the path names. Returns `None` for an unknown API group.
fn find_target(kube: &Kube, call: &RequestContext) -> Result<Option<Target>, ApiError> {
    let info = &call.info;
    let catalog = &kube.registry.catalog;
    let Some(entry) = catalog.find(&info.group, &info.version, &info.resource) else {
        return if catalog.has_builtin_group(&info.group) {
            Err(ApiError::no_such_path())
        } else {
            Ok(None)
        };
    };
    let row = &entry.resource;
    if entry.custom.is_some() && is_of_other_scope(row.namespaced, info) {
        return Ok(None);
    }
    let is_collection = info.name.is_empty() || matches!(info.verb, "list" | "watch");
    let misplaced = if row.namespaced {
        info.namespace.is_empty() && !is_collection
    } else {
        !info.namespace.is_empty() && info.resource != "namespaces"
    };
    if misplaced || info.surplus || info.malformed {
        return Err(ApiError::no_such_path());
    }
    let verbs = if info.subresource.is_empty() {
        &row.verbs
    } else {
        let known = row.subresource(&info.subresource);
        &known.ok_or_else(|| no_subresource(&entry, info))?.verbs
    };
    let allowed = verbs.iter().any(|verb| verb == info.verb);
    let needs_namespace = row.namespaced && info.namespace.is_empty();
    let misused = match info.verb {
        "create" => {
            needs_namespace
                || (!info.name.is_empty()
                    && info.subresource.is_empty()
                    && info.resource != "namespaces")
                || (info.resource == "namespaces" && !info.name.is_empty())
        }
        "update" | "patch" => info.name.is_empty(),
        "deletecollection" => needs_namespace,
        _ => false,
    };
    if !allowed || misused {
        return Err(ApiError::method_not_allowed());
    }
    Ok(Some(Target {
        entry: entry.clone(),
        namespace: info.namespace.clone(),
        name: info.name.clone(),
        subresource: info.subresource.clone(),
    }))
}

/// Whether the path's scope (namespaced or cluster) differs from the resource's.
fn is_of_other_scope(namespaced: bool, info: &RequestInfo) -> bool {
    match info.namespace.is_empty() {
        true => namespaced && !matches!(info.verb, "list" | "watch"),
        false => !namespaced,
    }
}

/// The error for an unknown subresource. For custom resources it is the object's NotFound.
fn no_subresource(entry: &Entry, info: &RequestInfo) -> ApiError {
    match entry.custom {
        Some(_) => ApiError::not_found(entry.named_resource(), &info.name),
        None => ApiError::no_such_path(),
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
    fn now(&self) -> Now {
        Now::new(timer::wall_clock())
    }

    fn context(&self, options: WriteOptions) -> WriteContext {
        WriteContext {
            field_manager: options.field_manager_or_agent(&self.call.head.headers),
            options,
            now: self.now(),
            warnings: Default::default(),
            user: self.user.clone(),
        }
    }

    /// Copies the write's warnings to the response.
    fn pass_on_warnings(&self, context: &WriteContext) {
        self.call.warnings.absorb(&context.warnings);
    }

    /// Custom objects have no protobuf form.
    fn offer(&self) -> Offer {
        match self.target.entry.custom {
            Some(_) => Offer::Custom,
            None => Offer::Resource,
        }
    }

    fn response(&self, code: StatusCode, object: object::Object) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let include = IncludeObject::read(&self.call.query);
        Ok(lists::one(&self.target.entry, code, object, representation, include, self.now()))
    }

    /// Responds with an object that has no table: a review, a token or a `Status`.
    fn plain(&self, code: StatusCode, object: object::Object) -> Result<HttpResponse, ApiError> {
        let mut representation = match self.is_unstored() {
            true => self.representation_without_table()?,
            false => self.call.representation(Offer::Resource)?,
        };
        representation.shape = Default::default();
        Ok(response::document(code, &Value::Object(object), representation))
    }

    /// Whether the request creates something that is not stored: a review, binding, eviction or token.
    fn is_unstored(&self) -> bool {
        self.call.info.verb == "create"
            && !(self.target.entry.resource.stored && self.target.subresource.is_empty())
    }

    fn representation_without_table(&self) -> Result<Representation, ApiError> {
        let requested = self.call.representation(Offer::Resource)?;
        if !matches!(requested.shape, negotiation::Shape::Table(_)) {
            return Ok(requested);
        }
        // An unknown shape makes the negotiation pass over a media range.
        let accept = self.call.accept().replace("as=Table", "as=");
        Ok(Representation {
            pretty: requested.pretty,
            ..negotiation::negotiate(&accept, Offer::Resource)?
        })
    }

    /// Fails before anything is written if the client would not accept the response.
    fn check_accept(&self) -> Result<(), ApiError> {
        match self.target.subresource.as_str() {
            _ if self.is_unstored() => self.representation_without_table(),
            "scale" => self.call.representation(Offer::Resource),
            _ => self.call.representation(self.offer()),
        }
        .map(drop)
    }

    fn scale(&self, scale: object::Object) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(Offer::Resource)?;
        let include = IncludeObject::read(&self.call.query);
        Ok(lists::scale(&self.target.entry, scale, representation, include, self.now()))
    }

    /// Responds with an object that was just written.
    fn saved(&self, saved: Saved) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let include = IncludeObject::read(&self.call.query);
        let (registry, entry) = (&self.kube.registry, &self.target.entry);
        Ok(lists::saved(registry, entry, saved, representation, include, self.now()))
    }

    /// Responds with a stored object.
    fn stored(
        &self,
        stored: &Stored,
        representation: Representation,
    ) -> Result<HttpResponse, ApiError> {
        let include = IncludeObject::read(&self.call.query);
        let (registry, entry) = (&self.kube.registry, &self.target.entry);
        lists::stored(registry, entry, stored, representation, include, self.now())
    }

    async fn get(&self) -> Result<HttpResponse, ApiError> {
        // Negotiation fails before storage is read.
        let representation = self.call.representation(self.offer())?;
        let version = read_resource_version(self.call.query.text("resourceVersion"))?;
        let stored = self.kube.registry.get_stored(&self.target, version).await?;
        self.stored(&stored, representation)
    }

    fn is_components(&self) -> bool {
        let row = &self.target.entry.resource;
        row.group.is_empty() && row.plural == "componentstatuses"
    }

    /// The status of one component, or of all that are selected.
    async fn components(&self) -> Result<HttpResponse, ApiError> {
        let options = ListOptions::read(&self.call.query, false)?;
        let selection = Selection::new(&self.target, &options)?;
        let mut all = components::statuses(&self.kube.registry).await;
        all.retain(|one| selection.matches_object(one));
        if self.call.info.verb == "get" {
            let one = all.pop().ok_or_else(|| self.target.not_found())?;
            return self.response(StatusCode::OK, one);
        }
        let representation = self.call.representation(Offer::Resource)?;
        let include = IncludeObject::read(&self.call.query);
        Ok(lists::unstored(&self.target.entry, all, representation, include, self.now()))
    }

    async fn get_scale(&self) -> Result<HttpResponse, ApiError> {
        let scale = self.kube.registry.get_scale(&self.target).await?;
        self.scale(scale)
    }

    async fn list(&self) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let options = ListOptions::read(&self.call.query, false)?;
        let registry = self.kube.registry.clone();
        let gzip = response::accepts_gzip(&self.call.head.headers);
        let include = IncludeObject::read(&self.call.query);
        let style = lists::Style { representation, include, gzip, now: self.now() };
        lists::list(registry, self.target.clone(), options, style).await
    }

    async fn watch(&self) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(Offer::Watch)?;
        let options = ListOptions::read(&self.call.query, true)?;
        let request = WatchRequest {
            target: self.target.clone(),
            options,
            representation,
            include: IncludeObject::read(&self.call.query),
            seconds: self.kube.options.terms.watch_seconds(&self.kube.registry.random),
            phase: self.call.phase,
            held: self.call.turn.take(),
        };
        let events =
            watch::open(self.kube.registry.clone(), request, self.kube.shutdown.clone()).await?;
        let running = Running::watch(&Labels::of(self.call, &self.kube.registry.catalog));
        let events = events.map(move |event| {
            // Counted as long as the stream exists.
            let _open = &running;
            event
        });
        let body = mainstay_net::BoxedBody::stream(events);
        Ok(response::streamed(representation.encoding.stream_content_type(), body))
    }

    async fn create(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let object = self.decode_any_size(body, &context).await?;
        let created = self.kube.registry.create(&self.target, object, &context).await;
        self.pass_on_warnings(&context);
        self.saved(created?)
    }

    fn decode(&self, body: &Bytes, context: &WriteContext) -> Result<object::Object, ApiError> {
        let entry = &self.target.entry;
        self.read(entry.gvk(), context, |format| entry.decode_body(format, body))
    }

    /// Like [`decode`](Self::decode), on another thread if the body is large.
    async fn decode_any_size(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let (format, body) = (self.body_format()?.into(), body.clone());
        let is_large = body.len() > INLINE_BODY_BYTES;
        let decoding = self.kube.registry.compute(
            &self.target,
            context,
            is_large,
            [],
            move |target, _, []| target.entry.decode_body(format, &body),
        );
        let decoded = decoding.await;
        self.read(self.target.entry.gvk(), context, |_| decoded)
    }

    /// Decodes a body of the subresource's own kind.
    fn decode_subresource(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<object::Object, ApiError> {
        let row = &self.target.entry.resource;
        let known = row.subresource(&self.call.info.subresource);
        let kind = known.ok_or_else(ApiError::no_such_path)?.kind.clone();
        let schema = Schema::builtin();
        let type_id = schema.type_of_kind(&kind).ok_or_else(ApiError::no_such_path)?;
        self.read(kind.clone(), context, |format| {
            let decode =
                |kind: &GroupVersionKind| codec::decode_object(schema, type_id, kind, format, body);
            let decoded = match decode(&kind) {
                // Older clients send `policy/v1beta1`, which has the same fields.
                Err(error) if kind.kind == "Eviction" => {
                    decode(&GroupVersionKind { version: "v1beta1".to_owned(), ..kind.clone() })
                        .or(Err(error))
                }
                decoded => decoded,
            };
            decoded.map_err(|error| ApiError::bad_request(error.to_string()))
        })
    }

    /// Decodes a body. Unknown and duplicate fields are errors or warnings according to
    /// `fieldValidation`.
    fn read(
        &self,
        kind: GroupVersionKind,
        context: &WriteContext,
        decode: impl FnOnce(Format) -> Result<Decoded, ApiError>,
    ) -> Result<object::Object, ApiError> {
        let decoded = decode(self.body_format()?.into())?;
        match (context.options.field_validation, decoded.strict_problem()) {
            (FieldValidation::Strict, Some(problem)) => {
                let error = ObjectError::cannot_be_handled(&kind, &kind.kind, problem);
                return Err(ApiError::bad_request(error.to_string()));
            }
            (FieldValidation::Warn, _) => {
                decoded.warnings().into_iter().for_each(|text| self.call.warnings.add(text));
            }
            _ => {}
        }
        let object = into_object(decoded.value);
        let entry = &self.target.entry;
        self.call.trail.requested(&object, |object| match kind == entry.gvk() {
            true => entry.completed(object),
            false => object,
        });
        Ok(object)
    }

    fn body_format(&self) -> Result<BodyFormat, ApiError> {
        BodyFormat::of_content_type(self.call.header(http::header::CONTENT_TYPE))
    }

    fn is_bindings(&self) -> bool {
        let row = &self.target.entry.resource;
        row.group.is_empty() && row.plural == "bindings"
    }

    /// Binds a pod to a node, through `bindings` or `pods/binding`.
    async fn bind(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut binding = match self.is_bindings() {
            true => self.decode(body, &context)?,
            false => self.decode_subresource(body, &context)?,
        };
        check_namespace(&self.target, &mut binding)?;
        let registry = &self.kube.registry;
        admission::admit_unstored(registry, &self.target, &mut binding, &context).await?;
        let pods = registry.catalog.entry("", "v1", "pods").ok_or_else(ApiError::no_such_path)?;
        let name = match self.is_bindings() {
            true => object::name(&binding),
            false => self.target.name.as_str(),
        };
        let pod = Target {
            entry: pods.clone(),
            name: name.into(),
            subresource: "binding".into(),
            ..self.target.clone()
        };
        admission::bind(registry, &pod, &mut binding, &context).await?;
        registry.bind(&pod, &binding, &context).await?;
        self.plain(StatusCode::CREATED, created())
    }

    /// Deletes a pod if its disruption budget allows it.
    async fn evict(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut eviction = self.decode_subresource(body, &context)?;
        let options = match eviction.get("deleteOptions") {
            Some(options) => DeleteOptions::from_body(options)?,
            None => DeleteOptions::default(),
        };
        check_namespace(&self.target, &mut eviction)?;
        admission::evict(&self.kube.registry, &self.target, &self.user).await?;
        admission::admit_unstored(&self.kube.registry, &self.target, &mut eviction, &context)
            .await?;
        let evicted = self.kube.registry.evict(&self.target, &eviction, options, &context).await;
        self.pass_on_warnings(&context);
        evicted?;
        self.plain(StatusCode::CREATED, created())
    }

    /// Issues a service account token.
    async fn token(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut request = self.decode_subresource(body, &context)?;
        let (registry, settings) = (&self.kube.registry, &self.kube.authentication.settings);
        admission::admit_unstored(registry, &self.target, &mut request, &context).await?;
        let response =
            token_request::request_token(registry, settings, &self.target, request, &context).await;
        self.pass_on_warnings(&context);
        self.plain(StatusCode::CREATED, response?)
    }

    /// Evaluates a token or access review.
    async fn review(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let mut review = self.decode(body, &context)?;
        check_namespace(&self.target, &mut review)?;
        let registry = &self.kube.registry;
        admission::admit_unstored(registry, &self.target, &mut review, &context).await?;
        let response = if self.target.entry.resource.kind == "TokenReview" {
            let authentication = &self.kube.authentication;
            token_review::review_token(registry, authentication, &self.target, review, &context)
                .await?
        } else {
            reviews::review(registry, &self.target, &self.user, review, &context).await?
        };
        self.plain(StatusCode::CREATED, response)
    }

    fn delete_options(&self, body: &Bytes) -> Result<DeleteOptions, ApiError> {
        if body.is_empty() {
            return DeleteOptions::from_query(&self.call.query);
        }
        self.call.trail.sent(body);
        let format = BodyFormat::of_content_type(self.call.header(http::header::CONTENT_TYPE))?;
        let value = encoding::decode_delete_options(body, format)?;
        DeleteOptions::from_body(&value)
    }

    async fn delete(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = self.delete_options(body)?;
        self.warn_of_orphans(&options);
        admission::delete(&self.kube.registry, &self.target, &self.user).await?;
        let deletion =
            Deletion { user: &self.user, notes: &self.call.warnings, of_collection: false };
        let registry = &self.kube.registry;
        let deleted = registry
            .delete_with_admission(&self.target, &options, self.now(), Some(deletion))
            .await?;
        match deleted {
            Deleted::Gone(object) if !self.target.entry.strategy.returns_deleted => {
                self.plain(StatusCode::OK, success_status(&self.target, &object))
            }
            Deleted::Gone(object) | Deleted::Marked(object) => {
                self.response(StatusCode::OK, object)
            }
        }
    }

    /// Warns that deleting a Job orphans its pods by default.
    fn warn_of_orphans(&self, options: &DeleteOptions) {
        let row = &self.target.entry.resource;
        if options.propagation.is_none() && row.group == "batch" && row.plural == "jobs" {
            self.call.warnings.add("child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning");
        }
    }

    async fn delete_collection(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = self.delete_options(body)?;
        let list = ListOptions::read(&self.call.query, false)?;
        let representation = self.call.representation(self.offer())?;
        let registry = &self.kube.registry;
        let mut reader = ListReader::open(registry.clone(), self.target.clone(), list).await?;
        let head = reader.head().await?;
        let deletion =
            Deletion { user: &self.user, notes: &self.call.warnings, of_collection: true };
        registry
            .delete_and_keep_listed(&self.target, &mut reader, &options, deletion, self.now())
            .await?;
        let style = lists::Style {
            representation,
            include: IncludeObject::read(&self.call.query),
            gzip: false,
            now: self.now(),
        };
        lists::from_reader(registry, &self.target.entry, &head, reader, style).await
    }
}

/// The `Status` returned by a create that stores no object.
fn created() -> object::Object {
    into_object(mainstay_json::json!({
        "kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201,
    }))
}

/// The warning sent with every response of a deprecated API.
fn deprecation(target: &Target) -> Option<&'static str> {
    match (target.entry.resource.group.as_str(), target.entry.resource.plural.as_str()) {
        ("", "componentstatuses") => Some("v1 ComponentStatus is deprecated in v1.19+"),
        ("", "endpoints") => {
            Some("v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice")
        }
        _ => None,
    }
}
