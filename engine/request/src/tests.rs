use std::panic::{catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicIsize;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, Waker};

use crate::allocation::{charge, credit, measure};
use crate::*;

const LIMIT: usize = 1 << 20;
const TOO_LARGE: Stop = Stop::TooLarge { limit_bytes: LIMIT };

#[derive(Default)]
struct Capped(AtomicIsize, Lock<Option<Unchecked>>);

impl Owner for Capped {
    fn check(&self, new_bytes: isize, _: bool) -> Result<(), Stop> {
        if self.0.load(Relaxed) + new_bytes > LIMIT as isize { Err(TOO_LARGE) } else { Ok(()) }
    }

    fn granted_bytes(&self) -> usize {
        LIMIT
    }

    fn report(&self, unchecked: Unchecked) {
        self.1.lock().get_or_insert(unchecked);
    }

    fn settle(&self, bytes: isize) {
        self.0.fetch_add(bytes, Relaxed);
    }
}

/// Returns the result of `work` and the bytes that it was charged.
fn capped<T>(work: impl FnOnce() -> T) -> (T, usize) {
    let owner = Arc::new(Capped::default());
    (enter(Some(&(owner.clone() as Arc<dyn Owner>)), work), owner.0.load(Relaxed) as usize)
}

fn grow() {
    for _ in 0..4 * LIMIT / 1024 {
        charge(1024);
        step();
    }
}

#[test]
fn growth_stops_soon_after_the_limit_but_only_in_a_section() {
    let (result, bytes) = capped(|| Section::LIMITED.call(grow));
    assert_eq!(result, Err(TOO_LARGE));
    assert!((LIMIT..LIMIT + (66 << 10)).contains(&bytes), "{bytes}");
    assert_eq!(capped(grow).1, 4 * LIMIT);
    assert!(with_owner(|owner| owner.is_none()));
}

#[test]
fn a_large_allocation_is_stopped_before_it_is_made() {
    let work = || {
        reserve(2 * LIMIT);
        charge(2 * LIMIT);
    };
    assert_eq!(capped(|| Section::LIMITED.call(work)), (Err(TOO_LARGE), 0));
}

#[test]
fn freed_memory_and_shared_tables_are_not_charged() {
    static TABLE: Lazy<()> = Lazy::new(grow);
    let work = || {
        charge(2 * LIMIT);
        credit(2 * LIMIT - 7);
        step();
        *TABLE
    };
    assert_eq!(capped(|| Section::LIMITED.call(|| measure(work).1)), (Ok(7), 7));
}

#[test]
fn a_job_has_the_limits_of_its_caller() {
    let work = || std::thread::spawn(carry(grow)).join().unwrap_or_else(|stop| resume_unwind(stop));
    assert_eq!(capped(|| Section::LIMITED.call(work)).0, Err(TOO_LARGE));
    assert_eq!(capped(work).1, 4 * LIMIT);
}

#[test]
fn nested_attempts_share_an_inline_budget() {
    assert_eq!(Section::attempt(grow), Some(()));
    set_inline_budget_of_thread(LIMIT);
    let many = || (0..100).all(|_| Section::attempt(|| steps(1000)).is_some());
    assert_eq!((many(), Section::attempt(many)), (true, Some(false)));
    set_inline_budget_of_thread(0);
}

#[test]
fn a_commit_protects_the_later_polls_of_its_section() {
    let work = pin!(std::future::poll_fn(|_| match Section::current() {
        Section::LIMITED => {
            Section::commit();
            Poll::Pending
        }
        _ => Poll::Ready(measure(grow).1),
    }));
    let mut section = pin!(Section::LIMITED.run(work));
    for expected in [Poll::Pending, Poll::Ready(Ok(4 * LIMIT))] {
        assert_eq!(
            capped(|| section.as_mut().poll(&mut Context::from_waker(Waker::noop()))).0,
            expected
        );
        assert_eq!(Section::current(), Section::NONE);
    }
}

#[test]
fn destructors_are_not_interrupted_again_and_panics_pass() {
    struct Growing;
    impl Drop for Growing {
        fn drop(&mut self) {
            grow();
        }
    }
    let work = || {
        let _growing = Growing;
        grow();
    };
    assert_eq!(capped(|| Section::LIMITED.call(work)).0, Err(TOO_LARGE));
    assert!(catch_unwind(|| Section::LIMITED.call(|| resume_unwind(Box::new("a bug")))).is_err());
}

#[test]
fn nothing_is_interrupted_until_the_last_guard_is_dropped() {
    let first = Lock::new(0);
    let second = SharedLock::<u8>::default();
    let work = || {
        let outer = first.lock();
        let mut inner = second.write();
        drop(outer);
        grow();
        check_now();
        raise(Stop::Deadline);
        *inner = 1;
        drop(inner);
        let _reader = second.read();
        grow();
    };
    assert_eq!(capped(|| Section::LIMITED.call(work)).0, Err(TOO_LARGE));
    assert_eq!(*second.read(), 1);
}

#[test]
fn growth_without_a_check_is_reported_while_it_happens() {
    fn allocate() {
        (0..2 * UNCHECKED_BYTES / 1024).for_each(|_| charge(1024));
    }
    fn allocate_in_steps() {
        (0..2 * UNCHECKED_BYTES / (4 * LIMIT)).for_each(|_| grow());
    }
    let under_a_lock = || {
        let lock = Lock::new(());
        let _guard = lock.lock();
        allocate_in_steps();
    };
    let for_the_store = || {
        let _unmetered = Unmetered::begin();
        allocate();
    };
    let cases = [
        ("no steps", allocate as fn(), Some(Section::LIMITED), true),
        ("no section", allocate_in_steps, None, true),
        ("steps under a lock", under_a_lock, Some(Section::LIMITED), true),
        ("steps", allocate_in_steps, Some(Section::LIMITED), false),
        ("unmetered", for_the_store, Some(Section::LIMITED), false),
    ];
    for (name, work, section, is_reported) in cases {
        let owner = Arc::new(Capped::default());
        enter(Some(&(owner.clone() as Arc<dyn Owner>)), || match section {
            Some(section) => _ = section.call(work),
            None => work(),
        });
        let is_soon = |unchecked| matches!(unchecked, Unchecked::Growth { bytes } if bytes < UNCHECKED_BYTES + 2 * LIMIT);
        assert_eq!(owner.1.lock().map(is_soon), is_reported.then_some(true), "{name}");
    }
}
