// Written by generate.py. Do not edit.

use crate::*;

const _: () = { use mainstay_proto as T_;
    const _: () = { use proto::{Event, EventType, KeyValue, ResponseHeader, auth, cluster, election, header, health, kv, lease, lock, maintenance, mvcc, watch}; };
};

const _: () = { use proto::Event as T_;
    fn kind(_0: &T_) -> proto::EventType { T_::kind(_0) }
    fn members_(value: &T_) { members!(value, [T_ { kind: i32, kv: Option<proto::KeyValue>, prev_kv: Option<proto::KeyValue> }]) }
    fn set_kind(_0: &mut T_, _1: proto::EventType) { T_::set_kind(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::EventType as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Put {}, T_::Delete {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::KeyValue as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, create_revision: i64, mod_revision: i64, version: i64, value: Bytes, lease: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::ResponseHeader as T_;
    fn members_(value: &T_) { members!(value, [T_ { cluster_id: u64, member_id: u64, revision: i64, raft_term: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth as T_;
    const _: () = { use proto::auth::{AuthDisableRequest, AuthDisableResponse, AuthEnableRequest, AuthEnableResponse, AuthRoleAddRequest, AuthRoleAddResponse, AuthRoleDeleteRequest, AuthRoleDeleteResponse, AuthRoleGetRequest, AuthRoleGetResponse, AuthRoleGrantPermissionRequest, AuthRoleGrantPermissionResponse, AuthRoleListRequest, AuthRoleListResponse, AuthRoleRevokePermissionRequest, AuthRoleRevokePermissionResponse, AuthStatusRequest, AuthStatusResponse, AuthUserAddRequest, AuthUserAddResponse, AuthUserChangePasswordRequest, AuthUserChangePasswordResponse, AuthUserDeleteRequest, AuthUserDeleteResponse, AuthUserGetRequest, AuthUserGetResponse, AuthUserGrantRoleRequest, AuthUserGrantRoleResponse, AuthUserListRequest, AuthUserListResponse, AuthUserRevokeRoleRequest, AuthUserRevokeRoleResponse, AuthenticateRequest, AuthenticateResponse, Permission, PermissionType, UserAddOptions}; };
};

const _: () = { use proto::auth::AuthDisableRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthDisableResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthEnableRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthEnableResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleAddRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleAddResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleDeleteRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { role: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleDeleteResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleGetRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { role: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleGetResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, permissions: Vec<proto::auth::Permission> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleGrantPermissionRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, permission: Option<proto::auth::Permission> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleGrantPermissionResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleListRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleListResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, roles: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleRevokePermissionRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { role: String, key: Bytes, range_end: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthRoleRevokePermissionResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthStatusRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthStatusResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, enabled: bool, auth_revision: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserAddRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, password: String, options: Option<proto::auth::UserAddOptions>, hashed_password: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserAddResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserChangePasswordRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, password: String, hashed_password: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserChangePasswordResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserDeleteRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserDeleteResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserGetRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserGetResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, roles: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserGrantRoleRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { user: String, role: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserGrantRoleResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserListRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserListResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, users: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserRevokeRoleRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, role: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthUserRevokeRoleResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthenticateRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: String, password: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::AuthenticateResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, token: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::Permission as T_;
    fn kind(_0: &T_) -> proto::auth::PermissionType { T_::kind(_0) }
    fn members_(value: &T_) { members!(value, [T_ { kind: i32, key: Bytes, range_end: Bytes }]) }
    fn set_kind(_0: &mut T_, _1: proto::auth::PermissionType) { T_::set_kind(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::auth::PermissionType as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Read {}, T_::Write {}, T_::ReadWrite {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::auth::UserAddOptions as T_;
    fn members_(value: &T_) { members!(value, [T_ { no_password: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster as T_;
    const _: () = { use proto::cluster::{Member, MemberAddRequest, MemberAddResponse, MemberListRequest, MemberListResponse, MemberPromoteRequest, MemberPromoteResponse, MemberRemoveRequest, MemberRemoveResponse, MemberUpdateRequest, MemberUpdateResponse}; };
};

const _: () = { use proto::cluster::Member as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, name: String, peer_urls: Vec<String>, client_urls: Vec<String>, is_learner: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberAddRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { peer_urls: Vec<String>, is_learner: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberAddResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, member: Option<proto::cluster::Member>, members: Vec<proto::cluster::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberListRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { linearizable: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberListResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, members: Vec<proto::cluster::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberPromoteRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberPromoteResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, members: Vec<proto::cluster::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberRemoveRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberRemoveResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, members: Vec<proto::cluster::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberUpdateRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: u64, peer_urls: Vec<String> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::cluster::MemberUpdateResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, members: Vec<proto::cluster::Member> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election as T_;
    const _: () = { use proto::election::{CampaignRequest, CampaignResponse, LeaderKey, LeaderRequest, LeaderResponse, ProclaimRequest, ProclaimResponse, ResignRequest, ResignResponse}; };
};

const _: () = { use proto::election::CampaignRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, lease: i64, value: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::CampaignResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, leader: Option<proto::election::LeaderKey> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::LeaderKey as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, key: Bytes, rev: i64, lease: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::LeaderRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::LeaderResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, kv: Option<proto::KeyValue> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::ProclaimRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { leader: Option<proto::election::LeaderKey>, value: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::ProclaimResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::ResignRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { leader: Option<proto::election::LeaderKey> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::election::ResignResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::header as T_;
    const _: () = { use proto::header::{ResponseHeader}; };
};

const _: () = { use proto::health as T_;
    const _: () = { use proto::health::{HealthCheckRequest, HealthCheckResponse, ServingStatus}; };
};

const _: () = { use proto::health::HealthCheckRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { service: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::health::HealthCheckResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { status: i32 }]) }
    fn set_status(_0: &mut T_, _1: proto::health::ServingStatus) { T_::set_status(_0, _1) }
    fn status(_0: &T_) -> proto::health::ServingStatus { T_::status(_0) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::health::ServingStatus as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Unknown {}, T_::Serving {}, T_::NotServing {}, T_::ServiceUnknown {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::kv as T_;
    const _: () = { use proto::kv::{CompactionRequest, CompactionResponse, Compare, CompareResult, CompareTarget, DeleteRangeRequest, DeleteRangeResponse, PutRequest, PutResponse, RangeRequest, RangeResponse, RangeStreamResponse, Request, RequestOp, Response, ResponseOp, SortOrder, SortTarget, TargetUnion, TxnRequest, TxnResponse}; };
};

const _: () = { use proto::kv::CompactionRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64, physical: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::CompactionResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::Compare as T_;
    fn members_(value: &T_) { members!(value, [T_ { result: i32, target: i32, key: Bytes, target_union: Option<proto::kv::TargetUnion>, range_end: Bytes }]) }
    fn result(_0: &T_) -> proto::kv::CompareResult { T_::result(_0) }
    fn set_result(_0: &mut T_, _1: proto::kv::CompareResult) { T_::set_result(_0, _1) }
    fn set_target(_0: &mut T_, _1: proto::kv::CompareTarget) { T_::set_target(_0, _1) }
    fn target(_0: &T_) -> proto::kv::CompareTarget { T_::target(_0) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::CompareResult as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Equal {}, T_::Greater {}, T_::Less {}, T_::NotEqual {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::kv::CompareTarget as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Version {}, T_::Create {}, T_::Mod {}, T_::Value {}, T_::Lease {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::kv::DeleteRangeRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, range_end: Bytes, prev_kv: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::DeleteRangeResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, deleted: i64, prev_kvs: Vec<proto::KeyValue> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::PutRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, value: Bytes, lease: i64, prev_kv: bool, ignore_value: bool, ignore_lease: bool }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::PutResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, prev_kv: Option<proto::KeyValue> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::RangeRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, range_end: Bytes, limit: i64, revision: i64, sort_order: i32, sort_target: i32, serializable: bool, keys_only: bool, count_only: bool, min_mod_revision: i64, max_mod_revision: i64, min_create_revision: i64, max_create_revision: i64 }]) }
    fn set_sort_order(_0: &mut T_, _1: proto::kv::SortOrder) { T_::set_sort_order(_0, _1) }
    fn set_sort_target(_0: &mut T_, _1: proto::kv::SortTarget) { T_::set_sort_target(_0, _1) }
    fn sort_order(_0: &T_) -> proto::kv::SortOrder { T_::sort_order(_0) }
    fn sort_target(_0: &T_) -> proto::kv::SortTarget { T_::sort_target(_0) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::RangeResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, kvs: Vec<proto::KeyValue>, more: bool, count: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::RangeStreamResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { range_response: Option<proto::kv::RangeResponse> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::Request as T_;
    fn encode(_0: &T_, _1: &mut impl bytes::BufMut) { T_::encode(_0, _1) }
    fn encoded_len(_0: &T_) -> usize { T_::encoded_len(_0) }
    fn members_(value: &T_) { members!(value, [T_::Range { 0: proto::kv::RangeRequest }, T_::Put { 0: proto::kv::PutRequest }, T_::DeleteRange { 0: proto::kv::DeleteRangeRequest }, T_::Txn { 0: proto::kv::TxnRequest }]) }
    fn merge(_0: &mut Option<T_>, _1: u32, _2: prost::encoding::WireType, _3: &mut impl bytes::Buf, _4: prost::encoding::DecodeContext) -> Result<(), prost::DecodeError> { T_::merge(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use proto::kv::RequestOp as T_;
    fn members_(value: &T_) { members!(value, [T_ { request: Option<proto::kv::Request> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::Response as T_;
    fn encode(_0: &T_, _1: &mut impl bytes::BufMut) { T_::encode(_0, _1) }
    fn encoded_len(_0: &T_) -> usize { T_::encoded_len(_0) }
    fn members_(value: &T_) { members!(value, [T_::Range { 0: proto::kv::RangeResponse }, T_::Put { 0: proto::kv::PutResponse }, T_::DeleteRange { 0: proto::kv::DeleteRangeResponse }, T_::Txn { 0: proto::kv::TxnResponse }]) }
    fn merge(_0: &mut Option<T_>, _1: u32, _2: prost::encoding::WireType, _3: &mut impl bytes::Buf, _4: prost::encoding::DecodeContext) -> Result<(), prost::DecodeError> { T_::merge(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use proto::kv::ResponseOp as T_;
    fn members_(value: &T_) { members!(value, [T_ { response: Option<proto::kv::Response> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::SortOrder as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::None {}, T_::Ascend {}, T_::Descend {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::kv::SortTarget as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Key {}, T_::Version {}, T_::Create {}, T_::Mod {}, T_::Value {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::kv::TargetUnion as T_;
    fn encode(_0: &T_, _1: &mut impl bytes::BufMut) { T_::encode(_0, _1) }
    fn encoded_len(_0: &T_) -> usize { T_::encoded_len(_0) }
    fn members_(value: &T_) { members!(value, [T_::Version { 0: i64 }, T_::CreateRevision { 0: i64 }, T_::ModRevision { 0: i64 }, T_::Value { 0: Bytes }, T_::Lease { 0: i64 }]) }
    fn merge(_0: &mut Option<T_>, _1: u32, _2: prost::encoding::WireType, _3: &mut impl bytes::Buf, _4: prost::encoding::DecodeContext) -> Result<(), prost::DecodeError> { T_::merge(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use proto::kv::TxnRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { compare: Vec<proto::kv::Compare>, success: Vec<proto::kv::RequestOp>, failure: Vec<proto::kv::RequestOp> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::kv::TxnResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, succeeded: bool, responses: Vec<proto::kv::ResponseOp> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease as T_;
    const _: () = { use proto::lease::{LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse, LeaseLeasesRequest, LeaseLeasesResponse, LeaseRevokeRequest, LeaseRevokeResponse, LeaseStatus, LeaseTimeToLiveRequest, LeaseTimeToLiveResponse}; };
};

const _: () = { use proto::lease::LeaseGrantRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { ttl: i64, id: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseGrantResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, id: i64, ttl: i64, error: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseKeepAliveRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseKeepAliveResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, id: i64, ttl: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseLeasesRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseLeasesResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, leases: Vec<proto::lease::LeaseStatus> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseRevokeRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseRevokeResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseStatus as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseTimeToLiveRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { id: i64, keys: bool }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lease::LeaseTimeToLiveResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, id: i64, ttl: i64, granted_ttl: i64, keys: Vec<Bytes> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lock as T_;
    const _: () = { use proto::lock::{LockRequest, LockResponse, UnlockRequest, UnlockResponse}; };
};

const _: () = { use proto::lock::LockRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { name: Bytes, lease: i64 }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lock::LockResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, key: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lock::UnlockRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::lock::UnlockResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance as T_;
    const _: () = { use proto::maintenance::{AlarmAction, AlarmMember, AlarmRequest, AlarmResponse, AlarmType, DefragmentRequest, DefragmentResponse, DowngradeAction, DowngradeInfo, DowngradeRequest, DowngradeResponse, HashKvRequest, HashKvResponse, HashRequest, HashResponse, MoveLeaderRequest, MoveLeaderResponse, SnapshotRequest, SnapshotResponse, StatusRequest, StatusResponse}; };
};

const _: () = { use proto::maintenance::AlarmAction as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Get {}, T_::Activate {}, T_::Deactivate {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::maintenance::AlarmMember as T_;
    fn alarm(_0: &T_) -> proto::maintenance::AlarmType { T_::alarm(_0) }
    fn members_(value: &T_) { members!(value, [T_ { member_id: u64, alarm: i32 }]) }
    fn set_alarm(_0: &mut T_, _1: proto::maintenance::AlarmType) { T_::set_alarm(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::AlarmRequest as T_;
    fn action(_0: &T_) -> proto::maintenance::AlarmAction { T_::action(_0) }
    fn alarm(_0: &T_) -> proto::maintenance::AlarmType { T_::alarm(_0) }
    fn members_(value: &T_) { members!(value, [T_ { action: i32, member_id: u64, alarm: i32 }]) }
    fn set_action(_0: &mut T_, _1: proto::maintenance::AlarmAction) { T_::set_action(_0, _1) }
    fn set_alarm(_0: &mut T_, _1: proto::maintenance::AlarmType) { T_::set_alarm(_0, _1) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::AlarmResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, alarms: Vec<proto::maintenance::AlarmMember> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::AlarmType as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::None {}, T_::NoSpace {}, T_::Corrupt {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::maintenance::DefragmentRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::DefragmentResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::DowngradeAction as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::Validate {}, T_::Enable {}, T_::Cancel {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::maintenance::DowngradeInfo as T_;
    fn members_(value: &T_) { members!(value, [T_ { enabled: bool, target_version: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::DowngradeRequest as T_;
    fn action(_0: &T_) -> proto::maintenance::DowngradeAction { T_::action(_0) }
    fn members_(value: &T_) { members!(value, [T_ { action: i32, version: String }]) }
    fn set_action(_0: &mut T_, _1: proto::maintenance::DowngradeAction) { T_::set_action(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::DowngradeResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, version: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::HashKvRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { revision: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::HashKvResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, hash: u32, compact_revision: i64, hash_revision: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::HashRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::HashResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, hash: u32 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::MoveLeaderRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { target_id: u64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::MoveLeaderResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader> }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::SnapshotRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::SnapshotResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, remaining_bytes: u64, blob: Bytes, version: String }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::StatusRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::maintenance::StatusResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, version: String, db_size: i64, leader: u64, raft_index: u64, raft_term: u64, raft_applied_index: u64, errors: Vec<String>, db_size_in_use: i64, is_learner: bool, storage_version: String, db_size_quota: i64, downgrade_info: Option<proto::maintenance::DowngradeInfo> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::mvcc as T_;
    const _: () = { use proto::mvcc::{Event, EventType, KeyValue}; };
};

const _: () = { use proto::watch as T_;
    const _: () = { use proto::watch::{FilterType, WatchCancelRequest, WatchCreateRequest, WatchProgressRequest, WatchRequest, WatchRequestUnion, WatchResponse}; };
};

const _: () = { use proto::watch::FilterType as T_;
    const fn is_valid(_0: i32) -> bool { T_::is_valid(_0) }
    fn from_i32(_0: i32) -> Option<T_> { T_::from_i32(_0) }
    fn members_(value: &T_) { members!(value, [T_::NoPut {}, T_::NoDelete {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::convert::TryFrom<i32>, i32: From<T_> {}
};

const _: () = { use proto::watch::WatchCancelRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { watch_id: i64 }]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::watch::WatchCreateRequest as T_;
    fn filters<'this>(_0: &'this T_) -> std::iter::FilterMap<std::iter::Cloned<std::slice::Iter<'this, i32>>, fn(i32) -> Option<proto::watch::FilterType>> { T_::filters(_0) }
    fn members_(value: &T_) { members!(value, [T_ { key: Bytes, range_end: Bytes, start_revision: i64, progress_notify: bool, filters: Vec<i32>, prev_kv: bool, watch_id: i64, fragment: bool }]) }
    fn push_filters(_0: &mut T_, _1: proto::watch::FilterType) { T_::push_filters(_0, _1) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::watch::WatchProgressRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ {}]) }
    fn traits_() where T_: Clone + Copy + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::watch::WatchRequest as T_;
    fn members_(value: &T_) { members!(value, [T_ { request_union: Option<proto::watch::WatchRequestUnion> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};

const _: () = { use proto::watch::WatchRequestUnion as T_;
    fn encode(_0: &T_, _1: &mut impl bytes::BufMut) { T_::encode(_0, _1) }
    fn encoded_len(_0: &T_) -> usize { T_::encoded_len(_0) }
    fn members_(value: &T_) { members!(value, [T_::Create { 0: proto::watch::WatchCreateRequest }, T_::Cancel { 0: proto::watch::WatchCancelRequest }, T_::Progress { 0: proto::watch::WatchProgressRequest }]) }
    fn merge(_0: &mut Option<T_>, _1: u32, _2: prost::encoding::WireType, _3: &mut impl bytes::Buf, _4: prost::encoding::DecodeContext) -> Result<(), prost::DecodeError> { T_::merge(_0, _1, _2, _3, _4) }
    fn traits_() where T_: Clone + Debug + PartialEq + Send + Sync {}
};

const _: () = { use proto::watch::WatchResponse as T_;
    fn members_(value: &T_) { members!(value, [T_ { header: Option<proto::ResponseHeader>, watch_id: i64, created: bool, canceled: bool, compact_revision: i64, cancel_reason: String, fragment: bool, events: Vec<proto::Event> }]) }
    fn traits_() where T_: Clone + Debug + Default + PartialEq + Send + Sync + prost::Message {}
};
