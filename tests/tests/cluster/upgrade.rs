//! Rolling upgrades from the last release, whose `mainstay` is in `MAINSTAY_TEST_RELEASED_BINARY`, and
//! from the earlier ones in `MAINSTAY_TEST_LAYOUT_2_BINARY` and `MAINSTAY_TEST_FORMAT_3_BINARY`; and between
//! releases of Kubernetes.

use std::path::{Path, PathBuf};
use std::time::Duration;

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::{judge, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::history::{Load, Run};
use mainstay_tests::migration::{refused, text, tool};
use serde_json::json;

use crate::object_load::ObjectLoad;
use crate::release::served;
use crate::support::{wait_for, wait_for_voters};

const WHAT: &str = "upgrade from the last release";

/// The number of client responses to wait for after each step.
const RESPONSES: u64 = 100;

/// Time for a member to look at its peers' versions more than twice.
const SETTLING: Duration = Duration::from_millis(1_200);

fn formats(cluster: &Cluster) -> Vec<String> {
    let format = |member| {
        let text = std::fs::read_to_string(cluster.data(member).join("FORMAT")).unwrap();
        text.lines().next().unwrap().trim_start_matches("mainstay-format ").to_owned()
    };
    (0..cluster.size()).map(format).collect()
}

pub(crate) fn program(variable: &str) -> Option<PathBuf> {
    let path = std::env::var_os(variable).map(PathBuf::from);
    if path.is_none() {
        mainstay_tests::skip(WHAT, format_args!("{variable} is not set"));
    }
    path
}

/// A member, and whether it restarts as the new version. The first rollback comes halfway, and the
/// second after all members were upgraded.
const STEPS: [(usize, bool); 8] =
    [(0, true), (1, true), (0, false), (2, true), (0, true), (1, false), (2, false), (0, false)];

/// Takes three members through [`STEPS`] while objects are created. `restart` starts a stopped member,
/// and `check` sees it serve, with the number of the step.
fn roll(
    cluster: &mut Cluster,
    restart: impl Fn(&mut Cluster, usize, bool),
    check: impl Fn(&Cluster, usize),
) {
    let objects = ObjectLoad::start(cluster);
    objects.wait_for_writes(0..3);
    for (step, (member, is_new)) in STEPS.into_iter().enumerate() {
        cluster.stop(member);
        objects.wait_for_writes((0..3).filter(|other| *other != member));
        restart(cluster, member, is_new);
        cluster.wait_member_healthy(member);
        objects.wait_for_writes(0..3);
        check(cluster, step);
    }
    objects.finish(cluster);
}

fn at_1_35() -> Options {
    let flags = vec!["--emulated-version=1.35".to_owned()];
    Options { kubernetes: true, flags, ..Options::three(Kind::Mainstay) }
}

#[test]
fn members_of_the_last_release_are_upgraded_and_rolled_back_under_load() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    let run = Run::start(&cluster, &Load::usual());
    for (member, is_new) in STEPS {
        restart_as(&mut cluster, member, (!is_new).then_some(&released));
        run.wait_for_responses(RESPONSES);
    }
    judge(WHAT, &run.finish(&cluster));
}

#[test]
fn api_servers_of_the_last_release_are_upgraded_and_rolled_back_under_load() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let restart = |cluster: &mut Cluster, member, is_new: bool| {
        cluster.set_binary(member, (!is_new).then_some(&released));
        cluster.start_member(member);
    };
    roll(&mut Cluster::start_from(at_1_35(), Some(&released)), restart, |cluster, step| {
        // A new format would have begun by then.
        std::thread::sleep(SETTLING);
        assert_eq!(served(cluster.data(STEPS[step].0)), 35);
    });
}

/// Restarts a member as `binary`, or as the new version.
fn restart_as(cluster: &mut Cluster, member: usize, binary: Option<&Path>) {
    cluster.stop(member);
    cluster.set_binary(member, binary);
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
}

fn rotate_token_key(cluster: &Cluster) {
    for step in ["start", "switch", "finish"] {
        tool(&["service-account-key", "rotate", step, "--data-dir", text(cluster.data(0))]);
    }
    let published = |member| std::fs::read(cluster.data(member).join("pki/sa.pub")).unwrap();
    wait_for("all have the new key", || (1..3).all(|other| published(other) == published(0)));
}

