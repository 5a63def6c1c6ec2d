//! Named sets of server flags.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// A named set of server flags.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Tuning {
    /// As in Kubernetes' scalability jobs: 800 + 400 requests in flight, 16 workers per deleted
    /// collection, a compaction every 150 s, and a quota of 8 GiB for etcd.
    Scalability,
}

// The limits on requests and the quota are those of kubernetes/kops,
// tests/e2e/scenarios/scalability; the rest is from kubernetes/test-infra,
// config/jobs/kubernetes/sig-scalability/sig-scalability-presets.yaml.
impl Tuning {
    pub(crate) fn api_server_flags(self) -> &'static [&'static str] {
        match self {
            Self::Scalability => &[
                "--max-requests-inflight=800",
                "--max-mutating-requests-inflight=400",
                "--delete-collection-workers=16",
                "--etcd-compaction-interval=150s",
            ],
        }
    }

    pub(crate) fn etcd_flags(self) -> &'static [&'static str] {
        match self {
            Self::Scalability => &["--quota-backend-bytes=8589934592"],
        }
    }
}

/// Appends those `defaults`, of the form `--name=value`, that `flags` does not set.
pub fn add_defaults(flags: &mut Vec<String>, defaults: &[&str]) {
    let name = |flag: &str| flag.split('=').next().map(str::to_owned);
    for default in defaults {
        if !flags.iter().any(|flag| name(flag) == name(default)) {
            flags.push((*default).to_owned());
        }
    }
}
