//! The Cluster service: lists and changes members.
//!
//! Any member accepts a change, and the leader validates and applies it. A member without a peer
//! listener refuses additions and explains how to enable them.

use mainstay_engine::StoreError;
use mainstay_engine::cluster::{MemberChange, MemberInfo, MemberUpdate};
use mainstay_net::grpc::Status;
use mainstay_proto::cluster::{
    self as proto, MemberAddRequest, MemberAddResponse, MemberListRequest, MemberListResponse,
    MemberPromoteRequest, MemberPromoteResponse, MemberRemoveRequest, MemberRemoveResponse,
    MemberUpdateRequest, MemberUpdateResponse,
};
use time::OffsetDateTime;

use super::errors::{self, from_store};
use super::{Authorized, standalone};
use crate::{membership, metrics};

impl Authorized {
    fn has_peer_listener(&self) -> bool {
        self.options.election.is_some()
    }

    async fn members(&self, linearizable: bool) -> Result<Vec<proto::Member>, Status> {
        let members = self.store.members(linearizable).await;
        members.map(to_proto).map_err(from_store)
    }

    async fn change(&self, change: MemberChange) -> Result<Vec<proto::Member>, StoreError> {
        self.store.change_members(change).await.map(to_proto)
    }
}

fn to_proto(members: Vec<MemberInfo>) -> Vec<proto::Member> {
    let member = |info: MemberInfo| proto::Member {
        id: info.id,
        name: info.name,
        peer_urls: info.peer_urls,
        client_urls: info.client_urls,
        is_learner: info.is_learner,
    };
    members.into_iter().map(member).collect()
}

/// In etcd, this service's response headers have no revision.
pub(super) async fn list(
    server: Authorized,
    request: MemberListRequest,
) -> Result<MemberListResponse, Status> {
    let members = if server.has_peer_listener() {
        server.members(request.linearizable).await?
    } else {
        vec![standalone::member(&server).await]
    };
    Ok(MemberListResponse { header: Some(server.header(0)), members })
}

pub(super) async fn add(
    server: Authorized,
    request: MemberAddRequest,
) -> Result<MemberAddResponse, Status> {
    let peer_urls = membership::peer_urls(&request.peer_urls);
    let peer_urls = peer_urls.map_err(|_| errors::MEMBER_BAD_URLS)?;
    if !server.has_peer_listener() {
        return Err(standalone::refuse_addition(&server, &peer_urls).await);
    }
    let now = OffsetDateTime::now_utc().unix_timestamp().unsigned_abs();
    let id = membership::member_id(&peer_urls, "", Some(now));
    let is_learner = request.is_learner;
    let change = MemberChange::Add { id, peer_urls: peer_urls.clone(), is_learner };
    let members = server.change(change).await.map_err(from_store)?;
    let member = proto::Member { id, peer_urls, is_learner, ..proto::Member::default() };
    Ok(MemberAddResponse { header: Some(server.header(0)), member: Some(member), members })
}

pub(super) async fn remove(
    server: Authorized,
    request: MemberRemoveRequest,
) -> Result<MemberRemoveResponse, Status> {
    if !server.has_peer_listener() {
        return Err(standalone::refuse_removal(&server, request.id).into());
    }
    let members =
        server.change(MemberChange::Remove { id: request.id }).await.map_err(from_store)?;
    Ok(MemberRemoveResponse { header: Some(server.header(0)), members })
}

/// Unlike etcd, validates the URLs, because wrong ones would isolate the member.
pub(super) async fn update(
    server: Authorized,
    request: MemberUpdateRequest,
) -> Result<MemberUpdateResponse, Status> {
    let members = if server.has_peer_listener() {
        let peer_urls = membership::peer_urls(&request.peer_urls);
        let peer_urls = Some(peer_urls.map_err(|_| errors::MEMBER_BAD_URLS)?);
        let update = MemberUpdate { id: request.id, peer_urls, ..MemberUpdate::default() };
        server.store.update_member(update).await.map(to_proto).map_err(from_store)?
    } else {
        standalone::update(&server, request).await?
    };
    Ok(MemberUpdateResponse { header: Some(server.header(0)), members })
}

pub(super) async fn promote(
    server: Authorized,
    request: MemberPromoteRequest,
) -> Result<MemberPromoteResponse, Status> {
    if !server.has_peer_listener() {
        return Err(standalone::refuse_promotion(&server, request.id).into());
    }
    let promoted = server.change(MemberChange::Promote { id: request.id }).await;
    metrics::of_server().count_promotion(&promoted);
    let members = promoted.map_err(from_store)?;
    Ok(MemberPromoteResponse { header: Some(server.header(0)), members })
}
