//! The metrics of the etcd API and the store, under etcd's names.

use mainstay_engine::driver::scrub;
use mainstay_engine::driver::store::StoreStatus;
use mainstay_net::grpc::Code;
use mainstay_net::metrics::MetricType::{Counter, Gauge, Histogram};
use mainstay_net::metrics::{Encoder, process};
use mainstay_net::serving::State;

use super::registry::{CoreMetrics, handling, sum};
use super::server::{CHECKS, of_server};
use super::{client_versions, latencies, peers};
use crate::{ETCD_MINOR_VERSION, ETCD_VERSION, Method};

/// A metric's name, help text and per-core value.
type Sum = (&'static str, &'static str, fn(&CoreMetrics) -> u64);

/// etcd's counters that have the same meaning here.
const COUNTERS: &[Sum] = &[
    ("etcd_mvcc_range_total", "Total number of ranges seen by this member.", |core| {
        core.range_total.get()
    }),
    ("etcd_mvcc_put_total", "Total number of puts seen by this member.", |core| {
        core.put_total.get()
    }),
    ("etcd_mvcc_delete_total", "Total number of deletes seen by this member.", |core| {
        core.delete_total.get()
    }),
    ("etcd_mvcc_txn_total", "Total number of txns seen by this member.", |core| {
        core.transaction_total.get()
    }),
    ("etcd_debugging_mvcc_events_total", "Total number of events sent by this member.", |core| {
        core.events_total.get()
    }),
    ("etcd_debugging_lease_granted_total", "The total number of granted leases.", |core| {
        core.lease_granted_total.get()
    }),
    ("etcd_debugging_lease_revoked_total", "The total number of revoked leases.", |core| {
        core.lease_revoked_total.get()
    }),
    ("etcd_debugging_lease_renewed_total", "The number of renewed leases.", |core| {
        core.lease_renewed_total.get()
    }),
    ("etcd_server_health_success", "The total number of successful health checks.", |core| {
        core.health_success.get()
    }),
    ("etcd_server_health_failures", "The total number of failed health checks.", |core| {
        core.health_failures.get()
    }),
    (
        "etcd_network_client_grpc_received_bytes_total",
        "The total number of bytes received from grpc clients.",
        |core| core.received_bytes.get(),
    ),
    (
        "etcd_network_client_grpc_sent_bytes_total",
        "The total number of bytes sent to grpc clients.",
        |core| core.sent_bytes.get(),
    ),
];

const GAUGES: &[Sum] = &[
    ("etcd_debugging_mvcc_watch_stream_total", "Total number of watch streams.", |core| {
        core.watch_streams.get()
    }),
    ("etcd_debugging_mvcc_watcher_total", "Total number of watchers.", |core| core.watchers.get()),
];

/// Renders the whole page. `disk_bytes` is the store's size on disk.
pub fn render(status: &StoreStatus, disk_bytes: u64) -> String {
    let mut page = Encoder::default();
    for (name, help, pick) in COUNTERS {
        page.counter(name, help, sum(pick) as f64);
    }
    for (name, help, pick) in GAUGES {
        page.gauge(name, help, sum(pick) as f64);
    }
    store(&mut page, status, disk_bytes);
    space(&mut page, disk_bytes);
    operation(&mut page, status);
    backups(&mut page);
    super::archive::render(&mut page);
    log(&mut page, status);
    scrubbing(&mut page);
    cluster(&mut page, status);
    peers::write(&mut page, status.member_id, &of_server().peer_counts());
    calls(&mut page);
    client_versions::render(&mut page);
    call_times(&mut page);
    latencies::render(&mut page);
    process::encode(&mut page);
    page.finish()
}

fn scrubbing(page: &mut Encoder) {
    let counts = scrub::counts();
    for (name, help, count) in [
        ("mainstay_scrub_bytes_total", "Bytes of segments and snapshots verified.", counts.bytes),
        ("mainstay_scrub_passes_total", "Completed passes over all those files.", counts.passes),
        ("mainstay_scrub_errors_total", "Damaged frames and snapshots found.", counts.errors),
    ] {
        page.counter(name, help, count as f64);
    }
    let help = "Segments and snapshots that were damaged when they were last verified.";
    page.gauge("mainstay_scrub_damaged_files", help, counts.damaged_files as f64);
}

