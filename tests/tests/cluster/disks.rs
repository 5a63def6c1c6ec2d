//! Disks that stall or fill up, as clients and health checks see them.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::time::Instant;

use mainstay_proto::kv::{
    CompactionRequest, CompactionResponse, DeleteRangeRequest, DeleteRangeResponse, PutRequest,
    PutResponse,
};
use mainstay_proto::lease::{
    LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse,
};
use mainstay_proto::maintenance::{AlarmRequest, AlarmResponse, AlarmType};
use mainstay_proto::watch::{WatchRequest, WatchResponse};
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::{announce, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, Options, SmallDisk};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::grpc::{Client, Stream, block_on};
use mainstay_tests::http;
use mainstay_tests::process::Mainstay;
use serde_json::json;

use crate::support::{DISK_BYTES, files, get, has_etcdctl, id, noise, put, try_put, wait_for};

#[test]
fn leader_with_a_stalled_disk_commits_hands_over_and_is_not_ready() {
    const WHAT: &str = "a leader with a stalled disk";
    let _exclusive = one_at_a_time();
    let disk = match SmallDisk::ext4(DISK_BYTES) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip(WHAT, reason),
    };
    if !has_etcdctl(WHAT) {
        return;
    }
    let data_of = Some((0, disk.path().join("data")));
    let options = Options { data_of, kubernetes: true, ..Options::three(Kind::Mainstay) };
    let mut cluster = Cluster::start(options);
    // The certificates are read now, and the handshake precedes the stall.
    let mut kubernetes = ApiServer::at(cluster.kubernetes(0).unwrap(), cluster.data(0)).connect();
    wait_for("Kubernetes is ready", || kubernetes.get("/readyz").status == 200);
    Etcdctl::new(cluster.client(cluster.leader())).ok(&["move-leader", &id(&cluster, 0)]);
    wait_for("it leads", || cluster.leader() == 0);
    put(cluster.client(1), "a", "before");
    wait_for_member_format(&cluster);
    put(cluster.client(0), "a", "settled");

    let frozen = disk.freeze();
    let frozen_at = Instant::now();
    // More writes than the leader keeps in flight for its own disk.
    for number in 0..20 {
        put(cluster.client(1), "a", &number.to_string());
    }
    cluster.leader_other_than(Some(0));
    announce(&format!("{WHAT}: another member leads after {:?}", frozen_at.elapsed()));
    wait_for("it is not ready", || {
        http::get(cluster.client(0), "/readyz").body.contains("the disk is stalled")
    });
    assert!(http::get(cluster.client(0), "/health").body.contains("DISK STALLED"));
    assert_eq!(http::get(cluster.client(0), "/livez").status, 200);
    assert!(kubernetes.get("/readyz").text().contains("[-]etcd failed"));
    assert_eq!(kubernetes.get("/livez/ping").status, 200);
    wait_for("it is logged", || cluster.log(0).contains("slow disk"));
    let revision = put(cluster.client(2), "a", "during");

    drop(frozen);
    cluster.wait_member_healthy(0);
    wait_for("Kubernetes is ready again", || kubernetes.get("/readyz").status == 200);
    cluster.assert_replicas_equal(revision);
}

#[test]
fn leases_are_renewed_through_a_follower_that_is_behind() {
    const WHAT: &str = "a follower with a stalled disk";
    let _exclusive = one_at_a_time();
    let disk = match SmallDisk::ext4(DISK_BYTES) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip(WHAT, reason),
    };
    if !has_etcdctl(WHAT) {
        return;
    }
    let data_of = Some((0, disk.path().join("data")));
    let cluster = Cluster::start(Options { data_of, ..Options::three(Kind::Mainstay) });
    Etcdctl::new(cluster.client(cluster.leader())).ok(&["move-leader", &id(&cluster, 1)]);
    wait_for("another member leads", || cluster.leader() == 1);
    wait_for_member_format(&cluster);
    block_on(async {
        let client = Client::connect(cluster.client(0)).await.requiring_leader();
        let grant = LeaseGrantRequest { id: 7, ttl: 600 };
        let _granted: LeaseGrantResponse =
            client.unary("/etcdserverpb.Lease/LeaseGrant", &grant).await.unwrap();
        let renewal = LeaseKeepAliveRequest { id: 7 };
        let mut renewals: Stream<_, LeaseKeepAliveResponse> =
            client.stream_with("/etcdserverpb.Lease/LeaseKeepAlive", &renewal).await;
        assert_eq!(renewals.next().await.unwrap().ttl, 600);
        let watch: Stream<WatchRequest, WatchResponse> =
            client.stream("/etcdserverpb.Watch/Watch").await;

        let _frozen = disk.freeze();
        // More than a follower takes without writing it.
        let leader = Client::connect(cluster.client(1)).await;
        let value = vec![0; 1_000_000].into();
        let put = PutRequest { key: "a".into(), value, ..Default::default() };
        for _ in 0..45 {
            let _done: PutResponse = leader.unary("/etcdserverpb.KV/Put", &put).await.unwrap();
        }
        wait_for("it is behind", || {
            let metrics = http::get(cluster.client(0), "/metrics").body;
            metrics.contains("mainstay_serving_state{state=\"behind\"} 1")
        });
        let failure = watch.end().await.expect("a member that is behind ends its watches");
        assert!(failure.message.contains("no leader"), "{failure:?}");

        renewals.send(&renewal);
        assert_eq!(renewals.next().await.expect("the stream is open").ttl, 600);
    });
}

