//! Calls a KMS plugin or an external signer: gRPC over a Unix socket.
//!
//! Each socket has threads of its own, so a plugin that hangs holds up only the requests that need it.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use mainstay_engine::runtime::context::ServerLocal;
use mainstay_engine::runtime::thread::Pool;
use mainstay_engine::runtime::timer;
use mainstay_net::grpc::call_unix;

use crate::limits::PLUGIN_THREADS;

/// By the sockets that the operator has configured.
static POOLS: ServerLocal<Mutex<HashMap<PathBuf, Arc<Pool>>>> = ServerLocal::new(Mutex::default);

/// Makes one call on a new connection. The wait for a thread counts towards `timeout`.
pub(crate) async fn call(
    socket: PathBuf,
    method: String,
    request: Vec<u8>,
    timeout: Duration,
) -> Result<Vec<u8>, String> {
    let new = || Pool::new("plugin", PLUGIN_THREADS);
    let pool = POOLS.locked(|all| all.entry(socket.clone()).or_insert_with(new).clone());
    let begun_ms = timer::monotonic_ms();
    let calling = move || match timeout
        .saturating_sub(Duration::from_millis(timer::monotonic_ms() - begun_ms))
    {
        Duration::ZERO => Err(format!("earlier calls have not ended within {timeout:?}")),
        left => call_unix(&socket, &method, &request, left).map(|response| response.to_vec()),
    };
    pool.run(calling).await
}
