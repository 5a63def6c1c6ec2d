//! The audit record of one request.

use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, StatusCode};
use http_body::{Body, Frame, SizeHint};
use mainstay_access::authn::User;
use mainstay_access::authz::authorizers::Decision;
use mainstay_json::Value;
use mainstay_kube_base::detached;
use mainstay_kube_base::limits::BODY_BYTES;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::negotiation::Shape;
use mainstay_machinery::status::quoted;
use mainstay_net::limits::CLIENT_MEMORY_BYTES_ALWAYS;
use mainstay_net::request::RequestScope;
use mainstay_net::{BoxError, BoxedBody, ConnectionInfo};
use mainstay_request::{Section, Stop};
use mainstay_runtime::{thread, timer};

use super::capture::{Capture, TooLarge, may_be_status};
use super::event::{
    Annotations, Constraint, Event, Person, Reference, Status, TRUNCATED, timestamp,
};
use super::policy::{AuditConfig, Level, Stage};
use super::{Auditor, Lines};
use crate::fairness::is_long_running;
use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};

const AGENT_BYTES: usize = 1024;
const FORWARDED: &str = "x-forwarded-for";
const REAL: &str = "x-real-ip";

/// A request's audit state. Empty if the request is not audited.
#[derive(Default)]
pub struct AuditContext(RefCell<Option<Record>>);

struct Record {
    auditor: Arc<Auditor>,
    config: AuditConfig,
    event: Box<Event>,
    annotations: Annotations,
    /// See [`AuditContext::responding`].
    response: Option<Object>,
    ended: Cell<bool>,
}

impl Record {
    fn new(
        auditor: &Arc<Auditor>,
        config: AuditConfig,
        call: &RequestContext,
        audit_id: &HeaderValue,
        connection: &ConnectionInfo,
    ) -> Record {
        let info = &call.info;
        let headers = &call.head.headers;
        let mut agent = call.agent().into_owned();
        if agent.len() > AGENT_BYTES {
            agent = agent.chars().take(AGENT_BYTES).collect::<String>() + "...TRUNCATED";
        }
        let object_ref = info.is_resource.then(|| Reference {
            resource: info.resource.to_string(),
            namespace: info.namespace.to_string(),
            name: info.name.to_string(),
            api_group: info.group.to_string(),
            api_version: info.version.to_string(),
            subresource: info.subresource.to_string(),
            ..Reference::default()
        });
        let uri = &call.head.uri;
        let event = Event {
            kind: "Event",
            api_version: "audit.k8s.io/v1",
            level: config.level.text(),
            audit_id: String::from_utf8_lossy(audit_id.as_bytes()).into_owned(),
            request_uri: uri.path_and_query().map_or("/", |one| one.as_str()).to_owned(),
            verb: info.verb.to_owned(),
            source_addresses: source_addresses(headers, connection),
            user_agent: agent,
            object_ref,
            request_received_timestamp: timestamp(timer::wall_clock()),
            ..Event::default()
        };
        let auditor = auditor.clone();
        let ended = Cell::new(false);
        Record {
            auditor,
            config,
            event: Box::new(event),
            annotations: Annotations::new(),
            response: None,
            ended,
        }
    }

    fn lines(&mut self, stage: Stage) -> Lines {
        if self.config.omitted.contains(&stage) {
            Lines::default()
        } else {
            self.auditor.lines(&mut self.event, &self.annotations, stage)
        }
    }

    async fn write(&mut self, stage: Stage) -> bool {
        let lines = self.lines(stage);
        self.auditor.write(lines).await
    }

    fn send(&mut self, stage: Stage) {
        super::latency::annotate(&mut self.annotations);
        let lines = self.lines(stage);
        self.auditor.send(lines);
    }

