//! Released names of items that were renamed or moved. New code must not use them.

pub(crate) mod access;
pub(crate) mod admission;
pub mod charges;
pub(crate) mod controllers;
pub(crate) mod kinds;
pub(crate) mod reads;
pub(crate) mod registry;
pub(crate) mod review_cache;
mod server;

use mainstay_machinery::gates::Gates;
use mainstay_machinery::status::ApiError;

use crate::encoding;

pub use crate::filters::{chain, deadline};
pub use crate::handlers::{health, non_resource as documents};
pub use crate::options::cors;
pub use crate::registry::subresources::scale;
pub use crate::response::{lists, shape};

pub(crate) use self::registry::Registry;

/// What `registry` had before it was taken apart.
pub(crate) mod registry_paths {
    pub use super::kinds::{admin_access, strategy};
    pub use super::registry::{ObjectCache, Registry};
    pub use super::{by_node, scale};
    pub use crate::catalog::{self, Target};
    pub use crate::metadata::{managed, new_object};
    pub use crate::reader::{index, list, selectable, selection};
    pub use crate::storage::storage_error;
    pub use crate::write_context as context;
}

pub mod callout {
    pub use super::reads::resolve;
    pub use crate::webhook::{ServiceAddress, WebhookClient as Callee};
}

pub mod dispatch {
    #[allow(deprecated)]
    pub use crate::handlers::{dispatch, heartbeat};
}

pub mod external {
    pub use crate::config_file::file_reload;
    pub use crate::webhook::{ReviewCache, Reviewer};
}

impl crate::Kube {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `start_informers`")]
    pub fn start_following(self: &std::rc::Rc<Self>, first: bool) {
        self.start_informers(first)
    }
}

