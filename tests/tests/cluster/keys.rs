//! The CA and the service account key are never replaced in silence, and members that differ in them
//! are repaired with the commands of docs/how-to/certificates.md.

use std::fs;
use std::path::{Path, PathBuf};

use mainstay_pki::Shared;
use mainstay_pki::rotation::Step;
use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::{Cluster, Kind, NetworkKind, Options};
use mainstay_tests::http;
use mainstay_tests::migration::{refused, text, tool};
use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Identity};
use serde_json::json;

use crate::catching_up::{wait_for_a_part_of_the_log, write_more_than_arrives_at};
use crate::runbook::{blocks, run};
use crate::support::{copy_directory, wait_for};

const PAGE: &str = include_str!("../../../docs/how-to/certificates.md");
const ROOT: &str = "/api/v1/namespaces/kube-system/configmaps/kube-root-ca.crt";
const CLIENTS: &str =
    "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication";
const CHECK: &str = "/readyz/certificate-authority";

pub(crate) const WARNING: &str = "the Kubernetes data is served without";

pub(crate) fn section(heading: &str, data: &Path, keys: &Path) -> Result<String, String> {
    let (_, script) = blocks(PAGE).into_iter().find(|(found, _)| *found == heading).unwrap();
    run(script, &[("DATA_DIR", text(data)), ("KEYS", text(keys))])
}

fn file(data: &Path, name: &str) -> String {
    fs::read_to_string(data.join("pki").join(name)).unwrap_or_default()
}

fn status(data: &Path) -> String {
    tool(&["ca", "status", "--data-dir", text(data)])
}

/// A GET by the administrator of the directory `keys`. Empty if TLS fails.
fn get(address: &str, keys: &Path, path: &str) -> String {
    let admin = Identity { certificate: file(keys, "admin.crt"), key: file(keys, "admin.key") };
    let response = tls::get(address, path, &file(keys, "ca.crt"), Some(&admin));
    response.map(|(text, _)| text).unwrap_or_default()
}

/// Whether the ConfigMap at `path` names the CA of `keys`, asked as their administrator.
fn publishes(address: &str, keys: &Path, path: &str) -> bool {
    get(address, keys, path).contains(&file(keys, "ca.crt").replace('\n', "\\n"))
}

#[track_caller]
fn wait_until_ready(cluster: &Cluster, member: usize, keys: &Path) {
    let address = cluster.kubernetes(member).unwrap();
    wait_for(&format!("member {member} is ready"), || {
        get(address, keys, "/readyz").starts_with("HTTP/1.1 200")
    });
}

#[track_caller]
fn wait_until_not_ready(cluster: &Cluster, member: usize, reason: &str) {
    wait_for(reason, || http::get(cluster.client(member), CHECK).body.contains(reason));
}

fn restart(cluster: &mut Cluster, member: usize) {
    cluster.stop(member);
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
}

/// Three members, and a data directory with only a copy of their keys.
fn three_members(directory: &Directory) -> (Cluster, PathBuf) {
    three_members_on(NetworkKind::Direct, directory)
}

fn three_members_on(network: NetworkKind, directory: &Directory) -> (Cluster, PathBuf) {
    let options = Options { kubernetes: true, network, ..Options::three(Kind::Mainstay) };
    let cluster = Cluster::start(options);
    let keys = directory.path().join("original");
    fs::create_dir(&keys).unwrap();
    // The member's report is the last file that it renames there.
    wait_for("the report", || status(cluster.data(0)).contains("These are the cluster's keys"));
    copy_directory(&cluster.data(0).join("pki"), &keys.join("pki"));
    (0..3).for_each(|member| wait_until_ready(&cluster, member, &keys));
    wait_for("the CA is published", || publishes(cluster.kubernetes(0).unwrap(), &keys, ROOT));
    (cluster, keys)
}

/// A data directory with the keys of another cluster.
fn stranger(directory: &Directory) -> PathBuf {
    let data = directory.path().join("stranger");
    assert!(Mainstay::store(&data, &["--listen-client-urls=https://127.0.0.1:0"]).stop().success());
    data
}

/// Restarts member 0 with the keys of `other`, and makes them the cluster's.
fn replace_keys(cluster: &mut Cluster, other: &Path) {
    cluster.stop(0);
    copy_directory(&other.join("pki"), &cluster.data(0).join("pki"));
    tool(&["ca", "publish", "--data-dir", text(cluster.data(0))]);
    cluster.start_member(0);
    wait_until_ready(cluster, 0, other);
}

