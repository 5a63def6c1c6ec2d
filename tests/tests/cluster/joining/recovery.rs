//! Restores of clusters whose members have joined with a token.

use std::fs;

use mainstay_tests::cluster::free_port;
use mainstay_tests::process::Mainstay;

use super::{Machine, PROGRAMS};
use crate::support::{has_programs, wait_for};

#[test]
fn a_standalone_server_grows_and_the_recovery_runbooks_apply() {
    if !has_programs("the recovery of members with a token", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("store", ["one", "two"]);
    let standalone = Mainstay::store(&one.data(), &[]);
    crate::support::put(&standalone.etcd, "early", "kept");
    standalone.stop();
    let first = one.start("--cluster-init");
    let invitation = one.invitation();
    let second = two.start(&invitation);
    let backup = one.directory.path().join("backup").display().to_string();
    two.etcdctl().ok(&["snapshot", "save", &backup]);
    drop((first, second));

    let url = |machine: &Machine| format!("https://127.0.0.1:{}", machine.peer);
    for machine in [&one, &two] {
        fs::rename(machine.data(), machine.directory.path().join("old")).unwrap();
        machine.ctl(&format!(
            "restore {backup} --data-dir mainstay-data --keys old --name {} \
             --initial-advertise-peer-urls {} --initial-cluster one={},two={}",
            machine.name,
            url(machine),
            url(&one),
            url(&two)
        ));
    }
    let restored = (one.start("--cluster-init"), two.start(&invitation));
    two.sees(2, 0);
    drop(restored);

    // The only member also moves to another address.
    let two = Machine { peer: free_port(), ..two };
    let _second = two.start(&format!("{invitation} --force-new-cluster"));
    wait_for("the new peer URL", || two.etcdctl().ok(&["member", "list"]).contains(&url(&two)));
    fs::remove_dir_all(one.data()).unwrap();
    let _first = one.start(&two.invitation());
    one.sees(2, 0);
    assert_eq!(one.etcdctl().ok(&["get", "early"]), "early\nkept\n");
}

#[test]
fn of_members_that_are_all_restored_at_most_one_starts() {
    if !has_programs("the recovery of members with a token", PROGRAMS) {
        return;
    }
    let machines = Machine::all("store", ["one", "two", "three"]);
    let [one, two, three] = &machines;
    let first = one.start("--cluster-init");
    let invitation = one.invitation();
    let others = [two, three].map(|machine| machine.start(&invitation));
    one.etcdctl().ok(&["put", "key", "value"]);
    let backup = one.directory.path().join("backup").display().to_string();
    one.etcdctl().ok(&["snapshot", "save", &backup]);
    drop((first, others));
    for (machine, flags) in machines.iter().zip([
        "",
        "--keys old",
        "--keys old --initial-advertise-peer-urls https://a:1",
    ]) {
        fs::rename(machine.data(), machine.directory.path().join("old")).unwrap();
        machine.ctl(&format!("restore {backup} --data-dir mainstay-data {flags}"));
        machine.is_refused(
            &invitation,
            "has restored data, which would start as a cluster of its own",
        );
    }

    let started = std::thread::scope(|scope| {
        let starts = machines.each_ref().map(|it| scope.spawn(|| it.start("--cluster-init")));
        Vec::from_iter(starts.into_iter().filter_map(|start| start.join().ok()))
    });
    assert!(started.len() <= 1, "{} clusters", started.len());
    drop(started);

    let _first = one.start("--cluster-init");
    two.is_refused("--cluster-init", "would be a second cluster");
    fs::remove_dir_all(two.data()).unwrap();
    let _second = two.start(&one.invitation());
    two.sees(2, 0);
    assert!(
        !one.data().join("restored.json").exists(),
        "`init` would take `two` for the old cluster"
    );
    // The list of members survives every way to copy the restored data.
    three.ctl("backup --data-dir mainstay-data again");
    fs::remove_dir_all(three.data()).unwrap();
    assert!(Mainstay::serve(&three.directory.path().join("keys"), &[]).stop().success());
    three.ctl("restore again --data-dir restored --keys keys");
    three.ctl("backup --data-dir restored --include-keys once-more");
    three.ctl("import --from once-more --data-dir imported");
    three.ctl("salvage --data-dir imported --to mainstay-data");
    three.is_refused("--cluster-init", "would be a second cluster");
    // The refusal names this way out.
    fs::remove_file(three.data().join("restored.json")).unwrap();
    let _drill = three.start("--cluster-init");
    three.sees(1, 0);
}

#[test]
fn old_members_and_a_restore_from_before_they_joined_do_not_run_side_by_side() {
    if !has_programs("the recovery of members with a token", PROGRAMS) {
        return;
    }
    let [one, two] = Machine::all("store", ["one", "two"]);
    let first = one.start("--cluster-init --backup-dir=backups");
    first.wait_for_log("backup of revision");
    let mut backups = crate::support::files(&one.directory.path().join("backups"));
    backups.retain(|path| path.extension().is_some_and(|it| it == "db"));
    let second = two.start(&one.invitation());
    wait_for("a backup with both", || first.stderr().matches("backup of revision").count() > 1);
    first.kill();
    fs::rename(one.data(), one.directory.path().join("old")).unwrap();
    let restore = format!("restore {} --data-dir mainstay-data", backups[0].display());
    one.ctl(&restore);
    one.is_refused("--cluster-init", "would be a second cluster");

    second.kill();
    fs::remove_dir_all(one.data()).unwrap();
    one.ctl(&format!("{restore} --keys old"));
    let _first = one.start("--cluster-init");
    for flags in [one.invitation(), format!("--join=127.0.0.1:{}", one.join)] {
        two.is_refused(&flags, "as when that one has been restored");
    }
}
