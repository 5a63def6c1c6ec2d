//! Clustering flags, with etcd's names, validation and error texts.

use clap::{Args, ValueEnum};
use mainstay_engine::cluster::{ClusterOptions, Initial};
use mainstay_etcd::membership;
use mainstay_net::listen_url::{ListenUrl, parse_url};

use crate::peer_tls::PeerTlsFlags;

/// etcd's upper bound. A longer timeout would leave a cluster leaderless for too long.
const ELECTION_MS_MAX: u64 = 50_000;

/// The default peer URL.
const PEER_URL: &str = "http://localhost:2380";

/// Whether the member bootstraps a new cluster or joins an existing one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ClusterState {
    New,
    Existing,
}

/// Cluster membership and Raft timing.
#[derive(Debug, Clone, Args)]
pub(crate) struct ClusterFlags {
    /// Comma-separated http or https URLs to listen on for peers [default: http://localhost:2380 if
    /// another flag enables clustering, otherwise none]
    #[arg(long, value_name = "URLS", value_delimiter = ',', value_parser = parse_peer_listen_url)]
    pub(crate) listen_peer_urls: Vec<ListenUrl>,
    /// Comma-separated peer URLs to advertise to the other members
    #[arg(long, value_name = "URLS", value_delimiter = ',', default_value = PEER_URL,
          value_parser = membership::peer_url)]
    pub(crate) initial_advertise_peer_urls: Vec<String>,
    /// All members of a new cluster, including this one, such as
    /// one=http://10.0.0.1:2380,two=http://10.0.0.2:2380. Ignored once the member has data
    /// [default: this member only]
    #[arg(long, value_name = "MEMBERS", value_parser = check_initial_cluster)]
    pub(crate) initial_cluster: Option<String>,
    /// 'new', or 'existing' for a member that was added to a running cluster. Ignored once the
    /// member has data
    #[arg(long, value_name = "STATE", default_value = "new")]
    pub(crate) initial_cluster_state: ClusterState,
    /// Token that distinguishes clusters bootstrapped with the same members
    #[arg(long, value_name = "TOKEN", default_value = "etcd-cluster")]
    pub(crate) initial_cluster_token: String,
    /// Start a new one-member cluster from this member's data, after permanent loss of quorum; see
    /// docs/how-to/backup.md
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) force_new_cluster: bool,
    /// Interval between leader heartbeats, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 100)]
    pub(crate) heartbeat_interval: u64,
    /// Time without a heartbeat before an election starts, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 1_000)]
    pub(crate) election_timeout: u64,
    /// Run Raft's pre-vote phase before an election
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = true, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) pre_vote: bool,
    /// Reject membership changes that could lose quorum
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = true, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) strict_reconfig_check: bool,
    /// Maximum number of learners
    #[arg(long, alias = "experimental-max-learners", value_name = "N", default_value_t = 1)]
    pub(crate) max_learners: usize,
    #[command(flatten)]
    pub(crate) peer_tls: PeerTlsFlags,
}

impl ClusterFlags {
    /// Whether these flags enable clustering.
    pub(crate) fn is_clustered(&self) -> bool {
        !self.listen_peer_urls.is_empty()
            || self.initial_cluster.is_some()
            || self.initial_cluster_state == ClusterState::Existing
            || self.force_new_cluster
    }

    /// The URLs to listen on for peers.
    pub(crate) fn peer_listeners(&self) -> Vec<ListenUrl> {
        if self.listen_peer_urls.is_empty() {
            return vec![parse_url(PEER_URL).expect("the default is a URL")];
        }
        self.listen_peer_urls.clone()
    }

    /// Validates the flags as etcd does at every start.
    pub(crate) fn check(&self) -> Result<(), String> {
        let heartbeat = self.heartbeat_interval;
        let election = self.election_timeout;
        if heartbeat == 0 {
            return Err(format!("--heartbeat-interval must be >0 (set to {heartbeat}ms)"));
        }
        if election == 0 {
            return Err(format!("--election-timeout must be >0 (set to {election}ms)"));
        }
        if heartbeat.saturating_mul(5) > election {
            return Err(format!(
                "--election-timeout[{election}ms] should be at least as 5 times as \
                 --heartbeat-interval[{heartbeat}ms]"
            ));
        }
        if election > ELECTION_MS_MAX {
            return Err(format!(
                "--election-timeout[{election}ms] is too long, and should be set less than \
                 {ELECTION_MS_MAX}ms"
            ));
        }
        Ok(())
    }

    /// The store's cluster options, without what only the start finds out.
    pub(crate) fn options(&self, name: &str) -> ClusterOptions {
        ClusterOptions {
            name: name.to_owned(),
            peer_urls: self.initial_advertise_peer_urls.clone(),
            client_urls: Vec::new(),
            heartbeat_ms: self.heartbeat_interval,
            election_ms: self.election_timeout,
            pre_vote: self.pre_vote,
            strict_reconfig: self.strict_reconfig_check,
            max_learners: self.max_learners,
            force_new_cluster: self.force_new_cluster,
            initial: Initial::Alone,
        }
    }

