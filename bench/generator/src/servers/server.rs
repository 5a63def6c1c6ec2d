//! A server process under test, started on a fresh directory and free ports. Dropping it ends the
//! process and removes the directory.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::{Duration, Instant};

use bytes::BytesMut;

use super::peer::Peer;
use crate::conditions::delay::Delay;
use crate::conditions::disk::{DelayedDisk, DiskCounters, DiskLimits};
use crate::conditions::user::User;
use crate::load::grpc::{Channel, Endpoint, Method};
use crate::load::template::{self, KeyShape};
use crate::{interrupt, limits, proc, sys};

/// The data directory's name beneath a scratch directory.
pub(crate) const DATA: &str = "data";

/// The end of the log of each process, by its name.
pub type Logs = std::collections::BTreeMap<String, String>;

/// A directory that is removed with all it holds when this is dropped.
#[derive(Debug)]
pub struct ScratchDirectory {
    path: PathBuf,
    /// Mounted on the data directory.
    disk: Option<DelayedDisk>,
    /// The user that servers on this directory run as, if it is not ours.
    user: Option<User>,
}

impl ScratchDirectory {
    /// Makes a new directory beneath `parent`.
    ///
    /// # Errors
    /// The system's reason, with the path.
    pub fn create(parent: &Path, label: &str) -> Result<Self, String> {
        let path = parent.join(format!("mainstay-bench-{}-{label}", std::process::id()));
        std::fs::create_dir_all(parent)
            .and_then(|()| std::fs::create_dir(&path))
            .map_err(|error| format!("cannot make {}: {error}", path.display()))?;
        let path = path.canonicalize().unwrap_or(path);
        Ok(Self { path, disk: None, user: None })
    }

    pub(super) fn for_user(mut self, user: Option<User>) -> Self {
        self.user = user;
        self
    }

    /// Puts the data directory on a disk of its own.
    pub(super) fn mount_data(&mut self, flush: Delay, limits: DiskLimits) -> Result<(), String> {
        self.disk = Some(DelayedDisk::mount(&self.path.join(DATA), flush, limits)?);
        Ok(())
    }

    /// The end of the log of the servers that ran here.
    pub(super) fn log(&self) -> String {
        let read = || -> std::io::Result<String> {
            let mut file = File::open(self.path.join("log"))?;
            let mut bytes = Vec::new();
            let skipped = file.metadata()?.len().saturating_sub(limits::SAVED_LOG_BYTES);
            file.seek(SeekFrom::Start(skipped))?;
            file.take(limits::SAVED_LOG_BYTES).read_to_end(&mut bytes)?;
            let text = String::from_utf8_lossy(&bytes);
            Ok(if skipped == 0 { text.into() } else { format!("[{skipped} bytes omitted]{text}") })
        };
        read().unwrap_or_else(|error| format!("[cannot read the log: {error}]"))
    }

    /// Where it is.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for ScratchDirectory {
    fn drop(&mut self) {
        self.disk = None;
        if let Err(error) = std::fs::remove_dir_all(&self.path) {
            eprintln!("mainstay-bench: cannot remove {}: {error}", self.path.display());
        }
    }
}

/// A running server.
#[derive(Debug)]
pub struct Server {
    child: Child,
    started: Instant,
    endpoint: Endpoint,
    ready_after: Duration,
    /// `None` once it has been passed on to a restarted server.
    directory: Option<ScratchDirectory>,
}

impl Server {
    /// Starts `peer` and waits until it serves a linearizable read.
    ///
    /// # Errors
    /// It cannot be started, exits early or is not ready in time; includes the end of its log.
    pub fn start(peer: &Peer, directory: ScratchDirectory) -> Result<Self, String> {
        let ports = free_ports()?;
        let flags = peer.flags(&directory.path().join(DATA), ports);
        let mut server = Self::spawn(peer, &flags, ports[0], directory)?;
        server.wait_ready(peer)?;
        Ok(server)
    }

    /// Starts `peer` with `flags`, which must name `client_port` and `directory`. Does not wait for
    /// it.
    ///
    /// # Errors
    /// It cannot be started.
    pub(crate) fn spawn(
        peer: &Peer,
        flags: &[String],
        client_port: u16,
        directory: ScratchDirectory,
    ) -> Result<Self, String> {
        Self::spawn_program(&peer.path, flags, client_port, directory)
    }

