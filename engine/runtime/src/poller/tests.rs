//! Tests that neither back end loses or delays a wake-up.

use std::future::{pending, poll_fn};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::task::{Poll, Waker};
use std::thread;

use futures_util::future::join_all;

use super::*;
use crate::scheduler::on_each_backend;
use crate::timer::sleep;
use crate::{blocking, spawn_local};

/// A thread that wakes a task after a delay.
struct Echo(Sender<(u64, Arc<AtomicBool>, Waker)>);

impl Echo {
    fn new() -> Echo {
        let (sender, requests) = channel();
        let echo = Echo(sender);
        thread::spawn(move || {
            for (after_us, done, waker) in requests {
                thread::sleep(Duration::from_micros(after_us));
                done.store(true, Ordering::SeqCst);
                waker.wake();
            }
        });
        echo
    }

    async fn after(&self, us: u64) {
        let done = Arc::new(AtomicBool::new(false));
        let waker = poll_fn(|context| Poll::Ready(context.waker().clone())).await;
        self.0.send((us, done.clone(), waker)).unwrap();
        poll_fn(|_| if done.load(Ordering::SeqCst) { Poll::Ready(()) } else { Poll::Pending })
            .await;
    }
}

#[test]
fn remote_wakeups_are_never_lost() {
    on_each_backend(|| async {
        let exchange = async |rounds: u64| {
            let echo = Echo::new();
            for round in 0..rounds {
                echo.after(round % 2 * 30).await;
                // This consumes wake-up events outside the poller's wait.
                gather(round % 3 * 100, || 0).await;
            }
        };
        join_all([500, 1000, 2000].map(exchange)).await;
    });
}

#[test]
fn timers_and_threads_are_served_while_a_task_is_always_runnable() {
    on_each_backend(|| async {
        spawn_local(async {
            loop {
                yield_now().await;
            }
        });
        sleep(Duration::from_millis(2)).await;
        assert_eq!(blocking(|| 7).await, 7);
        Echo::new().after(100).await;
    });
}

#[test]
fn idle_core_sleeps_until_its_next_timer() {
    on_each_backend(|| async {
        for duration_us in [50, 1500, 30_000] {
            let started_us = monotonic_us();
            let wake_ups = tasks::wake_ups();
            sleep(Duration::from_micros(duration_us)).await;
            assert!(monotonic_us() - started_us >= duration_us);
            assert!(tasks::wake_ups() - wake_ups < 5);
        }
    });
}

#[test]
fn spawned_task_runs_at_once_and_is_dropped_when_nothing_can_wake_it() {
    on_each_backend(|| async {
        let (sender, dropped) = futures_channel::oneshot::channel::<()>();
        let waker = Rc::new(Cell::new(None));
        let own = waker.clone();
        spawn_local(async move {
            let _sender = sender;
            own.set(Some(poll_fn(|context| Poll::Ready(context.waker().clone())).await));
            pending::<()>().await;
        });
        assert!(waker.take().is_some());
        assert!(dropped.await.is_err());
    });
}

/// Spawns a task that another thread wakes `times` times, and returns its poll count.
fn woken_from_outside(times: i64) -> Rc<Cell<i64>> {
    let turns = Rc::new(Cell::new(-1));
    let own = turns.clone();
    spawn_local(poll_fn(move |context| {
        own.set(own.get() + 1);
        if own.get() == times {
            return Poll::Ready(());
        }
        let waker = context.waker().clone();
        thread::spawn(|| waker.wake()).join().unwrap();
        Poll::Pending
    }));
    turns
}

#[test]
fn gathering_ends_without_events_without_progress_and_at_its_limit() {
    const HOUR_US: u64 = 3_600_000_000;
    on_each_backend(|| async {
        gather(HOUR_US, || unreachable!("there is no event")).await;
        let turns = woken_from_outside(i64::MAX);
        gather(0, || turns.get()).await;
        assert_eq!(turns.get(), 0);
        gather(HOUR_US, || 0).await;
        assert_eq!(turns.get(), 1);
        gather(5000, || turns.get()).await;
        assert!(turns.get() > 1);
    });
}

#[test]
fn a_core_stops_spinning_when_no_more_events_come() {
    let test = || async {
        let cpu_ms = || {
            let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
            time.tv_sec * 1000 + time.tv_nsec / 1_000_000
        };
        Echo::new().after(100).await;
        let before_ms = cpu_ms();
        for _ in 0..200 {
            sleep(Duration::from_millis(1)).await;
        }
        // Spinning after each timer would take 100 ms.
        assert!(cpu_ms() - before_ms < 50, "{} ms", cpu_ms() - before_ms);
    };
    crate::scheduler::on_core(crate::io_backend::current(), Polling::WithThread, test);
}
