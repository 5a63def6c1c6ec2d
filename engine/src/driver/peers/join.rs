//! Queries a cluster's members before this member starts.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::io::AsyncWriteExt;
use mainstay_runtime::run_standalone;
use mainstay_runtime::shell::quoted;
use mainstay_runtime::timer::{monotonic_ms, sleep, timeout};

use super::PeerNetwork;
use super::connection::{ConnectionError, handshake, receive};
use super::limits::{JOIN_DEADLINE, JOIN_PAUSE, JOIN_TIMEOUT, KNOWN_TIMEOUT};
use crate::cluster::bootstrap::Reaction;
use crate::driver::simulated;
use crate::peer::{Event, Identity, JoinResponse, OutdatedPeer, PeerUrl, Roster, Session, wire};

/// Why joining failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JoinError {
    #[error(
        "no member with the peer URLs {own} is in the cluster: add it first, as in \
         etcdctl member add NAME --peer-urls={}",
        quoted(own)
    )]
    Unknown { own: String },
    #[error("no member of the cluster responds: {0}")]
    Nobody(String),
    #[error("cannot send the join request: {0}")]
    Executor(String),
    /// It must not count as down: the checks at a start would pass without what it knows.
    #[error("{0}")]
    Outdated(OutdatedPeer),
}

/// Gets the member list, and the id of the member with one of `own_peer_urls`, from `peers`.
/// Blocks for up to 30 seconds; call it before the cores start.
pub(crate) fn request_join(
    network: Arc<dyn PeerNetwork>,
    name: &str,
    peers: Vec<PeerUrl>,
    own_peer_urls: Vec<String>,
) -> Result<JoinResponse, JoinError> {
    if simulated::is_entered() {
        let reports = probe_all(network, name, peers, own_peer_urls.clone())?;
        let responses: Vec<JoinResponse> = reports.into_iter().map(|(_, one)| one).collect();
        let unknown = || JoinError::Unknown { own: own_peer_urls.join(",") };
        return JoinResponse::choose(&responses).cloned().ok_or_else(unknown);
    }
    let name = name.to_owned();
    let query = move || async move { query_all(&*network, &name, &peers, &own_peer_urls).await };
    run_standalone(query).unwrap_or_else(|error| Err(JoinError::Executor(error.to_string())))
}

/// Queries `peers` once for an existing cluster, and returns the first response. Blocks for up to a
/// second.
pub fn probe_membership(
    network: Arc<dyn PeerNetwork>,
    name: &str,
    peers: Vec<PeerUrl>,
    own_peer_urls: Vec<String>,
) -> Result<Option<JoinResponse>, JoinError> {
    let responses = probe_all(network, name, peers, own_peer_urls)?;
    Ok(responses.into_iter().next().map(|(_, response)| response))
}

/// Like [`probe_membership`], but returns every response with the URL that it came from.
pub(in crate::driver) fn probe_all(
    network: Arc<dyn PeerNetwork>,
    name: &str,
    peers: Vec<PeerUrl>,
    own_peer_urls: Vec<String>,
) -> Result<Vec<(String, JoinResponse)>, JoinError> {
    if let Some(host) = simulated::host() {
        let query = |url: String| host.query_peer(&url, &own_peer_urls).map(|one| (url, one));
        return Ok(peers.iter().map(PeerUrl::to_string).filter_map(query).collect());
    }
    let name = name.to_owned();
    let probe = move || async move {
        let results = query_each(&*network, &name, &peers, &own_peer_urls, KNOWN_TIMEOUT).await;
        check_versions(&results)?;
        let results = peers.iter().zip(results);
        Ok(results.filter_map(|(url, result)| Some((url.to_string(), result.ok()?))).collect())
    };
    run_standalone(probe).map_err(|error| JoinError::Executor(error.to_string()))?
}

