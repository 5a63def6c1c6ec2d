use std::pin::pin;

use futures_channel::oneshot;
use mainstay_request::allocation::{charge, credit};
use mainstay_request::{Section, steps};
use mainstay_runtime::context::Context;
use mainstay_runtime::thread::offload;
use mainstay_runtime::{blocking, run_standalone};

use super::*;
use crate::client_memory::{self, total_bytes};

const MIB: usize = 1 << 20;

fn grow(request: &RequestScope, bytes: usize) -> Result<(), Stop> {
    request.enter(|| {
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
        assert!(matches!(grow(&late, 30 * MIB), Err(Stop::Busy { .. })));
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
        let (request, deadline) =
            (RequestScope::begin(), || with_current(RequestState::deadline_ms));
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
