//! Benchmarks for the hot functions of the Kubernetes API, without sockets or disks.
//!
//! `cargo bench -p mainstay-apiserver --bench hot [NAME]` times them with criterion. `hot --count
//! NAME TIMES` only runs one of them TIMES times, for instruction counting (`.ci/instructions`).

mod shared_path;
mod work;
mod writes;

use std::time::Duration;

use criterion::Criterion;
use mainstay_apiserver::allocator::Mimalloc;
use work::{Work, World};

#[global_allocator]
static ALLOCATOR: Mimalloc = Mimalloc;

const TIMED: Duration = Duration::from_secs(1);

fn main() {
    let words: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    if words.first().is_some_and(|word| word == "--names") {
        return work::ALL.iter().for_each(|(name, _)| println!("{name}"));
    }
    if words.first().is_some_and(|word| word == "--count") {
        let selected = words.get(1).map_or("", String::as_str);
        let times = words.get(2).and_then(|word| word.parse().ok()).unwrap_or(1);
        let work = work::ALL.iter().find(|(name, _)| *name == selected);
        let (_, make) = work.expect("--count needs the name of one of the functions");
        let mut work = make(&World::new());
        // Exclude lazy initialization from the count.
        work();
        return measured(&mut work, times);
    }
    let criterion = Criterion::default().warm_up_time(TIMED / 4).measurement_time(TIMED);
    let mut criterion = criterion.configure_from_args();
    for (name, make) in work::ALL {
        criterion.bench_function(name, |bencher| {
            // Rebuilt for each sample, because in-memory storage never compacts.
            let mut work = make(&World::new());
            work();
            bencher.iter(work);
        });
    }
    criterion.final_summary();
}

/// The instruction counter starts and stops at this function's name.
#[inline(never)]
fn measured(work: &mut Work, times: usize) {
    for _ in 0..times {
        work();
    }
}
