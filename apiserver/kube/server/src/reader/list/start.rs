//! Turns a list's resourceVersion and continue token into its first key and its revision.

use mainstay_kube_base::storage::continue_token::ContinueToken;
use mainstay_machinery::request::options::{ListOptions, VersionMatch};
use mainstay_machinery::status::ApiError;

use crate::reader::ObjectReader;

/// Where a list starts, and at which revision.
pub(super) struct Start {
    /// 0 for the newest.
    pub(super) revision: i64,
    pub(super) key: String,
}

impl Start {
    pub(super) async fn of(
        reader: &ObjectReader,
        options: &ListOptions,
        directory: &str,
    ) -> Result<Start, ApiError> {
        let version = options.resource_version.unwrap_or(0);
        if !options.continue_token.is_empty() {
            let token = ContinueToken::decode(&options.continue_token, directory)?;
            if version > 0 {
                return Err(ApiError::bad_request(
                    "specifying resource version is not allowed when using continue",
                ));
            }
            return Ok(Start { revision: token.revision.max(0), key: token.start_key });
        }
        let key = directory.to_owned();
        let exact = match options.version_match {
            Some(VersionMatch::Exact) => true,
            Some(VersionMatch::NotOlderThan) => false,
            // A paginated request without resourceVersionMatch means the exact version.
            None => options.limit > 0 && version > 0,
        };
        if exact {
            return Ok(Start { revision: version, key });
        }
        reader.wait_for(directory, version).await?;
        Ok(Start { revision: 0, key })
    }
}
