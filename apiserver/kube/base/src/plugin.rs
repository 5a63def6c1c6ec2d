//! Calls a KMS plugin or an external signer: gRPC over a Unix socket.
//!
//! Each socket has its own limit of calls, so a plugin that hangs delays only the requests that need it.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures_util::{future, lock};
use mainstay_net::grpc::unary_unix;
use mainstay_net::request::call_timeout;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use prost::Message;

use crate::limits::PLUGIN_CALLS;

type Permits = [lock::Mutex<()>; PLUGIN_CALLS];

/// By the sockets that the operator has configured.
static PERMITS: ServerLocal<Lock<HashMap<PathBuf, Arc<Permits>>>> = ServerLocal::new(Lock::default);

/// Makes one call on a new connection. The wait for a permit counts towards `timeout`.
pub async fn call<A: Message + Default>(
    socket: &Path,
    method: &str,
    request: &impl Message,
    timeout: Duration,
) -> Result<A, String> {
    let permits = PERMITS.locked(|all| all.entry(socket.to_owned()).or_default().clone());
    let begun_ms = timer::monotonic_ms();
    let first_free = async { future::select_all(permits.iter().map(lock::Mutex::lock)).await.0 };
    let Some(_permit) = call_timeout(timeout, first_free).await else {
        return Err(format!("earlier calls have not ended within {timeout:?}"));
    };
    let left = timeout.saturating_sub(Duration::from_millis(timer::monotonic_ms() - begun_ms));
    let response = unary_unix(socket, method, &request.encode_to_vec(), left).await?;
    A::decode(response).map_err(|error| format!("the response to {method}: {error}"))
}