/// A new member rewrites its file `FORMAT` three times. A stall during that stops the whole process, and the
/// others take it for a crash.
fn wait_for_member_format(cluster: &Cluster) {
    wait_for("the directory has the format of a member", || {
        let format = std::fs::read_to_string(cluster.data(0).join("FORMAT")).unwrap();
        format.starts_with("mainstay-format 5") && format.contains("contents members")
    });
}

fn alarms(address: &str) -> Vec<i32> {
    let listed: AlarmResponse = block_on(async {
        let client = Client::connect(address).await;
        let path = "/etcdserverpb.Maintenance/Alarm";
        client.unary(path, &AlarmRequest::default()).await.expect("the alarms")
    });
    listed.alarms.iter().map(|alarm| alarm.alarm).collect()
}

#[test]
fn full_disk_raises_nospace_until_there_is_space() {
    let _exclusive = one_at_a_time();
    SmallDisk::of_each_kind("the alarm of a full disk", 160 << 20)
        .for_each(|disk| raise_nospace(&disk));
}

fn raise_nospace(disk: &SmallDisk) {
    // There is room for the first, small WAL segment, and not for the next one.
    let filler = disk.path().join("filler");
    std::fs::write(&filler, vec![1; 120 << 20]).unwrap();
    let server = Mainstay::store(&disk.path().join("data"), &[]);
    wait_for("a write is refused", || {
        let refusal = try_put(&server.etcd, "a", "1").err();
        refusal.is_some_and(|refusal| refusal.message.contains("database space exceeded"))
    });
    assert_eq!(alarms(&server.etcd), [i32::from(AlarmType::NoSpace)]);
    assert!(http::get(&server.etcd, "/health").body.contains("ALARM NOSPACE"));
    assert_eq!(http::get(&server.etcd, "/health?exclude=NOSPACE").status, 200);

    std::fs::remove_file(filler).unwrap();
    put(&server.etcd, "a", "2");
    assert_eq!(alarms(&server.etcd), [0; 0]);
    assert_eq!(http::get(&server.etcd, "/health").status, 200);
}

fn compact(address: &str, revision: i64) {
    let _: CompactionResponse = block_on(async {
        let request = CompactionRequest { revision, physical: false };
        Client::connect(address).await.unary("/etcdserverpb.KV/Compact", &request).await.unwrap()
    });
}

/// The size of all files but the WAL segment that is being written and the one prepared after it. No
/// compaction releases those two, and their size depends on the moment at which the disk became full.
fn releasable_bytes(data: &Path) -> u64 {
    let has_frames = |path: &Path| {
        let mut magic = [0; 4];
        File::open(path).and_then(|mut file| file.read_exact(&mut magic)).is_ok()
            && &magic == b"MSLF"
    };
    let (mut segments, others): (Vec<_>, Vec<_>) =
        files(data).into_iter().partition(|path| path.extension().is_some_and(|end| end == "log"));
    segments.sort();
    segments.pop_if(|prepared| !has_frames(prepared));
    segments.pop();
    segments.iter().chain(&others).filter_map(|path| Some(path.metadata().ok()?.len())).sum()
}

#[test]
fn deleting_and_compacting_at_the_newest_revision_frees_a_full_disk() {
    SmallDisk::of_each_kind("compaction on a full disk", 180 << 20)
        .for_each(|disk| delete_and_compact(&disk));
}

fn delete_and_compact(disk: &SmallDisk) {
    if !has_etcdctl("compaction on a full disk") {
        return;
    }
    let data = disk.path().join("data");
    let value = noise(1_000_000);
    let server = Mainstay::store(&data, &[]);
    let written =
        (0..200).map_while(|key| try_put(&server.etcd, &format!("k{}", key % 30), &value).ok());
    let last = written.last().unwrap();
    assert_eq!(alarms(&server.etcd), [i32::from(AlarmType::NoSpace)]);
    Etcdctl::new(&server.etcd).ok(&["del", "--prefix", "k"]);
    compact(&server.etcd, last + 1);
    wait_for("the files follow the data", || releasable_bytes(&data) < 1 << 20);
    put(&server.etcd, "a", &value);
}

