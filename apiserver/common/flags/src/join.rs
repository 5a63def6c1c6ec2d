//! Flags for clusters whose members join with a token.

use std::path::PathBuf;

use clap::Args;
use mainstay_join::client::parse_address;
use mainstay_join::protocol::DEFAULT_PORT;

#[derive(Debug, Clone, Args)]
pub(crate) struct JoinFlags {
    /// Start a cluster that others join with a token, with certificates for peers and etcd clients;
    /// see docs/how-to/cluster.md
    #[arg(long, conflicts_with = "join")]
    pub(crate) cluster_init: bool,
    /// Join the cluster of the member at this address, unless this server has joined before
    #[arg(long, value_name = "HOST[:PORT]", value_parser = parse_address)]
    pub(crate) join: Option<String>,
    /// Token from `mainstayctl member-token`. Only the first start needs it. Prefer the variable
    /// ETCD_JOIN_TOKEN or --join-token-file, which the list of processes never shows
    // Parsed later, because clap's error would print it.
    #[arg(long, value_name = "TOKEN", requires = "join", conflicts_with = "join_token_file")]
    pub(crate) join_token: Option<String>,
    /// File with that token
    #[arg(long, value_name = "FILE", requires = "join")]
    pub(crate) join_token_file: Option<PathBuf>,
    /// Stay a learner, and so serve as a read replica
    #[arg(long, requires = "join")]
    pub(crate) join_as_replica: bool,
    /// Port on which this member admits others, at the address of its first peer listener; 0 for none
    #[arg(long, value_name = "PORT", default_value_t = DEFAULT_PORT)]
    pub(crate) join_port: u16,
}

impl JoinFlags {
    pub(crate) fn is_enabled(&self) -> bool {
        self.cluster_init || self.join.is_some()
    }
}
