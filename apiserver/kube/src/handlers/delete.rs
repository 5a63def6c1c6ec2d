//! DELETE of one object or of a collection.

use bytes::Bytes;
use http::StatusCode;
use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::request::options::{DeleteOptions, ListOptions, Propagation};
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::encoding;
use crate::reader::list::ListReader;
use crate::registry::delete::{Deleted, success_status};
use crate::response::shape::IncludeObject;
use crate::response::{HttpResponse, lists};
use crate::slices::is_large_body;
use crate::write_context::Deletion;

impl ResourceRequest<'_> {
    pub(super) async fn delete(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let (options, orphan_dependents) = self.delete_options(body).await?;
        self.warn_of_orphans(&options);
        self.kube.admission.permit_delete(&self.target, &self.user).await?;
        let deletion =
            Deletion { user: &self.user, notes: &self.call.warnings, of_collection: false };
        let registry = &self.kube.generic_registry;
        let deleted = registry
            .delete_with_admission(&self.target, &options, self.now(), Some(deletion))
            .await?;
        match deleted {
            Deleted::Gone(object) if !self.target.entry.kind.delete.returns_object => {
                self.plain(StatusCode::OK, success_status(&self.target, &object))
            }
            // Only the deprecated way to ask for a cascade tells that the deletion is pending.
            Deleted::Marked(object) if orphan_dependents == Some(false) => {
                self.response(StatusCode::ACCEPTED, object).await
            }
            Deleted::Gone(object) | Deleted::Marked(object) => {
                self.response(StatusCode::OK, object).await
            }
        }
    }

    pub(super) async fn delete_collection(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let (options, _) = self.delete_options(body).await?;
        let list = ListOptions::read(&self.call.query, false)?;
        let representation = self.call.representation(self.offer())?;
        let registry = &self.kube.generic_registry;
        let mut reader =
            ListReader::start(self.kube.reader.clone(), self.target.clone(), list).await?;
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
        lists::from_reader(&self.kube.reader, &self.target.entry, &head, reader, style).await
    }

    /// The options, and `orphanDependents` as it was sent.
    async fn delete_options(
        &self,
        body: &Bytes,
    ) -> Result<(DeleteOptions, Option<bool>), ApiError> {
        let (mut options, orphan_dependents) = self.read_delete_options(body).await?;
        if self.kube.deployment.ignores_propagation {
            // The one policy that has no finalizer.
            options.propagation = Some(Propagation::Background);
        }
        Ok((options, orphan_dependents))
    }

    async fn read_delete_options(
        &self,
        body: &Bytes,
    ) -> Result<(DeleteOptions, Option<bool>), ApiError> {
        if body.is_empty() {
            let query = &self.call.query;
            return Ok((DeleteOptions::from_query(query)?, query.boolean("orphanDependents")));
        }
        let (format, body) = (self.body_format()?, body.clone());
        let is_audited = self.call.trail.is_enabled();
        let reading = self.kube.reader.slices.offload_if(is_large_body(&body), move || {
            let value = encoding::decode_delete_options(&body, format)?;
            let read = (DeleteOptions::from_body(&value)?, value["orphanDependents"].as_bool());
            Ok::<_, ApiError>((read, is_audited.then(|| with_type(value))))
        });
        let (read, sent) = reading.await?;
        self.call.trail.sent_value(|| sent);
        Ok(read)
    }

    /// Warns of a default propagation policy that may surprise.
    fn warn_of_orphans(&self, options: &DeleteOptions) {
        if let (None, Some(warning)) =
            (options.propagation, self.target.entry.kind.delete.policy_warning)
        {
            self.call.warnings.add(warning);
        }
    }
}

/// The options as the audit log shows them. Protobuf has the type outside the message.
fn with_type(mut options: Value) -> Value {
    if let Some(fields) = options.as_object_mut() {
        object::default_text(fields, "kind", "DeleteOptions");
        object::default_text(fields, "apiVersion", "meta.k8s.io/v1");
    }
    options
}
