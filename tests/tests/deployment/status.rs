//! `mainstayctl status` and `mainstayctl member`.

use std::path::Path;

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::process::{Directory, Mainstay, mainstayctl};
use mainstay_tests::wait::wait_for;

use super::{ctl, ctl_fails, run, text};

/// Waits for a status with this outcome that has all of the texts.
#[track_caller]
fn status(data: &Path, is_well: bool, texts: &[&str]) -> String {
    wait_for("the status", || {
        let output = run(mainstayctl(), data, "status --data-dir .");
        let said = text(&output.stdout) + &text(&output.stderr);
        if output.status.success() == is_well && texts.iter().all(|text| said.contains(text)) {
            Ok(said)
        } else {
            Err(said)
        }
    })
}

#[test]
fn the_status_follows_the_loss_and_the_removal_of_members() {
    let mut cluster = Cluster::start(Options::three(Kind::Mainstay));
    let data = cluster.data(0).to_owned();
    status(&data, true, &["yes: 3 of 3", " leader ", "The members are well"]);
    let own = cluster.wait_member_id(0);
    let name = "m2";
    cluster.kill(2);
    status(
        &data,
        false,
        &["yes: 2 of 3", "unreachable", &format!("no connection to the member {name}")],
    );
    assert!(ctl_fails(&data, "member remove nobody --data-dir .").contains(name));
    assert!(
        ctl_fails(&data, &format!("member remove {own} --data-dir .")).contains("one that stays")
    );
    ctl(&data, &format!("member remove {name} --data-dir ."));
    status(&data, true, &["yes: 2 of 2"]);
    cluster.kill(1);
    status(&data, false, &["no: 1 of 2", "no-quorum", "Leader:       none"]);
}

#[test]
fn an_alarm_a_backup_and_an_expired_certificate_are_shown() {
    let directory = Directory::new();
    let path = directory.path();
    let data = path.join("data");
    let expired =
        mainstay_tests::tls::Authority::new("other").sign_user("old", &[], 2001).certificate;
    std::fs::write(path.join("clients.crt"), expired).unwrap();
    let clients = format!("--client-ca-file={}/clients.crt", path.display());
    let server =
        Mainstay::serve(&data, &[&clients, &format!("--backup-dir={}/backups", path.display())]);
    status(&data, false, &["clients.crt expired on 2001-12-31", " ago", "Alarms:       none"]);
    server.stop();
    let _server = Mainstay::serve(&data, &["--quota-backend-bytes=1"]);
    status(&data, false, &["NOSPACE", "not scheduled"]);
}
