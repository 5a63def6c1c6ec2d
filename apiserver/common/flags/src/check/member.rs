//! The store and its cluster.

use std::net::SocketAddr;

use mainstay_engine::driver::{Options, Settings};
use mainstay_etcd::corruption::Schedule;
use mainstay_net::listen_url::ListenAddress;

use super::{Checked, Findings, agreement, certificates, features, kubernetes, listeners};
use crate::cluster::ClusterState;
use crate::config::{Cluster, CorruptionChecks, Join, JoinToken, Member};
use crate::{ServeFlags, StoreFlags};

pub(super) fn member(
    flags: &StoreFlags,
    serve: Option<&ServeFlags>,
    findings: &mut Findings,
) -> Checked<Member> {
    let gates = features::of_store(&flags.feature_gates, serve.is_some(), findings);
    let etcd = listeners::etcd_api(flags, serve, findings);
    let cluster = cluster(flags, findings);
    listeners::check_local_users(flags, etcd.as_ref(), &cluster, findings);
    let retention = flags.storage.retention();
    let retention =
        findings.take(retention.map_err(|it| format!("--auto-compaction-retention: {it}")));
    let backups = findings.take(flags.backup.schedule(&flags.data_dir));
    let corruption = corruption(flags, findings);
    let join = flags.join.is_enabled().then(|| join(flags, serve, findings));
    let names = listeners::names(flags);
    let kubernetes = serve.map(|serve| kubernetes::kubernetes(serve, gates, &names, findings));

    let etcd = etcd?;
    let kubernetes = kubernetes.map_or(Some(None), |checked| checked.map(Some))?;
    let certificates =
        certificates::of_server(flags, Some(&etcd), serve.zip(kubernetes.as_ref()), &names);
    Some(Member {
        engine: Options {
            data_dir: flags.data_dir.clone(),
            cores: flags.cores,
            // The etcd API checks the quota first and raises the alarm. The store enforces it for all
            // writers.
            settings: Settings {
                quota_bytes: flags.storage.quota().bytes(),
                durability: flags.storage.durability.clone(),
                ..Settings::default()
            },
        },
        wal_dir: flags.storage.wal_dir.clone(),
        quota_backend_bytes: flags.storage.quota_backend_bytes,
        retention: retention?,
        backups: backups?,
        abandoned_histories: flags.backup.backup_abandon_history.clone(),
        archives: flags.backup.backup_archive,
        corruption,
        etcd,
        cluster,
        join: join.map_or(Some(None), |checked| checked.map(Some))?,
        certificates,
        kubernetes,
    })
}

fn cluster(flags: &StoreFlags, findings: &mut Findings) -> Cluster {
    let own = &flags.cluster;
    findings.take(own.check());
    let cluster = Cluster {
        is_enabled: own.is_clustered(),
        options: own.options(&flags.name),
        initial: own.initial(&flags.name),
        is_added: own.initial_cluster_state == ClusterState::Existing,
        detects_initial: flags.initial_cluster_detect,
        listeners: own.peer_listeners(),
        tls: own.peer_tls.options(flags.tls.policy()),
        local_users: listeners::local_users(flags),
    };
    let is_new = !flags.data_dir.join("member").exists();
    if is_new && cluster.is_enabled && !flags.join.is_enabled() {
        findings.take(cluster.initial.as_ref());
    }
    listeners::check_peers(flags, &cluster, findings);
    cluster
}

fn corruption(flags: &StoreFlags, findings: &mut Findings) -> CorruptionChecks {
    let checks = flags.corruption.checks(&flags.feature_gates);
    let is_on = checks.schedules.iter().any(|it| matches!(it, Schedule::AfterCompaction(_)));
    if flags.given.has("compact-hash-check-time") && !is_on {
        findings.refuse(
            "--compact-hash-check-time needs --feature-gates=CompactHashCheck=true. Add that, or \
             remove --compact-hash-check-time",
        );
    }
    checks
}

fn join(flags: &StoreFlags, serve: Option<&ServeFlags>, findings: &mut Findings) -> Checked<Join> {
    let own = &flags.join;
    let peer = flags.cluster.listen_peer_urls.first().and_then(|url| url.tcp());
    let port =
        peer.filter(|_| own.join_port != 0).map(|it| SocketAddr::new(it.ip(), own.join_port));
    Some(Join {
        through: own.join.clone(),
        token: match (&own.join_token, &own.join_token_file) {
            (Some(text), _) => JoinToken::Text(text.clone()),
            (None, Some(file)) => JoinToken::File(file.clone()),
            (None, None) => JoinToken::None,
        },
        as_replica: own.join_as_replica,
        port: port.map(ListenAddress::Tcp),
        lost_address: flags.given.lost_address,
        settings: findings.take(agreement::shared_settings(flags, serve))?,
    })
}
