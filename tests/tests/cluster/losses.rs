//! Recovery without safety flags: a lost history is never continued, and nothing old passes for current.

use std::fs;
use std::path::Path;
use std::process::Command;

use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_proto::cluster::{MemberRemoveRequest, MemberRemoveResponse};
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::migration::{refused, text, tool};
use mainstay_tests::process::{Directory, Mainstay, binary, refusal};
use serde_json::json;

use crate::serving::wait_for_state;
use crate::support::{
    assert_old_client_fails, assert_refuses, files, flip_a_bit_of, get, id, marked, put, start,
    wait_for, wait_for_voters,
};

#[test]
fn each_restore_of_one_file_begins_above_all_earlier_ones() {
    let directory = Directory::new();
    let data = Directory::new();
    let file = directory.path().join("backup.db");
    let server = Mainstay::store(data.path(), &[]);
    put(&server.etcd, "stock", "10");
    tool(&["backup", "--endpoints", &server.etcd, text(&file)]);
    let mut seen = put(&server.etcd, "stock", "9");
    for _ in 0..2 {
        let restored = Directory::new();
        tool(&["restore", text(&file), "--data-dir", text(restored.path())]);
        let server = Mainstay::store(restored.path(), &[]);
        assert_eq!(get(&server.etcd, "stock").as_deref(), Some("10"));
        assert_old_client_fails(&server.etcd, "stock", seen);
        let before = put(&server.etcd, "stock", "8");
        server.kill();
        seen = put(&Mainstay::store(restored.path(), &[]).etcd, "stock", "7");
        assert_eq!(seen, before + 1, "the revision jumps only once");
    }
}

#[test]
fn the_export_of_a_restored_directory_has_the_raised_revision() {
    let directory = Directory::new();
    let [data, backup, restored, export, imported] =
        ["data", "backup", "restored", "export", "imported"].map(|it| directory.path().join(it));
    let server = Mainstay::store(&data, &[]);
    put(&server.etcd, "stock", "10");
    tool(&["backup", "--endpoints", &server.etcd, text(&backup)]);
    let seen = put(&server.etcd, "stock", "9");
    tool(&["restore", text(&backup), "--data-dir", text(&restored)]);
    tool(&["export", "--data-dir", text(&restored), "--to", text(&export)]);
    tool(&["import", "--from", text(&export), "--data-dir", text(&imported)]);
    assert_old_client_fails(&Mainstay::store(&imported, &[]).etcd, "stock", seen);
}

#[test]
fn members_that_restore_separately_agree_also_the_second_time() {
    let directory = Directory::new();
    let mut cluster = start(3);
    let file = directory.path().join("backup.db");
    put(cluster.client(0), "stock", "10");
    tool(&["backup", "--endpoints", cluster.client(0), text(&file)]);
    let mut seen = put(cluster.client(0), "stock", "9");
    for _ in 0..2 {
        for member in 0..3 {
            cluster.kill(member);
            fs::remove_dir_all(cluster.data(member)).unwrap();
            tool(&["restore", text(&file), "--data-dir", text(cluster.data(member))]);
        }
        // Alone it serves nothing, since a watch would miss the jump.
        cluster.start_member(0);
        wait_for_state(&cluster, 0, "waiting-for-quorum");
        (1..3).for_each(|member| cluster.start_member(member));
        cluster.wait_healthy();
        assert_old_client_fails(cluster.client(2), "stock", seen);
        seen = put(cluster.client(1), "stock", "8");
        cluster.assert_replicas_equal(seen);
    }
}

#[test]
fn a_leader_that_has_only_the_restored_log_begins_the_new_history() {
    let directory = Directory::new();
    let mut cluster = start(3);
    let file = directory.path().join("backup.db");
    put(cluster.client(0), "stock", "10");
    tool(&["backup", "--endpoints", cluster.client(0), text(&file)]);
    let seen = put(cluster.client(0), "stock", "9");
    for member in 0..3 {
        cluster.kill(member);
        fs::remove_dir_all(cluster.data(member)).unwrap();
        tool(&["restore", text(&file), "--data-dir", text(cluster.data(member))]);
        // A member that began empty gets the log, and not this note.
        fs::remove_file(cluster.data(member).join("member/lineage")).unwrap();
    }
    (0..3).for_each(|member| cluster.start_member(member));
    cluster.wait_healthy();
    assert_old_client_fails(cluster.client(2), "stock", seen);
}

