//! A real `mainstay` process for a test: built once, started on a free port with a data directory
//! of its own, killed at the end.

use std::assert_matches;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::FileExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{OnceLock, mpsc};
use std::time::Instant;

use crate::wait::{TIMEOUT, Wait, wait_for};

/// The line that announces readiness.
const READY: &str = "ready to serve client requests";

/// The server binary: `MAINSTAY_TEST_BINARY` if set, else the one in `MAINSTAY_TEST_PROGRAMS`, else
/// built on first use.
pub fn binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| match std::env::var_os("MAINSTAY_TEST_BINARY") {
        Some(path) => path.into(),
        None => program("mainstay"),
    })
}

/// The operator's tool: the one in `MAINSTAY_TEST_PROGRAMS`, else built on first use.
pub fn mainstayctl() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| program("mainstayctl"))
}

/// The load generator, likewise.
pub fn mainstay_bench() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| program("mainstay-bench"))
}

/// Whether the server is optimized. `debug_assertions` describes only the test's own build.
pub fn is_optimized() -> bool {
    !binary().parent().is_some_and(|directory| directory.ends_with("debug"))
}

fn program(name: &str) -> PathBuf {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    match std::env::var_os("MAINSTAY_TEST_PROGRAMS") {
        Some(directory) => Path::new(&directory).join(name),
        None => BUILT.get_or_init(build).join(name),
    }
}

/// The program `NAME-check` of the separate package in `tests/NAME`.
///
/// # Errors
/// `tests/run full` has not built it.
pub fn client_program(name: &str) -> Result<PathBuf, String> {
    let program = target_directory().join(format!("{name}/debug/{name}-check"));
    let reason = || format!("`tests/run full` has not built tests/{name}");
    program.exists().then_some(program).ok_or_else(reason)
}

/// `target/PROFILE`. Cargo puts a test into `target/PROFILE/build/PACKAGE/HASH/out`.
fn profile_directory() -> PathBuf {
    let test = std::env::current_exe().expect("a test has a path");
    let build = test.ancestors().nth(4).filter(|directory| directory.ends_with("build"));
    let profile = build.and_then(Path::parent);
    profile.unwrap_or_else(|| panic!("{} is not where cargo puts a test", test.display())).into()
}

/// Cargo's `target` directory.
pub(crate) fn target_directory() -> PathBuf {
    profile_directory().parent().expect("a profile lies in the target directory").to_owned()
}

/// Cargo without its variables for the test's package: `ring` and everything that uses TLS is
/// rebuilt when they change.
fn cargo() -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    for (name, _) in std::env::vars_os() {
        let name = name.to_string_lossy();
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(&*name);
        }
    }
    cargo
}

/// Builds the programs for a plain `cargo test`, and returns their directory. All are built at once,
/// so that no build runs beside a server, and with the workspace's features, as the tests are.
fn build() -> PathBuf {
    let directory = profile_directory();
    let mut build = cargo();
    build.args(["build", "--quiet", "--workspace", "--exclude=mainstay"]);
    build.args(["--bin=mainstay", "--bin=mainstayctl", "--bin=mainstay-bench"]);
    if directory.ends_with("release") {
        build.arg("--release");
    }
    let status = build.status().expect("cargo runs");
    assert!(status.success(), "the programs do not build");
    directory
}

/// A directory that goes away with the test.
#[derive(Debug)]
pub struct Directory(tempfile::TempDir);

impl Directory {
    pub fn new() -> Directory {
        let directory = tempfile::TempDir::with_prefix("mainstay-test-");
        Directory(directory.expect("a temporary directory can be made"))
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }
}

impl Default for Directory {
    fn default() -> Directory {
        Directory::new()
    }
}

/// A running server.
#[derive(Debug)]
pub struct Mainstay {
    child: Child,
    /// What it serves etcd clients on, as `127.0.0.1:PORT`.
    pub etcd: String,
    /// Its standard output until it was ready.
    pub banner: String,
    /// A file without a name. Unlike a pipe with a reader thread, it never lags behind the server.
    stderr: File,
}

impl Mainstay {
    /// `mainstay store` with its data in `directory`, and more flags.
    pub fn store(directory: &Path, flags: &[&str]) -> Mainstay {
        let mut command = Command::new(binary());
        command.arg("store").arg("--data-dir").arg(directory);
        if !flags.iter().any(|flag| flag.starts_with("--listen-client-urls")) {
            command.arg("--listen-client-urls=http://127.0.0.1:0");
        }
        command.args(flags);
        Mainstay::spawn(command)
    }

