//! The calls that read a running server. There is none here that changes its data.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::future::try_join_all;
use mainstay_proto::ResponseHeader;
use mainstay_proto::auth::{
    AuthRoleGetRequest, AuthRoleGetResponse, AuthRoleListRequest, AuthRoleListResponse,
    AuthStatusRequest, AuthStatusResponse, AuthUserGetRequest, AuthUserGetResponse,
    AuthUserListRequest, AuthUserListResponse, Permission,
};
use mainstay_proto::cluster::{Member, MemberListRequest, MemberListResponse};
use mainstay_proto::kv::{
    RangeRequest, RangeResponse, Request, RequestOp, Response, TxnRequest, TxnResponse,
};
use mainstay_proto::lease::{
    LeaseLeasesRequest, LeaseLeasesResponse, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse,
};
use mainstay_proto::watch::{WatchCreateRequest, WatchRequest, WatchRequestUnion, WatchResponse};

use super::client::{CallError, Client, ResponseStream};
use super::{OUT_OF_RANGE, UNIMPLEMENTED};

/// The lowest key. As the end of a range, it means that there is no end.
pub(crate) const FIRST_KEY: Bytes = Bytes::from_static(b"\0");

/// Calls in flight when many leases are looked up.
const LEASE_CALLS: usize = 64;

/// The roles of each user and the permissions of each role. No call reveals password hashes.
#[derive(Default, PartialEq)]
pub(crate) struct Grants {
    pub(crate) users: BTreeMap<Bytes, Vec<String>>,
    pub(crate) roles: BTreeMap<Bytes, Vec<Permission>>,
}

impl Client {
    /// The cluster's id and its newest revision, by a linearizable read.
    pub(crate) async fn header(&self) -> Result<ResponseHeader, CallError> {
        let request = RangeRequest { key: FIRST_KEY, count_only: true, ..RangeRequest::default() };
        let header = self.range(&request).await?.header;
        header.ok_or_else(|| CallError::Failed("the response has no header".to_owned()))
    }

    pub(crate) async fn range(&self, request: &RangeRequest) -> Result<RangeResponse, CallError> {
        self.unary("/etcdserverpb.KV/Range", request).await
    }

    /// Several ranges in one round trip.
    pub(crate) async fn ranges(
        &self,
        requests: impl Iterator<Item = RangeRequest>,
    ) -> Result<Vec<RangeResponse>, CallError> {
        let operation = |range| RequestOp { request: Some(Request::Range(range)) };
        let success = requests.map(operation).collect();
        let request = TxnRequest { success, ..TxnRequest::default() };
        let reply: TxnResponse = self.unary("/etcdserverpb.KV/Txn", &request).await?;
        let ranges = reply.responses.into_iter().filter_map(|one| match one.response {
            Some(Response::Range(range)) => Some(range),
            _ => None,
        });
        let ranges: Vec<_> = ranges.collect();
        if ranges.len() != request.success.len() {
            return Err(CallError::Failed("a transaction's response lacks ranges".to_owned()));
        }
        Ok(ranges)
    }

    /// The oldest revision from `low` to `high` that is not compacted, or else `high`. No call
    /// reports the compaction revision, so this bisects.
    pub(crate) async fn oldest_revision(
        &self,
        mut low: i64,
        mut high: i64,
    ) -> Result<i64, CallError> {
        let mut revision = low;
        while low < high {
            let request =
                RangeRequest { key: FIRST_KEY, revision, count_only: true, ..Default::default() };
            match self.range(&request).await {
                Ok(_) => high = revision,
                Err(CallError::Refused { code: OUT_OF_RANGE, .. }) => low = revision + 1,
                Err(error) => return Err(error),
            }
            revision = low + (high - low) / 2;
        }
        Ok(high)
    }

    /// Watches all keys. Large responses come in fragments.
    pub(crate) async fn watch(
        &self,
        start_revision: i64,
    ) -> Result<ResponseStream<WatchResponse>, CallError> {
        let create = WatchCreateRequest {
            key: FIRST_KEY,
            range_end: FIRST_KEY,
            start_revision,
            fragment: true,
            ..WatchCreateRequest::default()
        };
        let request = WatchRequest { request_union: Some(WatchRequestUnion::Create(create)) };
        self.stream("/etcdserverpb.Watch/Watch", &request).await
    }

    pub(crate) async fn lease_ids(&self) -> Result<Vec<i64>, CallError> {
        let listed: LeaseLeasesResponse =
            self.unary("/etcdserverpb.Lease/LeaseLeases", &LeaseLeasesRequest {}).await?;
        Ok(listed.leases.into_iter().map(|lease| lease.id).collect())
    }

    /// The granted and the remaining time of each lease. One that is gone has no granted time.
    pub(crate) async fn lease_times(
        &self,
        ids: &[i64],
    ) -> Result<Vec<LeaseTimeToLiveResponse>, CallError> {
        let mut times = Vec::with_capacity(ids.len());
        for ids in ids.chunks(LEASE_CALLS) {
            times.extend(try_join_all(ids.iter().map(|id| self.lease_time(*id))).await?);
        }
        Ok(times)
    }

    async fn lease_time(&self, id: i64) -> Result<LeaseTimeToLiveResponse, CallError> {
        let request = LeaseTimeToLiveRequest { id, keys: false };
        let time = self.unary("/etcdserverpb.Lease/LeaseTimeToLive", &request).await?;
        Ok(LeaseTimeToLiveResponse { id, ..time })
    }

    /// `None` for a server that lacks the method, as etcd 3.4 does.
    pub(crate) async fn auth_status(&self) -> Result<Option<AuthStatusResponse>, CallError> {
        match self.unary("/etcdserverpb.Auth/AuthStatus", &AuthStatusRequest {}).await {
            Err(CallError::Refused { code: UNIMPLEMENTED, .. }) => Ok(None),
            status => status.map(Some),
        }
    }

    pub(crate) async fn grants(&self) -> Result<Grants, CallError> {
        let mut grants = Grants::default();
        let listed: AuthUserListResponse =
            self.unary("/etcdserverpb.Auth/UserList", &AuthUserListRequest {}).await?;
        for name in listed.users {
            let request = AuthUserGetRequest { name };
            let user: AuthUserGetResponse =
                self.unary("/etcdserverpb.Auth/UserGet", &request).await?;
            grants.users.insert(request.name.into(), user.roles);
        }
        let listed: AuthRoleListResponse =
            self.unary("/etcdserverpb.Auth/RoleList", &AuthRoleListRequest {}).await?;
        for role in listed.roles {
            let request = AuthRoleGetRequest { role };
            let role: AuthRoleGetResponse =
                self.unary("/etcdserverpb.Auth/RoleGet", &request).await?;
            grants.roles.insert(request.role.into(), role.permissions);
        }
        Ok(grants)
    }

    pub(crate) async fn members(&self) -> Result<Vec<Member>, CallError> {
        let request = MemberListRequest { linearizable: false };
        let listed: MemberListResponse =
            self.unary("/etcdserverpb.Cluster/MemberList", &request).await?;
        Ok(listed.members)
    }
}
