//! Whatever its data directory holds, a member joins the one cluster that its flags mean, or
//! refuses to start and says what to do.

use std::fs;
use std::path::Path;

use mainstay_tests::cluster::{Cluster, Kind, Options};
use mainstay_tests::migration::{text, tool};
use mainstay_tests::process::{Directory, Mainstay};

use crate::serving::wait_for_state;
use crate::support::{
    assert_refuses, copy_directory, get, put, start, try_put, wait_for, wait_for_voters,
};

fn import(cluster: &Cluster, member: usize, file: &Path) {
    fs::remove_dir_all(cluster.data(member)).unwrap();
    tool(&["import", "--from", text(file), "--data-dir", text(cluster.data(member))]);
}

#[test]
fn imports_of_one_backup_form_one_cluster_and_other_data_is_refused() {
    let mut cluster = start(3);
    let files = Directory::new();
    let [older, newer] = ["older", "newer"].map(|value| {
        let file = files.path().join(value);
        put(cluster.client(0), "kept", value);
        tool(&["export", "--endpoints", cluster.client(0), "--to", text(&file)]);
        file
    });
    (0..3).for_each(|member| cluster.kill(member));
    for member in 0..2 {
        import(&cluster, member, &newer);
        cluster.start_member(member);
    }
    cluster.wait_healthy();

    import(&cluster, 2, &older);
    assert_refuses(&mut cluster, 2, &[], "data from the same backup");
    fs::remove_dir_all(cluster.data(2)).unwrap();
    assert_refuses(&mut cluster, 2, &[], "data from the same backup");
    import(&cluster, 2, &newer);
    cluster.join_member(2);
    assert!(cluster.wait_exit(2).contains("holds imported data"));
    assert!(Mainstay::store(cluster.data(2), &[]).stop().success());
    assert_refuses(&mut cluster, 2, &[], "served as a single-node store");

    import(&cluster, 2, &newer);
    cluster.start_member(2);
    wait_for_voters(&cluster, 0..3, 3);
    cluster.assert_replicas_equal(put(cluster.client(0), "written", "1"));
    assert_eq!(get(cluster.client(2), "kept").as_deref(), Some("newer"));

    // It has voted since, so the backup is no longer a valid state for it.
    cluster.kill(2);
    import(&cluster, 2, &newer);
    assert_refuses(&mut cluster, 2, &[], "already been bootstrapped");
}

#[test]
fn directory_without_its_identity_or_with_that_of_another_member_is_refused() {
    let mut cluster = start(3);
    cluster.assert_replicas_equal(put(cluster.client(0), "a", "1"));
    cluster.stop(1);
    cluster.stop(2);
    fs::remove_file(cluster.data(2).join("member/identity")).unwrap();
    assert_refuses(&mut cluster, 2, &[], "member/identity is missing");
    assert_refuses(&mut cluster, 2, &["--force-new-cluster"], "member/identity is missing");
    copy_directory(cluster.data(1), cluster.data(2));
    assert_refuses(&mut cluster, 2, &[], "cannot be copied between members");
}

#[test]
fn old_members_stay_out_after_force_new_cluster() {
    let mut cluster = start(3);
    put(cluster.client(0), "a", "old");
    cluster.stop(0);
    assert_refuses(&mut cluster, 0, &["--force-new-cluster"], "they are a quorum");

    (1..3).for_each(|member| cluster.kill(member));
    cluster.start_member_with(0, &["--force-new-cluster"]);
    cluster.wait_member_healthy(0);
    put(cluster.client(0), "a", "new");
    (1..3).for_each(|member| cluster.start_member(member));
    for member in 1..3 {
        assert!(cluster.wait_exit(member).contains("permanently removed"));
    }
    assert_refuses(&mut cluster, 1, &["--force-new-cluster"], "has removed this one");
    assert_eq!(get(cluster.client(0), "a").as_deref(), Some("new"));

    // They remember it, and do not form a quorum of their own while the new cluster is down.
    cluster.kill(0);
    (1..3).for_each(|member| assert_refuses(&mut cluster, member, &[], "permanently removed"));
}

#[test]
fn member_from_an_older_copy_catches_up_and_votes_again() {
    let mut cluster = start(3);
    let files = Directory::new();
    let (leader, followers) = cluster.roles();
    let member = followers[0];
    let copy = files.path().join("copy");
    cluster.stop(member);
    copy_directory(cluster.data(member), &copy);
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
    for number in 0..10 {
        put(cluster.client(member), "a", &number.to_string());
    }
    cluster.stop(member);
    copy_directory(&copy, cluster.data(member));
    cluster.start_member(member);
    cluster.wait_member_healthy(member);
    cluster.assert_replicas_equal(put(cluster.client(leader), "a", "new"));
    if cluster.leader() == leader {
        // A new leader has no record of what the member had acknowledged.
        wait_for("it is logged", || cluster.log(member).contains("older copy"));
    }
    wait_for_voters(&cluster, 0..3, 3);
    cluster.kill(leader);
    wait_for("it is part of a quorum", || try_put(cluster.client(member), "a", "newer").is_ok());
}

#[test]
fn initial_member_that_first_starts_as_existing_lists_all_members() {
    let mut cluster = start(3);
    for member in 0..3 {
        cluster.kill(member);
        fs::remove_dir_all(cluster.data(member)).unwrap();
    }
    (0..2).for_each(|member| cluster.start_member(member));
    cluster.wait_healthy();
    cluster.join_member(2);
    wait_for_voters(&cluster, 0..3, 3);
    cluster.assert_replicas_equal(put(cluster.client(2), "written", "1"));
}

#[test]
fn empty_members_detect_their_cluster_and_never_form_a_second_one() {
    let flags = vec!["--initial-cluster-detect".to_owned()];
    let mut cluster = Cluster::start(Options { flags, ..Options::three(Kind::Mainstay) });
    wait_for_voters(&cluster, 0..3, 3);
    put(cluster.client(1), "kept", "1");
    let restart_empty = |cluster: &mut Cluster, member| {
        cluster.kill(member);
        fs::remove_dir_all(cluster.data(member)).unwrap();
        let logged = cluster.log(member).len();
        cluster.start_member(member);
        logged
    };
    restart_empty(&mut cluster, 0);
    wait_for_voters(&cluster, 0..3, 3);
    cluster.assert_replicas_equal(put(cluster.client(1), "later", "1"));

    // A member that is killed in its first second would not yet trust its data.
    wait_for("member 2 has caught up", || !cluster.data(2).join("member/catching-up").exists());
    // Two empty members are a majority, and the only one with data is down.
    (0..3).for_each(|member| cluster.kill(member));
    let logged = [0, 1].map(|member| restart_empty(&mut cluster, member));
    let both_log = |cluster: &Cluster, text: &str| {
        wait_for(text, || {
            (0..2).all(|member| cluster.log(member)[logged[member]..].contains(text))
        });
    };
    both_log(&cluster, &format!("waiting for {}, to learn", cluster.peer_url(2)));
    cluster.start_member(2);
    both_log(&cluster, "the cluster exists");
    (0..2).for_each(|member| wait_for_state(&cluster, member, "waiting-for-quorum"));
    wait_for_state(&cluster, 2, "no-quorum");
    assert!(try_put(cluster.client(2), "a", "1").is_err(), "the empty members have voted");
}
