//! GET of one object or of its scale.

use mainstay_machinery::request::options::{bad_version, read_resource_version};
use mainstay_machinery::status::ApiError;
use mainstay_resources::changes::INVALID_VERSION_OF_GET;

use super::ResourceRequest;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    pub(super) async fn get(&self) -> Result<HttpResponse, ApiError> {
        // Negotiation fails before storage is read.
        let representation = self.call.representation(self.offer())?;
        if self.call.query.boolean("export") == Some(true) {
            let reason = "the export parameter, deprecated since v1.14, is no longer supported";
            return Err(ApiError::bad_request(reason));
        }
        let version = read_resource_version(self.call.query.text("resourceVersion"));
        let version = version.map_err(|error| {
            if self.target.entry.features.includes(INVALID_VERSION_OF_GET) {
                ApiError::invalid(self.target.resource(), &self.target.name, &[error])
            } else {
                bad_version(&error)
            }
        })?;
        let stored = self.kube.reader.get_stored(&self.target, version).await?;
        self.stored(&stored, representation).await
    }

    pub(super) async fn get_scale(&self) -> Result<HttpResponse, ApiError> {
        let scale = self.kube.registry.get_scale(&self.target).await?;
        self.scale(scale)
    }
}
