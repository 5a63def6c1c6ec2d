//! The name and address by which the cluster knows a member. They are in its data directory, so that a
//! new host name or default route does not change them.

use std::io;
use std::net::IpAddr;
use std::path::Path;

use mainstay_net::atomic_file;
use serde::{Deserialize, Serialize};

const FILE: &str = "admitted.json";

#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub struct Admitted {
    pub name: String,
    /// `None` if its peer URLs have host names.
    pub address: Option<IpAddr>,
}

impl Admitted {
    /// `None` before the member's first start with this release.
    pub fn read(data_dir: &Path) -> Option<Admitted> {
        serde_json::from_slice(&std::fs::read(data_dir.join(FILE)).ok()?).ok()
    }

    pub fn write(&self, data_dir: &Path) -> io::Result<()> {
        if Admitted::read(data_dir).as_ref() == Some(self) {
            return Ok(());
        }
        atomic_file::replace(&data_dir.join(FILE), &serde_json::to_string(self)?, 0o600, |_| Ok(()))
    }
}
