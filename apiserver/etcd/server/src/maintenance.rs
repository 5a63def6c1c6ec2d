//! The Maintenance service.
//!
//! Defragment succeeds immediately, because there is nothing to defragment. A downgrade is
//! validated but never started.

use mainstay_net::grpc::Status;
use mainstay_proto::maintenance::{
    AlarmAction, AlarmMember, AlarmRequest, AlarmResponse, AlarmType, DefragmentRequest,
    DefragmentResponse, DowngradeAction, DowngradeInfo, DowngradeRequest, DowngradeResponse,
    HashKvRequest, HashKvResponse, HashRequest, HashResponse, MoveLeaderRequest,
    MoveLeaderResponse, StatusRequest, StatusResponse,
};

use super::errors::{self, EtcdError, from_store};
use super::{Authorized, ETCD_CLUSTER_VERSION, ETCD_MINOR_VERSION, ETCD_VERSION};
use crate::metrics;

pub(super) async fn status(
    server: Authorized,
    _request: StatusRequest,
) -> Result<StatusResponse, Status> {
    let status = server.store.status();
    let alarms = server.options.alarms.list_of_cluster(&server.store, AlarmType::None);
    let leaderless = (status.leader == 0).then(|| errors::NO_LEADER.1.to_owned());
    Ok(StatusResponse {
        header: Some(server.header(status.revision)),
        version: ETCD_VERSION.to_owned(),
        db_size: server.store.disk_bytes().await as i64,
        leader: status.leader,
        raft_index: status.raft_index,
        raft_term: status.raft_term,
        raft_applied_index: status.raft_applied_index,
        errors: leaderless.into_iter().chain(alarms.iter().map(describe)).collect(),
        db_size_in_use: status.live_bytes as i64,
        is_learner: status.is_learner,
        storage_version: ETCD_CLUSTER_VERSION.to_owned(),
        // 0 means no quota.
        db_size_quota: server.options.alarms.reported_quota_bytes() as i64,
        downgrade_info: Some(DowngradeInfo::default()),
    })
}

/// Lists, activates and deactivates alarms. As in etcd, type NONE activates nothing, and
/// deactivating an inactive alarm returns an empty list.
pub(super) async fn alarm(
    server: Authorized,
    request: AlarmRequest,
) -> Result<AlarmResponse, Status> {
    let kind = AlarmType::try_from(request.alarm).map_err(|_| errors::UNKNOWN_ALARM)?;
    let alarm = AlarmMember { member_id: request.member_id, alarm: request.alarm };
    let alarms = &server.options.alarms;
    let listed = match AlarmAction::try_from(request.action).map_err(|_| errors::UNKNOWN_ALARM)? {
        AlarmAction::Get => {
            // Without a leader, the last known alarms help an operator more than a timeout.
            if !server.store.lacks_leader() {
                alarms.catch_up(&server.store).await.map_err(from_store)?;
            }
            alarms.list_of_cluster(&server.store, kind)
        }
        _ if kind == AlarmType::None => Vec::new(),
        AlarmAction::Activate => {
            alarms.activate(&server.store, alarm).await.map_err(from_store)?;
            vec![alarm]
        }
        AlarmAction::Deactivate => {
            let was_there = alarms.deactivate(&server.store, alarm).await.map_err(from_store)?;
            was_there.then_some(alarm).into_iter().collect()
        }
    };
    Ok(AlarmResponse { header: Some(server.header(server.store.revision())), alarms: listed })
}

/// Formats an alarm as etcd does in a status's errors.
fn describe(alarm: &AlarmMember) -> String {
    let kind = match AlarmType::try_from(alarm.alarm) {
        Ok(AlarmType::NoSpace) => "NOSPACE",
        Ok(AlarmType::Corrupt) => "CORRUPT",
        Ok(AlarmType::None) | Err(_) => "NONE",
    };
    // Zero fields are omitted.
    match alarm.member_id {
        0 => format!("alarm:{kind}"),
        member => format!("memberID:{member} alarm:{kind}"),
    }
}

/// Does nothing, because there is no database file with free pages. Logs that for operators who
/// schedule it. As in etcd, the response has no header.
pub(super) async fn defragment(
    _server: Authorized,
    _request: DefragmentRequest,
) -> Result<DefragmentResponse, Status> {
    metrics::of_server().defragments.add(1);
    tracing::info!(
        "Defragment: there is nothing to defragment, because compaction frees the space"
    );
    Ok(DefragmentResponse { header: None })
}