    /// `mainstay serve`: etcd and Kubernetes, on free ports.
    pub fn serve(directory: &Path, flags: &[&str]) -> Mainstay {
        let mut command = Command::new(binary());
        command.arg("serve").arg("--data-dir").arg(directory);
        command.arg("--listen-client-urls=http://127.0.0.1:0");
        if !flags.iter().any(|flag| flag.starts_with("--secure-port")) {
            command.arg("--secure-port=0");
        }
        command.args(flags);
        Mainstay::spawn(command)
    }

    /// `mainstay apiserver`: Kubernetes on a free port, with objects in the etcd at these URLs.
    pub fn apiserver(directory: &Path, etcd: &str, flags: &[&str]) -> Mainstay {
        let mut command = Command::new(binary());
        command.arg("apiserver").arg("--data-dir").arg(directory).arg("--secure-port=0");
        command.arg(format!("--etcd-servers={etcd}")).args(flags);
        Mainstay::spawn(command)
    }

    /// Starts any server command line and waits until it is ready.
    pub fn spawn(mut command: Command) -> Mainstay {
        add_runtime_flags(&mut command);
        let directory = Directory::new();
        let stderr =
            File::options().read(true).append(true).create(true).open(directory.path().join("log"));
        let stderr = stderr.expect("a temporary file can be made");
        drop(directory);
        let mut child = command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(stderr.try_clone().expect("a descriptor"))
            .spawn()
            .expect("the binary starts");
        let (lines, received) = mpsc::channel();
        let output = BufReader::new(child.stdout.take().expect("piped"));
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if lines.send(line).is_err() {
                    return;
                }
            }
        });
        let mut server = Mainstay { child, etcd: String::new(), banner: String::new(), stderr };
        let deadline = Instant::now() + TIMEOUT;
        while !server.banner.contains(READY) {
            let left = deadline.saturating_duration_since(Instant::now());
            match received.recv_timeout(left) {
                Ok(line) => server.banner += &format!("{line}\n"),
                Err(_) => {
                    panic!("no ready line; stdout: {}stderr: {}", server.banner, server.stderr())
                }
            }
        }
        let url = server.banner.lines().find_map(|line| line.trim().strip_prefix("etcd v3:"));
        let url = url.expect("the banner names the URL").trim();
        server.etcd = url.split_once("://").expect("a URL").1.to_owned();
        server
    }

    /// Its standard error so far, which has everything from before the banner. Later lines are
    /// written by a thread of their own, so use [`wait_for_log`](Self::wait_for_log) for them.
    pub fn stderr(&self) -> String {
        let mut bytes = vec![0; self.stderr.metadata().expect("an open file").len() as usize];
        self.stderr.read_exact_at(&mut bytes, 0).expect("it only grows");
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Waits until its standard error contains `text`.
    #[track_caller]
    pub fn wait_for_log(&self, text: &str) {
        wait_for(&format!("{text:?} is logged"), || self.stderr().contains(text));
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Its resident memory.
    pub fn memory_bytes(&self) -> usize {
        self.proc_bytes("status", "VmRSS:")
    }

    /// Its anonymous memory in huge pages.
    pub fn huge_page_bytes(&self) -> usize {
        self.proc_bytes("smaps_rollup", "AnonHugePages:")
    }

    fn proc_bytes(&self, file: &str, name: &str) -> usize {
        let path = format!("/proc/{}/{file}", self.child.id());
        let text = std::fs::read_to_string(path).expect("it runs");
        let line = text.lines().find_map(|line| line.strip_prefix(name));
        let kilobytes = line.and_then(|line| line.trim().strip_suffix("kB"));
        kilobytes.and_then(|text| text.trim().parse::<usize>().ok()).expect("a number") << 10
    }

    pub fn is_running(&mut self) -> bool {
        self.child.try_wait().expect("our own child").is_none()
    }

    /// Sends a signal, by name without SIG.
    pub fn signal(&self, name: &str) {
        signal(&self.child, name);
    }

    /// Stops it with SIGTERM and waits for its exit.
    pub fn stop(self) -> ExitStatus {
        self.signal("TERM");
        self.end()
    }

    /// Waits until it has stopped by itself.
    pub fn end(mut self) -> ExitStatus {
        Wait::STOP.until("the server stops", || self.child.try_wait().expect("our own child"))
    }

    /// Ends it as a crash would.
    pub fn kill(mut self) {
        self.child.kill().expect("our own child");
        self.child.wait().expect("our own child");
    }
}

impl Drop for Mainstay {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
        if std::thread::panicking() {
            eprintln!("the server's standard error:\n{}", self.stderr());
        }
    }
}