    /// Records the response and writes the last stages. This goes on if the client disconnects.
    fn complete(
        mut self,
        code: u16,
        mut body: Capture,
        stages: &'static [Stage],
    ) -> impl Future<Output = ()> {
        super::latency::annotate(&mut self.annotations);
        let auditor = self.auditor.clone();
        // `None` if it takes too long for this thread.
        let encode = move |record: &mut Record, body: &mut Capture| {
            let object = match Section::LIMITED.with_inline_budget().call(|| body.decode()) {
                Ok(Ok(object)) => object,
                Err(Stop::InlineBudget) => return None,
                Ok(Err(TooLarge)) | Err(_) => {
                    record.event.annotations.insert(TRUNCATED, "true".to_owned());
                    None
                }
            };
            // Writing the lines changes the event, and cannot be repeated. So its steps are taken first.
            let values = record
                .event
                .request_object
                .as_ref()
                .map_or(0, |sent| sent.extent(BODY_BYTES).map_or(BODY_BYTES, |all| all.values));
            Section::attempt(|| mainstay_request::steps(8 * values))?;
            record.record_response(code, object);
            record.ended.set(true);
            // `body` has reserved the memory for a large response's line.
            let lines = || stages.iter().map(|stage| record.lines(*stage)).collect::<Vec<_>>();
            Some(mainstay_request::without_request(lines))
        };
        let (writing, written) = detached::detach(async move {
            let (events, _reserved) = match encode(&mut self, &mut body) {
                Some(events) => (Some(events), body),
                None => {
                    Box::pin(thread::offload(move || (encode(&mut self, &mut body), body))).await
                }
            };
            for lines in events.expect("an offloaded job has no slice") {
                auditor.write(lines).await;
            }
        });
        // The event is complete also if its request was canceled or has timed out.
        RequestScope::begin().spawn(Box::pin(writing));
        written
    }

    fn annotate(&mut self, notes: &Warnings) {
        for (key, annotation) in notes.take_annotations() {
            if !annotation.of_request || self.config.level >= Level::Request {
                self.annotations.entry(key).or_insert(annotation.value);
            }
        }
    }

    /// Records the response, with its body if that is known.
    fn record_response(&mut self, code: u16, object: Option<Value>) {
        let of_resource = self.event.object_ref.is_some();
        self.event.response_status = Some(match &object {
            Some(object) => Status::of(code, object),
            None => Status::code(code),
        });
        if self.config.level < Level::RequestResponse {
            return;
        }
        // For non-resource paths only a `Status` is recorded.
        let object = object.filter(|object| of_resource || object["kind"] == "Status");
        self.event.response_object = object.map(|object| self.redacted(object));
    }

    fn redacted(&self, mut value: Value) -> Value {
        if self.config.omit_managed_fields {
            without_managed_fields(&mut value);
        }
        value
    }
}

impl Drop for Record {
    /// Emits the final event if the client disconnected or the request panicked.
    fn drop(&mut self) {
        if self.ended.get() {
            return;
        }
        if std::thread::panicking() {
            let status = mainstay_json::json!({
                "kind": "Status", "apiVersion": "v1", "status": "Failure",
                "reason": "InternalError", "message": "APIServer panic'd",
            });
            self.event.response_status = Some(Status::of(500, &status));
            return self.send(Stage::Panic);
        }
        if self.event.response_status.is_none() {
            let status = mainstay_json::json!({
                "kind": "Status", "apiVersion": "v1", "status": "Success",
                "message": "Connection closed early",
            });
            self.event.response_status = Some(Status::of(200, &status));
        }
        self.send(Stage::ResponseComplete);
    }
}

fn without_managed_fields(value: &mut Value) {
    if let Some(metadata) = value.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("managedFields");
    }
    for list in ["items", "rows"] {
        let elements = value.get_mut(list).and_then(Value::as_array_mut);
        for element in elements.into_iter().flatten() {
            match element.get_mut("object") {
                Some(object) if list == "rows" => without_managed_fields(object),
                _ => without_managed_fields(element),
            }
        }
    }
}

/// The client and proxy addresses, ending with the peer's.
fn source_addresses(headers: &HeaderMap, connection: &ConnectionInfo) -> Vec<String> {
    let text = |name: &str| {
        headers.get(name).and_then(|one| str::from_utf8(one.as_bytes()).ok()).unwrap_or("")
    };
    let address = |text: &str| text.trim().parse::<std::net::IpAddr>().ok();
    let mut all: Vec<_> = text(FORWARDED).split(',').filter_map(address).collect();
    all.extend(address(text(REAL)).filter(|real| !all.contains(real)));
    let peer = connection.peer_address.map(|peer| peer.ip().to_canonical());
    all.extend(peer.filter(|peer| all.last() != Some(peer)));
    all.iter().map(ToString::to_string).collect()
}