#[test]
fn a_member_of_an_earlier_restore_does_not_stop_the_next_one() {
    let directory = Directory::new();
    let mut cluster = start(3);
    let file = directory.path().join("backup.db");
    put(cluster.client(0), "stock", "10");
    tool(&["backup", "--endpoints", cluster.client(0), text(&file)]);
    for (restored, writes) in [(3, 50), (2, 1)] {
        (0..3).for_each(|member| cluster.kill(member));
        // Terms count seconds, and each election takes one more.
        std::thread::sleep(std::time::Duration::from_secs(3));
        for member in 0..restored {
            fs::remove_dir_all(cluster.data(member)).unwrap();
            tool(&["restore", text(&file), "--data-dir", text(cluster.data(member))]);
        }
        (0..restored).for_each(|member| cluster.start_member(member));
        cluster.wait_healthy();
        (0..writes).for_each(|_| _ = put(cluster.client(0), "stock", &restored.to_string()));
    }
    (0..2).for_each(|member| cluster.stop(member));
    // With one other member, its longer log would win the election.
    cluster.start_member(2);
    cluster.start_member(0);
    let leads = |member: usize| cluster.log(member).matches("was elected leader").count();
    let before = leads(0);
    wait_for("an election", || leads(0) > before);
    cluster.start_member(1);
    (0..2).for_each(|member| cluster.wait_member_healthy(member));
    assert_eq!(get(cluster.client(1), "stock").as_deref(), Some("2"));
}

#[test]
fn a_lost_wal_is_not_taken_for_an_empty_store() {
    let directory = Directory::new();
    let [data, wal, file] = ["data", "wal", "backup.db"].map(|it| directory.path().join(it));
    let server = Mainstay::store(&data, &["--wal-dir", text(&wal)]);
    put(&server.etcd, "stock", "10");
    assert!(server.stop().success());
    fs::remove_dir_all(&wal).unwrap();
    fs::create_dir(&wal).unwrap();
    for command in [&["backup", text(&file)][..], &["log", "verify"]] {
        let error = refused(&[command, &["--data-dir", text(&data)]].concat());
        assert!(error.contains("the log is missing"), "{error}");
    }
    let mut command = Command::new(binary());
    command.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--wal-dir", text(&wal)]);
    command.args(["--data-dir", text(&data)]);
    assert!(refusal(command).contains("the log is missing"));
}

#[test]
fn a_restored_server_begins_above_its_own_backups_although_its_clock_is_behind_them() {
    let directory = Directory::new();
    let [data, file, backups, ahead, restored] =
        ["data", "backup.db", "backups", "ahead", "restored"].map(|it| directory.path().join(it));
    let server = Mainstay::store(&data, &[]);
    put(&server.etcd, "stock", "10");
    tool(&["backup", "--endpoints", &server.etcd, text(&file)]);
    let flags = ["--backup-dir", text(&backups)];
    let bump = "--bump-revision=9000000000000000";
    tool(&["restore", text(&file), bump, "--data-dir", text(&ahead)]);
    let server = Mainstay::store(&ahead, &flags);
    server.wait_for_log("backup of revision");
    let seen = put(&server.etcd, "stock", "9");
    server.kill();
    tool(&["restore", text(&file), "--data-dir", text(&restored)]);
    assert_old_client_fails(&Mainstay::store(&restored, &flags).etcd, "stock", seen);
}

#[test]
fn an_archive_that_ends_before_the_old_directory_is_not_the_latest_state() {
    let directory = Directory::new();
    let [data, backups, restored] = ["data", "backups", "new"].map(|it| directory.path().join(it));
    let server = Mainstay::store(&data, &["--backup-dir", text(&backups), "--backup-archive"]);
    server.wait_for_log("backup of revision");
    assert!(server.stop().success());
    let server = Mainstay::store(&data, &[]);
    let last = put(&server.etcd, "stock", "9");
    assert!(server.stop().success());
    let latest = ["restore", text(&backups), "--to-revision=latest", "--keys", text(&data)];
    let restore = [&latest[..], &["--data-dir", text(&restored)]].concat();
    let error = refused(&restore);
    assert!(error.contains(&format!("up to revision {last}")), "{error}");
    tool(&[&restore[..], &["--accept-loss"]].concat());
}

#[test]
fn a_forced_cluster_begins_a_new_history_and_the_flag_acts_once() {
    const FORCE: &[&str] = &["--force-new-cluster"];
    let mut cluster = start(3);
    put(cluster.client(0), "stock", "10");
    cluster.stop(0);
    let seen = put(cluster.client(cluster.leader_other_than(Some(0))), "stock", "9");
    (1..3).for_each(|member| cluster.kill(member));
    // While it is alone, the flag has nothing to act on.
    for _ in 0..2 {
        cluster.kill(0);
        cluster.start_member_with(0, FORCE);
        cluster.wait_member_healthy(0);
        assert_old_client_fails(cluster.client(0), "stock", seen);
    }
    let added = cluster.add_member(0);
    wait_for_voters(&cluster, [0, added], 2);
    [0, added].into_iter().for_each(|member| cluster.kill(member));
    assert_refuses(&mut cluster, 0, FORCE, "was already used");

    cluster.start_member(0);
    wait_for_state(&cluster, 0, "no-quorum");
    cluster.stop(0);
    cluster.start_member_with(0, FORCE);
    cluster.wait_member_healthy(0);
}

