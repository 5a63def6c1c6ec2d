//! Valid and invalid watch streams for a short history.

use super::*;

fn check(watch: &Watch, truth: &Truth, until: Option<Revision>) -> Result<(), String> {
    check_all(std::slice::from_ref(watch), truth, until)
}

fn version(key: &str, create_revision: Revision, mod_revision: Revision, version: i64) -> Version {
    let value = Bytes::from(format!("v{mod_revision}"));
    let key = Bytes::from(key.to_owned());
    Version { key, value, create_revision, mod_revision, version, lease: 0 }
}

fn put(key: &str, create: Revision, at: Revision, count: i64) -> Seen {
    Seen::Put(version(key, create, at, count))
}

/// Puts a at 2, b at 3 and both at 4; deletes b at 5; puts c at 6.
fn truth() -> Truth {
    let changes = [
        (2, vec![put("a", 2, 2, 1)]),
        (3, vec![put("b", 3, 3, 1)]),
        (4, vec![put("a", 2, 4, 2), put("b", 3, 4, 2)]),
        (5, vec![Seen::Deleted("b".into())]),
        (6, vec![put("c", 6, 6, 1)]),
    ];
    Truth { changes: changes.into(), start: Vec::new(), compacted: 0 }
}

fn event(truth: &Truth, revision: Revision, position: usize) -> Event {
    let seen = truth.changes[&revision][position].clone();
    Event { revision, seen, previous: None }
}

fn watch(told: Vec<WatchMessage>) -> Watch {
    Watch {
        keys: Keys::all(),
        start_revision: 2,
        previous: false,
        no_put: false,
        no_delete: false,
        told,
    }
}

#[test]
fn valid_and_invalid_streams() {
    let truth = truth();
    let at = |revision, position| event(&truth, revision, position);
    let four = || vec![at(4, 0), at(4, 1)];
    let all = || vec![at(2, 0), at(3, 0), at(4, 0), at(4, 1), at(5, 0), at(6, 0)];
    for (reported, until, right) in [
        (vec![WatchMessage::Events(all())], Some(6), true),
        (
            vec![
                WatchMessage::Events(all()[..2].to_vec()),
                WatchMessage::Events(all()[2..].to_vec()),
            ],
            Some(6),
            true,
        ),
        (vec![WatchMessage::Events(all()[..4].to_vec())], None, true),
        (vec![WatchMessage::Events(all()[..4].to_vec())], Some(5), false),
        // Something is left out.
        (vec![WatchMessage::Events(vec![at(2, 0), at(4, 0), at(4, 1)])], None, false),
        (vec![WatchMessage::Events(vec![at(2, 0), at(3, 0), at(4, 0)])], None, false),
        (vec![WatchMessage::Events(vec![at(2, 0), at(3, 0), at(4, 1)])], None, false),
        // Reordered, duplicated, split or invented events.
        (vec![WatchMessage::Events(vec![at(3, 0), at(2, 0)])], None, false),
        (vec![WatchMessage::Events(vec![at(2, 0), at(2, 0)])], None, false),
        (
            vec![WatchMessage::Events(vec![at(2, 0)]), WatchMessage::Events(vec![at(2, 0)])],
            None,
            false,
        ),
        (
            vec![
                WatchMessage::Events(vec![at(2, 0), at(3, 0), at(4, 0)]),
                WatchMessage::Events(vec![at(4, 1)]),
            ],
            None,
            false,
        ),
        (
            vec![WatchMessage::Events(vec![Event { seen: put("a", 2, 2, 9), ..at(2, 0) }])],
            None,
            false,
        ),
        // Progress may be behind or even, never ahead.
        (vec![WatchMessage::Progress(1), WatchMessage::Events(all())], Some(6), true),
        (vec![WatchMessage::Events(all()[..2].to_vec()), WatchMessage::Progress(3)], None, true),
        (vec![WatchMessage::Events(all()[..2].to_vec()), WatchMessage::Progress(4)], None, false),
        (
            vec![WatchMessage::Events(all()), WatchMessage::Progress(9), WatchMessage::Progress(6)],
            None,
            true,
        ),
        // A client may resume at or before its position, never after it.
        (
            vec![
                WatchMessage::Events(all()[..2].to_vec()),
                WatchMessage::Again { from: 4 },
                WatchMessage::Events(all()[2..].to_vec()),
            ],
            Some(6),
            true,
        ),
        (
            vec![
                WatchMessage::Events(all()[..4].to_vec()),
                WatchMessage::Again { from: 4 },
                WatchMessage::Events(four()),
            ],
            None,
            true,
        ),
        (
            vec![
                WatchMessage::Events(all()[..4].to_vec()),
                WatchMessage::Again { from: 3 },
                WatchMessage::Events(four()),
            ],
            None,
            false,
        ),
        (
            vec![WatchMessage::Events(all()[..2].to_vec()), WatchMessage::Again { from: 5 }],
            None,
            false,
        ),
        // Nothing was compacted.
        (vec![WatchMessage::Compacted(3)], None, false),
    ] {
        let result = check(&watch(reported.clone()), &truth, until);
        assert_eq!(result.is_ok(), right, "{reported:?} until {until:?}: {result:?}");
    }
}