#[test]
fn an_idle_store_deletes_its_spares_on_a_small_disk() {
    let Some(disk) = SmallDisk::of_each_kind("spares on a small disk", 180 << 20).next() else {
        return;
    };
    let data = disk.path().join("data");
    let server = Mainstay::store(&data, &[]);
    let has_spare =
        || files(&data).iter().any(|path| path.extension().is_some_and(|end| end == "spare"));
    let value = "a".repeat(100_000);
    wait_for("a packed segment leaves a spare", || {
        put(&server.etcd, "a", &value);
        has_spare()
    });
    wait_for("it is deleted", || !has_spare());
}

#[test]
fn full_follower_is_visible_says_why_it_lags_and_recovers_by_a_compaction() {
    let _exclusive = one_at_a_time();
    SmallDisk::of_each_kind("a follower with a full disk", 100 << 20)
        .for_each(|disk| fill_follower(&disk));
}

fn fill_follower(disk: &SmallDisk) {
    let data_of = Some((2, disk.path().join("data")));
    let mut cluster = Cluster::start(Options { data_of, ..Options::three(Kind::Mainstay) });
    let value = noise(1_000_000);
    let last = (0..130).map(|_| put(cluster.client(0), "a", &value)).max().unwrap();
    wait_for("it says why", || {
        http::get(cluster.client(2), "/readyz").body.contains("its disk has no room")
    });
    for member in 0..2 {
        wait_for("its alarm", || alarms(cluster.client(member)) == [i32::from(AlarmType::NoSpace)]);
        cluster.wait_member_healthy(member);
    }
    compact(cluster.client(0), last);
    cluster.wait_member_healthy(2);
    wait_for("the alarm ends", || alarms(cluster.client(0)).is_empty());
    cluster.assert_replicas_equal(put(cluster.client(2), "b", ""));
}

/// Another program takes all space, also what a stop or a start frees.
#[test]
fn server_starts_on_a_full_disk() {
    let _exclusive = one_at_a_time();
    for disk in SmallDisk::of_each_kind("a start on a full disk", 200 << 20) {
        let data_of = Some((0, disk.path().join("data")));
        let options =
            Options { members: 1, kubernetes: true, data_of, ..Options::three(Kind::Mainstay) };
        let mut cluster = Cluster::start(options);
        wait_for("the first start ends", || cluster.log(0).contains("ready to serve"));
        put(cluster.client(0), "kept", "value");
        for (key, end) in [("a", Cluster::stop as fn(&mut Cluster, usize)), ("b", Cluster::kill)] {
            put(cluster.client(0), key, "1");
            disk.fill();
            end(&mut cluster, 0);
            disk.fill();
            cluster.start_member(0);
            wait_for("it starts", || {
                assert!(cluster.is_running(0), "it has ended");
                cluster.status(0)
            });
            assert_eq!(get(cluster.client(0), "kept").as_deref(), Some("value"));
            let request = DeleteRangeRequest { key: key.into(), ..DeleteRangeRequest::default() };
            let deleted: Option<Result<DeleteRangeResponse, _>> =
                cluster.ask(0, "/etcdserverpb.KV/DeleteRange", &request);
            assert_eq!(deleted.unwrap().unwrap().deleted, 1);
            disk.empty();
        }
    }
}

#[test]
fn full_btrfs_takes_deletions_and_the_doctor_names_it() {
    let disk = match SmallDisk::btrfs(400 << 20) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("a full Btrfs", reason),
    };
    let data = disk.path().join("data");
    let mut doctor = std::process::Command::new(mainstay_tests::process::mainstayctl());
    let report = doctor.arg("doctor").arg("--data-dir").arg(&data).output().unwrap().stdout;
    assert!(String::from_utf8_lossy(&report).contains("is on Btrfs"), "{}", report.escape_ascii());
    let mut server = Mainstay::store(&data, &[]);
    (0..=200).for_each(|key| _ = put(&server.etcd, &key.to_string(), "value"));
    for keys in [0..100, 100..200] {
        disk.fill();
        block_on(async {
            let client = Client::connect(&server.etcd).await;
            for key in keys.map(|key: u32| key.to_string().into()) {
                let request = DeleteRangeRequest { key, ..DeleteRangeRequest::default() };
                let response: DeleteRangeResponse =
                    client.unary("/etcdserverpb.KV/DeleteRange", &request).await.unwrap();
                assert_eq!(response.deleted, 1);
            }
        });
        server.kill();
        disk.fill();
        server = Mainstay::store(&data, &[]);
    }
    assert_eq!(get(&server.etcd, "200").as_deref(), Some("value"));
}

