//! A server inside a test process.

use std::ffi::OsString;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

use mainstay_runtime::context::Context;
use mainstay_runtime::signal::Shutdown;
use tempfile::TempDir;

use crate::serve::{self, ServeError, Started};

/// The etcd and Kubernetes APIs on free loopback ports, with data in a temporary directory.
///
/// The server runs on threads of this process. Dropping the handle stops it and removes the directory.
///
/// ```no_run
/// let server = mainstay_apiserver::testing::TestServer::start()?;
/// let mut kubectl = std::process::Command::new("kubectl");
/// kubectl.arg("--kubeconfig").arg(server.kubeconfig()).args(["get", "namespaces"]);
/// # Ok::<(), mainstay_apiserver::serve::ServeError>(())
/// ```
#[derive(Debug)]
pub struct TestServer {
    kubeconfig: PathBuf,
    etcd_url: String,
    kubernetes_url: String,
    shutdown: Shutdown,
    thread: Option<JoinHandle<Result<(), ServeError>>>,
    directory: TempDir,
}

impl TestServer {
    /// Starts a server and waits until it is ready.
    pub fn start() -> Result<TestServer, ServeError> {
        TestServer::with_flags(std::iter::empty::<&str>())
    }

    /// Starts a server with additional flags of `mainstay serve`. `ETCD_*` variables are not read.
    ///
    /// # Errors
    /// A flag is invalid, or the server cannot start.
    pub fn with_flags(
        flags: impl IntoIterator<Item = impl Into<OsString>>,
    ) -> Result<TestServer, ServeError> {
        let failed = |error: std::io::Error| ServeError::Flag(format!("test server: {error}"));
        let directory = create_directory().map_err(failed)?;
        let arguments = arguments(directory.path(), flags.into_iter().map(Into::into));
        let (sender, receiver) = mpsc::channel::<Started>();
        let thread = thread::Builder::new().name("mainstay".to_owned());
        let serving = move || {
            Context::default().enter();
            let config = mainstay_flags::read(&arguments, &[]);
            serve::run(config.map_err(|error| ServeError::Flag(error.to_string()))?, Some(sender))
        };
        let thread = thread.spawn(serving).map_err(failed)?;
        // A server that ends drops the sender.
        let Ok(Started { kubeconfig, etcd_url, kubernetes_url, shutdown }) = receiver.recv() else {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
            return Err(ServeError::Flag("test server: it stopped while starting".to_owned()));
        };
        let thread = Some(thread);
        Ok(TestServer { kubeconfig, etcd_url, kubernetes_url, shutdown, thread, directory })
    }

    /// The path of a self-contained kubeconfig for a member of `system:masters`.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// The etcd API, such as `http://127.0.0.1:40123`. It admits only this process's user and root.
    pub fn etcd_url(&self) -> &str {
        &self.etcd_url
    }

    /// The Kubernetes API, such as `https://127.0.0.1:40124`.
    pub fn kubernetes_url(&self) -> &str {
        &self.kubernetes_url
    }

    /// The temporary data directory, with the certificates in `pki`.
    pub fn data_dir(&self) -> &Path {
        self.directory.path()
    }
}

fn arguments(data_dir: &Path, flags: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let defaults = [
        "mainstay",
        "serve",
        "--cores=1",
        "--log-level=warn",
        "--secure-port=0",
        "--listen-client-urls=http://127.0.0.1:0",
        "--data-dir",
    ];
    defaults.into_iter().map(OsString::from).chain([data_dir.into()]).chain(flags).collect()
}

impl Drop for TestServer {
    fn drop(&mut self) {
        self.shutdown.request();
        // The data is about to be removed, so it does not matter how the server ended.
        let _ended = self.thread.take().map(JoinHandle::join);
    }
}

/// Only its owner may enter it, because it holds the server's keys.
fn create_directory() -> std::io::Result<TempDir> {
    tempfile::Builder::new()
        .prefix("mainstay-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir()
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpStream;

    use super::*;

    #[test]
    fn servers_run_side_by_side_and_stop_on_drop() {
        let servers = [TestServer::start().unwrap(), TestServer::start().unwrap()];
        for server in servers {
            let kubeconfig = std::fs::read_to_string(server.kubeconfig()).unwrap();
            assert!(kubeconfig.contains(server.kubernetes_url()));
            let address = server.etcd_url().trim_start_matches("http://").to_owned();
            let mut stream = TcpStream::connect(&address).unwrap();
            let mut response = String::new();
            stream
                .write_all(b"GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                .unwrap();
            stream.read_to_string(&mut response).unwrap();
            assert!(response.starts_with("HTTP/1.1 200"), "{response}");
            let directory = server.data_dir().to_owned();
            drop((stream, server));
            assert!(TcpStream::connect(&address).is_err() && !directory.exists());
        }
        assert!(TestServer::with_flags(["--no-such-flag"]).is_err());
        assert!(TestServer::with_flags(["--token-auth-file=/dev/null/missing"]).is_err());
    }
}
