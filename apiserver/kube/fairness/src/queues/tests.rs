//! Example-based and property tests of the queues.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;

use super::*;

const QUEUING: Queuing = Queuing { queues: 16, hand_size: 4, queue_length_limit: 10 };

fn queues(limit: u32) -> Queues<u32> {
    Queues::new(Discipline::Queue(QUEUING), limit, 0)
}

fn wide(first: u32) -> Seats {
    Seats { first, ..Seats::ONE }
}

/// A well-mixed hash for a flow number.
fn flow(number: u64) -> u64 {
    number.wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

#[test]
fn what_there_is_room_for_runs_at_once() {
    let mut queues = queues(2);
    let first = queues.arrive(0, Seats::ONE, 1, 0);
    assert_matches!(first, Verdict::Runs(_));
    assert_matches!(queues.arrive(0, Seats::ONE, 2, 0), Verdict::Runs(_));
    let Verdict::Waits(third) = queues.arrive(0, Seats::ONE, 3, 0) else { panic!("no room") };
    assert!(queues.take_begun().is_empty());
    let Verdict::Runs(first) = first else { unreachable!() };
    queues.finish(1_000, first);
    assert_eq!(queues.take_begun(), [third]);
}

#[test]
fn full_queues_refuse_and_other_disciplines_never_wait() {
    let one_queue = Queuing { queues: 1, hand_size: 1, queue_length_limit: 2 };
    for (discipline, expected) in [
        (Discipline::Queue(one_queue), ["runs", "waits", "waits", "queue-full"]),
        (
            Discipline::Reject,
            ["runs", "concurrency-limit", "concurrency-limit", "concurrency-limit"],
        ),
        (Discipline::Exempt, ["runs", "runs", "runs", "runs"]),
    ] {
        let mut queues = Queues::new(discipline, 1, 0);
        let verdicts = [0; 4].map(|_| match queues.arrive(0, Seats::ONE, 7, ()) {
            Verdict::Runs(_) => "runs",
            Verdict::Waits(_) => "waits",
            Verdict::Refused(reason) => reason.text(),
        });
        assert_eq!(verdicts, expected, "{discipline:?}");
    }
}

#[test]
fn a_level_without_seats_serves_nobody_until_it_has_some() {
    let mut queues = queues(0);
    let Verdict::Waits(id) = queues.arrive(0, Seats::ONE, 1, 0) else { panic!("no seats") };
    queues.advance(1_000_000);
    assert!(queues.take_begun().is_empty());
    queues.set_limit(1_000_001, 1);
    assert_eq!(queues.take_begun(), [id]);
}

#[test]
fn oversized_request_runs_exclusively() {
    let mut queues = queues(4);
    let Verdict::Runs(small) = queues.arrive(0, Seats::ONE, 1, 0) else { panic!("there is room") };
    let Verdict::Waits(large) = queues.arrive(0, wide(9), 2, 0) else { panic!("too wide") };
    queues.finish(10, small);
    assert_eq!(queues.take_begun(), [large]);
    assert_matches!(queues.arrive(20, Seats::ONE, 3, 0), Verdict::Waits(_));
}

#[test]
fn the_last_seats_are_kept_for_a_while() {
    let mut queues = queues(3);
    let watched = Seats { first: 1, last: 3, lingers_us: 500 };
    let Verdict::Runs(id) = queues.arrive(0, watched, 1, 0) else { panic!("there is room") };
    let Verdict::Waits(next) = queues.arrive(0, Seats::ONE, 2, 0) else { panic!("all taken") };
    queues.finish(100, id);
    queues.advance(599);
    assert!(queues.take_begun().is_empty());
    queues.advance(600);
    assert_eq!(queues.take_begun(), [next]);
}

#[test]
fn cancelled_requests_leave_no_state() {
    let mut queues = queues(1);
    let Verdict::Runs(first) = queues.arrive(0, Seats::ONE, 1, 0) else { panic!("there is room") };
    let Verdict::Waits(second) = queues.arrive(0, Seats::ONE, 1, 0) else { panic!("no room") };
    assert!(queues.give_up(10, second));
    assert!(!queues.give_up(10, first));
    queues.finish(20, first);
    assert!(queues.is_idle() && queues.take_begun().is_empty());
    assert_eq!(queues.part(), Part::default());
}

/// Runs a level under constant load. Returns the seats served per flow.
fn contest(limit: u32, loads: &[(u64, usize, u32)]) -> BTreeMap<u64, u32> {
    const TOOK_US: u64 = 2_000;
    let mut queues: Queues<u64> = Queues::new(Discipline::Queue(QUEUING), limit, 0);
    let mut served: BTreeMap<u64, u32> = BTreeMap::new();
    let mut outstanding: BTreeMap<u64, usize> = BTreeMap::new();
    let mut running: Vec<(u64, Id)> = Vec::new();
    for step in 0..4_000_u64 {
        let now_us = step * 500;
        let (over, rest): (Vec<_>, Vec<_>) =
            running.into_iter().partition(|(until, _)| *until <= now_us);
        running = rest;
        for (_, id) in over {
            let flow = queues.request(id).unwrap().detail;
            *outstanding.get_mut(&flow).unwrap() -= 1;
            queues.finish(now_us, id);
        }
        for (number, at_once, seats) in loads {
            while *outstanding.entry(*number).or_default() < *at_once {
                match queues.arrive(now_us, wide(*seats), flow(*number), *number) {
                    Verdict::Refused(_) => break,
                    Verdict::Runs(id) => {
                        running.push((now_us + TOOK_US, id));
                        *served.entry(*number).or_default() += seats;
                    }
                    Verdict::Waits(_) => {}
                }
                *outstanding.get_mut(number).unwrap() += 1;
            }
        }
        for id in queues.take_begun() {
            running.push((now_us + TOOK_US, id));
            let request = queues.request(id).unwrap();
            *served.entry(request.detail).or_default() += request.seats.first;
        }
    }
    served
}

#[test]
fn heavy_flow_does_not_starve_others() {
    // One flow keeps forty wide requests outstanding, and another two narrow ones.
    let served = contest(8, &[(1, 40, 4), (2, 2, 1)]);
    let uncontended = contest(8, &[(2, 2, 1)]);
    // Each of its requests waits for about one other one to end.
    assert!(served[&2] * 10 >= uncontended[&2] * 4, "{served:?}, alone {uncontended:?}");
    assert!(served[&1] > 0);
}

#[derive(Debug, Clone)]
enum Step {
    Arrive { flow: u64, seats: u32, last: u32, lingers_us: u64 },
    Finish(usize),
    GiveUp(usize),
    SetLimit(u32),
    Wait(u64),
    Discipline(u32),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0_u64..12, 1_u32..4, 0_u32..4, prop::sample::select(vec![0_u64, 0, 300])).prop_map(
            |(flow, seats, last, lingers_us)| Step::Arrive { flow, seats, last, lingers_us }),
        4 => any::<usize>().prop_map(Step::Finish),
        1 => any::<usize>().prop_map(Step::GiveUp),
        1 => (0_u32..9).prop_map(Step::SetLimit),
        2 => (0_u64..5_000).prop_map(Step::Wait),
        1 => (1_u32..20).prop_map(Step::Discipline),
    ]
}

