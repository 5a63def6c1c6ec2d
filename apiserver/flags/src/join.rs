//! Flags for clusters whose members join with a token.

use std::path::PathBuf;

use clap::Args;
use mainstay_join::client::parse_address;
use mainstay_join::protocol::DEFAULT_PORT;
use mainstay_join::token::Token;

#[derive(Debug, Clone, Args)]
pub struct JoinFlags {
    /// Start a cluster that others join with a token, with certificates for peers and etcd clients;
    /// see docs/how-to/cluster.md
    #[arg(long, conflicts_with = "join")]
    pub(crate) cluster_init: bool,
    /// Join the cluster of the member at this address, unless this server has joined before
    #[arg(long, value_name = "HOST[:PORT]", value_parser = parse_address)]
    pub join: Option<String>,
    /// Token from `mainstayctl member-token`. Only the first start needs it
    // Parsed later, because clap's error would print it.
    #[arg(long, value_name = "TOKEN", requires = "join", conflicts_with = "join_token_file")]
    join_token: Option<String>,
    /// File with that token, which keeps it out of the list of processes
    #[arg(long, value_name = "FILE", requires = "join")]
    join_token_file: Option<PathBuf>,
    /// Stay a learner, and so serve as a read replica
    #[arg(long, requires = "join")]
    pub join_as_replica: bool,
    /// Port on which this member admits others, at the address of its first peer listener; 0 for none
    #[arg(long, value_name = "PORT", default_value_t = DEFAULT_PORT)]
    pub join_port: u16,
    /// The address with which this member was admitted, if the default route's has replaced it.
    #[arg(skip)]
    pub lost_address: Option<std::net::IpAddr>,
}

impl JoinFlags {
    pub fn is_enabled(&self) -> bool {
        self.cluster_init || self.join.is_some()
    }

    pub fn token(&self) -> Result<Token, String> {
        match (&self.join_token, &self.join_token_file) {
            (Some(text), _) => text.parse(),
            (None, Some(file)) => Token::read(file),
            (None, None) => Err("this member has no data, so --join needs --join-token or \
                                 --join-token-file. Get a token with `mainstayctl member-token` on a member"
                .to_owned()),
        }
    }
}