#[test]
fn the_token_key_is_not_rotated_while_a_member_cannot_follow() {
    let Some(without_rotation) = program("MAINSTAY_TEST_LAYOUT_2_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(at_1_35(), Some(&without_rotation));
    (0..2).for_each(|member| restart_as(&mut cluster, member, None));
    let error =
        refused(&["service-account-key", "rotate", "start", "--data-dir", text(cluster.data(0))]);
    assert!(error.contains("nothing was changed. Upgrade them first"), "{error}");
    restart_as(&mut cluster, 2, None);
    rotate_token_key(&cluster);
}

#[test]
fn the_token_key_is_not_rotated_at_a_server_of_the_last_release() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let server = Cluster::start_from(Options { members: 1, ..at_1_35() }, Some(&released));
    let error =
        refused(&["service-account-key", "rotate", "start", "--data-dir", text(server.data(0))]);
    assert!(error.contains("nothing was changed. It must be of release 0.4.0"), "{error}");
    assert!(!server.data(0).join("pki/sa-rotation.json").exists());
}

#[test]
fn a_rotated_token_key_outlasts_a_rollback_in_which_a_member_is_replaced() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start(at_1_35());
    rotate_token_key(&cluster);
    (0..3).for_each(|member| restart_as(&mut cluster, member, Some(&released)));
    cluster.kill(2);
    std::fs::remove_dir_all(cluster.data(2)).unwrap();
    cluster.join_member(2);
    cluster.wait_member_healthy(2);
    wait_for_voters(&cluster, 0..3, 3);
    (0..3).for_each(|member| restart_as(&mut cluster, member, None));
    rotate_token_key(&cluster);
}

#[test]
fn the_kubernetes_release_is_upgraded_and_rolled_back_under_load() {
    const POLICIES: &str = "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies";
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start(at_1_35());
    let restart = |cluster: &mut Cluster, member, is_new| {
        cluster.start_member_with(member, if is_new { &["--emulated-version=1.36"] } else { &[] });
    };
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]});
    let policy = json!({"metadata": {"name": "p"}, "spec": {
        "matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{}"}}],
    }});
    roll(&mut cluster, restart, |cluster, step| {
        let (member, is_new) = STEPS[step];
        assert_eq!(served(cluster.data(member)), if is_new { 36 } else { 35 });
        if Some(step) == STEPS.iter().rposition(|(_, is_new)| *is_new) {
            let reply = ApiServer::new(cluster.data(member)).post(POLICIES, &policy);
            assert_eq!(reply.status, 201, "{}", reply.text());
        }
    });

    // What the old release lacks is reported, and returns with the next upgrade.
    wait_for("the warning", || cluster.log(0).contains("1 stored mutatingadmissionpolicies"));
    cluster.stop(0);
    restart(&mut cluster, 0, true);
    cluster.wait_member_healthy(0);
    ApiServer::new(cluster.data(0))
        .until(|reply| reply.status == 200, |api| api.get(&format!("{POLICIES}/p")));
}

#[test]
fn format_4_is_written_only_after_the_last_member_is_upgraded() {
    let Some(released) = program("MAINSTAY_TEST_FORMAT_3_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    let run = Run::start(&cluster, &Load::usual());
    let has_old_format = |cluster: &Cluster| {
        std::thread::sleep(SETTLING);
        run.wait_for_responses(RESPONSES);
        assert_eq!(formats(cluster), ["3"; 3]);
    };
    has_old_format(&cluster);

    // The first member is rolled back, so every member has been upgraded once while one still is not.
    let (old, new) = (Some(released.as_path()), None);
    for (member, binary) in [(0, new), (1, new), (0, old), (2, new)] {
        restart_as(&mut cluster, member, binary);
        has_old_format(&cluster);
    }
    // A member that is down may return with the old version.
    cluster.kill(0);
    has_old_format(&cluster);
    for member in 0..3 {
        let log = cluster.log(member);
        let complaints = ["agreed was", "frame version", "malformed"];
        assert!(!complaints.iter().any(|text| log.contains(text)), "{log}");
    }

    cluster.set_binary(0, new);
    cluster.start_member(0);
    wait_for("every directory has format 4", || formats(&cluster) == ["4"; 3]);
    run.wait_for_responses(RESPONSES);

    cluster.kill(1);
    cluster.set_binary(1, old);
    cluster.start_member(1);
    assert!(cluster.wait_exit(1).contains("has format 4"), "the old version refuses it");
    cluster.set_binary(1, new);
    cluster.start_member(1);
    cluster.wait_healthy();
    run.wait_for_responses(RESPONSES);
    judge(WHAT, &run.finish(&cluster));
}

#[test]
fn an_upgraded_member_replaces_its_disk_under_a_leader_of_the_last_release() {
    let Some(released) = program("MAINSTAY_TEST_RELEASED_BINARY") else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    wait_for_voters(&cluster, 0..3, 3);
    cluster.set_binary(2, None);
    // Each random incarnation is more likely than the last to be below the listed one.
    for _ in 0..4 {
        cluster.kill(2);
        std::fs::remove_dir_all(cluster.data(2)).unwrap();
        cluster.join_member(2);
        cluster.wait_member_healthy(2);
        wait_for_voters(&cluster, 0..3, 3);
    }
}
