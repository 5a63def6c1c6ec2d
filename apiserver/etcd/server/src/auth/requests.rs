//! The permissions that each request requires, by etcd's rules.

use bytes::Bytes;
use mainstay_net::grpc::Status;
use mainstay_proto::kv::{
    CompactionRequest, DeleteRangeRequest, PutRequest, RangeRequest, Request, RequestOp, TxnRequest,
};
use mainstay_proto::maintenance::{
    AlarmAction, AlarmRequest, DefragmentRequest, DowngradeRequest, HashKvRequest, HashRequest,
    MoveLeaderRequest, StatusRequest,
};
use mainstay_proto::watch::WatchCreateRequest;
use mainstay_proto::{auth, cluster, election, health, lease, lock};

use super::permission::{Access, Span};
use super::required::{Guarded, RequiredPermissions, Who};
use crate::candidates::{key_of, prefix_of};
use crate::validate;

impl Guarded for RangeRequest {
    const READS: bool = true;

    fn first_key(&self) -> Option<&[u8]> {
        Some(&self.key)
    }

    fn is_served_by_learners(&self) -> bool {
        self.serializable
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        validate::range(self)?;
        Ok(RequiredPermissions::read(Span::new(&self.key, &self.range_end)))
    }
}

impl Guarded for PutRequest {
    fn first_key(&self) -> Option<&[u8]> {
        Some(&self.key)
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        validate::put(self)?;
        Ok(put(RequiredPermissions::who(Who::User), self))
    }
}

impl Guarded for DeleteRangeRequest {
    fn first_key(&self) -> Option<&[u8]> {
        Some(&self.key)
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        validate::delete_range(self)?;
        Ok(delete_range(RequiredPermissions::who(Who::User), self))
    }
}

impl Guarded for TxnRequest {
    const HAS_OPERATIONS: bool = true;

    fn is_read(&self) -> bool {
        crate::kv::is_read_only(self)
    }

    fn check_operations(&self, allowed: usize) -> Result<(), Status> {
        Ok(validate::transaction(self, allowed)?)
    }

    fn first_key(&self) -> Option<&[u8]> {
        let of_operation = || match self.success.first()?.request.as_ref()? {
            Request::Range(request) => request.first_key(),
            Request::Put(request) => request.first_key(),
            Request::DeleteRange(request) => request.first_key(),
            Request::Txn(request) => request.first_key(),
        };
        self.compare.first().map(|compare| &compare.key[..]).or_else(of_operation)
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(transaction(RequiredPermissions::who(Who::User), self))
    }
}

impl Guarded for StatusRequest {
    fn is_served_by_learners(&self) -> bool {
        true
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::User))
    }
}

/// Attaching a key to a lease requires permission to revoke the lease, because the key is deleted
/// with it.
fn put(required: RequiredPermissions, request: &PutRequest) -> RequiredPermissions {
    let key = Span::key(&request.key);
    let required = required.and(Access::Write, key.clone()).lease(Access::Write, request.lease);
    if request.prev_kv { required.and(Access::Read, key) } else { required }
}

fn delete_range(
    required: RequiredPermissions,
    request: &DeleteRangeRequest,
) -> RequiredPermissions {
    let span = Span::new(&request.key, &request.range_end);
    let required = required.and(Access::Write, span.clone());
    if request.prev_kv { required.and(Access::Read, span) } else { required }
}

/// Covers both branches.
fn transaction(mut required: RequiredPermissions, request: &TxnRequest) -> RequiredPermissions {
    for compare in &request.compare {
        required = required.and(Access::Read, Span::new(&compare.key, &compare.range_end));
    }
    for RequestOp { request } in request.success.iter().chain(&request.failure) {
        required = match request {
            None => required,
            Some(Request::Range(range)) => {
                required.and(Access::Read, Span::new(&range.key, &range.range_end))
            }
            Some(Request::Put(request)) => put(required, request),
            Some(Request::DeleteRange(request)) => delete_range(required, request),
            // Validation bounds the depth.
            Some(Request::Txn(request)) => transaction(required, request),
        };
    }
    required
}

impl Guarded for WatchCreateRequest {
    fn required(&self) -> Result<RequiredPermissions, Status> {
        // An empty key means the smallest key.
        let first = Bytes::from_static(&[0]);
        let key = if self.key.is_empty() { &first } else { &self.key };
        Ok(RequiredPermissions::read(Span::new(key, &self.range_end)))
    }
}

impl Guarded for lease::LeaseRevokeRequest {
    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::User).lease(Access::Write, self.id))
    }
}

/// A renewal keeps the lease's keys, so it requires what writing them does.
impl Guarded for lease::LeaseKeepAliveRequest {
    const IS_RENEWAL: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::User).lease(Access::Write, self.id))
    }
}