/// Runs a server command line that must be refused, and returns its standard error.
#[track_caller]
pub fn refusal(mut command: Command) -> String {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the binary starts");
    let banner = BufReader::new(child.stdout.take().expect("piped"));
    if banner.lines().map_while(Result::ok).any(|line| line.contains(READY)) {
        child.kill().expect("our own child");
    }
    let output = child.wait_with_output().expect("our own child");
    assert_matches!(output.status.code(), Some(1 | 2), "{command:?} was not refused");
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Applies `MAINSTAY_TEST_CORES`, `MAINSTAY_TEST_IO_BACKEND` and `MAINSTAY_TEST_IO_POLLING`, unless
/// the test sets the flag. A request that lacks a check of its limits ends the server, unless
/// `MAINSTAY_TEST_UNCHECKED` says otherwise.
pub(crate) fn add_runtime_flags(command: &mut Command) {
    if std::env::var_os("MAINSTAY_TEST_UNCHECKED").is_none() {
        command.env("MAINSTAY_TEST_UNCHECKED", "abort");
    }
    let polls = command.get_args().any(|given| given == "--io-polling");
    if std::env::var_os("MAINSTAY_TEST_IO_POLLING").is_some() && !polls {
        command.arg("--io-polling");
    }
    for (variable, flag) in
        [("MAINSTAY_TEST_CORES", "--cores"), ("MAINSTAY_TEST_IO_BACKEND", "--io-backend")]
    {
        let is_set = command.get_args().any(|given| given.to_string_lossy().starts_with(flag));
        if let Some(value) = std::env::var_os(variable).filter(|_| !is_set) {
            command.arg(flag).arg(value);
        }
    }
}

/// Makes io_uring's system calls fail with EPERM in the command's process, as the default seccomp
/// profiles of Docker and containerd do.
#[allow(unsafe_code)] // seccomp has no safe wrapper among the dependencies
pub fn deny_io_uring(command: &mut Command) {
    use libc::{BPF_ABS, BPF_JGE, BPF_JGT, BPF_JMP, BPF_LD, BPF_RET, BPF_W};
    let rule = |code: u32, jt, jf, k| libc::sock_filter { code: code as u16, jt, jf, k };
    let mut rules = [
        rule(BPF_LD | BPF_W | BPF_ABS, 0, 0, 0),
        rule(BPF_JMP | BPF_JGE, 0, 2, libc::SYS_io_uring_setup as u32),
        rule(BPF_JMP | BPF_JGT, 1, 0, libc::SYS_io_uring_register as u32),
        rule(BPF_RET, 0, 0, libc::SECCOMP_RET_ERRNO | libc::EPERM as u32),
        rule(BPF_RET, 0, 0, libc::SECCOMP_RET_ALLOW),
    ];
    let install = move || {
        let program = libc::sock_fprog { len: rules.len() as u16, filter: rules.as_mut_ptr() };
        let mode = libc::c_ulong::from(libc::SECCOMP_MODE_FILTER);
        // SAFETY: the program and its rules outlive the call, which copies them.
        let is_installed = unsafe {
            libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_u64, 0_u64, 0_u64, 0_u64) == 0
                && libc::prctl(libc::PR_SET_SECCOMP, mode, &raw const program) == 0
        };
        if is_installed { Ok(()) } else { Err(std::io::Error::last_os_error()) }
    };
    // SAFETY: the closure only makes system calls, which is allowed between fork and exec.
    unsafe { command.pre_exec(install) };
}

/// Sends the signal `name` to `child`. After STOP, waits until none of its threads can run: the
/// others go on until the thread that received the signal is scheduled.
pub(crate) fn signal(child: &Child, name: &str) {
    let status = Command::new("kill").args([format!("-{name}"), child.id().to_string()]).status();
    assert!(status.expect("kill runs").success(), "kill -{name}");
    if name == "STOP" {
        Wait::EAGER.until("the process is paused", || is_paused(child));
    }
}

/// Whether each thread is stopped, has ended or waits for a device.
fn is_paused(child: &Child) -> bool {
    let threads = std::fs::read_dir(format!("/proc/{}/task", child.id())).expect("our own child");
    threads.flatten().all(|thread| {
        let stat = std::fs::read_to_string(thread.path().join("stat")).unwrap_or_default();
        stat.rsplit_once(") ").is_none_or(|(_, state)| !state.starts_with(['R', 'S']))
    })
}

/// Writes a program that runs the server after some shell commands. Another process writes it,
/// because a file that this one has open may be inherited, and could not be executed then.
pub fn wrapped_server(directory: &Path, commands: &str) -> PathBuf {
    let path = directory.join("wrapper");
    let server = binary().display();
    let script = format!("#!/bin/sh\nset -e\n{commands}\nexec '{server}' \"$@\"\n");
    let write = r#"printf %s "$1" > "$0" && chmod +x "$0""#;
    assert!(
        Command::new("sh")
            .args(["-c", write])
            .arg(&path)
            .arg(script)
            .status()
            .expect("sh runs")
            .success()
    );
    path
}
