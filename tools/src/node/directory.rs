//! A node's directory. All paths in its files are relative, so a worker's can be copied to another machine.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use mainstay_credentials::kubeconfig::{Endpoint, Kubeconfig, read_file};
use mainstay_net::atomic_file;
use mainstay_pki::bundle;
use mainstay_pki::node::USER_PREFIX;
use mainstay_runtime::shell::quoted;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::program::Program;
use crate::credentials::Identity;
use crate::failure::Failure;

/// The kubelet's own settings, which the operator writes.
pub(super) const DROP_INS: &str = "kubelet.conf.d";

/// The certificates that a kubelet has requested itself.
pub(super) const KUBELET_CLIENT: &str = "kubelet-pki/kubelet-client-current.pem";
pub(super) const KUBELET_SERVER: &str = "kubelet-pki/kubelet-server-current.pem";

#[derive(Clone)]
pub(super) struct Directory(PathBuf);

impl Directory {
    pub(super) fn create(path: &Path) -> Result<Directory, Failure> {
        let drop_ins = path.join(DROP_INS);
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&drop_ins);
        created.map_err(Failure::file("creating", &drop_ins))?;
        Directory::open(path)
    }

    pub(super) fn open(path: &Path) -> Result<Directory, Failure> {
        path.canonicalize().map(Directory).map_err(Failure::file("opening", path))
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// Excludes other writers until the result is dropped.
    pub(super) fn lock(&self) -> Result<File, Failure> {
        File::open(&self.0)
            .and_then(|file| file.lock().map(|()| file))
            .map_err(Failure::file("locking", &self.0))
    }

    /// The lock that a running agent holds, or `None` if one does.
    pub(super) fn lock_as_agent(&self) -> Result<Option<File>, Failure> {
        let path = self.path("agent.lock");
        let file = File::options()
            .append(true)
            .create(true)
            .open(&path)
            .map_err(Failure::file("opening", &path))?;
        match file.try_lock() {
            Ok(()) => Ok(Some(file)),
            Err(fs::TryLockError::WouldBlock) => Ok(None),
            Err(fs::TryLockError::Error(error)) => Err(Failure::file("locking", &path)(error)),
        }
    }

    pub(super) fn read(&self, name: &str) -> Result<Option<String>, Failure> {
        match mainstay_text::read(&self.path(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            read => read.map(Some).map_err(Failure::file("reading", &self.path(name))),
        }
    }

    pub(super) fn read_json<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Failure> {
        let parsed = self.read(name)?.map(|text| serde_json::from_str(&text)).transpose();
        parsed.map_err(|error| {
            Failure::other(format!("{} is damaged: {error}", self.path(name).display()))
        })
    }

    /// `None` if the kubeconfig is absent or damaged.
    pub(super) fn endpoint(&self, name: &str) -> Option<Endpoint> {
        Kubeconfig::read(&self.path(name)).ok()?.context(None).ok()?.endpoint(&read_file).ok()
    }

    /// The certificate in a program's kubeconfig.
    pub(super) fn identity(&self, program: Program) -> Option<Identity> {
        let Endpoint { certificate, key, .. } = self.endpoint(&program.kubeconfig_file())?;
        let identity =
            Identity { certificate: certificate.try_into().ok()?, key: key.try_into().ok()? };
        (!identity.key.is_empty()).then_some(identity)
    }

    /// The node that the kubelet's certificate is for.
    pub(super) fn certified_name(&self) -> Option<String> {
        let user = bundle::common_name(self.identity(Program::Kubelet)?.certificate.as_bytes())?;
        user.strip_prefix(USER_PREFIX).map(str::to_owned)
    }

    /// The names and contents of the kubelet's drop-ins, in order.
    pub(super) fn drop_ins(&self) -> Vec<(PathBuf, Vec<u8>)> {
        let paths = self
            .path(DROP_INS)
            .read_dir()
            .into_iter()
            .flatten()
            .flatten()
            .map(|entry| entry.path());
        let paths =
            paths.filter(|path| path.extension().is_some_and(|extension| extension == "conf"));
        let mut files =
            Vec::from_iter(paths.map(|path| (path.clone(), fs::read(path).unwrap_or_default())));
        files.sort();
        files
    }

    /// Gives a file this content, unless it has it. Only its owner can read it.
    pub(super) fn write(&self, name: &str, content: &str) -> Result<(), Failure> {
        self.write_with_mode(name, content, 0o600)
    }

    pub(super) fn write_json(&self, name: &str, value: &impl Serialize) -> Result<(), Failure> {
        self.write(name, &(serde_json::to_string_pretty(value).map_err(Failure::other)? + "\n"))
    }

    /// Writes the scripts `run` and `renew`. A worker finds `mainstayctl` on its own machine's `PATH`.
    pub(super) fn write_launchers(&self, is_member: bool) -> Result<(), Failure> {
        let program = if is_member {
            std::env::current_exe().map_err(Failure::other)?
        } else {
            "mainstayctl".into()
        };
        let agent = format!("#!/bin/sh\nexec {} agent \"$(dirname \"$0\")\"", quoted(program));
        self.write_with_mode("run", &format!("{agent} \"$@\"\n"), 0o700)?;
        self.write_with_mode("renew", &format!("{agent} --renew\n"), 0o700)
    }

    pub(super) fn remove(&self, name: &str) -> Result<(), Failure> {
        match fs::remove_file(self.path(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(Failure::file("removing", &self.path(name))),
        }
    }

    /// Replaces a file by renaming, since a running program may be reading it.
    fn write_with_mode(&self, name: &str, content: &str, mode: u32) -> Result<(), Failure> {
        let path = self.path(name);
        if fs::read(&path).is_ok_and(|present| present == content.as_bytes()) {
            return Ok(());
        }
        // The operator's file may be a link.
        let path =
            if name == super::config::FILE { path.canonicalize().unwrap_or(path) } else { path };
        atomic_file::replace(&path, content, mode, |_| Ok(()))
            .map_err(Failure::file("writing", &path))
    }
}