    /// The same for any program.
    pub(crate) fn spawn_program(
        program: &Path,
        flags: &[String],
        client_port: u16,
        directory: ScratchDirectory,
    ) -> Result<Self, String> {
        let log = directory.path().join("log");
        let is_first_start = !log.exists();
        let log = File::options()
            .append(true)
            .create(true)
            .open(log)
            .map_err(|error| format!("cannot write the server's log: {error}"))?;
        let log_too = log.try_clone().map_err(|error| format!("cannot share the log: {error}"))?;
        let mut command = Command::new(program);
        command.args(flags).stdin(Stdio::null()).stdout(log).stderr(log_too);
        // No flag overrides this, and it would name the log of another etcd.
        command.env_remove("ETCD_WAL_DIR");
        if let Some(user) = directory.user {
            user.apply(&mut command);
        }
        if let Some(user) = directory.user.filter(|_| is_first_start) {
            let path = directory.path();
            user.give(path).map_err(|error| format!("cannot chown {}: {error}", path.display()))?;
        }
        sys::forbid_priority(&mut command);
        sys::end_with_parent(&mut command);
        let whose = if directory.user.is_some() { " as the user of --run-as" } else { "" };
        let started = Instant::now();
        let child = command
            .spawn()
            .map_err(|error| format!("cannot start {}{whose}: {error}", program.display()))?;
        let endpoint = Endpoint::parse(&format!("127.0.0.1:{client_port}"))?;
        let ready_after = Duration::ZERO;
        // From here on dropping the server ends the child.
        Ok(Self { child, started, endpoint, ready_after, directory: Some(directory) })
    }

    /// Waits until it serves a linearizable read.
    ///
    /// # Errors
    /// It exits early or is not ready in time; includes the end of its log.
    pub(crate) fn wait_ready(&mut self, peer: &Peer) -> Result<(), String> {
        self.wait_for_response().map_err(|error| {
            format!("{}: {error}; the end of its log:\n{}", peer.name, self.log_end())
        })?;
        self.ready_after = self.started.elapsed();
        Ok(())
    }

    /// Its process.
    #[must_use]
    pub fn process(&self) -> u32 {
        self.child.id()
    }

    /// The time since it was started.
    pub(crate) fn age(&self) -> Duration {
        self.started.elapsed()
    }

    /// The counters of its disk, if it has a delayed one.
    pub fn disk(&self) -> Option<&Arc<DiskCounters>> {
        Some(self.directory.as_ref()?.disk.as_ref()?.counters())
    }

    /// What it has sent to storage, if it has not been restarted.
    pub fn written_bytes(&self) -> Result<u64, String> {
        match self.disk() {
            Some(disk) => Ok(disk.written_bytes()),
            None => proc::sample(self.process())
                .map(|sample| sample.written_bytes)
                .map_err(|error| format!("a server ended: {error}")),
        }
    }

    /// Its client endpoint.
    #[must_use]
    pub fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// The time from its start to its first response.
    #[must_use]
    pub fn ready_after(&self) -> Duration {
        self.ready_after
    }

    pub fn log(&self) -> String {
        self.directory.as_ref().map(ScratchDirectory::log).unwrap_or_default()
    }

    /// The last lines that it logged.
    #[must_use]
    pub fn log_end(&self) -> String {
        let text = self.log();
        let lines: Vec<&str> = text.lines().collect();
        let last = lines.len().saturating_sub(limits::SERVER_LOG_LINES);
        lines.get(last..).unwrap_or_default().join("\n")
    }

    /// Stops it with SIGTERM, then SIGKILL after a timeout.
    pub fn stop(self) {
        drop(self.end(libc::SIGTERM));
    }

    /// Its data directory.
    #[must_use]
    pub fn data(&self) -> Option<PathBuf> {
        self.directory.as_ref().map(|directory| directory.path().join(DATA))
    }

