//! The audit events of what built-in controllers write, which arrives on no connection.

use std::rc::Rc;
use std::sync::Arc;

use http::header::USER_AGENT;
use http::{Method, Request, StatusCode};
use mainstay_json::Value;
use mainstay_kube_base::client::{AuditLog, OwnRequest, Reply};
use mainstay_machinery::status::ApiError;
use mainstay_net::ConnectionInfo;

use super::Auditor;
use crate::reader::ObjectReader;
use crate::request_context::RequestContext;
use crate::response;

pub(crate) struct OwnRequests {
    pub(crate) auditor: Arc<Auditor>,
    pub(crate) reader: Rc<ObjectReader>,
}

impl AuditLog for OwnRequests {
    fn record<'a>(&'a self, request: OwnRequest<'a>, write: Reply<'a>) -> Reply<'a> {
        let OwnRequest { user, method, path, body, notes } = request;
        Box::pin(async move {
            let auditor = Some(&self.auditor);
            let success = if method == Method::POST { StatusCode::CREATED } else { StatusCode::OK };
            let sends_object = method == Method::POST || method == Method::PUT;
            let request = Request::builder().method(method).uri(path);
            let request = request.header(USER_AGENT, "mainstay-controllers").body(());
            let (head, ()) =
                request.map_err(|error| ApiError::internal(error.to_string()))?.into_parts();
            let connection = ConnectionInfo::default();
            let call = RequestContext::read(head, &connection, self.reader.catalog.gates);
            let id = call.audit_id(&self.reader.random);
            let begun = call.audit.begin(auditor, &call, &id, user, &connection).await;
            begun.map_err(|_| ApiError::internal("failed to store audit event"))?;
            match body {
                Value::Object(object) if sends_object => {
                    call.audit.requested(&object, |object| object)
                }
                other => call.audit.sent_value(|| Some(other)),
            }
            let result = write.await;
            call.warnings.absorb(notes);
            let response = match &result {
                Ok(()) => response::text(success, ""),
                Err(error) => response::error(error, Default::default()),
            };
            call.audit.finish(auditor, &call, &id, &connection, response).await;
            result
        })
    }
}
