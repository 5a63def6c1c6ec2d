//! A CPU profile of this process in pprof's format, without privileges.
//!
//! The `sampler` interrupts each thread after every 10 ms of its CPU time, and its signal handler only
//! copies registers and stack. Everything else runs on the profile's own thread, in safe code: `unwind`
//! finds the callers in that copy, `symbols` names them, and `pprof` encodes the result. Profilers that
//! unwind in the handler can deadlock in the loader, or crash on a frame that they misread.

mod objects;
mod pprof;
mod sampler;
mod symbols;
mod unwind;

use std::collections::HashMap;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime};

use futures_util::future::{Either, select};
use http::header::{CONTENT_DISPOSITION, HeaderValue};
use http::{Method, Response, StatusCode};
use mainstay_runtime::run_blocking;
use mainstay_runtime::signal::Shutdown;

use self::sampler::Sampler;
use self::unwind::Unwinder;
use crate::limits::{PROFILE_PERIOD, PROFILE_SECONDS, PROFILE_STACKS};
use crate::metrics::endpoint::{plain_text, response};
use crate::{BoxedBody, grpc};

/// As in Go.
const DEFAULT_SECONDS: u64 = 30;

const INDEX: &str = "/debug/pprof/profile?seconds=30 serves a CPU profile. There are no others.";

/// Whether [`serve`] is responsible for a path.
pub fn is_path(path: &str) -> bool {
    path.strip_prefix("/debug/pprof").is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Responds to an authorized request. At shutdown a profile ends early.
pub async fn serve(
    method: &Method,
    path: &str,
    query: &str,
    shutdown: &Shutdown,
) -> Response<BoxedBody> {
    match path.trim_end_matches('/') {
        "/debug/pprof" | "/debug/pprof/profile" if method != Method::GET => {
            grpc::method_not_allowed("GET")
        }
        "/debug/pprof" => plain_text(StatusCode::OK, INDEX),
        "/debug/pprof/profile" => match duration(query) {
            Ok(duration) => respond(duration, shutdown).await,
            Err(reason) => plain_text(StatusCode::BAD_REQUEST, &reason),
        },
        _ => plain_text(StatusCode::NOT_FOUND, INDEX),
    }
}

fn duration(query: &str) -> Result<Duration, String> {
    let given = query.split('&').find_map(|pair| pair.strip_prefix("seconds=")).unwrap_or("");
    match if given.is_empty() { Ok(0) } else { given.parse() } {
        Ok(0) => Ok(Duration::from_secs(DEFAULT_SECONDS)),
        Ok(seconds @ ..=PROFILE_SECONDS) => Ok(Duration::from_secs(seconds)),
        _ => Err(format!("seconds: {given:?} is not a number from 1 to {PROFILE_SECONDS}")),
    }
}

/// The right to sample, which one profile has at a time.
struct Permit;

static IS_TAKEN: AtomicBool = AtomicBool::new(false);

impl Permit {
    fn take() -> Option<Permit> {
        (!IS_TAKEN.swap(true, Ordering::AcqRel)).then(|| Permit)
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        IS_TAKEN.store(false, Ordering::Release);
    }
}

async fn respond(duration: Duration, shutdown: &Shutdown) -> Response<BoxedBody> {
    if !cfg!(any(target_arch = "x86_64", target_arch = "aarch64")) {
        return plain_text(StatusCode::NOT_IMPLEMENTED, "CPU profiles need x86-64 or ARM64");
    }
    let Some(permit) = Permit::take() else {
        let reason = "another CPU profile is being taken; try again when it has ended";
        return plain_text(StatusCode::CONFLICT, reason);
    };
    // Sampling ends when this is dropped, as it is if the client disconnects.
    let wanted = Arc::new(());
    let is_wanted = Arc::downgrade(&wanted);
    let work = move || record(&permit, duration, || is_wanted.strong_count() > 0);
    let recording = pin!(run_blocking(work));
    let recorded = match select(recording, pin!(shutdown.draining().requested())).await {
        Either::Left((recorded, _)) => recorded,
        Either::Right(((), recording)) => {
            drop(wanted);
            recording.await
        }
    };
    match recorded.and_then(|recorded| recorded) {
        Ok(profile) => {
            let mut response = response("application/octet-stream", BoxedBody::full(profile));
            let name = HeaderValue::from_static("attachment; filename=\"profile\"");
            response.headers_mut().insert(CONTENT_DISPOSITION, name);
            response
        }
        Err(error) => plain_text(
            StatusCode::INTERNAL_SERVER_ERROR,
            &format!("cannot take a profile: {error}"),
        ),
    }
}

/// The number of sampling periods by thread name and stack, innermost address first.
#[derive(Default)]
struct Stacks {
    periods: HashMap<(Arc<str>, Vec<u64>), u64>,
    /// Periods whose stack was not recorded.
    lost: u64,
}

impl Stacks {
    /// Past the limit a new stack loses its callers, and past twice that it is only counted.
    fn add(&mut self, thread: Arc<str>, stack: Vec<u64>, periods: u64) {
        let mut key = (thread, stack);
        if self.periods.len() >= PROFILE_STACKS && !self.periods.contains_key(&key) {
            key.1 = key.1.into_iter().take(1).collect();
            key.1.shrink_to_fit();
        }
        if self.periods.len() < 2 * PROFILE_STACKS || self.periods.contains_key(&key) {
            *self.periods.entry(key).or_default() += periods;
        } else {
            self.lost += periods;
        }
    }
}

/// Samples all other threads, and returns the compressed profile.
fn record(
    permit: &Permit,
    duration: Duration,
    is_wanted: impl Fn() -> bool,
) -> io::Result<Vec<u8>> {
    let objects = objects::loaded();
    let mut unwinder = Unwinder::new(&objects);
    let mut stacks = Stacks::default();
    let begun_at = SystemTime::now();
    let begun = Instant::now();
    let mut sampler = Sampler::start(permit)?;
    while begun.elapsed() < duration && is_wanted() {
        std::thread::sleep(PROFILE_PERIOD);
        sampler.collect(|sample| {
            let stack = unwinder.stack(sample.registers, sample.memory);
            stacks.add(sample.thread, stack, sample.periods);
        });
    }
    stacks.lost += sampler.stop();
    pprof::encode(&stacks, &objects, begun_at, begun.elapsed())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_duration_has_a_default_and_a_limit() {
        for (query, seconds) in [("", 30), ("seconds=0", 30), ("timeout=1s&seconds=300", 300)] {
            assert_eq!(duration(query), Ok(Duration::from_secs(seconds)), "{query}");
        }
        for query in ["seconds=301", "seconds=-1", "seconds=1s"] {
            assert!(duration(query).unwrap_err().ends_with("from 1 to 300"), "{query}");
        }
    }

    #[test]
    fn distinct_stacks_are_bounded_and_all_are_counted() {
        let mut stacks = Stacks::default();
        let count = 3 * PROFILE_STACKS as u64;
        (0..count).for_each(|address| stacks.add("a".into(), vec![address, 1], 2));
        assert_eq!(stacks.periods.len(), 2 * PROFILE_STACKS);
        assert_eq!(stacks.periods.values().sum::<u64>() + stacks.lost, 2 * count);
    }
}
