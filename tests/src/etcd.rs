//! A real `etcd` process for a test, when this machine has one.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::cluster::free_port;
use crate::tls::{Authority, Identity};
use crate::wait::wait_for;

/// Whether `etcd` and `etcdctl` are on PATH. Reports a skip otherwise.
pub fn is_present(what: &str) -> bool {
    let etcd = Command::new("etcd").arg("--version").stdout(Stdio::null()).status();
    let present = etcd.is_ok() && crate::etcdctl::is_present();
    if !present {
        crate::skip(what, "etcd or etcdctl is not on PATH");
    }
    present
}

/// A running etcd, killed at the end.
#[derive(Debug)]
pub struct Etcd {
    child: Child,
    /// What it serves clients on, as `127.0.0.1:PORT`.
    pub address: String,
    /// The address of its plain HTTP health endpoint.
    health: String,
    stderr_text: Arc<Mutex<String>>,
}

impl Etcd {
    /// A cluster of one, with its data in `directory`.
    pub fn start(directory: &Path) -> Etcd {
        Etcd::launch(directory, "http", &[])
    }

    /// A single member that requires client certificates of this authority.
    pub fn start_with_tls(directory: &Path, authority: &Authority, server: &Identity) -> Etcd {
        let file = |name: &str, content: &str| {
            let path = directory.join(name);
            std::fs::write(&path, content).expect("a file");
            path.display().to_string()
        };
        let flags = [
            format!("--cert-file={}", file("server.crt", &server.certificate)),
            format!("--key-file={}", file("server.key", &server.key)),
            format!("--trusted-ca-file={}", file("ca.crt", &authority.pem)),
            "--client-cert-auth".to_owned(),
        ];
        Etcd::launch(&directory.join("data"), "https", &flags)
    }

    fn launch(directory: &Path, scheme: &str, flags: &[String]) -> Etcd {
        let client = free_port();
        let peer = free_port();
        let health = free_port();
        let client_url = format!("{scheme}://127.0.0.1:{client}");
        let peer_url = format!("http://127.0.0.1:{peer}");
        let mut child = Command::new("etcd")
            .arg("--data-dir")
            .arg(directory)
            .arg(format!("--listen-client-urls={client_url}"))
            .arg(format!("--advertise-client-urls={client_url}"))
            .arg(format!("--listen-peer-urls={peer_url}"))
            .arg(format!("--initial-advertise-peer-urls={peer_url}"))
            .arg(format!("--initial-cluster=default={peer_url}"))
            .arg(format!("--listen-metrics-urls=http://127.0.0.1:{health}"))
            .args(["--name=default", "--logger=zap"])
            .args(flags)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .expect("etcd starts");
        let stderr_text = Arc::new(Mutex::new(String::new()));
        let mut errors = child.stderr.take().expect("piped");
        let text = stderr_text.clone();
        std::thread::spawn(move || {
            let mut buffer = [0; 4096];
            while let Ok(length @ 1..) = errors.read(&mut buffer) {
                let more = String::from_utf8_lossy(&buffer[..length]);
                text.lock().expect("no panic while held").push_str(&more);
            }
        });
        let address = |port: u16| format!("127.0.0.1:{port}");
        let mut etcd =
            Etcd { child, address: address(client), health: address(health), stderr_text };
        etcd.wait();
        etcd
    }

    fn wait(&mut self) {
        wait_for("etcd starts", || {
            let ended = self.child.try_wait().expect("our own child");
            assert!(ended.is_none(), "etcd ended: {ended:?}: {}", self.stderr());
            is_healthy(&self.health).then_some(()).ok_or_else(|| self.stderr())
        });
    }

    /// Its standard error so far.
    pub fn stderr(&self) -> String {
        self.stderr_text.lock().expect("no panic while held").clone()
    }

    /// Stops it with SIGTERM and waits for its exit.
    pub fn stop(mut self) {
        let status = Command::new("kill").arg(self.child.id().to_string()).status();
        assert!(status.expect("kill runs").success());
        self.child.wait().expect("our own child");
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

/// Checks `/health`, which requires no authentication.
fn is_healthy(address: &str) -> bool {
    let request = || -> std::io::Result<String> {
        let mut stream = TcpStream::connect(address)?;
        stream.set_read_timeout(Some(Duration::from_secs(5)))?;
        stream.write_all(b"GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")?;
        let mut response = String::new();
        stream.read_to_string(&mut response)?;
        Ok(response)
    };
    request().is_ok_and(|response| response.contains(r#""health":"true""#))
}
