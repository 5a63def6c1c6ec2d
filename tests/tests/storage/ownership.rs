//! What root imports, restores or salvages can be opened by the user that runs the server.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, chown};
use std::path::Path;
use std::process::Command;

use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay};

const USER: u32 = 65_534;

/// The files in `path`, and behind its links, that do not belong to `USER`.
fn foreign(path: &Path) -> String {
    let user = USER.to_string();
    let found = Command::new("find").args(["-L", text(path), "!", "-uid", &user]).output().unwrap();
    assert!(found.status.success(), "{found:?}");
    String::from_utf8(found.stdout).unwrap()
}

#[test]
fn root_gives_the_files_to_the_owner_of_the_directory_or_names_the_command() {
    let directory = Directory::new();
    if directory.path().metadata().unwrap().uid() != 0 {
        return mainstay_tests::skip("the owner of restored files", "it needs root");
    }
    let [data, file, imported, salvaged, home, wal, own] =
        ["data", "backup.db", "imported", "salvaged", "home", "disk/wal", "own"]
            .map(|name| directory.path().join(name));
    let server = Mainstay::store(&data, &["--listen-client-urls=https://127.0.0.1:0"]);
    assert!(server.stop().success());
    tool(&["backup", "--data-dir", text(&data), "--include-keys", text(&file)]);
    for path in [&imported, &salvaged, &home] {
        fs::create_dir(path).unwrap();
        chown(path, Some(USER), Some(USER)).unwrap();
    }
    tool(&["import", "--from", text(&file), "--data-dir", text(&imported), "--keys", text(&data)]);
    tool(&["salvage", "--data-dir", text(&data), "--to", text(&salvaged)]);
    let nested = home.join("new/data");
    tool(&["restore", text(&file), "--data-dir", text(&nested), "--wal-dir", text(&wal)]);
    fs::remove_dir_all(salvaged.join("pki")).unwrap();
    tool(&["ca", "publish", "--data-dir", text(&salvaged), "--from", text(&data)]);
    for path in [&imported, &salvaged, &home, wal.parent().unwrap()] {
        assert_eq!(foreign(path), "");
    }
    assert!(imported.join("pki/ca.key").exists() && salvaged.join("pki/ca.key").exists());

    let output = tool(&["restore", text(&file), "--data-dir", text(&own)]);
    assert!(output.contains(&format!("chown -R USER: {}", own.display())), "{output}");
}