#[test]
fn filters_are_checked() {
    let truth = truth();
    let at = |revision, position| event(&truth, revision, position);
    let b = Keys::One("b".into());
    for (no_put, no_delete, events, right) in [
        (false, false, vec![at(3, 0), at(4, 1), at(5, 0)], true),
        (true, false, vec![at(5, 0)], true),
        (false, true, vec![at(3, 0), at(4, 1)], true),
        (true, false, vec![at(3, 0), at(4, 1), at(5, 0)], false),
        (false, false, vec![at(2, 0), at(3, 0), at(4, 1), at(5, 0)], false),
    ] {
        let reported = vec![WatchMessage::Events(events)];
        let watch = Watch { keys: b.clone(), no_put, no_delete, ..watch(reported) };
        let result = check(&watch, &truth, Some(6));
        assert_eq!(result.is_ok(), right, "{watch:?}: {result:?}");
    }
}

#[test]
fn the_version_before_is_as_it_was_or_compacted() {
    let before = version("b", 3, 4, 2);
    for (with_previous, previous, compacted, right) in [
        (true, Some(before.clone()), 0, true),
        (true, None, 0, false),
        (true, None, 4, false),
        (true, None, 5, true),
        (false, None, 0, true),
        (false, Some(before), 0, false),
        (true, Some(version("b", 3, 3, 1)), 0, false),
    ] {
        let truth = Truth { compacted, ..truth() };
        let deleted = Event { previous: previous.clone(), ..event(&truth, 5, 0) };
        let reported = vec![WatchMessage::Events(vec![deleted])];
        let keys = Keys::One("b".into());
        let watch = Watch { keys, start_revision: 5, previous: with_previous, ..watch(reported) };
        let result = check(&watch, &truth, None);
        assert_eq!(result.is_ok(), right, "{previous:?}, compacted to {compacted}: {result:?}");
    }
}

#[test]
fn compaction_ends_only_watches_that_lag_behind_it() {
    let truth = Truth { compacted: 4, ..truth() };
    let at = |revision, position| event(&truth, revision, position);
    for (reported, right) in [
        (vec![WatchMessage::Compacted(4)], true),
        (vec![WatchMessage::Events(vec![at(2, 0)]), WatchMessage::Compacted(4)], true),
        (vec![WatchMessage::Events(vec![at(2, 0), at(3, 0)]), WatchMessage::Compacted(4)], false),
        (vec![WatchMessage::Compacted(5)], false),
        (vec![WatchMessage::Compacted(4), WatchMessage::Events(vec![at(2, 0)])], false),
    ] {
        let result = check(&watch(reported.clone()), &truth, Some(6));
        assert_eq!(result.is_ok(), right, "{reported:?}: {result:?}");
    }
}
