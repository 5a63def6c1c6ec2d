//! Simulated histories with fresh seeds, and planted bugs that must be detected. `cargo run -p
//! mainstay-tests --bin simulate -- --seeds N` runs many more.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use mainstay_simulation::{self as simulation, Bug, Report};

/// Requests per history: few, so that many histories run.
const REQUESTS: usize = 200;

#[test]
fn fresh_seeds_find_no_contradiction() {
    const SEEDS: u64 = 100;
    const TIME: Duration = Duration::from_secs(8);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    let first = now.as_micros() as u64;
    let started = Instant::now();
    let mut total = Report::default();
    for seed in first..first + SEEDS {
        match simulation::run(seed, REQUESTS, None) {
            Ok(report) => total += report,
            Err(failure) => panic!("{}\nagain: {}", failure.reason, failure.command()),
        }
        if started.elapsed() > TIME {
            break;
        }
    }
    println!("seeds {first} to {}", first + total.histories as u64 - 1);
    total.rows().iter().for_each(|(what, count)| println!("{what:<36} {count:>12}"));
    assert!(total.histories > 0 && total.answers > 0 && total.faults.crashes > 0);
}

/// Fixed seeds, so that the counts do not depend on chance.
#[test]
fn histories_of_a_single_node_reach_every_path_and_fault() {
    let mut total = Report::default();
    for seed in 0..230 {
        total += simulation::run(seed, 400, None)
            .unwrap_or_else(|failure| panic!("{}\nagain: {}", failure.reason, failure.command()));
    }
    for (what, count) in total.rows() {
        assert!(count > 0, "{what}: none in {total:?}");
    }
    assert!(total.deletions > 400, "only {} deletions of many keys", total.deletions);
    assert!(total.looked_up > 1_000, "only {} older versions were looked up", total.looked_up);
    assert!(total.transactions > 10_000, "only {} transactions", total.transactions);
}

#[test]
fn every_planted_bug_is_detected() {
    /// Fixed seeds, so that detection does not depend on chance.
    const FIRST: u64 = 1;
    const SEEDS: u64 = 100;
    for bug in Bug::ALL {
        let caught = simulation::catch(bug, FIRST, SEEDS, REQUESTS);
        let (seeds, failure) = caught.unwrap_or_else(|| panic!("{} is not noticed", bug.name()));
        println!("{:<24} {seeds:>3} seeds: {:.100}", bug.name(), failure.reason);
    }
}

#[test]
fn a_seed_is_always_the_same_history() {
    for seed in 20..24 {
        let run = || simulation::run(seed, REQUESTS, None).map_err(|failure| failure.reason);
        assert_eq!(run(), run(), "seed {seed}");
    }
}

mod clusters {
    use mainstay_simulation::cluster::{
        self, Bug, Drill, DrillBug, DrillCounts, Faults, Report, Scenario,
    };

    use super::*;

    fn check(scenario: Scenario) -> (Report, Faults) {
        cluster::run(scenario)
            .unwrap_or_else(|failure| panic!("{}\nagain: {}", failure.reason, failure.command()))
    }

    #[test]
    fn fresh_seeds_find_no_contradiction() {
        const SEEDS: u64 = 100;
        const TIME: Duration = Duration::from_secs(10);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
        let first = now.as_micros() as u64;
        let started = Instant::now();
        let mut total = Report::default();
        let mut faults = Faults::default();
        for seed in first..first + SEEDS {
            let (report, injected) = check(Scenario { seed, ..Scenario::default() });
            total += report;
            faults += injected;
            if started.elapsed() > TIME {
                break;
            }
        }
        println!("seeds {first} to {}", first + total.histories as u64 - 1);
        let rows = total.rows().into_iter().chain(faults.rows());
        rows.for_each(|(what, count)| println!("{what:<48} {count:>12}"));
        assert!(total.answered > 0 && total.elections > 0 && faults.crashes > 0);
    }

