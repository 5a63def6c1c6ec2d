//! Holds servers to a memory budget.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use crate::process::{Directory, binary, wrapped_server};

/// The anonymous resident memory of a process, which the budget is about. `None` once it has ended.
pub fn anonymous_bytes(pid: u32) -> Option<usize> {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let kib: usize = status.split_once("RssAnon:")?.1.split_whitespace().next()?.parse().ok()?;
    Some(kib << 10)
}

/// The most anonymous memory that any of some processes has had. The kernel's own peak includes mapped files.
#[derive(Debug, Default)]
pub struct Peak(Arc<AtomicUsize>);

impl Peak {
    /// Samples a process until it ends or this is dropped.
    pub fn follow(&self, pid: u32) {
        let peak = Arc::downgrade(&self.0);
        std::thread::spawn(move || {
            while let Some((peak, bytes)) = peak.upgrade().zip(anonymous_bytes(pid)) {
                peak.fetch_max(bytes, Relaxed);
                std::thread::sleep(Duration::from_millis(2));
            }
        });
    }

    /// Returns the peak, and begins a new one.
    pub fn take_bytes(&self) -> usize {
        self.0.swap(0, Relaxed)
    }
}

/// A server program with a limit that the kernel enforces, if `MAINSTAY_TEST_CGROUP` names a directory in which
/// the test may make memory cgroups. Without that variable it is the plain program.
#[derive(Debug)]
pub struct ConfinedServer {
    program: PathBuf,
    cgroups: Option<(PathBuf, String)>,
    _directory: Directory,
}

impl ConfinedServer {
    /// Each process gets a cgroup of its own with this limit.
    pub fn new(limit_bytes: usize) -> ConfinedServer {
        let directory = Directory::new();
        let Some(parent) = std::env::var_os("MAINSTAY_TEST_CGROUP").map(PathBuf::from) else {
            return ConfinedServer {
                program: binary().to_owned(),
                cgroups: None,
                _directory: directory,
            };
        };
        let prefix = format!("{}-", directory.path().file_name().expect("a name").display());
        let commands = format!(
            "own='{}'$$ && mkdir \"$own\"\n\
             for file in memory.max memory.limit_in_bytes; do\n\
                 [ ! -e \"$own/$file\" ] || echo {limit_bytes} >\"$own/$file\"\n\
             done\n\
             echo $$ >\"$own/cgroup.procs\"",
            parent.join(&prefix).display()
        );
        let program = wrapped_server(directory.path(), &commands);
        ConfinedServer { program, cgroups: Some((parent, prefix)), _directory: directory }
    }

    pub fn program(&self) -> &Path {
        &self.program
    }
}

impl Drop for ConfinedServer {
    fn drop(&mut self) {
        let Some((parent, prefix)) = &self.cgroups else { return };
        for entry in std::fs::read_dir(parent).into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().starts_with(prefix) {
                let _still_in_use = std::fs::remove_dir(entry.path());
            }
        }
    }
}
