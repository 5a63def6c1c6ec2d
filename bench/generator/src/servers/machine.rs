//! The hardware and versions recorded in each report.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use mainstay_runtime::shell::quoted;
use serde::{Deserialize, Serialize};

/// Timeout of `--version`.
const VERSION_TIMEOUT: Duration = Duration::from_secs(10);

/// A description of the machine.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct MachineInfo {
    /// Processor model.
    pub processor: String,
    /// Cores that this process may use.
    pub cores: usize,
    /// Memory of the machine.
    pub memory_bytes: u64,
    /// Kernel name and version.
    pub kernel: String,
    /// File system type, device and options beneath the data directories.
    pub filesystem: String,
    /// Version of the measuring tool.
    pub tool_version: String,
    /// The command that was run.
    pub command: String,
}

impl MachineInfo {
    /// Describes this machine. `directory` is the parent of the data directories.
    #[must_use]
    pub fn collect(directory: &Path) -> Self {
        let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
        let directory = directory.canonicalize().unwrap_or_else(|_| directory.to_owned());
        let words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
        Self {
            processor: labelled(&read("/proc/cpuinfo"), "model name").unwrap_or_default(),
            cores: std::thread::available_parallelism().map_or(0, usize::from),
            memory_bytes: memory(&read("/proc/meminfo")),
            kernel: format!("Linux {}", read("/proc/sys/kernel/osrelease").trim()),
            filesystem: mount_of(&read("/proc/self/mounts"), &directory).unwrap_or_default(),
            tool_version: env!("CARGO_PKG_VERSION").to_owned(),
            command: without_passwords(words).map(quoted).collect::<Vec<_>>().join(" "),
        }
    }
}

fn labelled(text: &str, label: &str) -> Option<String> {
    let line = text.lines().find(|line| line.starts_with(label))?;
    Some(line.split_once(':')?.1.trim().to_owned())
}

fn memory(meminfo: &str) -> u64 {
    let kibibytes = labelled(meminfo, "MemTotal")
        .and_then(|value| value.split_whitespace().next()?.parse::<u64>().ok());
    kibibytes.unwrap_or_default() * 1024
}

/// The mount whose path is the longest prefix of `path`.
fn mount_of(mounts: &str, path: &Path) -> Option<String> {
    let mount = mounts
        .lines()
        .filter_map(|line| {
            let mut fields = line.split(' ');
            let device = fields.next()?;
            let at = fields.next()?;
            let kind = fields.next()?;
            let options = fields.next()?;
            path.starts_with(at).then_some((at.len(), kind, device, options))
        })
        .max_by_key(|(length, ..)| *length)?;
    Some(format!("{} on {} ({})", mount.1, mount.2, mount.3))
}

/// Masks the passwords of `--password` and `--user`, because reports are shared.
fn without_passwords(words: impl Iterator<Item = String>) -> impl Iterator<Item = String> {
    let mut previous = String::new();
    words.map(move |word| {
        let flag = std::mem::replace(&mut previous, word.clone());
        let visible = match word.split_once('=') {
            _ if flag == "--password" => Some(0),
            Some(("--password", _)) => Some("--password=".len()),
            Some(("--user", _)) => word.find(':').map(|colon| colon + 1),
            _ if flag == "--user" => word.find(':').map(|colon| colon + 1),
            _ => None,
        };
        visible.map_or(word.clone(), |length| format!("{}PASSWORD", &word[..length]))
    })
}

/// The first line of `binary --version`, or "unknown version".
#[must_use]
pub fn version(binary: &Path) -> String {
    let unknown = || "unknown version".to_owned();
    let spawned = Command::new(binary)
        .arg("--version")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn();
    let Ok(mut child) = spawned else { return unknown() };
    let deadline = Instant::now() + VERSION_TIMEOUT;
    while matches!(child.try_wait(), Ok(None)) && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(5));
    }
    let _ = child.kill(); // it has ended, or took too long
    let mut text = String::new();
    if let Some(out) = child.stdout.take() {
        let _ = out.take(4096).read_to_string(&mut text); // unreadable output counts as an unknown version
    }
    let _ = child.wait(); // reaps
    let first = text.lines().map(str::trim).find(|line| !line.is_empty());
    first.map_or_else(unknown, str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_mount_wins() {
        let mounts =
            "/dev/a / ext4 rw 0 0\ntmpfs /tmp tmpfs rw,nosuid 0 0\n/dev/b /tm xfs rw 0 0\n";
        for (path, expected) in [
            ("/home/x", "ext4 on /dev/a (rw)"),
            ("/tmp/x", "tmpfs on tmpfs (rw,nosuid)"),
            ("/tmpx", "ext4 on /dev/a (rw)"),
        ] {
            assert_eq!(mount_of(mounts, Path::new(path)).as_deref(), Some(expected), "{path}");
        }
    }

    #[test]
    fn passwords_are_masked() {
        let words = "--user a:b --user=a:b --user a --password b --password=b --seed 1".split(' ');
        let masked: Vec<_> = without_passwords(words.map(str::to_owned)).collect();
        assert_eq!(
            masked.join(" "),
            "--user a:PASSWORD --user=a:PASSWORD --user a --password PASSWORD --password=PASSWORD --seed 1"
        );
    }

    #[test]
    fn this_machine_is_described() {
        let machine = MachineInfo::collect(Path::new("."));
        assert!(machine.cores > 0 && machine.memory_bytes > 0, "{machine:?}");
        assert!(
            machine.kernel.len() > "Linux ".len() && !machine.filesystem.is_empty(),
            "{machine:?}"
        );
        assert_eq!(version(Path::new("/no/such/binary")), "unknown version");
    }
}
