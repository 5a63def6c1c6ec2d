//! A restore takes the keys that go with its data.

use std::fs;
use std::path::Path;

use mainstay_tests::api::ApiServer;
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::Mainstay;

use super::Site;
use crate::support::wait_for;

fn keys_of(data: &Path) -> [Vec<u8>; 2] {
    ["pki/ca.key", "pki/sa.key"].map(|name| fs::read(data.join(name)).unwrap())
}

#[test]
fn a_change_of_keys_is_backed_up_at_once_and_no_restore_returns_to_the_old_ones() {
    let site = Site::new();
    let path = |name: &str| site.directory.path().join(name);
    let restore = |backup: &Path, name: &str, flags: &[&str]| {
        let said =
            tool(&[&["restore", text(backup), "--data-dir", text(&path(name))], flags].concat());
        (keys_of(&path(name)), said)
    };
    let server = Mainstay::serve(&site.data, &[]);
    let root = "/api/v1/namespaces/kube-system/configmaps/kube-root-ca.crt";
    wait_for("the data names its CA", || {
        ApiServer::of(&server, &site.data).get(root).status == 200
    });
    assert!(server.stop().success());
    let server = site.start_with(Mainstay::serve, &["--backup-include-keys"]);
    let first = site.files("db").remove(0);
    let old = keys_of(&site.data);

    assert!(Mainstay::serve(&path("empty"), &[]).stop().success());
    let (keys, said) = restore(&first, "beside a stranger", &["--keys", text(&path("empty"))]);
    assert!(keys == old && said.contains("are not those of this data"), "{said}");

    for command in ["ca", "service-account-key"] {
        for step in ["start", "switch", "finish"] {
            let backups = server.stderr().matches("backup of revision").count();
            tool(&[command, "rotate", step, "--data-dir", text(&site.data)]);
            wait_for("a backup", || {
                server.stderr().matches("backup of revision").count() > backups
            });
        }
    }
    assert!(server.stop().success());
    let new = keys_of(&site.data);
    let (keys, said) =
        restore(&first, "among the backups", &["--keys", text(&path("beside a stranger"))]);
    assert!(
        keys == new
            && keys[0] != old[0]
            && keys[1] != old[1]
            && said.contains("Create those Secrets again"),
        "{said}"
    );

    let server = site.start_with(Mainstay::serve, &[]);
    server.wait_for_log("backup of revision");
    assert!(server.stop().success());
    let without_keys = site.files("db").pop().unwrap();
    for (backup, name) in [(&first, "before one without keys"), (&without_keys, "without keys")] {
        assert!(restore(backup, name, &[]).0 == new, "{name}");
    }

    fs::copy(&first, path("copy")).unwrap();
    assert!(
        restore(&path("copy"), "with the old directory", &["--keys", text(&site.data)]).0 == new
    );
    let (keys, said) = restore(&path("copy"), "alone", &[]);
    assert!(keys == old && said.contains("knows of no later rotation"), "{said}");
}

#[test]
fn keys_that_were_published_in_place_of_others_outlast_a_salvage_and_two_restores() {
    let site = Site::new();
    let path = |name: &str| site.directory.path().join(name);
    let server = Mainstay::serve(&site.data, &[]);
    let root = "/api/v1/namespaces/kube-system/configmaps/kube-root-ca.crt";
    wait_for("the data names its CA", || {
        ApiServer::of(&server, &site.data).get(root).status == 200
    });
    assert!(server.stop().success() && Mainstay::serve(&path("fresh"), &[]).stop().success());
    tool(&["backup", "--data-dir", text(&site.data), "--include-keys", text(&path("backup"))]);
    tool(&[
        "ca",
        "publish",
        "--data-dir",
        text(&site.data),
        "--force",
        "--from",
        text(&path("fresh")),
    ]);
    tool(&["salvage", "--data-dir", text(&site.data), "--to", text(&path("salvaged"))]);
    for (from, to) in [("salvaged", "first"), ("first", "second")] {
        let from = path(from);
        let to = path(to);
        let said = tool(&[
            "restore",
            text(&path("backup")),
            "--data-dir",
            text(&to),
            "--keys",
            text(&from),
        ]);
        assert!(keys_of(&to) == keys_of(&path("fresh")) && !said.contains("ca publish"), "{said}");
        assert!(!Mainstay::serve(&to, &[]).stderr().contains(crate::keys::WARNING));
    }
}

#[test]
fn three_key_files_of_unknown_age_are_taken_with_a_warning_and_remembered() {
    let site = Site::new();
    let path = |name: &str| site.directory.path().join(name);
    for data in [&site.data, &path("fresh")] {
        assert!(Mainstay::serve(data, &[]).stop().success());
    }
    let backup = path("backup");
    tool(&["backup", "--data-dir", text(&site.data), "--include-keys", text(&backup)]);
    fs::create_dir(path("files")).unwrap();
    for (from, name) in [("data", "ca.crt"), ("data", "ca.key"), ("fresh", "sa.key")] {
        fs::copy(path(from).join("pki").join(name), path("files").join(name)).unwrap();
    }
    for (from, to, is_unknown) in [("files", "first", true), ("first", "second", false)] {
        let from = path(from);
        let to = path(to);
        let said =
            tool(&["restore", text(&backup), "--data-dir", text(&to), "--keys", text(&from)]);
        assert!(keys_of(&to)[1] == keys_of(&path("fresh"))[1], "{said}");
        assert_eq!(said.contains("nothing tells which one is newer"), is_unknown, "{said}");
    }
}
