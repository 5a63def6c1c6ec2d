//! The real `kubectl`, when this machine has one.

use std::io::{BufRead, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use serde_json::Value;

use crate::wait::wait_for;

/// How long a line, or a state that is waited for, may take on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Reports a skipped test.
pub fn skipped(what: &str) {
    crate::skip(what, "kubectl is not on PATH");
}

pub fn is_present() -> bool {
    let mut command = Command::new("kubectl");
    command.args(["version", "--client"]).stdout(Stdio::null()).stderr(Stdio::null());
    command.status().is_ok()
}

/// kubectl against one server.
#[derive(Debug, Clone)]
pub struct Kubectl {
    kubeconfig: PathBuf,
    /// kubectl's discovery cache. It is keyed by host and port, so tests must not share it.
    cache: PathBuf,
    /// More of its environment.
    environment: Vec<(String, String)>,
}

/// How a command ended.
#[derive(Debug)]
pub struct CommandOutput {
    pub success: bool,
    pub stdout: String,
    pub stderr: String,
}

impl Kubectl {
    /// `data_dir` is the server's: its kubeconfig lies there.
    pub fn new(data_dir: &Path) -> Kubectl {
        Kubectl {
            kubeconfig: data_dir.join("admin.kubeconfig"),
            cache: data_dir.join("kubectl-cache"),
            environment: Vec::new(),
        }
    }

    /// The same with another variable in its environment.
    pub fn with(mut self, name: &str, value: &str) -> Kubectl {
        self.environment.push((name.to_owned(), value.to_owned()));
        self
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("kubectl");
        command
            .env("KUBECONFIG", &self.kubeconfig)
            .env("KUBE_CACHE_DIR", &self.cache)
            .env_remove("KUBE_EDITOR")
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .arg(format!("--cache-dir={}", self.cache.display()))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        command
    }

    fn finish(mut command: Command, input: &str) -> CommandOutput {
        let mut child = command.spawn().expect("kubectl starts");
        // A command that takes no input may have ended already.
        let _closed = child.stdin.take().expect("piped").write_all(input.as_bytes());
        let output = child.wait_with_output().expect("our own child");
        CommandOutput {
            success: output.status.success(),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        }
    }

    /// Runs a command to its end, with `input` on standard input.
    pub fn run_with(&self, arguments: &[&str], input: &str) -> CommandOutput {
        Kubectl::finish(self.command(arguments), input)
    }

    /// What a command that works prints.
    pub fn ok(&self, arguments: &[&str]) -> String {
        self.ok_with(arguments, "")
    }

    /// The same, with `input` on standard input.
    pub fn ok_with(&self, arguments: &[&str], input: &str) -> String {
        let result = self.run_with(arguments, input);
        assert!(result.success, "kubectl {arguments:?}: {}{}", result.stdout, result.stderr);
        result.stdout
    }

    /// Runs a command that must fail, and returns its standard error.
    pub fn fails(&self, arguments: &[&str], input: &str) -> String {
        let result = self.run_with(arguments, input);
        assert!(!result.success, "kubectl {arguments:?} worked: {}", result.stdout);
        result.stderr
    }

    /// The object that a command prints, as JSON.
    pub fn json(&self, arguments: &[&str]) -> Value {
        let arguments = [arguments, &["-o", "json"]].concat();
        serde_json::from_str(&self.ok(&arguments)).expect("kubectl prints JSON")
    }

    /// Repeats a command until its output satisfies `condition`.
    pub fn until(
        &self,
        arguments: &[&str],
        condition: impl Fn(&CommandOutput) -> bool,
    ) -> CommandOutput {
        wait_for(&format!("other output of kubectl {arguments:?}"), || {
            let result = self.run_with(arguments, "");
            if condition(&result) { Ok(result) } else { Err(format!("{result:?}")) }
        })
    }

    /// Starts a long-running command, such as a watch.
    pub fn start(&self, arguments: &[&str]) -> Running {
        let mut child = self.command(arguments).spawn().expect("kubectl starts");
        let output = BufReader::new(child.stdout.take().expect("piped"));
        let (send, lines) = mpsc::channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if send.send(line).is_err() {
                    return;
                }
            }
        });
        Running { child, lines }
    }
}

/// A running command, killed on drop.
#[derive(Debug)]
pub struct Running {
    child: Child,
    lines: mpsc::Receiver<String>,
}

impl Running {
    /// The next line that it prints.
    pub fn line(&self) -> String {
        self.lines.recv_timeout(TIMEOUT).expect("kubectl prints another line")
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}
