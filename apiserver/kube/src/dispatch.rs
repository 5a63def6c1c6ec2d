//! Routes a request to the handler of its verb, or to the non-resource paths.

use std::rc::Rc;

use bytes::Bytes;
use futures_util::StreamExt as _;
use http::StatusCode;
use mainstay_engine::runtime::timer;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::{Decoded, Format, ObjectError};
use mainstay_machinery::limits::HEARTBEAT_BYTES;
use mainstay_machinery::object::into_object;
use mainstay_machinery::request::negotiation::{Encoding, Offer, Representation};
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
use super::chain::RequestContext;
use super::encoding::{self, BodyFormat};
use super::metrics::{Labels, Running};
use super::registry::Target;
use super::registry::catalog::Entry;
use super::registry::context::WriteContext;
use super::registry::create::check_namespace;
use super::registry::delete::{Deleted, success_status};
use super::registry::patch::PatchKind;
use super::registry::selection::Selection;
use super::registry::update::Saved;
use super::response::HttpResponse;
use super::server::Kube;
use super::shape::IncludeObject;
use super::storage::Stored;
use super::watch::{self, WatchRequest};
use super::{admission, components, documents, lists, response};

/// Handles an authorized request.
pub async fn dispatch(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: Rc<User>,
    body: Bytes,
) -> Result<HttpResponse, ApiError> {
    if !call.info.is_resource {
        return Box::pin(documents::serve(kube, call)).await;
    }
    let Some(target) = find_target(kube, call)? else {
        return Ok(response::page_not_found());
    };
    if let Some(warning) = deprecation(&target) {
        call.warnings.add(warning);
    }
    let custom = target.entry.custom.as_ref();
    if let Some(warning) = custom.and_then(|custom| custom.deprecation.as_ref()) {
        call.warnings.add(warning.as_str());
    }
    let handler = ResourceRequest { kube, call, target, user };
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
        ("update", "scale") => Box::pin(handler.update_scale(&body)).await,
        ("update", _) => Box::pin(handler.update(&body)).await,
        ("patch", _) => Box::pin(handler.patch(&body)).await,
        ("delete", "") => Box::pin(handler.delete(&body)).await,
        ("deletecollection", "") => Box::pin(handler.delete_collection(&body)).await,
        _ => Err(ApiError::method_not_allowed()),
    }
}

