//! Queries a cluster's members before this member starts.

use std::sync::Arc;

use futures_util::io::AsyncWriteExt;

use super::connection::{Ended, handshake, receive};
use super::limits::{JOIN_DEADLINE, JOIN_PAUSE, JOIN_TIMEOUT, KNOWN_TIMEOUT};
use super::network::PeerNetwork;
use crate::peer::{Event, JoinResponse, PeerUrl, Roster, Session, wire};
use crate::runtime::run_standalone;
use crate::runtime::timer::{monotonic_ms, sleep, timeout};

/// Why joining failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    #[error(
        "no member with the peer URLs {own} is in the cluster: add it first, as in \
         etcdctl member add NAME --peer-urls={own}"
    )]
    Unknown { own: String },
    #[error("no member of the cluster answers: {0}")]
    Nobody(String),
    #[error("can't start to ask: {0}")]
    Executor(String),
}

/// Gets the member list, and the id of the member with one of `own_peer_urls`, from the first peer
/// that responds. Blocks for up to 30 seconds; call it before the cores start.
pub fn request_join(
    network: Arc<dyn PeerNetwork>,
    name: &str,
    peers: Vec<PeerUrl>,
    own_peer_urls: Vec<String>,
) -> Result<JoinResponse, JoinError> {
    let name = name.to_owned();
    let query = move || async move { query_all(&*network, &name, &peers, &own_peer_urls).await };
    run_standalone(query).unwrap_or_else(|error| Err(JoinError::Executor(error.to_string())))
}

/// Queries each of `peers` once for an existing cluster, before bootstrapping one. Blocks for one
/// second per unresponsive peer.
pub fn probe_membership(
    network: Arc<dyn PeerNetwork>,
    name: &str,
    peers: Vec<PeerUrl>,
    own_peer_urls: Vec<String>,
) -> Result<Option<JoinResponse>, JoinError> {
    let name = name.to_owned();
    let query_each = move || async move {
        for url in &peers {
            let result = timeout(KNOWN_TIMEOUT, query(&*network, &name, url, &own_peer_urls)).await;
            if let Some(Ok(response)) = result {
                return Some(response);
            }
        }
        None
    };
    run_standalone(query_each).map_err(|error| JoinError::Executor(error.to_string()))
}

async fn query_all(
    network: &dyn PeerNetwork,
    name: &str,
    peers: &[PeerUrl],
    own_peer_urls: &[String],
) -> Result<JoinResponse, JoinError> {
    let deadline_ms = monotonic_ms() + JOIN_DEADLINE.as_millis() as u64;
    loop {
        let mut reasons = Vec::new();
        let mut unknown = None;
        for url in peers {
            let result = timeout(JOIN_TIMEOUT, query(network, name, url, own_peer_urls)).await;
            match result.unwrap_or(Err(Ended::TooSlow("it does not answer"))) {
                Ok(response) if response.member_id != 0 => return Ok(response),
                // That peer may not have applied the addition yet.
                Ok(_) => unknown = Some(JoinError::Unknown { own: own_peer_urls.join(",") }),
                Err(ended) => reasons.push(format!("{url}: {ended}")),
            }
        }
        if peers.is_empty() || monotonic_ms() >= deadline_ms {
            return Err(unknown.unwrap_or_else(|| JoinError::Nobody(reasons.join("; "))));
        }
        sleep(JOIN_PAUSE).await;
    }
}

async fn query(
    network: &dyn PeerNetwork,
    name: &str,
    url: &PeerUrl,
    own_peer_urls: &[String],
) -> Result<JoinResponse, Ended> {
    let mut stream = network.dial(url).await?;
    let mut session = Session::for_join(name);
    let peer = handshake(&mut stream, &mut session, &Roster::default).await?;
    let request = wire::join_request(own_peer_urls, peer.version);
    let mut request = request.ok_or(Ended::TooSlow("there are too many peer URLs"))?;
    let mut bytes = Vec::new();
    while !request.write_frame(&mut bytes) {}
    stream.write_all(&bytes).await?;
    stream.flush().await?;
    loop {
        match session.next_event(&Roster::default())? {
            Some(Event::JoinAnswer(response)) => return Ok(response),
            Some(_) => {}
            None => drop(receive(&mut stream, &mut session).await?),
        }
    }
}
