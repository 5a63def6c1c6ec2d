//! A blocking client for unary gRPC calls over a Unix socket, with one connection per call.

use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};

use bytes::BytesMut;

use super::frame;
use crate::http2::client;

/// The maximum response size.
const ANSWER_BYTES: usize = 1 << 20;

/// Calls `method`, such as `/v2.KeyManagementService/Status`, and returns the response message.
///
/// # Errors
/// A readable description of the failure, with the service's own message if it sent one.
pub fn ask_unix(
    path: &Path,
    method: &str,
    message: &[u8],
    timeout: Duration,
) -> Result<Vec<u8>, String> {
    let shown = path.display();
    let failed = |error: std::io::Error| match error.kind() {
        std::io::ErrorKind::WouldBlock | std::io::ErrorKind::TimedOut => {
            format!("unix://{shown}: no response within {timeout:?}")
        }
        _ => format!("unix://{shown}: {error}"),
    };
    let deadline = Instant::now() + timeout;
    let mut stream = UnixStream::connect(path).map_err(failed)?;
    stream.set_write_timeout(Some(timeout)).map_err(failed)?;
    let mut call = client::Call::new(ANSWER_BYTES);
    let mut output = BytesMut::new();
    call.begin(method, &frame(message), &mut output);
    let mut buffer = vec![0; 16 << 10];
    loop {
        stream.write_all(&output).map_err(failed)?;
        output.clear();
        if let Some(answer) = call.take_answer() {
            return answer.message().map_err(|why| format!("unix://{shown}: {why}"));
        }
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(format!("unix://{shown}: no response within {timeout:?}"));
        }
        stream.set_read_timeout(Some(left)).map_err(failed)?;
        let length = stream.read(&mut buffer).map_err(failed)?;
        if length == 0 {
            return Err(format!("unix://{shown}: closed without a response"));
        }
        call.receive(&buffer[..length], &mut output)
            .map_err(|why| format!("unix://{shown}: {why}"))?;
    }
}
