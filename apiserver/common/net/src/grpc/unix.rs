//! Unary gRPC calls over a Unix socket, with one connection per call.

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;

use super::{Status, frame};
use crate::client::Calls;
use crate::request::call_timeout;

/// The maximum response size.
const RESPONSE_BYTES: usize = 1 << 20;

/// Calls `method`, such as `/v2.KeyManagementService/Status`, and returns the response message.
///
/// # Errors
/// A readable description of the failure, with the service's own message if it sent one.
pub async fn unary_unix(
    path: &Path,
    method: &str,
    message: &[u8],
    timeout: Duration,
) -> Result<Bytes, String> {
    let call = Box::pin(async {
        let calls = Calls::connect_unix(path).await.map_err(|failure| failure.to_string())?;
        let response = calls.exchange(method, frame(message), None, RESPONSE_BYTES).await;
        response.map_err(|Status { code, message }| {
            format!("rpc error: code = {code:?} desc = {message}")
        })
    });
    let result = call_timeout(timeout, call).await;
    let result = result.unwrap_or_else(|| Err(format!("no response within {timeout:?}")));
    result.map_err(|reason| format!("unix://{}: {reason}", path.display()))
}
