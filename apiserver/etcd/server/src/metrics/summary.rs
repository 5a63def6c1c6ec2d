//! The part of a server's summary that the etcd API keeps.

use mainstay_engine::Store;
use mainstay_engine::driver::scrub;
use mainstay_proto::maintenance::{AlarmMember, AlarmType};
use mainstay_status::health::{Alarm, Backups, Health};

use super::of_server;
use crate::alarm::Alarms;

pub fn add(alarms: &Alarms, store: &Store, health: &mut Health) {
    let server = of_server();
    let peers = server.peer_counts();
    for member in &mut health.members {
        member.is_connected |=
            peers.iter().any(|peer| peer.is_active && format!("{:x}", peer.id) == member.id);
    }
    let describe = |AlarmMember { member_id, alarm }| Alarm {
        kind: if alarm == i32::from(AlarmType::Corrupt) { "CORRUPT" } else { "NOSPACE" }.to_owned(),
        member: format!("{member_id:x}"),
    };
    health.alarms =
        alarms.list_of_cluster(store, AlarmType::None).into_iter().map(describe).collect();
    let interval_seconds = server.backup_interval_seconds.get().cast_signed();
    health.backups = (interval_seconds > 0).then(|| Backups {
        interval_seconds,
        newest: server.backup_seconds.get().cast_signed(),
        failures: server.backup_failures.get(),
    });
    let warnings = [
        (store.disk_is_stalled(), "the disk is stalled: a WAL write does not complete"),
        (scrub::counts().damaged_files > 0, "a file of the store is damaged; the log names it"),
        (server.backups_of_other_history.get() > 0, "the backups have data that this store lacks"),
    ];
    health.warnings.extend(
        warnings.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()),
    );
}
