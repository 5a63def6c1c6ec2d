//! The releases of a node's programs. Kubernetes allows none that is newer than its API server.

use std::io::{Read as _, Seek as _};
use std::process::{Command, Stdio};
use std::time::Instant;

use mainstay_machinery::release::Release;

use super::config::{self, NodeConfig};
use super::limits::{SUPERVISION_INTERVAL, VERSION_TIMEOUT};
use super::program::Program;
use super::reconcile::Node;
use crate::api::Api;
use crate::failure::Failure;
use crate::link::on_path;
use crate::report::note;

/// The minor release of each program that is installed and names one.
pub(crate) struct Versions(Vec<(Program, u8)>);

/// The minor release in `v1.37.3`, `1.37` or `kube=1.37`.
pub(super) fn minor_of(text: &str) -> Option<u8> {
    let (_, rest) = text
        .split_once("1.")
        .filter(|(before, _)| !before.contains(|it: char| it.is_ascii_digit()))?;
    rest.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
}

/// Fails unless the programs can be started. A node is of some use without kube-proxy.
pub(super) fn require_installed(config: &NodeConfig) -> Result<(), Failure> {
    for &program in config.programs.keys().filter(|program| on_path(program.name()).is_none()) {
        if program != Program::KubeProxy {
            return Err(Failure::other(format!(
                "{program} is not on PATH. Install it in /usr/local/bin, or leave it out of `programs` in {}",
                config::FILE
            )));
        }
        note("kube-proxy is not on PATH, so Services will not be routed");
    }
    Ok(())
}

impl Versions {
    /// Of a node whose programs are about to be started.
    pub(crate) fn of_installed(node: &Node) -> Result<Versions, Failure> {
        let config = node.config()?;
        require_installed(&config)?;
        Ok(Versions::read(&config))
    }

    pub(super) fn read(config: &NodeConfig) -> Versions {
        let of = |program: Program| {
            let minor = config
                .flag(program, "--emulated-version")
                .and_then(minor_of)
                .or_else(|| ask(program));
            if minor.is_none() {
                note(format!(
                    "`{program} --version` names no release, so it is not compared with the server's"
                ));
            }
            Some((program, minor?))
        };
        std::thread::scope(|scope| {
            let installed =
                config.programs.keys().filter(|program| on_path(program.name()).is_some());
            let asking = Vec::from_iter(installed.map(|&program| scope.spawn(move || of(program))));
            Versions(asking.into_iter().filter_map(|thread| thread.join().ok().flatten()).collect())
        })
    }

    /// The release for a new cluster: that of the newest program.
    pub(crate) fn release(&self) -> Result<Option<Release>, Failure> {
        self.require_at_most(Release::NEWEST.minor())?;
        let newest = self.0.iter().map(|(_, minor)| *minor).max();
        Ok(newest.map(|minor| Release::new(minor.max(Release::OLDEST.minor()))))
    }

    /// Refuses programs that are newer than this server, and names those that are too old for it.
    pub(super) fn check(&self, api: &Api) -> Result<(), Failure> {
        let served = api.get("/version")?["gitVersion"].as_str().and_then(minor_of);
        let served = served.ok_or_else(|| Failure::other("the server names no release"))?;
        self.require_at_most(served)?;
        for (program, minor) in &self.0 {
            let supported_age = if program.is_of_control_plane() { 1 } else { 3 };
            if served - minor > supported_age {
                note(format!(
                    "Kubernetes does not support {program} 1.{minor} with a server of 1.{served}. Upgrade it, or \
                     start a new cluster with --emulated-version=1.{}",
                    minor.max(&Release::OLDEST.minor())
                ));
            }
        }
        Ok(())
    }

    fn require_at_most(&self, served: u8) -> Result<(), Failure> {
        let Some(&(program, minor)) =
            self.0.iter().max_by_key(|(_, minor)| *minor).filter(|(_, minor)| *minor > served)
        else {
            return Ok(());
        };
        let remedy = if minor <= Release::NEWEST.minor() {
            format!(
                "start the server with --emulated-version=1.{minor}, as docs/how-to/upgrades.md says"
            )
        } else {
            "upgrade Mainstay".to_owned()
        };
        Err(Failure::other(format!(
            "{program} 1.{minor} is newer than the server's Kubernetes 1.{served}, and may wait for ever for an \
             API that is missing. Install the programs of 1.{served}, or {remedy}"
        )))
    }
}

fn ask(program: Program) -> Option<u8> {
    // A pipe would stay open as long as any process that the program has started.
    let mut output = tempfile::tempfile().ok()?;
    let mut command = Command::new(program.name());
    command
        .arg("--version")
        .stdin(Stdio::null())
        .stderr(Stdio::null())
        .stdout(output.try_clone().ok()?);
    let mut child = command.spawn().ok()?;
    let started = Instant::now();
    while child.try_wait().ok()?.is_none() {
        if started.elapsed() > VERSION_TIMEOUT {
            child.kill().ok()?;
        }
        std::thread::sleep(SUPERVISION_INTERVAL / 10);
    }
    let mut text = String::new();
    output.rewind().and_then(|()| output.read_to_string(&mut text)).ok()?;
    minor_of(text.strip_prefix("Kubernetes ")?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_cluster_gets_the_release_of_its_newest_program() {
        let release = |minors: [u8; 2]| {
            let versions =
                Versions(vec![(Program::Kubelet, minors[0]), (Program::KubeScheduler, minors[1])]);
            versions
                .release()
                .map(|release| release.unwrap().minor())
                .map_err(|error| error.to_string())
        };
        assert_eq!(release([34, 36]), Ok(36));
        assert_eq!(release([32, 33]), Ok(Release::OLDEST.minor()));
        assert!(release([99, 36]).unwrap_err().contains("upgrade Mainstay"));
        let minors = ["v1.37.3-rc.1+x", "kube=1.36", "v21.3", ""].map(minor_of);
        assert_eq!(minors, [Some(37), Some(36), None, None]);
    }
}