#[test]
fn a_node_that_is_restored_without_its_keys_warns_until_they_are_back() {
    let directory = Directory::new();
    let [old, backup, new, half] =
        ["old", "backup.db", "new", "half"].map(|name| directory.path().join(name));
    let address = |server: &Mainstay| {
        let url = server.banner.lines().find_map(|line| line.trim().strip_prefix("Kubernetes:"));
        url.unwrap().trim().trim_start_matches("https://").to_owned()
    };
    let server = Mainstay::serve(&old, &[]);
    wait_for("the CA is published", || publishes(&address(&server), &old, ROOT));
    tool(&["backup", "--endpoints", &server.etcd, text(&backup)]);
    assert!(!server.stderr().contains(WARNING) && server.stop().success());
    let fingerprint = status(&old).lines().nth(1).unwrap().trim().to_owned();
    assert!(fingerprint.starts_with("SHA-256 "), "{fingerprint}");

    let output = tool(&["restore", text(&backup), "--data-dir", text(&new)]);
    assert!(output.contains("note: the Kubernetes data came without its certificate"), "{output}");
    // After the first start, only the store's record tells which CA the data had.
    for _ in 0..2 {
        let server = Mainstay::serve(&new, &[]);
        wait_for("the warning", || server.stderr().contains(&fingerprint));
        wait_for("the new CA is published", || publishes(&address(&server), &new, ROOT));
        wait_for("the status names the CA", || status(&new).contains(&fingerprint));
    }

    let error = section("Missing keys", &new, &stranger(&directory)).unwrap_err();
    assert!(error.contains(&fingerprint) && error.contains("nothing was changed"), "{error}");
    let error = refused(&["ca", "adopt", "--data-dir", text(&new)]);
    assert!(error.contains("belongs to no cluster"), "{error}");
    section("Missing keys", &new, &old).unwrap();
    let server = Mainstay::serve(&new, &[]);
    wait_for("the old CA is published", || publishes(&address(&server), &old, ROOT));
    wait_for("the record is gone", || !status(&new).contains("missing"));
    assert!(!server.stderr().contains(WARNING) && file(&new, "sa.key") == file(&old, "sa.key"));

    // Only the CA is put back, by hand. The other key is lost, and the operator accepts that.
    tool(&["restore", text(&backup), "--data-dir", text(&half), "--keys", text(&old)]);
    fs::remove_file(half.join("pki/sa.key")).unwrap();
    let server = Mainstay::serve(&half, &[]);
    wait_for("the warning", || server.stderr().contains("served without its service account key"));
    wait_for("the record", || status(&half).contains("Keys are missing"));
    drop(server);
    tool(&["ca", "publish", "--data-dir", text(&half)]);
    let server = Mainstay::serve(&half, &[]);
    wait_for("the repair", || {
        !status(&half).contains("repair") && !status(&half).contains("missing")
    });
    assert_eq!(ApiServer::of(&server, &old).connect().get("/readyz").status, 200);
    assert!(!server.stderr().contains(WARNING));
}

#[test]
fn keys_that_are_put_back_on_one_member_become_the_clusters() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    let backup = directory.path().join("backup.db");
    tool(&["backup", "--endpoints", cluster.client(0), text(&backup)]);
    (0..3).for_each(|member| cluster.kill(member));
    for member in 0..3 {
        fs::remove_dir_all(cluster.data(member)).unwrap();
        tool(&["restore", text(&backup), "--data-dir", text(cluster.data(member))]);
        cluster.start_member(member);
    }
    cluster.wait_healthy();
    for member in 0..3 {
        wait_for("every member warns", || cluster.log(member).contains(WARNING));
        wait_until_ready(&cluster, member, cluster.data(member));
    }

    cluster.stop(0);
    copy_directory(&keys.join("pki"), &cluster.data(0).join("pki"));
    cluster.start_member(0);
    wait_until_ready(&cluster, 0, &keys);
    for member in 1..3 {
        wait_until_not_ready(&cluster, member, "restart it");
    }
    restart(&mut cluster, 1);
    // A new member gets the keys from the store.
    cluster.stop(2);
    fs::remove_dir_all(cluster.data(2).join("pki")).unwrap();
    cluster.start_member(2);
    for member in 0..3 {
        wait_until_ready(&cluster, member, &keys);
        assert_eq!(file(cluster.data(member), "sa.key"), file(&keys, "sa.key"));
        wait_for("nothing is missing", || {
            let status = status(cluster.data(member));
            status.contains("These are the cluster's keys") && !status.contains("missing")
        });
    }
    for path in [ROOT, CLIENTS] {
        wait_for(path, || publishes(cluster.kubernetes(0).unwrap(), &keys, path));
    }
}

