//! A blocking client for unary gRPC calls over a Unix socket, with one connection per call.

use std::io::{Read, Write};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixStream};
use std::path::Path;
use std::time::{Duration, Instant};

use bytes::BytesMut;

use super::{Code, frame};
use crate::http2::client;

/// The maximum response size.
const RESPONSE_BYTES: usize = 1 << 20;

/// Calls `method`, such as `/v2.KeyManagementService/Status`, and returns the response message.
///
/// # Errors
/// A readable description of the failure, with the service's own message if it sent one.
pub fn call_unix(
    path: &Path,
    method: &str,
    message: &[u8],
    timeout: Duration,
) -> Result<Vec<u8>, String> {
    let path_text = path.display();
    let failed = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::WouldBlock | std::io::ErrorKind::TimedOut => {
            format!("unix://{path_text}: no response within {timeout:?}")
        }
        _ => format!("unix://{path_text}: {error}"),
    };
    let deadline = Instant::now() + timeout;
    // As in Go, a leading `@` names an abstract socket.
    let address = match path.to_str().and_then(|path| path.strip_prefix('@')) {
        Some(name) => SocketAddr::from_abstract_name(name),
        None => SocketAddr::from_pathname(path),
    };
    let mut stream = address.and_then(|it| UnixStream::connect_addr(&it)).map_err(failed)?;
    stream.set_write_timeout(Some(timeout)).map_err(failed)?;
    let mut call = client::Call::new(RESPONSE_BYTES);
    let mut output = BytesMut::new();
    call.begin(method, &frame(message), &mut output);
    let mut buffer = vec![0; 16 << 10];
    loop {
        stream.write_all(&output).map_err(failed)?;
        output.clear();
        if let Some(response) = call.take_response() {
            if let Some((code @ 1.., text)) = response.status()
                && let Some(code) = Code::ALL.get(code as usize)
            {
                return Err(format!(
                    "unix://{path_text}: rpc error: code = {code:?} desc = {text}"
                ));
            }
            return response.message().map_err(|reason| format!("unix://{path_text}: {reason}"));
        }
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(format!("unix://{path_text}: no response within {timeout:?}"));
        }
        stream.set_read_timeout(Some(left)).map_err(failed)?;
        let length = match stream.read(&mut buffer) {
            // A read with a timeout is not restarted after a signal, such as the profiler's.
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            read => read.map_err(failed)?,
        };
        if length == 0 {
            return Err(format!("unix://{path_text}: closed without a response"));
        }
        call.receive(&buffer[..length], &mut output)
            .map_err(|reason| format!("unix://{path_text}: {reason}"))?;
    }
}