impl AuditContext {
    fn change(&self, change: impl FnOnce(&mut Record)) {
        if let Some(record) = self.0.borrow_mut().as_mut() {
            change(record);
        }
    }

    /// Whether the request is audited.
    pub(crate) fn is_enabled(&self) -> bool {
        self.0.borrow().is_some()
    }

    /// Starts the record after authentication, if the policy asks for one. Returns the error
    /// response if a strict backend fails.
    #[expect(clippy::result_large_err, reason = "the error is the response")]
    pub async fn begin(
        &self,
        auditor: Option<&Arc<Auditor>>,
        call: &RequestContext,
        audit_id: &HeaderValue,
        user: &User,
        connection: &ConnectionInfo,
    ) -> Result<(), HttpResponse> {
        let Some(auditor) = auditor else { return Ok(()) };
        let config = auditor.policy.config_for(user, &call.info);
        if config.level == Level::None {
            return Ok(());
        }
        let mut record = Record::new(auditor, config, call, audit_id, connection);
        record.event.user = Person::of(user);
        let may_go_on = record.write(Stage::RequestReceived).await;
        if !may_go_on {
            record.ended.set(true);
            let path = quoted(&record.event.request_uri);
            let text = format!("Internal Server Error: {path}: failed to store audit event\n");
            return Err(response::text(StatusCode::INTERNAL_SERVER_ERROR, text));
        }
        self.0.replace(Some(record));
        Ok(())
    }

    /// Records impersonation, with the name of the constraint that allowed it, if any.
    pub(crate) fn impersonated(&self, user: &User, constraint_name: &str) {
        self.change(|record| {
            record.event.impersonated_user = Some(Person::of(user));
            let constraint = Constraint { impersonation_constraint: constraint_name.to_owned() };
            record.event.authentication_metadata =
                (!constraint_name.is_empty()).then_some(constraint);
        });
    }

    pub(crate) fn decided(&self, decision: &Decision) {
        self.change(|record| {
            let word = if decision.is_allowed() { "allow" } else { "forbid" };
            let annotations = &mut record.event.annotations;
            annotations.insert("authorization.k8s.io/decision", word.to_owned());
            annotations.insert("authorization.k8s.io/reason", decision.reason.clone());
        });
    }

    /// A copy for a handler on another core, which sends no event.
    pub(crate) fn fork(&self) -> AuditContext {
        let copy = |record: &Record| Record {
            auditor: record.auditor.clone(),
            config: record.config.clone(),
            event: record.event.clone(),
            annotations: Annotations::default(),
            response: record.response.clone(),
            ended: Cell::new(true),
        };
        AuditContext(RefCell::new(self.0.borrow().as_ref().map(copy)))
    }

    /// Takes what a handler has recorded in a [`fork`](Self::fork).
    pub(crate) fn absorb(&self, fork: &AuditContext) {
        self.change(|record| {
            fork.change(|fork| {
                std::mem::swap(&mut record.event, &mut fork.event);
                record.response = fork.response.take();
            })
        });
    }

    /// Records the annotations that admission and the handlers have collected so far.
    pub(crate) fn annotate(&self, notes: &Warnings) {
        self.change(|record| record.annotate(notes));
    }

    /// Records the request object. `complete` applies its defaults.
    pub fn requested(&self, sent: &Object, complete: impl FnOnce(Object) -> Object) {
        self.change(|record| {
            if let Some(reference) = &mut record.event.object_ref {
                for (known, given) in [
                    (&mut reference.namespace, object::namespace(sent)),
                    (&mut reference.name, object::name(sent)),
                    (&mut reference.uid, object::uid(sent)),
                    (&mut reference.resource_version, object::meta_text(sent, "resourceVersion")),
                ] {
                    if known.is_empty() {
                        given.clone_into(known);
                    }
                }
            }
            if record.config.level >= Level::Request {
                let object = Value::Object(complete(sent.clone()));
                record.event.request_object = Some(record.redacted(object));
            }
        });
    }

    /// Records a body that is not an object of the resource, a patch or options, which `parse` returns.
    pub(crate) fn sent_value(&self, parse: impl FnOnce() -> Option<Value>) {
        self.change(|record| {
            if record.config.level >= Level::Request {
                record.event.request_object = parse();
            }
        });
    }

