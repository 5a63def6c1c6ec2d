//! The choices that a simulation takes from the command line.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Api {
    /// The requests and watches of kubelets and controllers.
    Kubernetes,
    /// The transactions, watches and ranges that an API server would make of them.
    Etcd,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Scenario {
    /// Nothing.
    Steady,
    /// The (first) API server is killed and restarted; needs --peer.
    Restart,
    /// The Raft leader is killed; needs --peer and --members 3.
    LeaderKill,
    /// All informers list again at once.
    Relist,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Identity {
    /// The first of the following that is possible, but always with two connections for each node.
    Auto,
    /// Each kubelet and kube-proxy has a certificate and a connection, as far as the open-file limit
    /// allows.
    Certificates,
    /// Nodes share connections and impersonate their users.
    Impersonation,
    /// Everything uses the kubeconfig's user.
    Shared,
}

/// The part of a cluster that one process simulates: every `count`-th node.
#[derive(Clone, Copy, Debug)]
pub struct Shard {
    /// From 1.
    pub number: u64,
    pub count: u64,
}

impl Shard {
    pub fn parse(text: &str) -> Result<Self, String> {
        let parsed = text.split_once('/').and_then(|(number, count)| {
            Some(Self { number: number.parse().ok()?, count: count.parse().ok()? })
        });
        let parsed = parsed.filter(|shard| (1..=shard.count).contains(&shard.number));
        parsed.ok_or_else(|| "expected I/N with I from 1 to N, for example 2/4".to_owned())
    }

    pub(crate) fn is_first(self) -> bool {
        self.number == 1
    }

    /// The cluster-wide number of this shard's `index`-th node.
    pub fn node(self, index: u64) -> u64 {
        index * self.count + self.number - 1
    }

    pub(crate) fn has(self, node: u64) -> bool {
        node % self.count == self.number - 1
    }

    /// How many of a cluster's nodes are this shard's.
    pub fn share(self, nodes: u64) -> u64 {
        (nodes + self.count - self.number) / self.count
    }
}
