//! GET of a collection.

use mainstay_machinery::feature;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;

use super::ResourceRequest;
use crate::response;
use crate::response::shape::IncludeObject;
use crate::response::{HttpResponse, lists};

impl ResourceRequest<'_> {
    /// Whether a list or a watch may use gzip.
    pub(super) fn may_compress(&self) -> bool {
        response::accepts_gzip(&self.call.head.headers)
            && self.call.gates().has(feature!(APIResponseCompression))
    }

    pub(super) async fn list(&self) -> Result<HttpResponse, ApiError> {
        let representation = self.call.representation(self.offer())?;
        let options = ListOptions::read(&self.call.query, false)?;

        let gzip = self.may_compress();
        let include = IncludeObject::read(&self.call.query);
        let style = lists::Style { representation, include, gzip, now: self.now() };
        let reader = &self.kube.reader;
        match lists::collection(reader.clone(), self.target.clone(), options, style).await {
            Err(error) => Err(reader.explain_list_error(&self.target, error).await),
            response => response,
        }
    }
}