    /// Keeps the object that a successful response is encoded from, so that its body need not be decoded.
    pub(crate) fn responding(&self, object: &Object, shape: Shape) {
        self.change(|record| {
            if record.config.level >= Level::RequestResponse && shape == Shape::Object {
                record.response = Some(object.clone());
            }
        });
    }

    /// Records the response. The record ends when the body has been sent.
    pub async fn finish(
        &self,
        auditor: Option<&Arc<Auditor>>,
        call: &RequestContext,
        audit_id: &HeaderValue,
        connection: &ConnectionInfo,
        response: HttpResponse,
    ) -> HttpResponse {
        let Some(auditor) = auditor else { return response };
        self.annotate(&call.warnings);
        let code = response.status().as_u16();
        let capture = |level| {
            // Below that level only a `Status` is of interest, and one of success is short.
            let is_needed = |body: &&[u8]| {
                level >= Level::RequestResponse
                    || code >= 300
                    || (body.len() <= CLIENT_MEMORY_BYTES_ALWAYS && may_be_status(body))
            };
            let mut capture = Capture::new(response.headers());
            capture.add(Bytes::copy_from_slice(
                response.body().whole_bytes().filter(is_needed).unwrap_or_default(),
            ));
            capture
        };
        let Some(mut record) = self.0.take() else {
            // The request was not authenticated, so only its rejection is recorded.
            if matches!(code, 400 | 401) {
                let config = auditor.policy.config_for(&User::default(), &call.info);
                if config.level > Level::None {
                    let mut record = Record::new(auditor, config, call, audit_id, connection);
                    record.annotate(&call.warnings);
                    record
                        .complete(code, capture(Level::Metadata), &[Stage::ResponseStarted])
                        .await;
                }
            }
            return response;
        };
        let goes_on = is_long_running(&call.info);
        let level = record.config.level;
        record.record_response(code, None);
        if let Some(body) = response.body().whole_bytes() {
            let body = match record.response.take().filter(|_| code < 300) {
                Some(object) => Capture::of_tree(object.into(), body.len()),
                None => capture(level),
            };
            let stages = &[Stage::ResponseStarted, Stage::ResponseComplete];
            record.complete(code, body, &stages[usize::from(!goes_on)..]).await;
            return response;
        }
        if goes_on {
            record.write(Stage::ResponseStarted).await;
        }
        let captured = (!goes_on && level >= Level::RequestResponse).then(|| capture(level));
        response.map(|mut body| {
            let outlet = body.take_outlet().filter(|_| captured.is_none());
            BoxedBody::new(AuditedBody { body, record: Some(record), captured, code })
                .with_outlet(outlet)
        })
    }
}

/// A response body that emits the final audit event when it ends.
struct AuditedBody {
    body: BoxedBody,
    record: Option<Record>,
    /// The bytes sent so far, if the policy records the response.
    captured: Option<Capture>,
    code: u16,
}

impl AuditedBody {
    fn end(&mut self) {
        if let Some(mut record) = self.record.take() {
            if let Some(captured) = self.captured.take() {
                return drop(record.complete(self.code, captured, &[Stage::ResponseComplete]));
            }
            record.ended.set(true);
            record.send(Stage::ResponseComplete);
        }
    }
}

impl Body for AuditedBody {
    type Data = Bytes;
    type Error = BoxError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, BoxError>>> {
        let frame = Pin::new(&mut self.body).poll_frame(context);
        match &frame {
            Poll::Pending => {}
            Poll::Ready(Some(Ok(frame))) => {
                if let (Some(captured), Some(data)) = (&mut self.captured, frame.data_ref()) {
                    captured.add(data.clone());
                }
            }
            Poll::Ready(_) => self.end(),
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn managed_fields_are_left_out_everywhere() {
        let object = || json!({"metadata": {"name": "a", "managedFields": []}});
        for (mut value, expected) in [
            (object(), json!({"metadata": {"name": "a"}})),
            (json!({"items": [object()]}), json!({"items": [{"metadata": {"name": "a"}}]})),
            (
                json!({"rows": [{"object": object()}]}),
                json!({"rows": [{"object": {"metadata": {"name": "a"}}}]}),
            ),
        ] {
            without_managed_fields(&mut value);
            assert_eq!(value, expected);
        }
    }
}