/// Returns the future that stores a recognized heartbeat and builds its response, or `None` for any
/// other request.
pub async fn heartbeat(
    kube: &Rc<Kube>,
    call: &Rc<RequestContext>,
    user: &Rc<User>,
    body: &Bytes,
) -> Result<Option<impl Future<Output = Result<HttpResponse, ApiError>> + use<>>, ApiError> {
    if call.info.verb != "update" || body.len() > HEARTBEAT_BYTES {
        return Ok(None);
    }
    let target = find_target(kube, call)?.filter(|target| target.entry.pulse.is_some());
    let Some(target) = target else { return Ok(None) };
    let handler = ResourceRequest { kube, call, target, user: user.clone() };
    let context = handler.context(WriteOptions::read(&call.query, "UpdateOptions")?);
    let format = handler.body_format()?.into();
    let Ok(representation) = call.representation(handler.offer()) else { return Ok(None) };
    let recognized = kube.registry.recognize(&handler.target, format, body, &context).await?;
    let Some((renewal, echo)) = recognized else { return Ok(None) };
    super::metrics::heartbeat();
    handler.decode_for_audit(body, &context)?;
    let plain = Representation { encoding: Encoding::Protobuf, ..Representation::default() };
    let echo = echo.filter(|_| representation == plain);
    let (registry, include, now) =
        (kube.registry.clone(), IncludeObject::read(&call.query), context.now);
    let target = handler.target;
    Ok(Some(async move {
        let Some(stored) = registry.store_fast_update(&target.entry, &renewal).await? else {
            // The concurrent write may have been a deletion.
            Box::pin(registry.find(&target)).await?.ok_or_else(|| target.not_found())?;
            return Err(ApiError::modified(target.resource(), &target.name));
        };
        match echo.and_then(|echo| echo.at(stored.revision)) {
            Some(object) => Ok(response::encoded(StatusCode::OK, object.into(), plain.encoding)),
            None => lists::stored(&registry, &target.entry, &stored, representation, include, now),
        }
    }))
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

    fn plain(&self, code: StatusCode, object: object::Object) -> Result<HttpResponse, ApiError> {
        let mut representation = self.call.representation(Offer::Resource)?;
        representation.shape = Default::default();
        Ok(response::document(code, &Value::Object(object), representation))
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
        let object = self.decode(body, &context)?;
        let created = self.kube.registry.create(&self.target, object, &context).await;
        self.pass_on_warnings(&context);
        self.saved(created?)
    }

    fn decode(&self, body: &Bytes, context: &WriteContext) -> Result<object::Object, ApiError> {
        let entry = &self.target.entry;
        self.read(entry.gvk(), context, |format| entry.decode_body(format, body))
    }

    /// Decodes the body if the audit record needs it, even where the heartbeat fast path does not.
    fn decode_for_audit(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<Option<object::Object>, ApiError> {
        self.call.trail.is_enabled().then(|| self.decode(body, context)).transpose()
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
            codec::decode_object(schema, type_id, &kind, format, body)
                .map_err(|error| ApiError::bad_request(error.to_string()))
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
        self.kube.registry.evict(&self.target, &eviction, options, &context).await?;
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

    async fn update(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "UpdateOptions")?;
        let context = self.context(options);
        let registry = &self.kube.registry;
        let format = self.body_format()?.into();
        let decoded = self.decode_for_audit(body, &context)?;
        if let Some(stored) = registry.renew(&self.target, format, body, &context).await? {
            return self.stored(&stored, self.call.representation(self.offer())?);
        }
        let object = decoded.map_or_else(|| self.decode(body, &context), Ok)?;
        let saved = Box::pin(registry.update(&self.target, object, &context)).await;
        self.pass_on_warnings(&context);
        self.saved(saved?)
    }

    async fn update_scale(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "UpdateOptions")?;
        let context = self.context(options);
        let format = BodyFormat::of_content_type(self.call.header(http::header::CONTENT_TYPE))?;
        let scale = into_object(encoding::decode_value(body, format)?);
        let scale = self.kube.registry.update_scale(&self.target, scale, &context).await?;
        self.scale(scale)
    }

    async fn patch(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        self.call.trail.sent(body);
        let content_type = self.call.header(http::header::CONTENT_TYPE);
        let applied = encoding::cbor_patch_as_json(content_type, body)?;
        let (kind, body) = match (&applied, PatchKind::of_content_type(content_type)) {
            (Some(json), _) => (PatchKind::Apply, json),
            (None, Some(kind)) => (kind, body),
            (None, None) => return Err(unsupported_patch()),
        };
        if kind == PatchKind::Strategic && self.target.entry.custom.is_some() {
            return Err(ApiError::unsupported_media_type(&CUSTOM_PATCHES));
        }
        let scale = self.call.info.subresource == "scale";
        if scale && kind == PatchKind::Apply {
            return Err(unsupported_patch());
        }
        let options = WriteOptions::read_patch(&self.call.query, kind == PatchKind::Apply)?;
        let context = self.context(options);
        let registry = &self.kube.registry;
        if scale {
            let scale = registry.patch_scale(&self.target, kind, body, &context).await?;
            return self.scale(scale);
        }
        if let Some(stored) = registry.renew_by_patch(&self.target, kind, body, &context).await? {
            return self.stored(&stored, self.call.representation(self.offer())?);
        }
        let saved = match kind {
            PatchKind::Apply => registry.apply(&self.target, body, &context).await,
            _ => registry.patch(&self.target, kind, body, &context).await,
        };
        self.pass_on_warnings(&context);
        self.saved(saved?)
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
        let mut objects = Vec::new();
        let mut keep = |object| objects.push(object);
        let deletion =
            Deletion { user: &self.user, notes: &self.call.warnings, of_collection: true };
        let revision = registry
            .delete_collection(&self.target, list, &options, deletion, self.now(), &mut keep)
            .await?;
        Ok(lists::deleted(&self.target.entry, objects, revision, representation, self.now()))
    }
}

/// Custom resources have no strategic merge patch.
const CUSTOM_PATCHES: [&str; 3] =
    ["application/json-patch+json", "application/merge-patch+json", "application/apply-patch+yaml"];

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

fn unsupported_patch() -> ApiError {
    ApiError::new(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
        "UnsupportedMediaType",
        "415: Unsupported Media Type",
    )
    .with_details(Default::default())
}
