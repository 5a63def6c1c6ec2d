//! The options that name the servers to start.

use super::Given;
use clap::Args;
use std::path::PathBuf;

// The servers under test.
#[derive(Args, Clone, Debug)]
pub(crate) struct PeerArgs {
    /// The etcd binary, a path or a name in PATH.
    #[arg(long, default_value = "etcd")]
    pub(crate) etcd_bin: PathBuf,
    /// The mainstay binary [default: the one beside this program, else the one in PATH].
    #[arg(long)]
    pub(crate) mainstay_bin: Option<PathBuf>,
    /// Servers to compare instead of the defaults. KIND is etcd, mainstay or kube-apiserver (which
    /// runs on the etcd of --etcd-bin); further flags follow the path. Ratios are relative to the
    /// first.
    #[arg(long, value_name = "NAME=KIND:PATH [FLAGS]")]
    pub(crate) peer: Vec<String>,
}

/// Refuses the flags that `--peer` overrides.
pub(crate) fn check_peer_flags(peers: &[String], given: &Given) -> Result<(), String> {
    given.refuse(!peers.is_empty(), &["mainstay_bin"], "with --peer")?;
    let needs_etcd = peers.iter().any(|peer| peer.contains("=kube-apiserver:"));
    given.refuse(
        !peers.is_empty() && !needs_etcd,
        &["etcd_bin"],
        "unless a --peer is a kube-apiserver",
    )
}