    /// The initial state of a member that has no data yet.
    pub(crate) fn initial(&self, name: &str) -> Result<Initial, String> {
        let advertised = membership::peer_urls(&self.initial_advertise_peer_urls)
            .map_err(|reason| format!("--initial-advertise-peer-urls: {reason}"))?;
        let cluster = match &self.initial_cluster {
            Some(text) => membership::parse_initial_cluster(text)?,
            None => [(name.to_owned(), advertised.clone())].into(),
        };
        match self.initial_cluster_state {
            ClusterState::New => {
                membership::new_cluster(&cluster, name, &advertised, &self.initial_cluster_token)
            }
            ClusterState::Existing => membership::existing_cluster(&cluster, name),
        }
    }
}

fn parse_peer_listen_url(text: &str) -> Result<ListenUrl, String> {
    let url = parse_url(text)?;
    match url.tcp() {
        Some(_) => Ok(url),
        None => Err("a peer URL must begin with http:// or https://".to_owned()),
    }
}

/// Checks the syntax only. The value is checked against the other flags when it is used.
fn check_initial_cluster(text: &str) -> Result<String, String> {
    membership::parse_initial_cluster(text).map(|_| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Invocation, StoreFlags};

    fn store(flags: &[&str]) -> Result<StoreFlags, String> {
        let arguments = ["mainstay", "store"].iter().chain(flags);
        match crate::parse(arguments).map_err(|error| error.to_string())? {
            Invocation::Store(flags) => Ok(*flags),
            other => panic!("{other:?}"),
        }
    }

    fn initial(flags: &[&str]) -> Result<Initial, String> {
        let flags = store(flags)?;
        flags.cluster.check()?;
        flags.cluster.initial(&flags.name)
    }

    #[test]
    fn flags_that_enable_clustering() {
        for (flags, expected) in [
            (&[][..], false),
            (&["--name=a", "--initial-advertise-peer-urls=http://a:1"], false),
            (&["--listen-peer-urls=http://127.0.0.1:1"], true),
            (&["--initial-cluster=default=http://localhost:2380"], true),
            (&["--initial-cluster-state=existing"], true),
            (&["--force-new-cluster"], true),
            (&["--force-new-cluster=false"], false),
        ] {
            let flags = store(flags).expect("good flags");
            assert_eq!(flags.cluster.is_clustered(), expected);
            assert_eq!(flags.cluster.peer_listeners().len(), 1);
        }
    }

    #[test]
    fn three_members_derive_the_same_ids() {
        let cluster = "--initial-cluster=a=http://a:1,b=http://b:1,c=http://c:1";
        let mut own = Vec::new();
        let mut ids = Vec::new();
        for name in ["a", "b", "c"] {
            let named = format!("--name={name}");
            let advertised = format!("--initial-advertise-peer-urls=http://{name}:1");
            match initial(&[&named, &advertised, cluster]).expect("good flags") {
                Initial::New { cluster_id, member_id, members } => {
                    own.push(member_id);
                    ids.push((cluster_id, members));
                }
                other => panic!("{other:?}"),
            }
        }
        assert!(ids.iter().all(|one| *one == ids[0]));
        let members: Vec<u64> = ids[0].1.iter().map(|member| member.id).collect();
        assert_eq!(own, members);
    }

    #[test]
    fn etcds_checks() {
        for (flags, expected) in [
            (&["--heartbeat-interval=0"][..], "--heartbeat-interval must be >0 (set to 0ms)"),
            (&["--election-timeout=0"], "--election-timeout must be >0 (set to 0ms)"),
            (
                &["--heartbeat-interval=100", "--election-timeout=499"],
                "--election-timeout[499ms] should be at least as 5 times as \
                 --heartbeat-interval[100ms]",
            ),
            (
                &["--election-timeout=50001"],
                "--election-timeout[50001ms] is too long, and should be set less than 50000ms",
            ),
            (
                &["--name=x", "--initial-cluster=a=http://a:1"],
                "couldn't find local name \"x\" in the initial cluster configuration",
            ),
            (
                &["--name=a", "--initial-cluster=a=http://a:1"],
                "--initial-cluster has a=http://a:1 but missing from \
                 --initial-advertise-peer-urls=http://localhost:2380",
            ),
            (&["--initial-cluster-state=existing"], "names no other member to ask"),
            (&["--initial-cluster=x"], "one=http"),
            (&["--initial-cluster-state=old"], "existing"),
            (&["--listen-peer-urls=unix:///a"], "http:// or https://"),
            (&["--listen-peer-urls=http://example:1"], "IP address"),
            (&["--initial-advertise-peer-urls=http://a"], "host:port"),
            (&["--peer-cert-file=x"], "--peer-key-file"),
        ] {
            let error = initial(flags).expect_err("bad flags");
            assert!(error.contains(expected), "{flags:?}: {error}");
        }
    }
}
