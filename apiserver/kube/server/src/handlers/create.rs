//! POST: a new object.

use bytes::Bytes;
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::response::HttpResponse;

impl ResourceRequest<'_> {
    pub(super) async fn create(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        let options = WriteOptions::read(&self.call.query, "CreateOptions")?;
        let context = self.context(options);
        let object = self.decode(body, &context)?;
        let created = self.kube.registry.create(&self.target, object, &context).await;
        self.saved(created?, &context).await
    }
}
