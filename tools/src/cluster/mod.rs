//! `mainstayctl status` and `mainstayctl member`, which reach a cluster through the etcd API of one member.

mod member;
mod status;

use std::path::{Path, PathBuf};

use clap::Args;
pub(crate) use member::Member;
pub(crate) use status::Status;

use crate::credentials::DEFAULT_DATA_DIR;
use crate::failure::Failure;
use crate::remote::{Access, variables};

const PACKAGE_DATA_DIR: &str = "/var/lib/mainstay";

#[derive(Args)]
pub(crate) struct Target {
    /// The data directory of a running member [default: ./mainstay-data or /var/lib/mainstay, unless
    /// ETCDCTL_ENDPOINTS is set]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// URL of a member's etcd API. Of a list, the first that works is asked [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL", conflicts_with = "data_dir")]
    endpoints: Option<String>,
    #[command(flatten)]
    access: Access,
}

struct Resolved {
    endpoints: String,
    access: Access,
    /// That member's, if it is on this machine.
    data_dir: Option<PathBuf>,
}

impl Target {
    fn resolve(self) -> Result<Resolved, Failure> {
        let named =
            self.endpoints.or_else(variables::endpoints).filter(|_| self.data_dir.is_none());
        if let Some(endpoints) = named {
            // After `. DATA_DIR/admin.env`, these are files in that directory.
            let files = Vec::from_iter(
                ["KUBECONFIG", "ETCDCTL_CERT"].into_iter().filter_map(variables::variable),
            );
            let mut above =
                files.iter().flat_map(|path| Path::new(path).ancestors()).map(PathBuf::from);
            let is_its = |path: &PathBuf| {
                of_directory(path, &self.access).is_ok_and(|its| its.endpoints == endpoints)
            };
            return Ok(Resolved { data_dir: above.find(is_its), endpoints, access: self.access });
        }
        let usual = || {
            [DEFAULT_DATA_DIR, PACKAGE_DATA_DIR]
                .map(PathBuf::from)
                .into_iter()
                .find(|path| path.is_dir())
        };
        let data_dir = self.data_dir.or_else(usual).ok_or_else(|| {
            Failure::other(
                "run `. DATA_DIR/admin.env` first, or name a member with --data-dir or --endpoints",
            )
        })?;
        of_directory(&data_dir, &self.access)
    }
}

/// What the server has written into `admin.env`.
fn of_directory(data_dir: &Path, access: &Access) -> Result<Resolved, Failure> {
    let path = data_dir.join("admin.env");
    let text = mainstay_text::read(&path).map_err(Failure::file("reading", &path))?;
    let words = shlex::split(&text).unwrap_or_default();
    let value =
        |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    let endpoints = value("ETCDCTL_ENDPOINTS")
        .ok_or_else(|| Failure::other(format!("{} names no etcd API", path.display())))?;
    let files = ["ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"]
        .map(|name| value(name).map(PathBuf::from));
    Ok(Resolved {
        endpoints: endpoints.to_owned(),
        access: access.or_files(files),
        data_dir: Some(data_dir.to_owned()),
    })
}