    #[test]
    fn member_without_room_for_a_snapshot_still_votes() {
        scripted(3, &[Drill::SnapshotAfter(64 << 10), Drill::VoteWithoutRoom]);
    }

    /// Runs a script with a few seeds. Every drill checks that its situation arose.
    /// `MAINSTAY_TEST_DRILL_SEEDS=FIRST-LAST` chooses others, and traces a single one.
    fn scripted(members: usize, script: &[Drill]) -> Report {
        let seeds = std::env::var("MAINSTAY_TEST_DRILL_SEEDS").unwrap_or("1-3".to_owned());
        let (first, last) = seeds.split_once('-').expect("FIRST-LAST");
        let mut total = Report::default();
        for seed in first.parse().expect("a seed")..=last.parse().expect("a seed") {
            let scenario =
                Scenario { seed, members: Some(members), trace: first == last, bug: None };
            let outcome = cluster::run_drills(scenario, script, None);
            total += outcome.unwrap_or_else(|failure| panic!("seed {seed}: {}", failure.reason)).0;
        }
        total
    }

    #[test]
    fn entries_after_a_damaged_one_are_kept() {
        scripted(3, &[Drill::SnapshotAfter(u64::MAX), Drill::DamageEntries, Drill::RestartAll]);
    }

    #[test]
    fn damage_is_repaired_between_snapshots() {
        let script = [Drill::SnapshotAfter(150_000), Drill::DamageEntries, Drill::RestartAll];
        assert!(scripted(3, &script).snapshots > 0);
    }

    #[test]
    fn member_that_lost_the_end_of_its_wal_rejoins_by_itself() {
        for bytes in [u64::MAX, 150_000] {
            scripted(3, &[Drill::SnapshotAfter(bytes), Drill::LoseTail, Drill::RestartAll]);
        }
    }

    #[test]
    fn replaced_entries_are_not_read_after_a_snapshot() {
        let script = [Drill::SnapshotAfter(20_000), Drill::ReplaceEntries, Drill::RestartAll];
        assert!(scripted(3, &script).snapshots > 0);
    }

    #[test]
    fn members_that_began_with_a_snapshot_take_their_own_and_restart() {
        let often = Drill::SnapshotAfter(20_000);
        for beginning in [Drill::AddLearnerAndPromote, Drill::LoseDisk] {
            assert!(scripted(3, &[often, beginning, often, Drill::RestartAll]).installed > 0);
        }
    }

    #[test]
    fn single_member_grows_and_shrinks_without_learners() {
        scripted(
            1,
            &[Drill::AddVoter, Drill::AddVoter, Drill::Replace, Drill::Remove, Drill::Remove],
        );
    }

    #[test]
    fn single_member_adds_members_and_is_removed() {
        use Drill::{AddLearnerAndPromote, AddVoter, HandOver, RefusedChanges, Remove, RestartAll};
        scripted(
            1,
            &[AddLearnerAndPromote, AddVoter, RefusedChanges, HandOver, Remove, RestartAll],
        );
    }

    #[test]
    fn no_request_times_out_without_faults() {
        scripted(3, &[Drill::Traffic]);
    }

    #[test]
    fn planned_changes_of_leader_and_of_permissions_fail_no_request() {
        for members in [3, 5] {
            scripted(members, &[Drill::MoveLeaderUnderLoad, Drill::ChangeAuth]);
        }
    }

    #[test]
    fn a_returning_leader_compares_current_keys() {
        scripted(3, &[Drill::CompareAcrossLeaders]);
    }

    #[test]
    fn requests_do_not_wait_for_a_replaced_leader() {
        scripted(3, &[Drill::SilenceLeader]);
    }

    #[test]
    fn member_returns_however_often_its_disk_is_lost_or_reverted() {
        scripted(3, &[Drill::LoseDiskTwice, Drill::RevertLeader, Drill::LoseDiskTwice]);
    }

    #[test]
    fn last_member_stops_promptly() {
        scripted(3, &[Drill::StopLastMember]);
    }

