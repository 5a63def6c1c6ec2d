//! etcd is started on Mainstay's data directory, and Mainstay on etcd's.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use mainstay_tests::cluster::free_port;
use mainstay_tests::etcd::{self, Etcd};
use mainstay_tests::etcdctl::Etcdctl;
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};

const GUARDS: [&str; 2] = ["proxy", "member/wal/this-directory-belongs-to-mainstay.wal"];

/// Runs `program` with etcd's flags. It must exit by itself, with an error. Returns that.
#[track_caller]
fn refusal(program: &Path, data: &Path, wal: Option<&Path>) -> String {
    const TIMED_OUT: i32 = 124;
    let [client, peer] = [(); 2].map(|()| format!("http://127.0.0.1:{}", free_port()));
    let mut command = Command::new("timeout");
    command.arg("30").arg(program).arg("--data-dir").arg(data);
    command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
    command.args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer]);
    command.arg(format!("--initial-cluster=default={peer}"));
    command.args(wal.map(|wal| format!("--wal-dir={}", wal.display())));
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!matches!(output.status.code(), Some(0 | TIMED_OUT)), "it served: {errors}");
    errors
}

/// The names, sizes and times of all files.
fn listing(directory: &Path) -> String {
    let script = r#"find -L "$0" -type f -printf '%P %s %T@\n' | sort"#;
    let output = Command::new("sh").args(["-c", script]).arg(directory).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn value(address: &str) -> String {
    Etcdctl::new(address).ok(&["get", "precious", "--print-value-only"]).trim().to_owned()
}

fn fill(data: &Path, flags: &[&str]) {
    let server = Mainstay::store(data, flags);
    Etcdctl::new(&server.etcd).ok(&["put", "precious", "data"]);
    assert!(server.stop().success());
}

#[test]
fn etcd_exits_and_changes_nothing_whatever_its_wal_dir() {
    if !etcd::is_present("etcd on a data directory") {
        return;
    }
    let directory = Directory::new();
    let [plain, split, wal, other, file, restored] =
        ["plain", "split", "wal", "other", "backup.db", "restored"]
            .map(|name| directory.path().join(name));
    fill(&plain, &[]);
    fill(&split, &["--wal-dir", text(&wal)]);
    tool(&["backup", "--data-dir", text(&plain), text(&file)]);
    tool(&["restore", text(&file), "--data-dir", text(&restored)]);
    for (ours, data, wal) in [
        (&plain, &plain, None),
        (&plain, &plain, Some(&other)),
        (&split, &split, None),
        (&split, &split, Some(&wal)),
        (&split, &other, Some(&wal)),
        (&restored, &restored, None),
    ] {
        let before = listing(ours);
        refusal(Path::new("etcd"), data, wal.map(|wal| wal.as_path()));
        assert_eq!(listing(ours), before, "{data:?} {wal:?}");
    }
    for data in [plain, split, restored] {
        assert_eq!(value(&Mainstay::store(&data, &[]).etcd), "data");
    }
}

#[test]
fn a_directory_of_an_earlier_release_is_protected_from_its_next_start() {
    if !etcd::is_present("etcd on an earlier data directory") {
        return;
    }
    let directory = Directory::new();
    let data = directory.path();
    fill(data, &[]);
    GUARDS.iter().for_each(|guard| fs::remove_file(data.join(guard)).unwrap());
    Mainstay::store(data, &[]).kill();
    // An etcd that is embedded in another program does not look at this file.
    fs::remove_file(data.join(GUARDS[0])).unwrap();
    assert!(refusal(Path::new("etcd"), data, None).contains("file not found"));
    assert!(data.join("member/snap/db").exists());

    assert_eq!(value(&Mainstay::store(data, &[]).etcd), "data");
    // Earlier releases refuse a directory with that file.
    assert!(!data.join("member/snap/db").exists() && data.join("member/etcd-1.db").exists());
    assert!(GUARDS.iter().all(|guard| data.join(guard).exists()));
}

#[test]
fn the_refusal_of_etcds_directory_has_a_command_that_works() {
    if !etcd::is_present("a data directory of etcd") {
        return;
    }
    let directory = Directory::new();
    let [data, link] = ["etcd's data", "etcd"].map(|name| directory.path().join(name));
    let real = Etcd::start(&data);
    Etcdctl::new(&real.address).ok(&["put", "precious", "data"]);
    real.stop();
    let before = listing(&data);

    symlink(binary(), &link).unwrap();
    let error = refusal(&link, &data, None);
    let command = error.split('`').find(|part| part.starts_with("mainstayctl import"));
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", command.expect(&error)]).env("PATH", mainstayctl().parent().unwrap());
    assert!(shell.output().unwrap().status.success(), "{error}");
    assert_eq!(value(&Mainstay::store(&data.with_extension("mainstay"), &[]).etcd), "data");
    assert_eq!(listing(&data), before);
}