fn store(page: &mut Encoder, status: &StoreStatus, disk_bytes: u64) {
    let switch = |is_so: bool| f64::from(u8::from(is_so));
    let leads = status.leader != 0 && status.leader == status.member_id;
    // etcd's alerts divide the size by the quota, so both must count the same bytes.
    let size = if of_server().quota_bytes.get() > 0 { status.live_bytes } else { disk_bytes };
    for (name, help, value) in [
        ("etcd_server_has_leader", "Whether or not a leader exists.", switch(status.leader != 0)),
        ("etcd_server_is_leader", "Whether or not this member is a leader.", switch(leads)),
        (
            "etcd_server_is_learner",
            "Whether or not this member is a learner.",
            switch(status.is_learner),
        ),
        (
            "etcd_debugging_mvcc_current_revision",
            "The current revision of store.",
            status.revision as f64,
        ),
        (
            "etcd_debugging_mvcc_compact_revision",
            "The revision of the last compaction in store.",
            status.compacted_revision as f64,
        ),
        ("etcd_debugging_mvcc_keys_total", "Total number of keys.", status.keys as f64),
        (
            "etcd_mvcc_db_total_size_in_bytes",
            "Bytes that count against the quota: live data, or without a quota the store's files.",
            size as f64,
        ),
        (
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Bytes that a defragmentation would not free, which is all of them.",
            size as f64,
        ),
        (
            "mainstay_store_disk_bytes",
            "Bytes of the log, its key indexes and snapshots on disk.",
            disk_bytes as f64,
        ),
        (
            "mainstay_store_live_bytes",
            "Bytes of live keys and values, which the quota limits.",
            status.live_bytes as f64,
        ),
        (
            "mainstay_store_no_space",
            "Whether writes that add something are refused: the quota is reached or the disk full.",
            f64::from(u8::from(status.no_space)),
        ),
        ("mainstay_store_leases", "Leases that exist.", status.leases as f64),
        (
            "mainstay_store_watchers",
            "Watchers of the etcd API and the Kubernetes API.",
            status.watchers as f64,
        ),
    ] {
        page.gauge(name, help, value);
    }
    for (name, help, index) in [
        (
            "etcd_server_proposals_committed_total",
            "The total number of proposals committed.",
            status.raft_index,
        ),
        (
            "etcd_server_proposals_applied_total",
            "The total number of proposals applied.",
            status.raft_applied_index,
        ),
    ] {
        page.gauge(name, help, index as f64);
    }
    page.family("etcd_server_id", Gauge, "The member ID, in hexadecimal.")
        .sample(&[("server_id", &format!("{:x}", status.member_id))], 1);
    for (name, label, version, help) in [
        ("etcd_server_version", "server_version", ETCD_VERSION, "Which version of etcd's API."),
        ("etcd_cluster_version", "cluster_version", ETCD_MINOR_VERSION, "Which version."),
    ] {
        page.family(name, Gauge, help).sample(&[(label, version)], 1);
    }
}

/// Alerts divide the size by the quota, so without a quota the file system's limit is reported.
fn space(page: &mut Encoder, disk_bytes: u64) {
    let available = of_server().available_bytes();
    if let Some(bytes) = available {
        page.gauge("mainstay_disk_available_bytes", "Free space for the data directory.", bytes);
    }
    let quota = Some(of_server().quota_bytes.get()).filter(|bytes| *bytes > 0);
    if let Some(bytes) = quota.or(available.map(|bytes| bytes + disk_bytes)) {
        let help = "The quota or, without one, the size that the file system leaves room for.";
        page.gauge("etcd_server_quota_backend_bytes", help, bytes);
    }
}

/// Alarms, compaction and health checks.
fn operation(page: &mut Encoder, status: &StoreStatus) {
    let server = of_server();
    for (name, help, counter) in [
        (
            "mainstay_defragment_requests_total",
            "Calls to Defragment, which has nothing to do here.",
            &server.defragments,
        ),
        (
            "mainstay_auto_compactions_total",
            "Compactions that --auto-compaction-retention asked for.",
            &server.auto_compactions,
        ),
        (
            "mainstay_compaction_requests_total",
            "Compactions that etcd clients asked for.",
            &server.compactions,
        ),
        (
            "mainstay_writes_refused_total",
            "Writes of etcd clients that an alarm or the quota has refused.",
            &server.refused_writes,
        ),
    ] {
        page.counter(name, help, counter.get() as f64);
    }
    page.gauge(
        "etcd_debugging_auth_revision",
        "The current revision of auth store.",
        server.auth_revision.get() as f64,
    );
    let name = "etcd_debugging_server_alarms";
    page.family(name, Gauge, "Alarms for every member in cluster; 1 for an active alarm.");
    for (kind, value) in [("NOSPACE", &server.no_space_alarms), ("CORRUPT", &server.corrupt_alarms)]
    {
        let id = format!("{:x}", status.member_id);
        page.sample(&[("alarm_type", kind), ("server_id", &id)], value.get());
    }
    checks(page);
}

/// Renders what the cores of a store do for each other.
pub(crate) fn render_cores(store: &mainstay_engine::Store) -> String {
    let mut page = Encoder::default();
    let help = "Messages from one core to another, without the commits that all cores read.";
    page.counter("mainstay_core_messages_total", help, store.core_messages());
    let help = "Transactions that froze their keys, because they span cores or are large.";
    page.counter("mainstay_coordinated_transactions_total", help, store.coordinated_transactions());
    page.finish()
}

