use std::cell::RefCell;
use std::rc::Rc;
use std::task::Waker;

use futures_util::FutureExt as _;

use super::*;
use crate::limits::{CLASS_SHARES_US, RESUME_DEBT_US, SHORT_PERIODS, UNCLASSIFIED_SHARE_US};
use crate::scheduler::on_each_backend;
use crate::{spawn_local, yield_now};

const LEVEL: Group = Group(100);

/// Clients that always have a slice of this length waiting.
struct Load {
    class: Class,
    group: Group,
    users: std::ops::Range<usize>,
    clients: usize,
    slice_us: u64,
}

/// The percent of a simulated core that each load gets, beside other work in every round.
fn percents<const N: usize>(loads: [Load; N], unclassified_us: u64) -> [u64; N] {
    let mut queues = Queues::new(1, 0);
    let mut now_us = 0;
    let mut spent_us = [0; N];
    let mut clients = Vec::new();
    for (number, load) in loads.iter().enumerate() {
        let users = load.users.clone().cycle().take(load.clients);
        clients
            .extend(users.map(|user| (number, queues.enqueue(load.class, load.group, user, true))));
    }
    while now_us < 1_000_000 {
        now_us += unclassified_us;
        if queues.end_round(now_us).is_empty() && unclassified_us == 0 {
            queues.begin_period(now_us);
        }
        for (number, position) in &mut clients {
            let load = &loads[*number];
            if queues.poll(load.class, *position, Waker::noop(), now_us) {
                now_us += load.slice_us;
                spent_us[*number] += load.slice_us;
                queues.end_slice(now_us);
                *position = queues.enqueue(load.class, load.group, position.user, true);
            }
        }
    }
    spent_us.map(|us| 100 * us / now_us)
}

#[test]
fn classes_get_their_shares_whatever_the_number_and_length_of_their_slices() {
    let load =
        |class, clients, slice_us| Load { class, group: LEVEL, users: 1..2, clients, slice_us };
    for (unclassified_us, share_us) in [(0, 0), (4 * UNCLASSIFIED_SHARE_US, UNCLASSIFIED_SHARE_US)]
    {
        let loads = [
            load(Class::Urgent, 300, 40),
            load(Class::Ordinary, 30, 300),
            load(Class::Bulk, 2, 5000),
        ];
        let all_us = CLASS_SHARES_US.iter().sum::<u64>() + share_us;
        let found = percents(loads, unclassified_us);
        let is_near = |(found, us): (&u64, u64)| found.abs_diff(100 * us / all_us) <= 2;
        assert!(found.iter().zip(CLASS_SHARES_US).all(is_near), "{found:?}");
    }
    assert_eq!(percents([load(Class::Bulk, 1, 5000)], 0), [100]);
}

#[test]
fn nobody_gains_from_more_requests_longer_ones_or_more_users() {
    let load = |group, users, clients, slice_us| Load {
        class: Class::Bulk,
        group,
        users,
        clients,
        slice_us,
    };
    let loads = [
        load(LEVEL, 1..2, 1000, 2000),
        load(LEVEL, 2..3, 8, 100),
        load(Group::ETCD_CALLS, 3..100, 100, 100),
        load(Group::LONG_URLS, 1..2, 1, 3000),
    ];
    let found = percents(loads, 0);
    assert!(
        found.iter().zip([16, 16, 33, 33]).all(|(found, fair)| found.abs_diff(fair) <= 4),
        "{found:?}"
    );
}

#[test]
fn watch_starts_and_fan_outs_get_more_time_than_lists() {
    let load = |group| Load { class: Class::Bulk, group, users: 1..2, clients: 100, slice_us: 100 };
    let found = percents([LEVEL, Group::FAN_OUTS, LEVEL.watch_starts()].map(load), 0);
    assert!(
        found.iter().zip([14, 28, 57]).all(|(found, fair)| found.abs_diff(fair) <= 3),
        "{found:?}"
    );
}

#[test]
fn no_other_user_waits_behind_a_backlog() {
    let mut queue = fair_queue::FairQueue::default();
    for user in 2..1000 {
        (0..10).for_each(|_| _ = queue.push(LEVEL, 1, true));
        let own = queue.push(LEVEL, user, true).arrival;
        assert!([queue.pop(), queue.pop()].iter().flatten().any(|woken| woken.0 == own), "{user}");
        queue.prune();
    }
}

#[test]
fn begun_requests_precede_new_ones_within_a_bounded_debt() {
    let mut queues = Queues::new(1, 0);
    let class = Class::Ordinary;
    queues.enqueue(class, LEVEL, 1, true);
    assert!(!queues.try_begin(class, true, 0));
    let refused_us = (0..).step_by(100).find(|now_us| !queues.try_begin(class, false, *now_us));
    assert_eq!(refused_us, Some(CLASS_SHARES_US[class as usize] + RESUME_DEBT_US));

    let mut queue = fair_queue::FairQueue::default();
    let [new, begun] = [true, false].map(|is_new| queue.push(LEVEL, 1, is_new).arrival);
    assert_eq!([queue.pop(), queue.pop()].map(|woken| woken.unwrap().0), [begun, new]);
}

#[test]
fn periods_are_short_while_an_urgent_request_waits_for_its_commit() {
    let mut queues = Queues::new(1, 0);
    queues.enqueue(Class::Ordinary, LEVEL, 1, true);
    assert!(queues.try_begin(Class::Urgent, true, 0));
    for period in 0..=SHORT_PERIODS {
        queues.begin_period(0);
        let parts = CLASS_SHARES_US[Class::Ordinary as usize] / queues.credit_us(Class::Ordinary);
        assert_eq!(parts, if period < SHORT_PERIODS { 2 } else { 1 });
    }
}

#[test]
fn urgent_work_passes_a_flood_that_keeps_its_order() {
    const FLOOD: usize = 200;
    on_each_backend(|| async {
        let done = Rc::new(RefCell::new(Vec::new()));
        for number in 0..FLOOD {
            let done = done.clone();
            spawn_local(async move {
                Class::Ordinary.begin(LEVEL, monotonic_us()).await;
                std::thread::sleep(std::time::Duration::from_micros(500));
                done.borrow_mut().push(number);
            });
        }
        assert_eq!(
            Class::Ordinary.begin(LEVEL, monotonic_us()).now_or_never(),
            None,
            "it is canceled"
        );
        for _ in 0..3 {
            Class::Urgent.begin(LEVEL, monotonic_us()).await;
            yield_now().await;
        }
        assert!(done.borrow().len() < FLOOD / 2);
        Class::Ordinary.begin(LEVEL, monotonic_us()).await;
        assert_eq!(done.take(), Vec::from_iter(0..FLOOD));
        assert_eq!(with_classes(|queues| queues.has_waiting()), Some(false));
    });
}
