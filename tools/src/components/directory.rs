//! A directory with the configuration of Kubernetes' own programs, and the script that runs them.
//!
//! All paths in a worker's are relative, so it can be copied to another machine.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use mainstay_net::atomic_file;

use crate::failure::Failure;

const RUN: &str = include_str!("run.sh");

const KUBELET: &str = "\
# Rewritten by mainstayctl. Put changes into kubelet.conf.d/NAME.conf.
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  x509:
    clientCAFile: ca.crt
rotateCertificates: true
clusterDomain: cluster.local
failSwapOn: false
";

pub(super) struct Directory(PathBuf);

impl Directory {
    /// Creates the directory with the files that every node needs.
    pub(super) fn create(path: &Path, authority: &str, renew: &str) -> Result<Directory, Failure> {
        let drop_ins = path.join("kubelet.conf.d");
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&drop_ins);
        created.map_err(Failure::file("creating", &drop_ins))?;
        let directory = Directory(path.to_owned());
        directory.write("ca.crt", authority)?;
        directory.write("kubelet.yaml", KUBELET)?;
        directory.write_with_mode("run", RUN, 0o700)?;
        directory.write_with_mode("renew", renew, 0o700)?;
        Ok(directory)
    }

    /// An existing directory of the server's machine.
    pub(super) fn open(path: &Path) -> Result<Directory, Failure> {
        let key = path.join("signing.key");
        key.metadata().map(|_| Directory(path.to_owned())).map_err(Failure::file("reading", &key))
    }

    pub(super) fn script(&self) -> PathBuf {
        Path::new(".").join(&self.0).join("run").components().collect()
    }

    /// Writes a file that only its owner can read.
    pub(super) fn write(&self, name: &str, content: &str) -> Result<(), Failure> {
        self.write_with_mode(name, content, 0o600)
    }

    /// Creates or replaces a symbolic link.
    pub(super) fn link(&self, name: &str, target: &Path) -> Result<(), Failure> {
        let path = self.0.join(name);
        let _absent = std::fs::remove_file(&path);
        std::os::unix::fs::symlink(target, &path).map_err(Failure::file("creating", &path))
    }

    /// Writes a program's flags, one per line, including the one for its kubeconfig.
    pub(super) fn flags(&self, program: &str, flags: &[String]) -> Result<(), Failure> {
        let lines: String = flags.iter().map(|flag| format!("{flag}\n")).collect();
        self.write(
            &format!("{program}.flags"),
            &format!("--kubeconfig={program}.kubeconfig\n{lines}"),
        )
    }

    /// Replaces a file by renaming, since a running program may be reading it.
    fn write_with_mode(&self, name: &str, content: &str, mode: u32) -> Result<(), Failure> {
        let path = self.0.join(name);
        atomic_file::replace(&path, content, mode, |_| Ok(()))
            .map_err(Failure::file("writing", &path))
    }
}