    /// Stops it with `signal`, then SIGKILL after a timeout. Returns its directory for a restart.
    pub fn end(mut self, signal: i32) -> Option<ScratchDirectory> {
        sys::signal_group(self.child.id(), signal);
        let deadline = Instant::now() + limits::SERVER_STOP_TIMEOUT;
        while Instant::now() < deadline && matches!(self.child.try_wait(), Ok(None)) {
            std::thread::sleep(Duration::from_millis(10));
        }
        self.directory.take()
    }

    fn wait_for_response(&mut self) -> Result<(), String> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(|error| format!("cannot start an event loop: {error}"))?;
        let mut last_error = String::from("no response yet");
        while self.started.elapsed() < limits::SERVER_READY_TIMEOUT {
            if let Ok(Some(status)) = self.child.try_wait() {
                return Err(format!("ended with {status} before it was ready"));
            }
            if interrupt::requested() {
                return Err("stopped while waiting for it".to_owned());
            }
            let local = tokio::task::LocalSet::new();
            match local.block_on(&runtime, probe(&self.endpoint)) {
                Ok(()) => return Ok(()),
                Err(error) => last_error = error,
            }
            std::thread::sleep(probe_pause(self.started.elapsed()));
        }
        Err(format!("not ready after {:?}: {last_error}", limits::SERVER_READY_TIMEOUT))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            sys::signal_group(self.child.id(), libc::SIGKILL);
            let _ = self.child.wait(); // reaps; nothing is left to do on an error
        }
    }
}

/// The pause before the next probe of a server that has been starting for `elapsed`.
pub(crate) fn probe_pause(elapsed: Duration) -> Duration {
    limits::SERVER_PROBE_PAUSE.max(elapsed / limits::SERVER_PROBE_PAUSE_DIVISOR)
}

/// Reads one key linearizably, which succeeds only once the server is ready.
async fn probe(endpoint: &Endpoint) -> Result<(), String> {
    let work = async {
        let channel = Channel::open(endpoint).await?;
        let request = template::get(&KeyShape::new("health", 1), false);
        let frame = request.render(0, 0, 0, &mut BytesMut::new());
        channel.unary(Method::Range, frame, limits::SERVER_PROBE_TIMEOUT).await
    };
    work.await.map(drop).map_err(|error| error.to_string())
}

/// Two ports that were free a moment ago, for clients and for peers.
///
/// # Errors
/// When there are none.
pub(crate) fn free_ports() -> Result<[u16; 2], String> {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    let range = limits::SERVER_PORTS;
    // Concurrent processes start their search at different ports.
    let first = (std::process::id().wrapping_mul(101) % range.len() as u32) as u16;
    let free = || {
        (0..range.len()).find_map(|_| {
            let offset = first.wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed));
            let port = range.start + offset % range.len() as u16;
            TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok().then_some(port)
        })
    };
    free().zip(free()).map(<[u16; 2]>::from).ok_or_else(|| format!("no free port in {range:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scratch(label: &str) -> ScratchDirectory {
        ScratchDirectory::create(&std::env::temp_dir(), label).unwrap()
    }

    #[test]
    fn scratch_directory_is_removed_on_drop() {
        let directory = scratch("test-scratch");
        let path = directory.path().to_owned();
        std::fs::write(path.join("file"), b"x").unwrap();
        drop(directory);
        assert!(!path.exists());
    }

    #[test]
    fn a_slow_start_gets_few_probes_and_is_timed_to_a_percent() {
        let mut elapsed = Duration::ZERO;
        let mut probes = 0;
        while elapsed < Duration::from_secs(10) {
            elapsed += probe_pause(elapsed);
            probes += 1;
        }
        assert!(probes < 500, "{probes} probes");
        assert!(elapsed <= Duration::from_millis(10_100), "{elapsed:?}");
        assert_eq!(probe_pause(Duration::from_millis(50)), limits::SERVER_PROBE_PAUSE);
    }

    #[test]
    fn early_exit_is_reported_with_the_log() {
        let peer = Peer::parse("wrong=mainstay:/bin/ls --no-such-flag").unwrap();
        let directory = scratch("test-early");
        let path = directory.path().to_owned();
        let error = Server::start(&peer, directory).unwrap_err();
        assert!(error.contains("before it was ready"), "{error}");
        assert!(error.contains("data-dir"), "what ls says of the first unknown flag: {error}");
        assert!(!path.exists(), "its directory is removed");
    }
}