/// The member's state, and how far it has caught up.
pub(crate) fn render_serving(current: State, store: &mainstay_engine::Store) -> String {
    let mut page = Encoder::default();
    page.family("mainstay_serving_state", Gauge, "1 for the state that this member is in.");
    for state in State::ALL {
        page.sample(&[("state", state.name())], u64::from(state == current));
    }
    let catch_up = store.catch_up();
    let entries = catch_up.known_commit_index.saturating_sub(catch_up.applied_index);
    let help = "Entries that this member knows to be committed and has not applied.";
    page.gauge("mainstay_catch_up_remaining_entries", help, entries);
    let help = "Bytes that this member has of the snapshot that it is receiving.";
    page.gauge("mainstay_catch_up_snapshot_received_bytes", help, catch_up.snapshot_bytes);
    page.finish()
}

/// Scheduled backups, if there are any.
fn backups(page: &mut Encoder) {
    let server = of_server();
    let help = "The history that the store's backups belong to; zeros if none has begun.";
    page.family(crate::backup::HISTORY_METRIC, Gauge, help)
        .sample(&[("history", &format!("{:016x}", server.history.get()))], 1);
    let interval = server.backup_interval_seconds.get();
    if interval == 0 {
        return;
    }
    page.gauge("mainstay_backup_interval_seconds", "The value of --backup-interval.", interval);
    page.gauge(
        "mainstay_backup_last_success_timestamp_seconds",
        "The time of the newest scheduled backup; 0 if there is none.",
        server.backup_seconds.get(),
    );
    let help =
        "Backups of data that this store lacks, because it started empty or from an older copy.";
    page.gauge("mainstay_backup_other_history_files", help, server.backups_of_other_history.get());
    let failures = server.backup_failures.get() as f64;
    page.counter("mainstay_backup_failures_total", "Scheduled backups that failed.", failures);
}

/// Health checks by endpoint and name.
fn checks(page: &mut Encoder) {
    let server = of_server();
    let checks = || CHECKS.into_iter().zip(&server.checks);
    let name = "etcd_server_healthcheck";
    page.family(name, Gauge, "The result of each kind of healthcheck.");
    // Omit a check that never ran, because 0 would mean failure.
    for ((kind, name), metrics) in checks().filter(|(_, metrics)| metrics.has_result()) {
        page.sample(&[("name", name), ("type", kind)], metrics.last_succeeded.get());
    }
    let name = "etcd_server_healthchecks_total";
    page.family(name, Counter, "The total number of each kind of healthcheck.");
    for ((kind, name), metrics) in checks() {
        for (status, counter) in [("success", &metrics.successes), ("error", &metrics.failures)] {
            page.sample(&[("name", name), ("type", kind), ("status", status)], counter.get());
        }
    }
}

/// WAL metrics.
fn log(page: &mut Encoder, status: &StoreStatus) {
    let name = "etcd_disk_wal_fsync_duration_seconds";
    page.family(name, Histogram, "The time from handing a batch to the log until it is durable.");
    page.durations(&[], status.log_times);
    let name = "etcd_disk_backend_commit_duration_seconds";
    page.family(name, Histogram, "The same as the WAL's, which is the only place of a commit.");
    page.durations(&[], status.log_times);
    page.gauge(
        "etcd_disk_wal_write_bytes_total",
        "Total number of bytes written in WAL.",
        status.logged_bytes as f64,
    );
    page.gauge(
        "etcd_server_proposals_pending",
        "Revisions that are taken and not yet committed.",
        status.uncommitted_revisions as f64,
    );
}

/// Cluster metrics, and constant ones that dashboards expect.
fn cluster(page: &mut Encoder, status: &StoreStatus) {
    for (name, kind, help, value) in [
        (
            "etcd_server_leader_changes_seen_total",
            Counter,
            "The number of leader changes seen.",
            status.leader_changes as f64,
        ),
        (
            "etcd_server_read_indexes_failed_total",
            Counter,
            "The total number of failed read indexes seen.",
            of_server().failed_read_indexes.get() as f64,
        ),
        (
            "etcd_server_learner_promote_successes",
            Counter,
            "The total number of successful learner promotions that this member was asked for.",
            of_server().promotions.get() as f64,
        ),
        (
            "etcd_server_learner_promote_failures",
            Counter,
            "The total number of failed learner promotions that this member was asked for.",
            of_server().failed_promotions.get() as f64,
        ),
        (
            "etcd_debugging_mvcc_pending_events_total",
            Gauge,
            "Events that wait to be sent: no watcher has a queue.",
            0.0,
        ),
        (
            "etcd_disk_defrag_inflight",
            Gauge,
            "Whether or not defrag is active: there is nothing to defragment.",
            0.0,
        ),
    ] {
        page.family(name, kind, help).sample(&[], value);
    }
    page.counter(
        "etcd_server_proposals_failed_total",
        "Writes refused because too many wait for the disk, or because it is full.",
        of_server().failed_writes.get() as f64,
    );
}

