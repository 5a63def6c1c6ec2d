//! `mainstayctl link`: creates the links under which `mainstay` acts as etcd and kube-apiserver.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use clap::Args;
use mainstay_runtime::shell::quoted;

use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct Link {
    /// Directory for the links; created if missing
    directory: PathBuf,
    /// The server program [default: the mainstay beside this program, or on PATH]
    #[arg(long, value_name = "FILE")]
    mainstay: Option<PathBuf>,
}

/// The first executable file called `name` on `PATH`.
pub(crate) fn on_path(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|directory| directory.join(name)).find(|file| is_program(file))
}

fn is_program(file: &Path) -> bool {
    file.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
}

/// The server program: `given`, or else the one beside this program or on `PATH`.
pub(crate) fn server_program(given: Option<PathBuf>) -> Result<PathBuf, Failure> {
    let beside = || Some(std::env::current_exe().ok()?.with_file_name("mainstay"));
    let server = given.or_else(|| beside().filter(|file| is_program(file)));
    let server = server.or_else(|| on_path("mainstay")).filter(|file| is_program(file));
    let server = server.ok_or_else(|| Failure::other("mainstay was not found; use --mainstay"))?;
    server.canonicalize().map_err(Failure::file("resolving", &server))
}

impl Link {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let server = server_program(self.mainstay)?;
        fs::create_dir_all(&self.directory).map_err(Failure::file("creating", &self.directory))?;
        let directory =
            self.directory.canonicalize().map_err(Failure::file("resolving", &self.directory))?;

        let links = ["etcd", "kube-apiserver"].map(|name| directory.join(name));
        if let Some(file) = links.iter().find(|link| link.exists() && !link.is_symlink()) {
            return Err(Failure::other(format!(
                "{} is not a link and is left alone; choose another directory",
                file.display()
            )));
        }
        for link in &links {
            if link.is_symlink() {
                fs::remove_file(link).map_err(Failure::file("replacing", link))?;
            }
            symlink(&server, link).map_err(Failure::file("creating", link))?;
        }
        // envtest expects kubectl in the same directory.
        let link = directory.join("kubectl");
        if let Some(kubectl) = on_path("kubectl").and_then(|file| file.canonicalize().ok())
            && link.symlink_metadata().is_err()
        {
            symlink(kubectl, &link).map_err(Failure::file("creating", &link))?;
        }
        println!("export KUBEBUILDER_ASSETS={}", quoted(&directory));
        Ok(())
    }
}
