//! Reports a request that grew or ran long without a check of its limits, which is a bug in the server.
//!
//! With `MAINSTAY_TEST_UNCHECKED=abort`, which every test sets, the process ends with a backtrace of the
//! place. With `print`, it goes on after that. Otherwise each route is logged once.

use std::backtrace::Backtrace;
use std::collections::HashSet;

use mainstay_request::{Lock, Unchecked};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::meter::Meter;
use mainstay_runtime::test_switches::Switch;

use crate::limits::UNCHECKED_ROUTES;

static LOGGED_ROUTES: ServerLocal<Lock<HashSet<String>>> = ServerLocal::new(Lock::default);

/// The first finding of a request. It is logged when the request ends, since the allocator may not log.
pub(super) struct Finding {
    unchecked: Unchecked,
    route: String,
}

impl Finding {
    pub(super) fn new(unchecked: Unchecked, meter: Option<&Meter>) -> Finding {
        let labels = meter.map_or(&[][..], |meter| &meter.labels[2..]);
        let route = String::from_utf8_lossy(&labels.join(&b' ')).into_owned();
        if let Some(mode) = Switch::Unchecked.value() {
            eprintln!(
                "a check is missing: {unchecked:?} in {route:?}\n{}",
                Backtrace::force_capture()
            );
            if mode == "abort" {
                std::process::abort();
            }
        }
        Finding { unchecked, route }
    }
}

impl Drop for Finding {
    fn drop(&mut self) {
        let is_new =
            |all: &mut HashSet<_>| all.len() < UNCHECKED_ROUTES && all.insert(self.route.clone());
        if !LOGGED_ROUTES.locked(is_new) {
            return;
        }
        let (bytes, cpu_ms) = match self.unchecked {
            Unchecked::Growth { bytes } => (Some(bytes), None),
            Unchecked::Time { cpu_ns } => (None, Some(cpu_ns / 1_000_000)),
        };
        tracing::warn!(
            route = self.route,
            bytes,
            cpu_ms,
            "a request grew or ran long without a check of its limits. Please report this as a bug"
        );
    }
}
