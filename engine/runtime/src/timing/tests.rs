use super::*;
use crate::context::Context;

fn on_a_new_server(test: fn()) {
    let thread = std::thread::spawn(move || {
        Context::default().enter();
        test();
    });
    thread.join().unwrap();
}

fn stages_at(timings: &Timings, now_us: u64) -> Vec<(&'static str, u64)> {
    assert_eq!(timings.update(now_us), timings.stages().map(|(_, us)| us).sum::<u64>());
    timings.stages().map(|(stage, us)| (STAGE_NAMES[stage], us)).collect()
}

#[test]
fn nested_and_unfinished_stages_add_up() {
    let timings = Timings::begin(100);
    assert!(timings.enter(Stage::Admission, 101));
    assert!(timings.enter(Stage::ValidatingWebhook, 110));
    assert!(!timings.enter(Stage::ValidatingWebhook, 111));
    timings.leave(Stage::ValidatingWebhook, 610, 640);
    let expected = [("handler", 1), ("queue", 30), ("admission", 19), ("validating_webhook", 500)];
    assert_eq!(stages_at(&timings, 650), expected);
}

#[test]
fn a_write_waits_for_what_the_oldest_entry_waits_for() {
    on_a_new_server(|| {
        let clock = commit::Clock::of_server();
        let timings = Timings::begin(100);
        clock.switch(Stage::Disk, 50, 50);
        timings.enter(Stage::Commit, 100);
        // Core 0 notices the end of the flush 40 µs late.
        clock.switch(Stage::Quorum, 400, 440);
        clock.switch(Stage::Disk, 450, 450);
        clock.switch(Stage::Leader, 455, 455);
        let expected = [("queue", 40), ("leader", 45), ("disk", 305), ("quorum", 10)];
        assert_eq!(stages_at(&timings, 500), expected);
        assert_eq!(timings.storage_us(), 360);
    });
}

#[test]
fn background_work_is_named_if_it_overlaps() {
    on_a_new_server(|| {
        let before_us = monotonic_us();
        assert_eq!(background::since(before_us), "none");
        let _snapshot = background::Kind::Snapshot.begin();
        std::thread::sleep(std::time::Duration::from_millis(1));
        drop(background::Kind::Deletion.begin());
        assert_eq!(background::since(before_us), "snapshot,deletion");
        assert_eq!(background::since(monotonic_us()), "snapshot");
    });
}

#[test]
fn the_wait_for_a_slice_is_not_part_of_the_stage_around_it() {
    let timings = Timings::begin(0);
    timings.enter(Stage::Send, 0);
    timings.enter(Stage::Queue, 10);
    timings.leave(Stage::Queue, 500, 500);
    timings.update(520);
    assert_eq!([Stage::Send, Stage::Queue].map(|stage| timings.spent_us(stage)), [30, 490]);
}