/// The hash of the current state. As with etcd's file hash, it is comparable only between members.
pub(super) async fn hash(
    server: Authorized,
    _request: HashRequest,
) -> Result<HashResponse, Status> {
    let hashed = server.store.hash_kv(0).await.map_err(from_store)?;
    Ok(HashResponse {
        header: Some(server.header(hashed.current_revision)),
        hash: folded(hashed.hash),
    })
}

/// The hash of the keys that were live at a revision.
pub(super) async fn hash_kv(
    server: Authorized,
    request: HashKvRequest,
) -> Result<HashKvResponse, Status> {
    let hashed = server.store.hash_kv(request.revision).await.map_err(from_store)?;
    Ok(HashKvResponse {
        header: Some(server.header(hashed.current_revision)),
        hash: folded(hashed.hash),
        // etcd reports -1 if there was no compaction.
        compact_revision: match hashed.compacted_revision {
            0 => -1,
            revision => revision,
        },
        hash_revision: hashed.revision,
    })
}

/// Folds a hash into the 32 bits of etcd's response.
fn folded(hash: u64) -> u32 {
    (hash >> 32) as u32 ^ hash as u32
}

/// Transfers the leadership to another member. As in etcd, the response has no header.
pub(super) async fn move_leader(
    server: Authorized,
    request: MoveLeaderRequest,
) -> Result<MoveLeaderResponse, Status> {
    if !server.store.is_leader() {
        return Err(errors::NOT_LEADER.into());
    }
    if request.target_id != server.store.status().member_id {
        server.store.move_leader(request.target_id).await.map_err(from_store)?;
    }
    Ok(MoveLeaderResponse { header: None })
}

/// Validates the target as etcd does, and accepts a cancellation without a downgrade. Mainstay
/// has no older version to downgrade to.
pub(super) async fn downgrade(
    server: Authorized,
    request: DowngradeRequest,
) -> Result<DowngradeResponse, Status> {
    match request.action() {
        DowngradeAction::Validate => check_target(&request.version)?,
        DowngradeAction::Cancel => {}
        DowngradeAction::Enable => {
            check_target(&request.version)?;
            return Err(errors::unimplemented("mainstay can't be downgraded to a version of etcd"));
        }
    }
    let header = Some(server.header(server.store.revision()));
    Ok(DowngradeResponse { header, version: ETCD_MINOR_VERSION.to_owned() })
}

/// Accepts the only target of a 3.7 cluster: `3.6` or `3.6.x`.
fn check_target(version: &str) -> Result<(), EtcdError> {
    let numbers: Option<Vec<u64>> = version.split('.').map(number).collect();
    match numbers.as_deref() {
        Some([3, 6] | [3, 6, _]) => Ok(()),
        Some([_, _] | [_, _, _]) => Err(errors::DOWNGRADE_TARGET),
        _ => Err(errors::DOWNGRADE_FORMAT),
    }
}

fn number(digits: &str) -> Option<u64> {
    let good = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    digits.parse().ok().filter(|_| good)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alarms_are_described_as_etcd_does() {
        for (member_id, alarm, expected) in [
            (10276657743932975437, 1, "memberID:10276657743932975437 alarm:NOSPACE"),
            (0, 2, "alarm:CORRUPT"),
        ] {
            assert_eq!(describe(&AlarmMember { member_id, alarm }), expected);
        }
    }

    #[test]
    fn downgrade_targets() {
        for (version, expected) in [
            ("3.6", Ok(())),
            ("3.6.0", Ok(())),
            ("3.6.9", Ok(())),
            ("3.5", Err(errors::DOWNGRADE_TARGET)),
            ("3.7.0", Err(errors::DOWNGRADE_TARGET)),
            ("", Err(errors::DOWNGRADE_FORMAT)),
            ("3", Err(errors::DOWNGRADE_FORMAT)),
            ("v3.6", Err(errors::DOWNGRADE_FORMAT)),
            ("3.6.", Err(errors::DOWNGRADE_FORMAT)),
            ("3.6.0.0", Err(errors::DOWNGRADE_FORMAT)),
            ("+3.6", Err(errors::DOWNGRADE_FORMAT)),
        ] {
            assert_eq!(check_target(version), expected, "{version}");
        }
    }
}
