//! DELETE of one object or of a collection.

use bytes::Bytes;
use http::StatusCode;
use mainstay_json::Value;
use mainstay_kube_base::write_context::Deletion;
use mainstay_kube_base::{encoding, journal};
use mainstay_machinery::request::options::{DeleteOptions, ListOptions, Propagation};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{feature, object};

use super::{ResourceRequest, unsafe_delete};
use crate::reader::list::ListReader;
use crate::registry::delete::{Deleted, Outcome, success_status};
use crate::response::shape::IncludeObject;
use crate::response::{self, HttpResponse, lists};

/// The options of a request, with those that the registry does not need.
struct Options {
    options: DeleteOptions,
    orphan_dependents: Option<bool>,
    has_preconditions: bool,
    ignores_read_errors: bool,
}

impl ResourceRequest<'_> {
    pub(super) async fn delete(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let Options { options, orphan_dependents, ignores_read_errors, .. } =
            self.delete_options(body).await?;
        if ignores_read_errors {
            return Box::pin(self.delete_corrupt(options.dry_run)).await;
        }
        self.warn_of_orphans(&options);
        self.kube.admission.permit_delete(&self.target, &self.user).await?;
        let deletion =
            Deletion { user: &self.user, notes: &self.call.warnings, of_collection: false };
        let registry = &self.kube.registry;
        let Outcome { deleted, record } = registry
            .delete_with_record(&self.target, &options, journal::time(self.now()), Some(deletion))
            .await?;
        let code = match &deleted {
            Deleted::Gone(object) if !self.target.entry.kind.delete.returns_object => {
                return self.plain(StatusCode::OK, success_status(&self.target, object));
            }
            // Only the deprecated way to ask for a cascade tells that the deletion is pending.
            Deleted::Marked(_) if orphan_dependents == Some(false) => StatusCode::ACCEPTED,
            _ => StatusCode::OK,
        };
        let representation = self.call.representation(self.offer())?;
        let encoded = record.and_then(|record| {
            let reader = &self.kube.reader;
            lists::encode_deleted(reader, &self.target.entry, &deleted, &record, representation)
        });
        let (Deleted::Gone(object) | Deleted::Marked(object)) = deleted;
        let Some(bytes) = encoded else { return self.response(code, object).await };
        self.call.audit.responding(&object, representation.shape);
        Ok(response::encoded(code, bytes, representation.encoding))
    }

    pub(super) async fn delete_collection(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let Options { options, ignores_read_errors, .. } = self.delete_options(body).await?;
        if ignores_read_errors {
            return Err(unsafe_delete::not_for_collections());
        }
        let list = ListOptions::read(&self.call.query, false)?;
        let representation = self.call.representation(self.offer())?;
        let registry = &self.kube.registry;
        let mut reader =
            match ListReader::start(self.kube.reader.clone(), self.target.clone(), list).await {
                Ok(reader) => reader,
                Err(error) => {
                    return Err(self.kube.reader.explain_list_error(&self.target, error).await);
                }
            };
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

    async fn delete_options(&self, body: &Bytes) -> Result<Options, ApiError> {
        let mut read = self.read_delete_options(body).await?;
        read.ignores_read_errors &=
            self.kube.reader.catalog.gates.has(feature!(AllowUnsafeMalformedObjectDeletion));
        if read.ignores_read_errors {
            let has_orphan_dependents = read.orphan_dependents.is_some();
            unsafe_delete::check(
                &read.options,
                has_orphan_dependents,
                read.has_preconditions,
                &self.target.entry.features,
            )?;
        }
        if self.kube.options.ignores_propagation {
            // The one policy that has no finalizer.
            read.options.propagation = Some(Propagation::Background);
        }
        Ok(read)
    }

    async fn read_delete_options(&self, body: &Bytes) -> Result<Options, ApiError> {
        if body.is_empty() {
            let query = &self.call.query;
            let options = DeleteOptions::from_query(query)?;
            return Ok(Options {
                has_preconditions: options.uid.is_some() || options.resource_version.is_some(),
                options,
                orphan_dependents: query.boolean("orphanDependents"),
                ignores_read_errors: query.boolean(unsafe_delete::OPTION) == Some(true),
            });
        }
        let format = self.body_format()?;
        let body = body.clone();
        let is_audited = self.call.audit.is_enabled();
        let reading = mainstay_runtime::thread::compute(move || {
            // The YAML scanner takes no steps of its own.
            mainstay_request::steps(body.len());
            let value = encoding::decode_delete_options(&body, format)?;
            let read = Options {
                options: DeleteOptions::from_body(&value)?,
                orphan_dependents: value["orphanDependents"].as_bool(),
                has_preconditions: !value["preconditions"].is_null(),
                ignores_read_errors: value[unsafe_delete::OPTION].as_bool() == Some(true),
            };
            Ok::<_, ApiError>((read, is_audited.then(|| with_type(value))))
        });
        let (read, sent) =
            mainstay_kube_base::interruption::limited(std::pin::pin!(reading)).await??;
        self.call.audit.sent_value(|| sent);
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
