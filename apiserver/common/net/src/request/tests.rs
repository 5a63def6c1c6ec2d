use std::assert_matches;
use std::cell::Cell;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_channel::oneshot;
use mainstay_request::allocation::{charge, credit};
use mainstay_request::{Section, reserve, steps};
use mainstay_runtime::classes::{Class, Group};
use mainstay_runtime::context::Context;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::thread::offload;
use mainstay_runtime::{blocking, run_standalone, yield_now};

use super::*;
use crate::client_memory::{self, total_bytes};

const MIB: usize = 1 << 20;

fn grow(request: &RequestScope, bytes: usize) -> Result<(), Stop> {
    request.enter(|| {
        Section::LIMITED.call(|| reserve(bytes))?;
        charge(bytes);
        Section::LIMITED.call(|| steps(MIB)).inspect_err(|_| credit(bytes))
    })
}

#[test]
fn memory_is_reserved_as_it_grows_and_released_as_it_is_freed() {
    let server = std::thread::spawn(|| {
        Context::default().enter();
        client_memory::set_budget(64 * MIB);
        let [creation, read, late] = [(); 3].map(|()| RequestScope::begin());
        creation.set_purpose(Purpose::Creation);
        assert_eq!((grow(&creation, 8 * MIB), total_bytes()), (Ok(()), 8 * MIB));
        assert_eq!(grow(&creation, 41 * MIB), Err(Stop::TooLarge { limit_bytes: 48 * MIB }));
        assert_eq!((grow(&read, 100 * MIB), total_bytes()), (Ok(()), 40 * MIB));
        assert_matches!(grow(&late, 30 * MIB), Err(Stop::Busy { .. }));
        creation.enter(|| credit(8 * MIB));
        assert_eq!(grow(&late, 30 * MIB), Ok(()));
        drop((read, late));
        assert_eq!(total_bytes(), 0);
    });
    server.join().unwrap();
}

#[test]
fn a_part_stops_with_its_request() {
    let request = RequestScope::begin();
    let part = request.part();
    assert_eq!(grow(&part, 0), Ok(()));
    request.set_deadline_ms(0);
    assert_eq!(grow(&part, 0), Err(Stop::Deadline));
    request.begin_stream();
    assert_eq!(grow(&part, 0), Ok(()));
    drop(Awaited(request));
    assert_eq!(grow(&part, 0), Err(Stop::Abandoned));
}

#[test]
fn a_request_reaches_its_jobs_and_tasks_but_not_those_of_the_server() {
    let seen = run_standalone(|| async {
        let request = RequestScope::begin();
        let deadline = || with_current(RequestState::deadline_ms);
        request.set_deadline_ms(7);
        let hops = pin!(async {
            let [(to_own, own), (to_shared, shared)] = [(); 2].map(|()| oneshot::channel());
            RequestScope::current()
                .spawn(Box::pin(async move { to_own.send(deadline()).unwrap() }));
            spawn_local(async move { to_shared.send(deadline()).unwrap() });
            [
                blocking(deadline).await,
                offload(deadline).await,
                own.await.unwrap(),
                shared.await.unwrap(),
            ]
        });
        request.run(hops).await
    });
    assert_eq!(seen.unwrap(), [Some(7), Some(7), Some(7), None]);
}

#[test]
fn a_call_to_another_server_does_not_wait_behind_its_users_requests() {
    const BACKLOG: usize = 100;
    const STEPS: usize = 10;
    let passed_by = |is_call| {
        run_standalone(move || async move {
            let done = Rc::new(Cell::new(0));
            let (sender, counts) = oneshot::channel();
            let begun = || {
                let request = RequestScope::begin();
                request.priority.set(Class::Ordinary, Group::ETCD_CALLS);
                request
            };
            for done in std::iter::repeat_n(done.clone(), BACKLOG) {
                begun().spawn(Box::pin(async move {
                    yield_now().await;
                    std::thread::sleep(Duration::from_millis(2));
                    done.update(|count| count + 1);
                }));
            }
            begun().spawn(Box::pin(async move {
                let call = async {
                    for _ in 0..STEPS {
                        yield_now().await;
                    }
                };
                if is_call {
                    call_timeout(Duration::from_secs(60), call).await.unwrap()
                } else {
                    call.await
                }
                sender.send(done.get()).unwrap();
            }));
            counts.await.unwrap()
        })
    };
    assert_eq!(
        [true, false].map(|is_call| passed_by(is_call).unwrap() < BACKLOG / 2),
        [true, false]
    );
}

/// The percent of a flood's slices that run during a short loop at the priority level `LEVELS[0]`.
fn percent_before_a_loop(
    flood_level: usize,
    wait: impl AsyncFn(Group) + Copy + Send + 'static,
) -> usize {
    static LEVELS: [u8; 2] = [0; 2];
    const FLOOD: usize = 200;
    let begun = |level: usize| {
        let request = RequestScope::begin();
        let group = Group::of_level(&LEVELS[level]).watch_starts();
        request.priority.set(Class::Bulk, group);
        (request, group)
    };
    let work = || std::thread::sleep(Duration::from_millis(2));
    let done = run_standalone(move || async move {
        let done = Rc::new(Cell::new(0));
        for done in std::iter::repeat_n(done.clone(), FLOOD) {
            let (request, group) = begun(flood_level);
            spawn_local(async move {
                request.run(pin!(wait(group))).await;
                work();
                done.update(|count| count + 1);
            });
        }
        let (request, _) = begun(0);
        for _ in 0..3 {
            request.clone().run(pin!(pace())).await;
            work();
        }
        done.get()
    });
    100 * done.unwrap() / FLOOD
}

#[test]
fn a_loop_does_not_wait_behind_the_loops_of_another_level() {
    let percent = percent_before_a_loop(1, async |_| pace().await);
    assert!(percent < 50, "{percent}%");
}

#[test]
fn a_loop_does_not_wait_behind_its_users_new_watches() {
    let now_us = mainstay_runtime::timer::monotonic_us;
    let percent =
        percent_before_a_loop(0, async move |group| Class::Bulk.begin(group, now_us()).await);
    assert!(percent < 50, "{percent}%");
}
