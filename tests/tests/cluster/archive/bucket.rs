//! Backups and archives in an S3 bucket.

use std::fs;
use std::time::{Duration, Instant};

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::history::seed;
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::migration::{look_at, text};
use mainstay_tests::process::mainstay_bench;
use mainstay_tests::simulation::random::Random;
use mainstay_tests::wait::Wait;

use super::s3::{Mode, S3, SECRET};
use super::{has_bytes, metric, wait_until_archived};
use crate::runbook::blocks;
use crate::support::{get, has_programs, put, wait_for};

const PAGE: &str = include_str!("../../../../docs/how-to/object-storage.md");

#[test]
fn backups_and_their_archive_restore_whole_although_requests_fail() {
    let Some(s3) = S3::start("a failing bucket") else { return };
    // They fill the first page of each listing.
    s3.curl("-X PUT", "backups/a%20b/[1000-2010]").unwrap();
    let server = s3.store("data", &[]);
    (0..20)
        .for_each(|number| _ = put(&server.etcd, &format!("large-{number}"), &"x".repeat(1 << 20)));
    assert!(server.stop().success());

    s3.set_mode(Mode::Failing);
    let server = s3.store("data", &["--backup-dir=s3://backups/a b/", "--backup-archive"]);
    // The first backup does not wait long for the archive, which then asks for a second.
    Wait::SLOW.until("a backup leads into the archive", || s3.has_seen(".base"));
    assert!(s3.has_seen("partNumber=2"));
    let count =
        s3.curl("", "backups?prefix=a%20b%2Fmainstay-").unwrap().matches(".db</Key>").count();
    wait_for("it is complete", || server.stderr().matches("backup of revision").count() == count);
    wait_until_archived(&server.etcd, put(&server.etcd, "late", "in the archive"));
    let ctl =
        |arguments: &str| s3.run(&format!("mainstayctl {arguments} 's3://backups/a b'")).unwrap();
    ctl("restore --to-revision=latest --bump-revision=0 --data-dir=new");
    assert!(look_at(&s3.store("new", &[]).etcd) == look_at(&server.etcd));
    assert!(s3.has_seen("continuation-token"));
    s3.set_mode(Mode::Working);
    assert_eq!(ctl("history late -o value 2>/dev/null --backup-dir"), "in the archive");
    assert!(ctl("archive").contains(&format!("has {count} backup(s)")));
}

#[test]
fn writes_go_on_while_the_bucket_is_absent_refuses_or_hangs() {
    let Some(s3) = S3::start("an unusable bucket") else { return };
    s3.set_secret("expired");
    let server = s3.store(
        "data",
        &[
            "--backup-dir=s3://later",
            "--backup-archive",
            "--backup-interval=2s",
            "--backup-retention=2",
        ],
    );
    let logs = |part: &str| {
        wait_for(part, || put(&server.etcd, "key", part) > 0 && server.stderr().contains(part))
    };
    logs("SignatureDoesNotMatch");
    s3.set_secret(SECRET);
    logs("NoSuchBucket");
    wait_for("the archive fails too", || metric(&server.etcd, "failures_total") > 0);
    s3.curl("-X PUT", "later").unwrap();
    let written = || server.stderr().matches("backup of revision").count();
    wait_until_archived(&server.etcd, put(&server.etcd, "key", "first"));
    let before = written();
    wait_for("four backups", || written() >= before + 4);

    s3.set_mode(Mode::Hanging);
    wait_for("a request hangs", || s3.holds_a_request());
    let last = (0..100).map(|_| put(&server.etcd, "key", "last")).max().unwrap();
    assert!(metric(&server.etcd, "revision") < last);
    s3.set_mode(Mode::Working);
    wait_until_archived(&server.etcd, last);
    assert!(!server.stderr().contains("X-Amz-") && !server.stderr().contains(SECRET));
    let expected = look_at(&server.etcd);
    s3.set_mode(Mode::Hanging);
    wait_for("a request hangs", || s3.holds_a_request());
    assert!(server.stop().success());

    s3.set_mode(Mode::Working);
    assert!((2..=3).contains(&s3.curl("", "later").unwrap().matches(".db</Key>").count()));
    s3.run("mainstayctl restore s3://later --to-revision=latest --bump-revision=0 --data-dir=new")
        .unwrap();
    assert_eq!(look_at(&s3.store("new", &[]).etcd), expected);
}

