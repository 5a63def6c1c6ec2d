//! Rolling upgrades from the last release, whose `mainstay` is in `MAINSTAY_TEST_RELEASED_BINARY`, and
//! between releases of Kubernetes.

use std::path::{Path, PathBuf};

use mainstay_tests::api::ApiServer;
use mainstay_tests::cluster::scenario::{judge, one_at_a_time};
use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::history::{Load, Run};
use mainstay_tests::migration::{text, tool};
use serde_json::json;

use crate::object_load::ObjectLoad;
use crate::release::served;
use crate::support::{wait_for, wait_for_voters};

const WHAT: &str = "upgrade from the last release";

/// The number of client responses to wait for after each step.
const RESPONSES: u64 = 100;

fn released_program() -> Option<PathBuf> {
    const VARIABLE: &str = "MAINSTAY_TEST_RELEASED_BINARY";
    let path = std::env::var_os(VARIABLE).map(PathBuf::from);
    if path.is_none() {
        mainstay_tests::skip(WHAT, format_args!("{VARIABLE} is not set"));
    }
    path
}

/// A member, and whether it restarts as the new version. The last step raises the format, and so ends rollbacks.
const STEPS: [(usize, bool); 7] =
    [(0, true), (1, true), (0, false), (1, false), (0, true), (1, true), (2, true)];

/// The same for a release of Kubernetes, which is also rolled back after all members had it.
const RELEASE_STEPS: [(usize, bool); 8] =
    [(0, true), (1, true), (0, false), (2, true), (0, true), (1, false), (2, false), (0, false)];

/// Takes three members through `steps` while objects are created. `restart` starts a stopped member,
/// and `check` sees it serve, with the number of the step.
fn roll(
    cluster: &mut Cluster,
    steps: &[(usize, bool)],
    restart: impl Fn(&mut Cluster, usize, bool),
    check: impl Fn(&Cluster, usize),
) {
    let objects = ObjectLoad::start(cluster);
    objects.wait_for_writes(0..3);
    for (step, (member, is_new)) in steps.iter().copied().enumerate() {
        cluster.stop(member);
        objects.wait_for_writes((0..3).filter(|other| *other != member));
        restart(cluster, member, is_new);
        cluster.wait_member_healthy(member);
        objects.wait_for_writes(0..3);
        check(cluster, step);
    }
    objects.finish(cluster);
}

fn at(release: &str) -> Options {
    let flags = vec![format!("--emulated-version={release}")];
    Options { kubernetes: true, flags, ..Options::three(Kind::Mainstay) }
}

#[test]
fn members_of_the_last_release_are_upgraded_and_rolled_back_under_load() {
    let Some(released) = released_program() else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(Options::three(Kind::Mainstay), Some(&released));
    let run = Run::start(&cluster, &Load::usual());
    let all_have = |cluster: &Cluster, format: &str| {
        let read = |member| std::fs::read_to_string(cluster.data(member).join("FORMAT")).unwrap();
        (0..3).all(|member| read(member).starts_with(&format!("mainstay-format {format}\n")))
    };
    for (member, is_new) in STEPS {
        wait_for("format 4", || all_have(&cluster, "4"));
        restart_as(&mut cluster, member, (!is_new).then_some(&released));
        run.wait_for_responses(RESPONSES);
    }
    wait_for("format 5", || all_have(&cluster, "5"));
    run.wait_for_responses(RESPONSES);
    judge(WHAT, &run.finish(&cluster));
}

#[test]
fn api_servers_of_the_last_release_are_upgraded_and_rolled_back_under_load() {
    let Some(released) = released_program() else { return };
    let _exclusive = one_at_a_time();
    let restart = |cluster: &mut Cluster, member, is_new: bool| {
        cluster.set_binary(member, (!is_new).then_some(&released));
        cluster.start_member(member);
    };
    // Without the flag, that version makes a cluster at 1.36, and does not record that.
    for (release, minor) in [("1.34", 34), ("1.35", 35), ("", 36)] {
        roll(
            &mut Cluster::start_from(at(release), Some(&released)),
            &STEPS,
            restart,
            |cluster, step| {
                assert_eq!(served(cluster.data(STEPS[step].0)), minor);
            },
        );
    }
}

/// Restarts a member as `binary`, or as the new version.
fn restart_as(cluster: &mut Cluster, member: usize, binary: Option<&Path>) {
    cluster.stop(member);
    cluster.set_binary(member, binary);
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
}

/// Members of the last release do not report their keys, so nothing waits for the other two.
fn rotate_token_key(cluster: &Cluster) {
    for step in ["start", "switch", "finish"] {
        tool(&[
            "service-account-key",
            "rotate",
            step,
            "--data-dir",
            text(cluster.data(0)),
            "--skip=m1,m2",
        ]);
    }
    let published = |member| std::fs::read(cluster.data(member).join("pki/sa.pub")).unwrap();
    wait_for("all have the new key", || (1..3).all(|other| published(other) == published(0)));
}

#[test]
fn a_rotated_token_key_outlasts_a_rollback_in_which_a_member_is_replaced() {
    let Some(released) = released_program() else { return };
    let _exclusive = one_at_a_time();
    let mut cluster = Cluster::start_from(at("1.35"), Some(&released));
    restart_as(&mut cluster, 0, None);
    rotate_token_key(&cluster);
    restart_as(&mut cluster, 0, Some(&released));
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
    let mut cluster = Cluster::start(at("1.35"));
    let restart = |cluster: &mut Cluster, member, is_new| {
        cluster.start_member_with(member, if is_new { &["--emulated-version=1.36"] } else { &[] });
    };
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]});
    let policy = json!({"metadata": {"name": "p"}, "spec": {
        "matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{}"}}],
    }});
    roll(&mut cluster, &RELEASE_STEPS, restart, |cluster, step| {
        let (member, is_new) = RELEASE_STEPS[step];
        assert_eq!(served(cluster.data(member)), if is_new { 36 } else { 35 });
        if Some(step) == RELEASE_STEPS.iter().rposition(|(_, is_new)| *is_new) {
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
fn an_upgraded_member_replaces_its_disk_under_a_leader_of_the_last_release() {
    let Some(released) = released_program() else { return };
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
