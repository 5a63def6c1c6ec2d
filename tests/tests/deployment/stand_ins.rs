//! A node's agent, with scripts in place of Kubernetes' programs.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use mainstay_credentials::kubeconfig::{Endpoint, Kubeconfig, read_file};
use mainstay_tests::process::mainstayctl;

use super::command;

pub(crate) const PROGRAMS: [&str; 4] =
    ["kubelet", "kube-proxy", "kube-scheduler", "kube-controller-manager"];

/// The programs of one machine. Each notes its process id, and ends at once while `NAME.fails` exists.
pub(crate) struct StandIns(pub(crate) PathBuf);

impl StandIns {
    pub(crate) fn install(directory: PathBuf, release: &str) -> StandIns {
        fs::create_dir_all(&directory).unwrap();
        let script = format!(
            "#!/bin/sh\n[ \"$1\" != --version ] || exec echo Kubernetes v{release}.0\n\
             echo $$ >>\"$0.pids\"\n[ -e \"$0.fails\" ] || exec sleep 300\n"
        );
        for name in PROGRAMS {
            fs::write(directory.join(name), &script).unwrap();
            fs::set_permissions(directory.join(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        StandIns(directory)
    }

    /// `mainstayctl` in `directory`, with these programs.
    pub(crate) fn ctl(&self, directory: &Path, line: &str) -> Command {
        let mut ctl = command(mainstayctl(), directory, line);
        ctl.env("PATH", format!("{}:{}", self.0.display(), std::env::var("PATH").unwrap()));
        ctl
    }

    pub(crate) fn start_agent(&self, directory: &Path, line: &str) -> Agent {
        let log = fs::File::create(self.0.join("log")).unwrap();
        Agent(self.ctl(directory, line).stdout(Stdio::null()).stderr(log).spawn().unwrap())
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.0.join("log")).unwrap()
    }

    pub(crate) fn pids(&self, name: &str) -> Vec<String> {
        let text = fs::read_to_string(self.0.join(format!("{name}.pids"))).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// How often each of [`PROGRAMS`] was started.
    pub(crate) fn starts(&self) -> [usize; 4] {
        PROGRAMS.map(|name| self.pids(name).len())
    }

    pub(crate) fn running(&self) -> [bool; 4] {
        PROGRAMS.map(|name| {
            self.pids(name).pop().is_some_and(|pid| Path::new("/proc").join(pid).exists())
        })
    }
}

pub(crate) struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        terminate(&self.0.id().to_string());
        self.0.wait().unwrap();
    }
}

pub(crate) fn terminate(pid: &str) {
    Command::new("kill").arg(pid).status().unwrap();
}

pub(crate) fn endpoint(kubeconfig: &Path) -> Endpoint {
    Kubeconfig::read(kubeconfig).unwrap().context(None).unwrap().endpoint(&read_file).unwrap()
}
