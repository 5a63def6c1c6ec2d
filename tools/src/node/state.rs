//! What the agent keeps between its runs, in two files of the node's directory.

use std::collections::BTreeMap;
use std::net::IpAddr;

use mainstay_pki::node::Trust;
use serde::{Deserialize, Serialize};

use super::directory::Directory;
use super::program::Program;
use crate::failure::Failure;

const FORMAT: u32 = 1;

/// A hash of all that each program reads only when it starts.
pub(super) type Digests = BTreeMap<Program, u64>;

/// `cluster.json`: what the node last knew of its cluster. A worker's first one comes from `join-token`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Cluster {
    pub(super) server: String,
    /// The CAs that verify that server, in PEM.
    pub(super) server_authorities: String,
    pub(super) trust: Trust,
    /// The addresses of the cluster's DNS.
    pub(super) dns: Vec<IpAddr>,
    /// On a member: the address that its server advertises, if that is this machine's.
    pub(super) advertised: Option<IpAddr>,
}

/// `agent.json`: what the agent has done on this machine.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The lines that it has written into each `NAME.flags`. Any other is the operator's.
    pub(super) flags: BTreeMap<Program, Vec<String>>,
    /// What each program was last started with.
    pub(super) started: Digests,
    /// The last valid content of `node.yaml`.
    #[serde(default)]
    pub(super) settings: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Stored<T> {
    format: u32,
    #[serde(flatten)]
    content: T,
}

fn read<T: serde::de::DeserializeOwned>(
    directory: &Directory,
    name: &str,
) -> Result<Option<T>, Failure> {
    match directory.read_json::<Stored<T>>(name)? {
        Some(Stored { format, .. }) if format != FORMAT => Err(Failure::other(format!(
            "{} is of a later version of Mainstay. Upgrade mainstayctl",
            directory.path(name).display()
        ))),
        stored => Ok(stored.map(|stored| stored.content)),
    }
}

impl Cluster {
    pub(super) const FILE: &str = "cluster.json";

    pub(super) fn read(directory: &Directory) -> Result<Option<Cluster>, Failure> {
        read(directory, Cluster::FILE)
    }

    pub(super) fn write(&self, directory: &Directory) -> Result<(), Failure> {
        directory.write_json(Cluster::FILE, &Stored { format: FORMAT, content: self })
    }
}

impl Record {
    const FILE: &str = "agent.json";

    pub(super) fn read(directory: &Directory) -> Result<Record, Failure> {
        Ok(read(directory, Record::FILE)?.unwrap_or_default())
    }

    pub(super) fn write(&self, directory: &Directory) -> Result<(), Failure> {
        directory.write_json(Record::FILE, &Stored { format: FORMAT, content: self })
    }
}