#[test]
fn a_member_with_other_keys_is_not_ready_until_it_is_repaired() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    let other = stranger(&directory);
    let start_with_other_keys = |cluster: &mut Cluster| {
        cluster.stop(2);
        copy_directory(&other.join("pki"), &cluster.data(2).join("pki"));
        cluster.start_member(2);
        cluster.wait_member_healthy(2);
        wait_until_not_ready(cluster, 2, "mainstayctl ca adopt");
    };
    start_with_other_keys(&mut cluster);
    let address = cluster.kubernetes(2).unwrap().to_owned();
    wait_for("it is alive", || get(&address, &other, "/livez").starts_with("HTTP/1.1 200"));
    assert!(get(&address, &other, "/readyz").contains("[-]certificate-authority failed"));
    assert!(publishes(cluster.kubernetes(0).unwrap(), &keys, CLIENTS));
    wait_for("the report", || status(cluster.data(2)).contains("NOT the cluster's keys"));
    section("Members with different keys", cluster.data(2), &keys).unwrap();
    restart(&mut cluster, 2);
    wait_until_ready(&cluster, 2, &keys);
    assert_eq!(file(cluster.data(2), "replaced-1/ca.key"), file(&other, "ca.key"));

    start_with_other_keys(&mut cluster);
    tool(&["ca", "publish", "--data-dir", text(cluster.data(2))]);
    wait_until_ready(&cluster, 2, &other);
    for member in 0..2 {
        wait_until_not_ready(&cluster, member, "restart it");
        wait_for("an old client certificate is refused without a restart", || {
            get(cluster.kubernetes(member).unwrap(), &keys, ROOT).starts_with("HTTP/1.1 401")
        });
        restart(&mut cluster, member);
        wait_until_ready(&cluster, member, &other);
    }
    wait_for("the new CA is published", || publishes(&address, &other, ROOT));
    assert!((0..3).all(|member| !cluster.log(member).contains(WARNING)));
}

#[test]
fn a_member_with_other_keys_backs_up_the_clusters() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    let [backups, restored] = ["backups", "restored"].map(|name| directory.path().join(name));
    cluster.stop(2);
    copy_directory(&stranger(&directory).join("pki"), &cluster.data(2).join("pki"));
    cluster.start_member_with(
        2,
        &["--backup-include-keys", &format!("--backup-dir={}", text(&backups))],
    );
    wait_for("a backup", || cluster.log(2).contains("backup of revision"));
    tool(&["restore", text(&backups), "--data-dir", text(&restored)]);
    assert!(["ca.key", "sa.key"].iter().all(|name| file(&restored, name) == file(&keys, name)));
}

#[test]
fn of_two_rotations_that_start_at_once_one_wins() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    for member in 0..2 {
        cluster.kill(member);
        let keys = Shared::read(cluster.data(member)).unwrap().unwrap();
        keys.rotate(Step::Start, time::OffsetDateTime::now_utc())
            .unwrap()
            .write(cluster.data(member))
            .unwrap();
    }
    let started = [0, 1].map(|member| file(cluster.data(member), "ca.crt"));
    assert_ne!(started[0], started[1]);
    (0..2).for_each(|member| cluster.start_member(member));
    for name in ["ca.crt", "ca-rotation.json"] {
        let of = |member| file(cluster.data(member), name);
        wait_for(name, || of(0) == of(1) && of(1) == of(2));
    }
    assert!(started.contains(&file(cluster.data(2), "ca.crt")));
    (0..3).for_each(|member| wait_until_ready(&cluster, member, &keys));
}

#[test]
fn a_member_that_has_missed_a_rotation_accepts_the_new_tokens_at_once() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    let api = |cluster: &Cluster, member| ApiServer::at(cluster.kubernetes(member).unwrap(), &keys);
    let key_id = |token: &str| token.split('.').next().unwrap().to_owned();
    let issue = |api: ApiServer| {
        let path = "/api/v1/namespaces/default/serviceaccounts/default/token";
        let request = || api.post(path, &json!({"spec": {}})).json();
        wait_for("a token", || request()["status"]["token"].as_str().map(str::to_owned))
    };
    let old = issue(api(&cluster, 0));
    cluster.stop(2);
    let error =
        refused(&["service-account-key", "rotate", "start", "--data-dir", text(cluster.data(2))]);
    assert!(error.contains("nothing was changed"), "{error}");
    for step in ["start", "switch"] {
        rotate_without_the_last(&cluster, step);
    }
    let new = wait_for("the other member signs with the new key", || {
        Some(issue(api(&cluster, 1))).filter(|new| key_id(new) != key_id(&old))
    });

    cluster.start_member(2);
    for token in [new, old] {
        let review = json!({"spec": {"token": token}});
        let response = mainstay_tests::wait::Wait::EAGER.until("it serves", || {
            let mut connection = api(&cluster, 2).try_connect().ok()?;
            Some(connection.post("/apis/authentication.k8s.io/v1/tokenreviews", &review))
                .filter(|response| response.status == 201)
        });
        assert_eq!(response.json()["status"]["authenticated"], true, "{}", response.text());
    }
    wait_until_ready(&cluster, 2, &keys);
}