impl Guarded for lease::LeaseTimeToLiveRequest {
    const READS: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        let required = RequiredPermissions::who(Who::User);
        Ok(if self.keys { required.lease(Access::Read, self.id) } else { required })
    }
}

impl Guarded for lease::LeaseLeasesRequest {
    const READS: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions { all_leases: true, ..RequiredPermissions::who(Who::User) })
    }
}

impl Guarded for AlarmRequest {
    fn is_read(&self) -> bool {
        self.action() == AlarmAction::Get
    }

    fn needs_read_index(&self) -> bool {
        !self.is_read()
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(if self.is_read() { Who::User } else { Who::Root }))
    }
}

impl Guarded for cluster::MemberListRequest {
    fn is_read(&self) -> bool {
        true
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::User))
    }
}

/// A candidate for `name` reads all candidates' keys and writes its own.
fn candidate(name: &Bytes, lease: i64) -> RequiredPermissions {
    let prefix = prefix_of(name);
    let line = Span::prefix(&prefix);
    // The key of a lease that does not exist yet can be any under the prefix.
    let own = if lease == 0 { line.clone() } else { Span::key(&key_of(&prefix, lease)) };
    RequiredPermissions::read(line).and(Access::Write, own).lease(Access::Write, lease)
}

/// Read and write access to a candidate's key.
fn own_key(key: &Bytes) -> RequiredPermissions {
    RequiredPermissions::read(Span::key(key)).and(Access::Write, Span::key(key))
}

impl Guarded for lock::LockRequest {
    const WAITS: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(candidate(&self.name, self.lease))
    }
}

impl Guarded for lock::UnlockRequest {
    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::User).and(Access::Write, Span::key(&self.key)))
    }
}

impl Guarded for election::CampaignRequest {
    const WAITS: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(candidate(&self.name, self.lease))
    }
}

impl Guarded for election::ProclaimRequest {
    fn required(&self) -> Result<RequiredPermissions, Status> {
        let leader = self.leader.as_ref();
        let required = leader.map(|leader| own_key(&leader.key).lease(Access::Write, leader.lease));
        Ok(required.unwrap_or_else(|| RequiredPermissions::who(Who::User)))
    }
}

impl Guarded for election::ResignRequest {
    fn required(&self) -> Result<RequiredPermissions, Status> {
        let leader = self.leader.as_ref();
        Ok(leader
            .map_or_else(|| RequiredPermissions::who(Who::User), |leader| own_key(&leader.key)))
    }
}

impl Guarded for election::LeaderRequest {
    const READS: bool = true;

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::read(Span::prefix(&prefix_of(&self.name))))
    }
}

impl Guarded for auth::AuthUserGetRequest {
    fn needs_read_index(&self) -> bool {
        true
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::RootOrUser(self.name.clone())))
    }
}

impl Guarded for auth::AuthRoleGetRequest {
    fn needs_read_index(&self) -> bool {
        true
    }

    fn required(&self) -> Result<RequiredPermissions, Status> {
        Ok(RequiredPermissions::who(Who::RootOrRole(self.role.clone())))
    }
}

/// Implements [`Guarded`] for requests that need only a kind of caller.
macro_rules! anybody {
    ($who:ident, needs_read_index = $needs:literal: $($request:ty),* $(,)?) => {$(
        impl Guarded for $request {
            fn needs_read_index(&self) -> bool {
                $needs
            }

            fn required(&self) -> Result<RequiredPermissions, Status> {
                Ok(RequiredPermissions::who(Who::$who))
            }
        }
    )*};
}

anybody!(Anyone, needs_read_index = false: health::HealthCheckRequest);
anybody!(Anyone, needs_read_index = true: auth::AuthenticateRequest);
anybody!(AnonymousOrUser, needs_read_index = true: auth::AuthStatusRequest);
anybody!(User, needs_read_index = false: lease::LeaseGrantRequest);
anybody!(
    Root, needs_read_index = false:
    CompactionRequest,
    cluster::MemberAddRequest,
    cluster::MemberRemoveRequest,
    cluster::MemberUpdateRequest,
    cluster::MemberPromoteRequest,
    DefragmentRequest,
    HashRequest,
    HashKvRequest,
    MoveLeaderRequest,
    DowngradeRequest,
);
anybody!(
    Root, needs_read_index = true:
    auth::AuthEnableRequest,
    auth::AuthDisableRequest,
    auth::AuthUserAddRequest,
    auth::AuthUserListRequest,
    auth::AuthUserDeleteRequest,
    auth::AuthUserChangePasswordRequest,
    auth::AuthUserGrantRoleRequest,
    auth::AuthUserRevokeRoleRequest,
    auth::AuthRoleAddRequest,
    auth::AuthRoleListRequest,
    auth::AuthRoleDeleteRequest,
    auth::AuthRoleGrantPermissionRequest,
    auth::AuthRoleRevokePermissionRequest,
);