#[test]
fn one_backup_goes_encrypted_over_tls_and_age_reads_it() {
    let Some(s3) = S3::start("an encrypted backup") else { return };
    let server = s3.store("data", &[]);
    put(&server.etcd, "key", "confidential");
    let backup = format!(
        "AWS_ENDPOINT_URL=https://127.0.0.1:{} mainstayctl backup s3://backups/one --endpoints={} --compress --encrypt-to={}",
        s3.tls_port,
        server.etcd,
        s3.public_key()
    );
    let trusting = format!("AWS_CA_BUNDLE=ca.crt {backup}");
    s3.run(&trusting).unwrap();
    let serve = "timeout 30 mainstay serve --secure-port=0 --listen-client-urls=http://127.0.0.1:0";
    for (script, expected) in [
        (&backup[..], "certificate"),
        (&trusting, "exists"),
        (&trusting.replace("backups/one", "backups/new/"), "name a file"),
        ("mainstayctl restore s3://backups/one/", "no backup"),
        ("mainstayctl restore s3://backups/one", "give the file with the private key"),
        (
            "age-keygen -o other; mainstayctl restore s3://backups/one --identity=other",
            "another key",
        ),
        ("mainstayctl restore s3://backups/two", "no backup"),
        ("mainstayctl backup s3://backups/two --data-dir=data --include-keys", "unencrypted"),
        (&format!("{serve} --backup-dir=s3://backups --backup-include-keys"), "unencrypted"),
        (&format!("{serve} --backup-dir=gs://backups"), "not supported"),
    ] {
        let error = s3.run(script).unwrap_err();
        assert!(error.contains(expected), "{script}: {error}");
    }
    s3.curl("-o copy", "backups/one").unwrap();
    assert!(!has_bytes(&s3.path("copy"), b"confidential"));
    s3.run("age -d -i backup.key copy | zstd -d | mainstayctl restore - --bump-revision=0 --data-dir=piped").unwrap();
    s3.run("mainstayctl restore s3://backups/one --identity=backup.key --bump-revision=0 --data-dir=new").unwrap();
    for data in ["piped", "new"] {
        assert_eq!(look_at(&s3.store(data, &[]).etcd), look_at(&server.etcd));
    }
}

#[test]
fn credentials_for_one_prefix_of_a_locked_bucket_back_up_and_restore() {
    let Some(s3) = S3::start_restricted("a restricted bucket") else { return };
    let server = s3.store("data", &["--backup-dir=s3://backups/production", "--backup-archive"]);
    server.wait_for_log("backup of revision");
    let backup = |to: &str| s3.run(&format!("mainstayctl backup --endpoints={} {to}", server.etcd));
    assert!(backup("s3://backups/staging/one").unwrap_err().contains("AccessDenied"));
    for prefix in ["s3://backups/production", "s3://backups/production/"] {
        assert!(backup(prefix).unwrap_err().contains("name a file"));
    }
    let last =
        (0..17).map(|number| put(&server.etcd, &number.to_string(), &"x".repeat(1 << 20))).max();
    backup("s3://backups/production/manual.db").unwrap();
    assert!(s3.has_seen("partNumber=2") && s3.has_seen("content-md5"));
    wait_until_archived(&server.etcd, last.unwrap());
    let latest = "production --to-revision=latest --accept-loss";
    for (data, source) in [("a", latest), ("b", "production/manual.db")] {
        s3.run(&format!(
            "mainstayctl restore --bump-revision=0 --data-dir={data} s3://backups/{source}"
        ))
        .unwrap();
        assert!(look_at(&s3.store(data, &[]).etcd) == look_at(&server.etcd));
    }
    s3.run("mainstayctl archive s3://backups/production; mainstayctl history 1 --backup-dir=s3://backups/production").unwrap();
}

