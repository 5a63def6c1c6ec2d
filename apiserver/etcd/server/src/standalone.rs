//! The Cluster service of a member without a peer listener: it lists itself and refuses new
//! members.

use mainstay_net::grpc::Status;
use mainstay_proto::cluster::{Member, MemberUpdateRequest};

use super::EtcdServer;
use super::errors::{self, EtcdError, from_store};

const NO_PORT: &str = "mainstay was started without a port for other members: start it again with \
                       --listen-peer-urls and --initial-advertise-peer-urls, then add members";

/// The store document with the peer URLs set by MemberUpdate, one per line.
const PEER_URLS: &[u8] = b"etcd/peer-urls";

pub(super) async fn member(server: &EtcdServer) -> Member {
    let peer_urls = match server.store.document(PEER_URLS).await {
        Some(urls) => String::from_utf8_lossy(&urls).lines().map(str::to_owned).collect(),
        None => server.options.peer_urls.clone(),
    };
    Member {
        id: server.store.status().member_id,
        name: server.options.name.clone(),
        peer_urls,
        client_urls: server.options.client_urls.clone(),
        is_learner: false,
    }
}

fn is_me(server: &EtcdServer, id: u64) -> bool {
    id == server.store.status().member_id
}

/// etcd would accept the first addition and have no quorum until that member runs.
pub(super) async fn refuse_addition(server: &EtcdServer, peer_urls: &[String]) -> Status {
    let own = member(server).await.peer_urls;
    if peer_urls.iter().any(|url| own.contains(url)) {
        errors::PEER_URL_EXISTS.into()
    } else {
        errors::unimplemented(NO_PORT)
    }
}

pub(super) fn refuse_removal(server: &EtcdServer, id: u64) -> EtcdError {
    if is_me(server, id) { errors::NOT_ENOUGH_STARTED } else { errors::MEMBER_NOT_FOUND }
}

pub(super) fn refuse_promotion(server: &EtcdServer, id: u64) -> EtcdError {
    if is_me(server, id) { errors::MEMBER_NOT_LEARNER } else { errors::MEMBER_NOT_FOUND }
}

/// Stores the new peer URLs for MemberList, although nothing listens on them. As in etcd, they are
/// not validated.
pub(super) async fn update(
    server: &super::Authorized,
    request: MemberUpdateRequest,
) -> Result<Vec<Member>, Status> {
    if !is_me(server, request.id) {
        return Err(errors::MEMBER_NOT_FOUND.into());
    }
    let urls = request.peer_urls.join("\n").into();
    server.store.put_document(PEER_URLS, urls).await.map_err(from_store)?;
    Ok(vec![member(server).await])
}
