//! What `failover` and `catchup` report about each member of a cluster.

use mainstay_generator::result::endpoints::ByEndpoint;
use mainstay_generator::result::host::HostRecord;
use mainstay_generator::result::metrics::ServerMetrics;
use mainstay_generator::servers::peer::PeerInfo;
use mainstay_generator::servers::server::Logs;
use serde_json::{Value, json};

/// The members of one cluster.
pub(crate) struct Members {
    pub(crate) by_endpoint: ByEndpoint,
    pub(crate) logs: Logs,
    pub(crate) metrics: ServerMetrics,
    pub(crate) host: HostRecord,
    /// For each kill, the longest time without an acknowledged write after the member's restart.
    pub(crate) return_gaps_ms: Vec<f64>,
}

/// One line for each endpoint, with the name of its server.
pub(crate) fn lines<'a>(
    peers: &'a [PeerInfo],
    clusters: &'a [Members],
) -> impl Iterator<Item = (&'a str, String)> {
    peers.iter().zip(clusters).flat_map(|(peer, members)| {
        members.by_endpoint.lines().map(|line| (peer.name.as_str(), line))
    })
}

/// The warnings about the host, each with the name of its server.
pub(crate) fn warnings(peers: &[PeerInfo], clusters: &[Members]) -> Vec<String> {
    let named = peers.iter().zip(clusters);
    named.flat_map(|(peer, members)| members.host.warnings_of(&peer.name)).collect()
}

/// Adds each cluster's members to its entry of `outcomes`.
pub(crate) fn add_to(document: &mut Value, clusters: &[Members]) {
    for (number, members) in clusters.iter().enumerate() {
        let outcome = &mut document["outcomes"][number];
        outcome["by_endpoint"] = json!(members.by_endpoint);
        outcome["logs"] = json!(members.logs);
        outcome["metrics"] = json!(members.metrics);
        outcome["host"] = json!(members.host);
        for (kill, gap) in members.return_gaps_ms.iter().enumerate() {
            outcome["kills"][kill]["return_gap_ms"] = json!(gap);
        }
    }
}