#[test]
fn a_leftover_force_does_not_act_on_a_replaced_or_restored_directory() {
    const FORCE: &[&str] = &["--force-new-cluster"];
    let directory = Directory::new();
    let mut cluster = start(3);
    let file = directory.path().join("backup.db");
    tool(&["backup", "--endpoints", cluster.client(0), text(&file)]);
    (0..3).for_each(|member| cluster.kill(member));
    let data = cluster.data(0).to_owned();
    let url = cluster.peer_url(0).to_owned();
    let restore = ["restore", text(&file), "--data-dir", text(&data)];
    let members = cluster.initial_cluster();
    let of_member =
        ["--name=m0", "--initial-advertise-peer-urls", &url, "--initial-cluster", &members];
    for flags in [None, Some(&[][..]), Some(&of_member)] {
        fs::remove_dir_all(&data).unwrap();
        flags.map(|flags| tool(&[&restore, flags].concat()));
        assert_refuses(&mut cluster, 0, FORCE, "is empty or was just restored");
    }
}

#[test]
fn a_wal_that_ends_with_a_jump_takes_writes_after_a_restart() {
    const JUMP: i64 = 1 << 50;
    let data = Directory::new();
    let mut builder = DirectoryBuilder::create(data.path()).unwrap();
    builder.advance(JUMP).unwrap();
    builder.finish(JUMP).unwrap();
    assert_eq!(put(&Mainstay::store(data.path(), &[]).etcd, "a", "1"), JUMP + 1);
}

#[test]
fn what_a_stopped_directory_knows_to_be_missing_is_a_loss() {
    let directory = Directory::new();
    let mut cluster = start(3);
    let [file, relaxed] = ["file", "relaxed"].map(|it| directory.path().join(it));
    let assert_loss = |data: &Path, loss: &str| {
        let export = ["export", "--data-dir", text(data), "--to", text(&file)];
        let printed = refused(&export);
        assert!(printed.contains(loss) && printed.contains("--accept-loss"), "{printed}");
    };
    let request = MemberRemoveRequest { id: u64::from_str_radix(&id(&cluster, 2), 16).unwrap() };
    wait_for("it is removed", || {
        let method = "/etcdserverpb.Cluster/MemberRemove";
        cluster.ask::<_, MemberRemoveResponse>(0, method, &request).is_some_and(|it| it.is_ok())
    });
    wait_for("it exits", || !cluster.is_running(2));
    assert_loss(cluster.data(2), "was removed from its cluster");

    let server = Mainstay::store(&relaxed, &["--durability=/=memory"]);
    (0..2).for_each(|_| _ = put(&server.etcd, "/a", "1"));
    server.kill();
    assert_loss(&relaxed, "relaxed durability");
}

#[test]
fn a_salvage_that_loses_something_needs_consent_and_begins_a_new_history() {
    let data = Directory::new();
    let salvaged = Directory::new();
    let server = Mainstay::store(data.path(), &[]);
    put(&server.etcd, "kept", "1");
    let seen = put(&server.etcd, "stock", &marked(1));
    assert!(server.stop().success());
    flip_a_bit_of(data.path(), "log", marked(1).as_bytes());
    let salvage = ["salvage", "--data-dir", text(data.path()), "--to", text(salvaged.path())];
    assert!(refused(&salvage).contains("--accept-loss") && files(salvaged.path()).is_empty());
    tool(&[&salvage[..], &["--accept-loss"]].concat());
    assert_old_client_fails(&Mainstay::store(salvaged.path(), &[]).etcd, "stock", seen);
}

#[test]
fn a_member_without_a_quorum_is_saved_only_with_consent() {
    let directory = Directory::new();
    let mut cluster = start(3);
    let [file, restored] = ["backup.db", "new"].map(|name| directory.path().join(name));
    put(cluster.client(0), "a", "1");
    assert_eq!(get(cluster.client(0), "a").as_deref(), Some("1"));
    (1..3).for_each(|member| cluster.kill(member));
    wait_for_state(&cluster, 0, "no-quorum");
    let backup = ["backup", "--endpoints", cluster.client(0), text(&file)];
    for command in [
        &backup[..],
        &["export", "--endpoints", cluster.client(0), "--to", text(&file)],
        &["import", "--endpoints", cluster.client(0), "--data-dir", text(&restored)],
    ] {
        assert!(refused(command).contains("--accept-loss"));
        assert!(files(directory.path()).is_empty());
    }
    assert!(tool(&[&backup[..], &["--accept-loss"]].concat()).contains("warning: "));
    tool(&["restore", text(&file), "--data-dir", text(&restored)]);
    assert_eq!(get(&Mainstay::store(&restored, &[]).etcd, "a").as_deref(), Some("1"));
}