    #[test]
    fn forced_and_restored_clusters_restart_and_grow() {
        use Drill::{AddVoter, ForceNewCluster, RestartAll, Restore};
        scripted(3, &[ForceNewCluster, RestartAll, AddVoter, Restore, RestartAll]);
    }

    #[test]
    fn acknowledged_writes_survive_a_power_cut_at_any_operation() {
        for members in [1, 3] {
            scripted(members, &[Drill::SnapshotAfter(20_000), Drill::PowerCuts, Drill::PowerCuts]);
        }
    }

    #[test]
    fn writes_of_a_killed_process_do_not_harm_its_successor() {
        for members in [1, 3] {
            scripted(members, &[Drill::LateWrites]);
        }
    }

    #[test]
    fn member_exits_after_a_failed_flush() {
        for members in [1, 3] {
            scripted(members, &[Drill::FailedFlush, Drill::RestartAll]);
        }
    }

    #[test]
    fn compaction_frees_full_disks() {
        scripted(1, &[Drill::FillDisks, Drill::RestartAll]);
        scripted(3, &[Drill::FillDisks, Drill::RestartAll]);
    }

    #[test]
    fn full_follower_catches_up_without_more_space() {
        scripted(3, &[Drill::FillFollower, Drill::RestartAll, Drill::FillFollower]);
    }

    #[test]
    fn snapshot_takes_the_place_of_an_entry_that_nobody_can_repair() {
        let script = [Drill::SnapshotAfter(u64::MAX), Drill::DamageLeader, Drill::RestartAll];
        assert!(scripted(3, &script).installed > 0);
    }

    #[test]
    fn leader_whose_followers_wait_for_its_disk_steps_down() {
        scripted(3, &[Drill::SlowLeader]);
    }

    #[test]
    fn healthy_quorum_commits_whatever_disks_stall_and_links_are_cut() {
        for members in [3, 5] {
            scripted(members, &[Drill::StallDisksAndCutLinks; 12]);
        }
    }

    #[test]
    fn catching_up_over_a_slow_link_costs_little_more_than_its_data() {
        scripted(3, &[Drill::EntriesOverSlowLink]);
        assert!(scripted(3, &[Drill::SnapshotOverSlowLink]).installed > 0);
    }

    #[test]
    fn small_reads_do_not_wait_for_large_writes() {
        scripted(3, &[Drill::ReadBesideBurst]);
    }

    #[test]
    fn majority_with_a_new_voter_elects_a_leader() {
        scripted(3, &[Drill::AddVoterAndLosePower]);
    }

    #[test]
    fn followers_that_commit_for_themselves_keep_responses_linearizable() {
        scripted(3, &[Drill::OvertakeLeader, Drill::LoseRespondedEntry]);
    }

    #[test]
    fn leader_that_cannot_write_its_first_entry_steps_down() {
        scripted(3, &[Drill::StallElectedLeader]);
    }

    #[test]
    fn lagging_members_do_no_harm() {
        scripted(3, &[Drill::LaggingFollower, Drill::CutLearnerOff]);
    }

    #[test]
    fn member_without_a_name_returns_as_a_new_incarnation() {
        scripted(3, &[Drill::LoseDiskEarly]);
    }

    #[test]
    fn slow_follower_builds_no_backlog() {
        scripted(3, &[Drill::SlowFollower]);
    }

    /// Each read is sent when core 0 has published the snapshot's revision and another core still
    /// has its old shard, and is checked against the committed log.
    #[test]
    fn reads_during_a_snapshot_installation_return_no_old_data() {
        let script = [Drill::Traffic, Drill::SnapshotAfter(20_000), Drill::LoseDisk];
        let mut reads = 0;
        for seed in 1..=6 {
            let scenario = Scenario { seed, members: Some(3), ..Scenario::default() };
            let (_, _, counts) = cluster::run_drills(scenario, &script, None)
                .unwrap_or_else(|failure| panic!("seed {seed}: {}", failure.reason));
            reads += counts.reads_during_installations;
        }
        assert!(reads > 0, "no member with several cores installed a snapshot");
    }