/// Opens a connection to each of `peers` as member `own`, and returns how they react. Blocks for up
/// to a second.
pub(in crate::driver) fn probe_acceptance(
    network: Arc<dyn PeerNetwork>,
    own: Identity,
    peers: Vec<(u64, PeerUrl)>,
) -> Result<Vec<(u64, Reaction)>, JoinError> {
    if let Some(host) = simulated::host() {
        let reaction = |accepts| if accepts { Reaction::Accepts } else { Reaction::SaysRemoved };
        let greet =
            |&(id, _): &(u64, PeerUrl)| Some((id, reaction(host.is_accepted_by(&own, id)?)));
        return Ok(peers.iter().filter_map(greet).collect());
    }
    let probe = move || async move {
        let greet = async |(id, url): &(u64, PeerUrl)| {
            let opened = timeout(KNOWN_TIMEOUT, async {
                let mut stream = network.dial(url).await?;
                let mut session = Session::dial(own.clone(), Vec::new(), *id);
                handshake(&mut stream, &mut session, &Roster::default).await
            });
            opened.await.unwrap_or(Err(ConnectionError::TooSlow("it does not respond")))
        };
        let results = join_all(peers.iter().map(greet)).await;
        check_versions(&results)?;
        let reactions = peers.iter().zip(results).filter_map(|(&(id, _), result)| match result {
            Ok(_) => Some((id, Reaction::Accepts)),
            Err(ConnectionError::Session(error)) if error.says_removed() => {
                Some((id, Reaction::SaysRemoved))
            }
            Err(_) => None,
        });
        Ok(reactions.collect())
    };
    run_standalone(probe).map_err(|error| JoinError::Executor(error.to_string()))?
}

/// Fails if one of the peers is too old.
fn check_versions<T>(results: &[Result<T, ConnectionError>]) -> Result<(), JoinError> {
    let outdated = results.iter().find_map(|result| result.as_ref().err()?.outdated_peer());
    outdated.map_or(Ok(()), |peer| Err(JoinError::Outdated(peer.clone())))
}

/// Queries all of `peers` concurrently.
async fn query_each(
    network: &dyn PeerNetwork,
    name: &str,
    peers: &[PeerUrl],
    own_peer_urls: &[String],
    limit: Duration,
) -> Vec<Result<JoinResponse, ConnectionError>> {
    let query_one = async |url| {
        let result = timeout(limit, query(network, name, url, own_peer_urls)).await;
        result.unwrap_or(Err(ConnectionError::TooSlow("it does not respond")))
    };
    join_all(peers.iter().map(query_one)).await
}

async fn query_all(
    network: &dyn PeerNetwork,
    name: &str,
    peers: &[PeerUrl],
    own_peer_urls: &[String],
) -> Result<JoinResponse, JoinError> {
    let deadline_ms = monotonic_ms() + JOIN_DEADLINE.as_millis() as u64;
    loop {
        let mut responses = Vec::new();
        let mut reasons = Vec::new();
        let results = query_each(network, name, peers, own_peer_urls, JOIN_TIMEOUT).await;
        check_versions(&results)?;
        for (url, result) in peers.iter().zip(results) {
            match result {
                Ok(response) => responses.push(response),
                Err(ended) => reasons.push(format!("{url}: {ended}")),
            }
        }
        if let Some(response) = JoinResponse::choose(&responses) {
            return Ok(response.clone());
        }
        // The peers that responded may not have applied the addition yet.
        if peers.is_empty() || monotonic_ms() >= deadline_ms {
            return Err(if responses.is_empty() {
                JoinError::Nobody(reasons.join("; "))
            } else {
                JoinError::Unknown { own: own_peer_urls.join(",") }
            });
        }
        sleep(JOIN_PAUSE).await;
    }
}

async fn query(
    network: &dyn PeerNetwork,
    name: &str,
    url: &PeerUrl,
    own_peer_urls: &[String],
) -> Result<JoinResponse, ConnectionError> {
    let mut stream = network.dial(url).await?;
    let mut session = Session::for_join(name);
    let peer = handshake(&mut stream, &mut session, &Roster::default).await?;
    let request = wire::join_request(own_peer_urls, peer.version);
    let mut request = request.ok_or(ConnectionError::TooSlow("there are too many peer URLs"))?;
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