fn rotate_without_the_last(cluster: &Cluster, step: &str) {
    tool(&[&rotation(step, cluster.data(0))[..], &["--skip", "m2"]].concat());
}

fn rotation<'a>(step: &'a str, data: &'a Path) -> [&'a str; 5] {
    ["service-account-key", "rotate", step, "--data-dir", text(data)]
}

#[test]
fn the_key_of_a_server_that_holds_no_lock_is_rotated_for_its_next_start() {
    let directory = Directory::new();
    let [store, data] = ["store", "data"].map(|name| directory.path().join(name));
    let store_server = Mainstay::serve(&store, &[]);

    // A directory for `mainstay apiserver`, with a copy of a member's `pki`.
    fs::create_dir(&data).unwrap();
    copy_directory(&store.join("pki"), &data.join("pki"));
    fs::write(data.join("pki/report.json"), r#"{"cluster":{}}"#).unwrap();
    let _server = Mainstay::apiserver(&data, &format!("http://{}", store_server.etcd), &[]);
    assert!(tool(&rotation("start", &data)).contains("when the server next starts"));

    assert!(store_server.stop().success());
    assert!(tool(&rotation("start", &store)).contains("when the server next starts"));
}

#[test]
fn a_member_that_has_lost_the_record_of_a_rotation_follows_the_next() {
    let directory = Directory::new();
    let (mut cluster, keys) = three_members(&directory);
    let rotate = |cluster: &Cluster, step| {
        tool(&["service-account-key", "rotate", step, "--data-dir", text(cluster.data(0))]);
        let record = |member| file(cluster.data(member), "sa-rotation.json");
        wait_for("the step is followed", || record(2) == record(0));
    };
    ["start", "switch", "finish"].into_iter().for_each(|step| rotate(&cluster, step));
    cluster.stop(2);
    fs::remove_file(cluster.data(2).join("pki/sa-rotation.json")).unwrap();
    cluster.start_member(2);
    wait_until_ready(&cluster, 2, &keys);

    rotate(&cluster, "start");
    let api = ApiServer::at(cluster.kubernetes(2).unwrap(), &keys);
    wait_for("it trusts both keys", || api.get("/openid/v1/jwks").json()["keys"][1].is_object());

    // It loses the record again, and misses the rest of this rotation.
    cluster.stop(2);
    fs::remove_file(cluster.data(2).join("pki/sa-rotation.json")).unwrap();
    for step in ["switch", "finish"] {
        rotate_without_the_last(&cluster, step);
    }
    cluster.start_member(2);
    wait_until_ready(&cluster, 2, &keys);
    assert_eq!(file(cluster.data(2), "sa.key"), file(cluster.data(0), "sa.key"));
}

#[test]
fn a_member_without_keys_catches_up_before_it_takes_the_clusters() {
    let directory = Directory::new();
    let (mut cluster, _) = three_members(&directory);
    let other = stranger(&directory);
    // Member 2 misses that the keys are replaced.
    cluster.stop(2);
    replace_keys(&mut cluster, &other);
    let start_without_keys = |cluster: &mut Cluster| {
        fs::remove_dir_all(cluster.data(2).join("pki")).unwrap();
        cluster.start_member(2);
        cluster.wait_member_id(2);
        assert_eq!(file(cluster.data(2), "ca.crt"), file(&other, "ca.crt"));
    };
    start_without_keys(&mut cluster);
    wait_until_ready(&cluster, 2, &other);

    // Without a quorum, it goes by its own data, so that it can be backed up.
    cluster.stop(2);
    (0..2).for_each(|member| cluster.kill(member));
    start_without_keys(&mut cluster);
}

#[test]
fn a_new_member_that_restarts_halfway_through_the_log_waits_for_a_leader() {
    const WAITS: &str = "It serves only probes and metrics";
    let directory = Directory::new();
    let (mut cluster, _) = three_members_on(NetworkKind::Proxies, &directory);
    let other = stranger(&directory);
    let new = cluster.size();
    write_more_than_arrives_at(&cluster, new);
    replace_keys(&mut cluster, &other);
    assert_eq!(cluster.add_read_replica(0), new);
    wait_for_a_part_of_the_log(cluster.data(new));
    // A stop records the commit index, so the next start applies the first keys.
    cluster.stop(new);
    cluster.network().isolate(new, new);

    let warnings = cluster.log(new).matches(WAITS).count();
    cluster.join_member(new);
    wait_for("it waits or takes keys", || {
        cluster.log(new).matches(WAITS).count() > warnings
            || !file(cluster.data(new), "ca.crt").is_empty()
    });
    assert_eq!(file(cluster.data(new), "ca.crt"), "");

    cluster.network().heal();
    wait_until_ready(&cluster, new, &other);
    let marker = cluster.data(new).join("member/catching-up");
    wait_for("its data may decide from now on", || !marker.exists());
}