/// XFS keeps a small directory in its inode. A rename needs a block if the second name does not fit there.
#[test]
fn server_starts_on_a_full_disk_that_refuses_a_rename() {
    let _exclusive = one_at_a_time();
    for disk in SmallDisk::of_each_kind("a start on a full disk", 200 << 20) {
        let data = disk.path().join("data");
        let wal = data.join("member/wal");
        Mainstay::store(&data, &[]).kill();
        for round in 0..10 {
            std::fs::write(wal.join(format!("{round:020}")), "").unwrap();
            // A crash has come between the creation of a segment and the rename of this marker.
            let mut files = std::fs::read_dir(&wal).unwrap().map(|entry| entry.unwrap().path());
            if let Some(marker) = files.find(|it| it.to_string_lossy().ends_with(".newest.tmp")) {
                std::fs::rename(marker, wal.join("0000000000000000.newest.tmp")).unwrap();
            }
            disk.fill();
            Mainstay::store(&data, &[]).kill();
            disk.empty();
        }
    }
}

#[test]
fn tmpfs_without_a_size_is_not_full() {
    let disk = match SmallDisk::new(0) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("a tmpfs without a size", reason),
    };
    let server = Mainstay::store(&disk.path().join("data"), &[]);
    let value = "x".repeat(1_000_000);
    for _ in 0..20 {
        try_put(&server.etcd, "a", &value).unwrap();
    }
    assert_eq!(alarms(&server.etcd), [0; 0]);
    assert!(!http::get(&server.etcd, "/metrics").body.contains("mainstay_disk_available_bytes"));
}

#[test]
fn unsupported_sector_size_is_named() {
    let disk = match SmallDisk::xfs(100 << 20, 8192) {
        Ok(disk) => disk,
        Err(reason) => return mainstay_tests::skip("a disk with large sectors", reason),
    };
    let mut server = std::process::Command::new(mainstay_tests::process::binary());
    server.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"]);
    let ended = server.arg(disk.path().join("data")).output().unwrap();
    let log = String::from_utf8_lossy(&ended.stderr);
    assert!(!ended.status.success() && log.contains("has sectors of 8192 bytes"), "{log}");
}

#[test]
fn workers_of_the_wal_get_their_priority_in_a_pid_namespace() {
    const UNSHARE: [&str; 4] = ["--pid", "--fork", "--mount-proc", "--kill-child"];
    let unshared = || {
        let mut command = std::process::Command::new("unshare");
        command.args(UNSHARE);
        command
    };
    if !unshared()
        .args(["chrt", "--fifo", "1", "true"])
        .output()
        .is_ok_and(|ran| ran.status.success())
    {
        return mainstay_tests::skip(
            "real-time priority in a PID namespace",
            "it is not permitted",
        );
    }
    let data = mainstay_tests::process::Directory::new();
    let mut command = unshared();
    command
        .arg(mainstay_tests::process::binary())
        .args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"])
        .arg(data.path());
    let server = Mainstay::spawn(command);
    wait_for("a worker has real-time priority", || {
        put(&server.etcd, "a", "1");
        let threads = std::process::Command::new("ps")
            .args(["-Lo", "cls=,comm=", "--ppid", &server.pid().to_string()])
            .output();
        String::from_utf8_lossy(&threads.unwrap().stdout).contains("FF iou-wrk")
    });
}

/// The quota refuses the compactor's own key just as a full disk does, with far fewer bytes.
#[test]
fn periodic_compaction_runs_while_writes_are_refused() {
    let _exclusive = one_at_a_time();
    let data = mainstay_tests::process::Directory::new();
    let flags = ["--quota-backend-bytes=2000000", "--etcd-compaction-interval=1s"];
    let server = Mainstay::serve(data.path(), &flags);
    let api = ApiServer::new(data.path());
    let create = |name: String| {
        let map = json!({"metadata": {"name": name}, "data": {"filler": "x".repeat(500_000)}});
        api.post("/api/v1/namespaces/default/configmaps", &map)
    };
    let is_refused = |number| create(format!("map-{number}")).message().contains("space exceeded");
    assert!((0..10).any(is_refused));
    let last = mainstay_tests::migration::look_at(&server.etcd).revision;
    wait_for("the history before the last write is compacted", || {
        crate::support::get_at(&server.etcd, "a", last - 1).is_err()
    });
}