proptest! {
    /// In any history, seats are counted correctly, no request is lost, none waits while it fits,
    /// and all are eventually served.
    #[test]
    fn histories(steps in prop::collection::vec(step(), 1..200)) {
        let mut queues = queues(4);
        let mut running = BTreeSet::new();
        let mut waiting = BTreeSet::new();
        let mut now_us = 0;
        for step in steps {
            match step {
                Step::Arrive { flow: number, seats, last, lingers_us } => {
                    let last = if lingers_us > 0 { last } else { 0 };
                    let seats = Seats { first: seats, last, lingers_us };
                    match queues.arrive(now_us, seats, flow(number), 0) {
                        Verdict::Runs(id) => drop(running.insert(id)),
                        Verdict::Waits(id) => drop(waiting.insert(id)),
                        Verdict::Refused(reason) => prop_assert_eq!(reason, Refusal::QueueFull),
                    }
                }
                Step::Finish(nth) => {
                    if let Some(id) = running.iter().copied().nth(nth % running.len().max(1)) {
                        running.remove(&id);
                        queues.finish(now_us, id);
                    }
                }
                Step::GiveUp(nth) => {
                    if let Some(id) = waiting.iter().copied().nth(nth % waiting.len().max(1)) {
                        prop_assert!(queues.give_up(now_us, id));
                        waiting.remove(&id);
                    }
                }
                Step::SetLimit(limit) => queues.set_limit(now_us, limit),
                Step::Wait(duration_us) => {
                    now_us += duration_us;
                    queues.advance(now_us);
                }
                Step::Discipline(count) => {
                    let queuing = Queuing { queues: count, hand_size: count.min(4), ..QUEUING };
                    queues.set_discipline(Discipline::Queue(queuing));
                }
            }
            for id in queues.take_begun() {
                prop_assert!(waiting.remove(&id));
                running.insert(id);
            }
            check(&queues, &running, &waiting)?;
        }
        queues.set_limit(now_us, 4);
        for _ in 0..2 * (running.len() + waiting.len()) {
            now_us += 1_000;
            queues.advance(now_us);
            for id in queues.take_begun() {
                prop_assert!(waiting.remove(&id));
                running.insert(id);
            }
            if let Some(id) = running.pop_first() {
                queues.finish(now_us, id);
            }
        }
        queues.advance(now_us + 1_000);
        prop_assert!(queues.is_idle(), "{} are left", queues.waiting());
        prop_assert_eq!((queues.active, queues.seats_in_use, queues.seats_waiting), (0, 0, 0));
    }
}

fn check(
    queues: &Queues<u32>,
    running: &BTreeSet<Id>,
    waiting: &BTreeSet<Id>,
) -> Result<(), TestCaseError> {
    prop_assert_eq!(queues.running() as usize, running.len());
    prop_assert_eq!(queues.waiting(), waiting.len());
    let taken = queues.requests().filter(|(_, request)| request.begun_us.is_some());
    prop_assert_eq!(queues.seats_in_use(), taken.map(|(_, one)| one.seats.most()).sum::<u32>());
    let active = queues.queues().iter().filter(|queue| queue.is_active()).count();
    prop_assert_eq!(queues.active as usize, active);
    // The next request in order must not fit.
    if let Some(index) = queues.next_queue()
        && queues.seats_in_use() < queues.limit()
    {
        let next = queues.queues()[index as usize].waiting[0];
        prop_assert!(!queues.fits(queues.request(next).unwrap().seats.most()));
    }
    Ok(())
}