    #[test]
    fn fresh_seeds_survive_random_drills() {
        const SEEDS: usize = 100;
        const TIME: Duration = Duration::from_secs(10);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
        let first = now.as_micros() as u64;
        let started = Instant::now();
        println!("seeds from {first}");
        let mut total = DrillCounts::default();
        for seed in (first..).take(SEEDS) {
            match cluster::run_drills(Scenario { seed, ..Scenario::default() }, &[], None) {
                Ok((_, _, counts)) => total += counts,
                Err(failure) => panic!("{}\nagain: {} --drills", failure.reason, failure.command()),
            }
            if started.elapsed() > TIME && total != DrillCounts::default() {
                break;
            }
        }
        assert_ne!(total, DrillCounts::default(), "no drill ran");
    }

    /// Fixed seeds, so that every drill runs.
    #[test]
    fn random_drills_have_their_outcomes() {
        const SEEDS: u64 = 30;
        let mut total = DrillCounts::default();
        for seed in 1..=SEEDS {
            match cluster::run_drills(Scenario { seed, ..Scenario::default() }, &[], None) {
                Ok((_, _, counts)) => total += counts,
                Err(failure) => panic!("{}\nagain: {} --drills", failure.reason, failure.command()),
            }
        }
        println!("{SEEDS} seeds: {total:?}");
        assert!(total.rows().iter().all(|(_, count)| *count > 0), "a drill never ran");
    }

    #[test]
    fn every_bug_planted_in_a_drill_is_detected() {
        for &(bug, members, drill) in DrillBug::ALL {
            let detect = |seed| {
                let scenario = Scenario { seed, members: Some(members), ..Scenario::default() };
                let failure = cluster::run_drills(scenario, &[drill], Some(bug)).err()?;
                cluster::run_drills(scenario, &[drill], None).expect("it passes without the bug");
                Some(failure.reason).filter(|reason| !reason.starts_with("Progress"))
            };
            // Most show in the first seed, but a late write seldom does harm.
            let reason =
                (1..300).find_map(detect).unwrap_or_else(|| panic!("{bug:?} is not noticed"));
            println!("{bug:?}: {reason:.100}");
        }
    }

    #[test]
    fn reads_of_old_revisions_wait_for_a_lagging_wal() {
        for seed in 1..=30 {
            let scenario = Scenario { seed, members: Some(3), ..Scenario::default() };
            let outcome = cluster::run_drills(scenario, &[Drill::StallLeaderDisk], None);
            outcome.unwrap_or_else(|failure| panic!("seed {seed}: {}", failure.reason));
        }
    }

    #[test]
    fn leader_with_a_stalled_disk_steps_down_if_its_transfer_is_lost() {
        let scenario = Scenario { seed: 1, members: Some(3), ..Scenario::default() };
        let script = [Drill::StallLeaderDisk];
        let bug = Some(DrillBug::TransferLost);
        let failure = cluster::run_drills(scenario, &script, bug).expect_err("it is late");
        assert!(failure.reason.contains("steps down late"), "{}", failure.reason);
    }

    #[test]
    fn every_planted_bug_is_detected() {
        const FIRST: u64 = 1;
        const SEEDS: u64 = 150;
        for bug in Bug::ALL {
            let caught = cluster::catch(bug, FIRST, SEEDS);
            let (seeds, failure) =
                caught.unwrap_or_else(|| panic!("{} is not noticed", bug.name()));
            println!("{:<24} {seeds:>3} seeds: {:.100}", bug.name(), failure.reason);
        }
    }

    #[test]
    fn a_seed_is_always_the_same_history() {
        for seed in 30..34 {
            let run = || cluster::run(Scenario { seed, ..Scenario::default() });
            let run = || run().map_err(|failure| failure.reason);
            assert_eq!(run(), run(), "seed {seed}");
        }
    }
}