/// Calls by method, as etcd's gRPC middleware counts them.
fn calls(page: &mut Encoder) {
    type Pick = fn(&CoreMetrics, Method) -> u64;
    let totals: [(&str, &str, Pick); 3] = [
        (
            "grpc_server_started_total",
            "Total number of RPCs started on the server.",
            |core, method| core.calls[method as usize].started.get(),
        ),
        (
            "grpc_server_msg_received_total",
            "Total number of RPC stream messages received on the server.",
            |core, method| core.calls[method as usize].received.get(),
        ),
        (
            "grpc_server_msg_sent_total",
            "Total number of gRPC stream messages sent by the server.",
            |core, method| core.calls[method as usize].sent.get(),
        ),
    ];
    for (name, help, pick) in totals {
        page.family(name, Counter, help);
        for &method in Method::ALL {
            let value = sum(|core| pick(core, method));
            page.sample(&labels(method), value);
        }
    }
    let name = "grpc_server_handled_total";
    page.family(name, Counter, "Total number of RPCs completed on the server.");
    for &method in Method::ALL {
        for code in Code::ALL {
            let value = sum(|core| core.calls[method as usize].handled[code as usize].get());
            // Omit codes that have not occurred, except those that give error ratios a value.
            if value > 0 || matches!(code, Code::Ok | Code::Unavailable) {
                let [name, service, kind] = labels(method);
                page.sample(&[("grpc_code", &code_label(code)), name, service, kind], value);
            }
        }
    }
}

/// The latency of unary calls, omitting methods that were never called.
fn call_times(page: &mut Encoder) {
    let name = "grpc_server_handling_seconds";
    let help = "The latency of unary RPCs.";
    page.family(name, Histogram, help);
    for &method in Method::ALL {
        let counts = handling(method);
        if counts.count > 0 {
            page.durations(&labels(method), counts);
        }
    }
    page.family("etcd_server_range_duration_seconds", Histogram, "The latency of Range calls.");
    page.durations(&[], handling(Method::Range));
}

fn labels(method: Method) -> [(&'static str, &'static str); 3] {
    [
        ("grpc_method", method.name()),
        ("grpc_service", method.service()),
        ("grpc_type", method.kind().label()),
    ]
}

/// A code's name as grpc-go prints it.
fn code_label(code: Code) -> String {
    if code == Code::Ok { "OK".to_owned() } else { format!("{code:?}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::CoreHandle;

    #[test]
    fn the_page_is_well_formed() {
        CoreHandle::of(0).call(Method::Range).end(Code::OutOfRange);
        let status = StoreStatus { revision: 7, member_id: 0xabc, ..StoreStatus::default() };
        let page = render(&status, 5 << 20);
        assert!(page.contains("\netcd_debugging_mvcc_current_revision 7\n"), "{page}");
        assert!(page.contains("\netcd_mvcc_db_total_size_in_bytes 5242880\n"), "{page}");
        // Otherwise etcd's alert on fragmentation would fire.
        assert!(page.contains("\netcd_mvcc_db_total_size_in_use_in_bytes 5242880\n"), "{page}");
        assert!(page.contains("\netcd_server_id{server_id=\"abc\"} 1\n"), "{page}");
        assert!(page.contains(
            "grpc_server_handled_total{grpc_code=\"OutOfRange\",grpc_method=\"Range\",\
             grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n"
        ));
        assert!(page.contains("grpc_server_handling_seconds_count{grpc_method=\"Range\""));
        assert!(page.contains("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.0001\"} 0\n"));
        assert!(page.contains("etcd_disk_wal_fsync_duration_seconds_sum 0\n"));
        let mut declared = std::collections::BTreeSet::new();
        for line in page.lines() {
            if let Some(rest) = line.strip_prefix("# TYPE ") {
                let name = rest.split(' ').next().expect("a name");
                assert!(declared.insert(name.to_owned()), "{name} declared twice");
            } else if !line.starts_with('#') {
                let name = line.split(['{', ' ']).next().expect("a name");
                let base = ["_bucket", "_sum", "_count"]
                    .iter()
                    .find_map(|suffix| name.strip_suffix(suffix))
                    .filter(|base| declared.contains(*base));
                assert!(declared.contains(base.unwrap_or(name)), "{name} not declared");
                let value = line.rsplit(' ').next().expect("a value");
                assert!(value.parse::<f64>().is_ok(), "{line}");
            }
        }
    }
}