#[test]
fn an_empty_directory_beside_backups_starts_only_if_their_history_is_named() {
    let directory = Directory::new();
    let [data, backups] = ["data", "backups"].map(|name| directory.path().join(name));
    let mut flags = vec![format!("--backup-dir={}", text(&backups))];
    let mut seen = None;
    for histories in 1..=2 {
        let server = Mainstay::store(&data, &Vec::from_iter(flags.iter().map(String::as_str)));
        let revision = put(&server.etcd, "stock", "1");
        assert!(seen.replace(revision) < Some(revision), "an abandoned revision is used again");
        server.wait_for_log("backup of revision");
        server.kill();
        fs::remove_dir_all(&data).unwrap();
        // The flag that was left from the last time does not cover this loss.
        let mut command = Command::new(binary());
        command.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"]);
        command.arg(&data).args(&flags);
        let error = refusal(command);
        let flag = error.split_whitespace().find(|word| word.starts_with("--backup-abandon"));
        assert!(flag.is_some_and(|flag| flag.split(',').count() == histories), "{error}");
        assert!(!data.exists(), "a restore or the volume can take its place");
        flags.extend(flag.map(str::to_owned));
    }
}

#[test]
fn a_late_member_of_a_new_cluster_starts_beside_that_clusters_backups() {
    let backups = Directory::new();
    let mut cluster = start(3);
    let flags = [&format!("--backup-dir={}", text(backups.path()))[..]];
    for member in 0..3 {
        cluster.kill(member);
        fs::remove_dir_all(cluster.data(member)).unwrap();
    }
    (0..2).for_each(|member| cluster.start_member_with(member, &flags));
    wait_for("a backup", || {
        (0..2).any(|member| cluster.log(member).contains("backup of revision"))
    });
    cluster.start_member_with(2, &flags);
    cluster.wait_member_healthy(2);
}

#[test]
fn a_member_with_backups_does_not_serve_a_cluster_that_was_formed_without_their_data() {
    let backups = Directory::new();
    let mut cluster = start(3);
    let seen = (0..20).map(|_| put(cluster.client(0), "stock", "9")).max().unwrap();
    let backup_dir = format!("--backup-dir={}", text(backups.path()));
    (0..3).for_each(|member| cluster.stop(member));
    (0..3).for_each(|member| cluster.start_member_with(member, &[&backup_dir]));
    wait_for("a backup", || {
        (0..3).any(|member| cluster.log(member).contains("backup of revision"))
    });
    for member in 0..3 {
        cluster.kill(member);
        fs::remove_dir_all(cluster.data(member)).unwrap();
    }
    (1..3).for_each(|member| cluster.start_member(member));
    cluster.wait_healthy();
    put(cluster.client(1), "stock", "1");
    for _ in 0..2 {
        assert_refuses(&mut cluster, 0, &[&backup_dir], "the cluster has not reached revision");
    }
    let log = cluster.log(0);
    let flag = log.split_whitespace().rfind(|word| word.starts_with("--backup-abandon")).unwrap();
    cluster.start_member_with(0, &[&backup_dir, flag]);
    cluster.wait_healthy();
    assert_old_client_fails(cluster.client(0), "stock", seen);
}

#[test]
fn a_member_without_a_quorum_answers_no_review() {
    let mut cluster =
        Cluster::start(Options { kubernetes: true, ..Options::three(Kind::Mainstay) });
    let api = ApiServer::at(cluster.kubernetes(0).unwrap(), cluster.data(0));
    let spec = json!({"groups": ["system:masters"], "resourceAttributes": {"verb": "get", "resource": "pods"}});
    let review =
        || api.post("/apis/authorization.k8s.io/v1/subjectaccessreviews", &json!({"spec": spec}));
    wait_for("the right is confirmed", || review().status == 201);
    (1..3).for_each(|member| cluster.kill(member));
    wait_for("the rules are too old", || review().status >= 500);
}

#[test]
fn a_flipped_bit_in_the_last_write_is_refused_although_nothing_shows_that_it_was_durable() {
    for padding in [0, 20_000, 200_000] {
        let data = Directory::new();
        let server = Mainstay::store(data.path(), &[]);
        put(&server.etcd, "last", &(marked(1) + &"y".repeat(padding)));
        server.kill();
        let _absent = fs::remove_file(data.path().join("member/wal/DURABLE"));
        flip_a_bit_of(data.path(), "log", marked(1).as_bytes());
        let mut command = Command::new(binary());
        command.args(["store", "--listen-client-urls=http://127.0.0.1:0", "--data-dir"]);
        command.arg(data.path());
        assert!(refusal(command).contains("mainstayctl salvage"), "{padding}");
    }
}
