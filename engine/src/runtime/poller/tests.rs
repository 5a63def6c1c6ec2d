//! Tests that the poller neither loses nor delays wake-ups.

use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::task::{Poll, Waker};
use std::thread;

use futures_util::future::join_all;

use super::*;
use crate::runtime::{blocking, run_standalone};

/// The timeout is on another thread: a timer on the core would mask a lost wake-up.
fn on_a_core<F: Future<Output = ()> + 'static>(test: fn() -> F) {
    let (sender, ended) = channel();
    thread::spawn(move || sender.send(run_standalone(test)));
    ended.recv_timeout(Duration::from_secs(120)).expect("a wake-up was lost").unwrap();
}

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
    on_a_core(|| async {
        let talk = async |rounds: u64| {
            let echo = Echo::new();
            for round in 0..rounds {
                echo.after(if round % 200 == 0 { 3 * STAY_US } else { round % 2 * 30 }).await;
                // This consumes wake-up events outside the poller's wait.
                gather(round % 3 * 100, || 0).await;
            }
        };
        join_all([500, 1000, 3000].map(talk)).await;
    });
}

#[test]
fn poller_delays_no_wakeup() {
    on_a_core(|| async {
        let echo = Echo::new();
        for what in ["timer", "blocking thread", "other thread", "task"] {
            let mut times_us = Vec::new();
            for _ in 0..60 {
                // Afterwards the poller has the core.
                echo.after(2 * STAY_US).await;
                let begun_us = monotonic_us();
                match what {
                    "timer" => sleep(Duration::from_millis(2)).await,
                    "blocking thread" => blocking(|| ()).await,
                    "other thread" => echo.after(100).await,
                    _ => {
                        for _ in 0..5 {
                            yield_now().await;
                        }
                    }
                }
                times_us.push(monotonic_us() - begun_us);
            }
            // Use a middle sample: a busy machine slows some, and the periodic wake-up speeds
            // others.
            times_us.sort_unstable();
            assert!(times_us[25] < STAY_US * 9 / 10, "{what}: {times_us:?}");
        }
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
fn gathering_ends_when_nothing_comes_when_nothing_is_gained_and_in_time() {
    const HOUR_US: u64 = 3_600_000_000;
    on_a_core(|| async {
        let turns = woken_from_outside(3);
        gather(HOUR_US, || turns.get()).await;
        assert_eq!(turns.get(), 3);

        let turns = woken_from_outside(i64::MAX);
        gather(0, || turns.get()).await;
        assert_eq!(turns.get(), 0);
        gather(HOUR_US, || 0).await;
        gather(5000, || turns.get()).await;
    });
}

#[test]
fn expired_due_is_ignored() {
    let [first, second] = [0, 60].map(|seconds| Due::after(Duration::from_secs(seconds)));
    let (first_us, second_us) = (first.0.0, second.0.0);
    assert_eq!(Due::first_us(first_us + DUE_EXPIRY_US), first_us);
    assert_eq!(Due::first_us(first_us + DUE_EXPIRY_US + 1), second_us);
}