impl crate::audit::AuditContext {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_enabled`")]
    pub fn is_kept(&self) -> bool {
        self.is_enabled()
    }
}

impl crate::audit::written::Written {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `complete`")]
    pub fn tell(&self, success: bool) {
        self.complete(success)
    }
}

impl crate::authn::Authentication {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `set_providers`")]
    pub fn believe(&self, providers: &[std::sync::Arc<mainstay_gate::oidc::Authenticator>]) {
        self.set_providers(providers)
    }
}

impl crate::authz::Decision {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `reason`")]
    pub fn why(&self) -> String {
        self.reason()
    }
}

impl crate::webhook::WebhookClient {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `call`")]
    pub async fn ask(
        &self,
        registry: &Registry,
        review: &mainstay_json::Value,
        timeout: std::time::Duration,
        sends_timeout: bool,
    ) -> Result<mainstay_json::Value, String> {
        self.call(registry, review, timeout, sends_timeout).await
    }
}

impl crate::controllers::event::Metadata {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `is_terminating`")]
    pub fn is_leaving(&self) -> bool {
        self.is_terminating()
    }
}

impl crate::controllers::namespace::conditions::Remaining {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `update_conditions`")]
    pub fn tell(&self, namespace: &mut mainstay_machinery::object::Object, now: &str) -> bool {
        self.update_conditions(namespace, now)
    }
}

impl crate::options::cors::CorsPolicy {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `response_headers`")]
    pub fn tell(
        &self,
        method: &http::Method,
        request: &http::HeaderMap,
    ) -> (crate::options::cors::CorsRequest, http::HeaderMap) {
        self.response_headers(method, request)
    }
}

impl crate::webhook::Reviewer {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `review`")]
    pub async fn ask(
        &self,
        client: &mainstay_net::client::Client,
        review: &mainstay_json::Value,
    ) -> Result<mainstay_json::Value, String> {
        self.review(client, review).await
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `send`")]
    pub async fn tell(
        &self,
        client: &mainstay_net::client::Client,
        body: &bytes::Bytes,
    ) -> Result<(), String> {
        self.send(client, body).await
    }
}

impl crate::fairness::Fairness {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `run_borrowing`")]
    pub async fn keep_up(&self, shutdown: &mainstay_engine::runtime::signal::Shutdown) {
        self.run_borrowing(shutdown).await
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `serve_reports`")]
    pub async fn answer_questions(&self) {
        self.serve_reports().await
    }
}

impl crate::fairness::level::Level {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `refresh_limit`")]
    pub fn look(&self, cores: usize, now_us: u64) {
        self.refresh_limit(cores, now_us)
    }
}

impl crate::fairness::level::Pass {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `acquire`")]
    pub fn ask(
        schema: &std::rc::Rc<crate::fairness::level::Schema>,
        user: &str,
        call: &std::rc::Rc<crate::request_context::RequestContext>,
        seats: mainstay_fairness::estimate::Seats,
        hash: u64,
    ) -> Result<crate::fairness::level::Pass, mainstay_fairness::queues::Refusal> {
        Self::acquire(schema, user, call, seats, hash)
    }
}

impl crate::fairness::report::Reports {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `requested`")]
    pub async fn asked(&self, core: usize) -> u64 {
        self.requested(core).await
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `publish`")]
    pub fn answer(&self, core: usize, sequence: u64, report: crate::fairness::report::Report) {
        self.publish(core, sequence, report)
    }
}

impl crate::options::ServingOptions {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `should_send_goaway`")]
    pub fn asks_to_connect_anew(&self, random: &crate::random::Random) -> bool {
        self.should_send_goaway(random)
    }
}

impl Registry {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `delete_with_admission`")]
    pub async fn delete_asking(
        &self,
        target: &crate::catalog::Target,
        options: &mainstay_machinery::request::options::DeleteOptions,
        now: mainstay_machinery::clock::Now,
        deletion: Option<crate::write_context::Deletion<'_>>,
    ) -> Result<crate::registry::delete::Deleted, mainstay_machinery::status::ApiError> {
        self.delete_with_admission(target, options, now, deletion).await
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `decode_cached`")]
    pub fn look_at(
        &self,
        entry: &crate::catalog::Entry,
        stored: &crate::storage::Stored,
    ) -> Result<std::rc::Rc<mainstay_machinery::object::Object>, mainstay_machinery::status::ApiError>
    {
        self.decode_cached(entry, stored)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `store_fast_update`")]
    pub async fn store_renewal(
        &self,
        entry: &crate::catalog::Entry,
        update: &crate::registry::FastUpdate,
    ) -> Result<Option<crate::storage::Stored>, mainstay_machinery::status::ApiError> {
        self.store_fast_update(entry, update).await
    }
}

impl crate::registry::ValidatedRevisions {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `mark_validated`")]
    pub fn vouch(&self, key: &[u8], revision: i64) {
        self.mark_validated(key, revision)
    }
}

impl<'a> crate::admission::extension::attributes::Attributes<'a> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `display_name`")]
    pub fn shown_name(&self, new: Option<&mainstay_machinery::object::Object>) -> String {
        self.display_name(new)
    }

    #[doc(hidden)]
    #[deprecated(note = "renamed to `to_version`")]
    pub async fn show(
        &self,
        entry: &std::rc::Rc<crate::catalog::Entry>,
        objects: crate::admission::extension::attributes::Objects<'_>,
    ) -> Result<
        crate::admission::extension::attributes::VersionedObjects,
        mainstay_machinery::status::ApiError,
    > {
        self.to_version(entry, objects).await
    }
}

impl<'a> crate::controllers::event::WatchEvent<'a> {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `may_be_terminating`")]
    pub fn may_be_leaving(&self) -> bool {
        self.may_be_terminating()
    }
}

#[doc(hidden)]
pub mod by_node {
    pub use crate::reader::index::Indexes as ByNode;
}

impl crate::reader::index::Indexes {
    #[doc(hidden)]
    #[deprecated(note = "`ListReader` uses the indexes")]
    pub async fn list(
        &self,
        entry: &std::rc::Rc<crate::catalog::Entry>,
        node: &str,
    ) -> Result<Option<crate::storage::Page>, crate::storage::StorageError> {
        self.on_node(entry, "", node, crate::reader::index::Freshness::Linearizable).await
    }
}

#[doc(hidden)]
#[allow(deprecated)]
pub mod allocate;

/// Parses an apply patch without checking its types.
#[deprecated(note = "use `codec::yaml::parse_patch`")]
pub fn decode_patch_yaml(body: &[u8]) -> Result<mainstay_json::Value, ApiError> {
    let parsed = mainstay_machinery::codec::yaml::parse_untyped(body);
    parsed.map_err(|error| ApiError::bad_request(error.to_string()))
}

pub fn cbor_patch_as_json(
    content_type: &str,
    body: &[u8],
) -> Result<Option<bytes::Bytes>, ApiError> {
    encoding::json_of_cbor_patch(content_type, body, Gates::default().unless_chosen())
}

impl encoding::BodyFormat {
    #[doc(hidden)]
    pub fn of_content_type(content_type: &str) -> Result<encoding::BodyFormat, ApiError> {
        Self::read(content_type, Gates::default().unless_chosen())
    }
}

pub(crate) mod fairness {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::fairness::{FlowControlState as Turn, Seats as Held};
}

pub(crate) mod audit_policy {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::audit::policy::AuditConfig as Ruling;
}

impl crate::audit::policy::Policy {
    #[doc(hidden)]
    #[deprecated(note = "renamed to `config_for`")]
    pub fn ruling(
        &self,
        user: &crate::authn::User,
        info: &mainstay_machinery::request::path::RequestInfo,
    ) -> crate::audit::policy::AuditConfig {
        self.config_for(user, info)
    }
}

pub(crate) mod webhook {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::webhook::WebhookClient as Callee;
}

pub(crate) mod handlers_health {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::handlers::health::HealthState as Facts;
}

pub(crate) mod discovery_openapi {
    #[doc(hidden)]
    #[deprecated(note = "renamed or moved")]
    pub use crate::discovery::openapi::SwaggerFormat as Form;
}

pub mod slices {
    #[deprecated(note = "renamed or moved")]
    pub use crate::time_slicer::{Slice, TimeSlicer as Slices};
}

/// The server's long work is paced by the runtime's scheduling classes.
pub mod time_slicer {
    use futures_util::lock::{Mutex, MutexGuard};

    /// Lets one task at a time do a slice of long work.
    #[derive(Debug, Default)]
    pub struct TimeSlicer(Mutex<()>);

    /// Permission to work until it is dropped.
    pub struct Slice<'a> {
        _guard: MutexGuard<'a, ()>,
    }

    impl TimeSlicer {
        pub fn of_a_core() -> TimeSlicer {
            TimeSlicer::default()
        }

        /// Waits for the caller's slice.
        pub async fn acquire(&self) -> Slice<'_> {
            let slice = Slice { _guard: self.0.lock().await };
            mainstay_engine::runtime::pacer::pace().await;
            slice
        }

        #[doc(hidden)]
        #[deprecated(note = "renamed to `acquire`")]
        pub async fn turn(&self) -> Slice<'_> {
            self.acquire().await
        }
    }
}
