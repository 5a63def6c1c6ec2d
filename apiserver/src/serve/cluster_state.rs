//! `--initial-cluster-detect`: an empty member learns from the others whether their cluster exists.
//!
//! Silence decides nothing, or two members that lost their disks could form an empty cluster while the
//! third is unreachable. So members respond to each other while they wait.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Instant;

use mainstay_engine::cluster::{ClusterOptions, Initial, MemberInfo};
use mainstay_engine::driver::peers::{Handler, PeerNetwork, Peers, probe_membership};
use mainstay_engine::peer::{Identity, JoinResponse, PeerMessage};
use mainstay_runtime::{blocking, run_standalone, timer};

use crate::limits::{DETECTION_RETRY, DETECTION_TIMEOUT};

/// How a member without data starts. Blocks until that is known.
pub(super) fn detect(
    options: &ClusterOptions,
    network: Arc<dyn PeerNetwork>,
) -> Result<Initial, String> {
    let options = options.clone();
    let Initial::New { cluster_id, member_id, members } = options.initial.clone() else {
        return Ok(options.initial);
    };
    let detection = move || async move {
        let others: Vec<_> = members.iter().filter(|one| one.id != member_id).cloned().collect();
        let own = Identity { cluster_id, member_id, incarnation: 0, name: options.name.clone() };
        let handler = Rc::new(Unstarted { cluster_id, members });
        // The listeners close with this executor.
        let _peers = Peers::start(own, network.clone(), handler, Arc::default())
            .map_err(|error| error.to_string())?;
        poll(&options, &network, &others).await
    };
    run_standalone(detection).map_err(|error| error.to_string())?
}

async fn poll(
    options: &ClusterOptions,
    network: &Arc<dyn PeerNetwork>,
    others: &[MemberInfo],
) -> Result<Initial, String> {
    let started = Instant::now();
    let mut logged = String::new();
    loop {
        let mut silent = Vec::new();
        for other in others {
            let network = network.clone();
            let own = options.clone();
            let urls = other.peer_urls.iter().filter_map(|url| url.parse().ok()).collect();
            let probe = blocking(move || probe_membership(network, &own.name, urls, own.peer_urls));
            match probe.await.map_err(|error| error.to_string())? {
                Some(report) if report.members.iter().any(|one| report.has_started(one.id)) => {
                    tracing::info!("the cluster exists, so this empty member joins it");
                    let peer_urls = others.iter().flat_map(|one| one.peer_urls.clone()).collect();
                    return Ok(Initial::Join { peer_urls });
                }
                Some(_) => {}
                None => silent.push(other.peer_urls.join(",")),
            }
        }
        if silent.is_empty() {
            return Ok(options.initial.clone());
        }
        let silent = silent.join(" and ");
        if started.elapsed() > DETECTION_TIMEOUT {
            return Err(format!(
                "no response from {silent}. A new cluster needs all its members; their logs name \
                 the connections that they refuse"
            ));
        }
        if silent != logged {
            tracing::info!("waiting for {silent}, to learn whether the cluster exists");
            logged = silent;
        }
        timer::sleep(DETECTION_RETRY).await;
    }
}

/// Reports a cluster in which no member has started. It takes no part in Raft.
struct Unstarted {
    cluster_id: u64,
    members: Vec<MemberInfo>,
}

impl Handler for Unstarted {
    fn join(&self, peer_urls: &[String]) -> Option<JoinResponse> {
        Some(JoinResponse::new(self.cluster_id, self.members.clone(), peer_urls))
    }

    fn messages(&self, _from: u64, _messages: Vec<PeerMessage>) {}

    fn removed(&self, _by: u64) {}
}