/// Prints how long the rebuild takes. `MAINSTAY_TEST_DRILL_KEYS` sets the size.
#[test]
fn a_cluster_that_loses_all_disks_comes_back_from_the_bucket_and_the_key() {
    let Some(s3) =
        S3::start_restricted("the drill").filter(|_| has_programs("the drill", &["kubectl"]))
    else {
        return;
    };
    let flags = format!(
        "--backup-dir=s3://backups/production --backup-archive --backup-include-keys --backup-compress --backup-encrypt-to={}",
        s3.public_key()
    );
    let options = Options {
        flags: flags.split(' ').map(Into::into).collect(),
        kubernetes: true,
        ..Options::three(Kind::Mainstay)
    };
    let mut cluster = Cluster::start_from(options, Some(&s3.program()));
    wait_for("a kubeconfig", || {
        fs::copy(cluster.data(0).join("admin.kubeconfig"), s3.path("admin.kubeconfig")).is_ok()
    });
    let kubectl = Kubectl::new(s3.home.path());
    let token = kubectl.until(&["create", "token", "default"], |output| output.success).stdout;
    (0..3).for_each(|member| {
        wait_for("a backup", || cluster.log(member).contains("backup of revision"))
    });
    let keys = std::env::var("MAINSTAY_TEST_DRILL_KEYS").unwrap_or("5000".to_owned());
    s3.run(&format!(
        "'{}' etcd --endpoints={} --workload=range --key-space={keys} --total=1 --keep-data",
        text(mainstay_bench()),
        cluster.client(0)
    ))
    .unwrap();

    let seed = seed();
    eprintln!("MAINSTAY_TEST_SEED={seed} repeats this run");
    wait_until_archived(cluster.client(0), put(cluster.client(0), "time", "0"));
    let began = Instant::now();
    let end_ms = Random::new(seed).between(11_000, 15_000) as u128;
    while began.elapsed().as_millis() < end_ms {
        put(cluster.client(0), "time", &began.elapsed().as_millis().to_string());
        std::thread::sleep(Duration::from_millis(5));
    }
    (0..3).for_each(|member| cluster.kill(member));
    (0..3).for_each(|member| fs::remove_dir_all(cluster.data(member)).unwrap());
    // An upload that the proxy has received must not appear between two of the restores.
    wait_for("the last uploads have ended", || s3.is_idle());

    let lost_at = Instant::now();
    let script = blocks(PAGE).into_iter().find(|block| block.0 == "Rebuild a cluster").unwrap().1;
    std::thread::scope(|scope| {
        for member in 0..3 {
            let script = format!(
                "NAME=m{member} DATA_DIR='{}' PEER_URL={} CLUSTER={}\n{script}",
                text(cluster.data(member)),
                cluster.peer_url(member),
                cluster.initial_cluster()
            );
            let s3 = &s3;
            scope.spawn(move || eprintln!("{}", s3.run(&script).unwrap()));
        }
    });
    (0..3).for_each(|member| cluster.start_member(member));
    cluster.wait_healthy();
    kubectl.until(&["get", "serviceaccount", "default"], |output| output.success);
    let lost_ms = end_ms.saturating_sub(get(cluster.client(1), "time").unwrap().parse().unwrap());
    eprintln!(
        "{keys} keys are served after {:.1?}; {lost_ms} ms of writes are lost",
        lost_at.elapsed()
    );
    assert!(lost_ms <= 10_000);
    // On a busy machine, a new server's first OpenAPI document can take longer than kubectl waits.
    let review = serde_json::json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token.trim()}});
    assert_eq!(
        kubectl.ok_with(
            &["create", "--validate=false", "-f-", "-ojsonpath={.status.authenticated}"],
            &review.to_string()
        ),
        "true"
    );
    cluster.assert_replicas_equal(put(cluster.client(2), "after", ""));
}
