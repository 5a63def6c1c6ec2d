//! Per-core counters.

use std::cell::Cell;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use mainstay_engine::durations::{DurationCounts, Durations};
use mainstay_engine::limits::CORES;
use mainstay_net::grpc::Code;
use mainstay_net::usage::{self, Cost};
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer::monotonic_us;

use super::Counter;
use super::client_versions::ClientVersions;
use super::latencies::{Latencies, WatchLatencies};
use crate::{Kind, Method};

const METHODS: usize = Method::ALL.len();
const CODES: usize = Code::ALL.len();

/// Increments a counter, and decrements it when dropped.
#[derive(Debug)]
pub(crate) struct Counted(CoreHandle, fn(&CoreMetrics) -> &Counter);

impl Drop for Counted {
    fn drop(&mut self) {
        (self.1)(&self.0).subtract(1);
    }
}

/// The counters of one core, on cache lines that no other core writes.
#[derive(Debug)]
#[repr(align(128))]
pub(crate) struct CoreMetrics {
    pub range_total: Counter,
    pub put_total: Counter,
    pub delete_total: Counter,
    pub transaction_total: Counter,
    pub events_total: Counter,
    pub watch_streams: Counter,
    pub watchers: Counter,
    pub lease_granted_total: Counter,
    pub lease_revoked_total: Counter,
    pub lease_renewed_total: Counter,
    pub health_success: Counter,
    pub health_failures: Counter,
    pub(super) received_bytes: Counter,
    pub(super) sent_bytes: Counter,
    pub(crate) client_versions: ClientVersions,
    pub(crate) watches: WatchLatencies,
    /// Like [`CallMetrics::by_success`], for the transactions that are not counted there.
    pub(super) read_only_transactions: [Latencies; 2],
    pub(super) calls: [CallMetrics; METHODS],
}

#[derive(Debug)]
pub(super) struct CallMetrics {
    pub(super) started: Counter,
    pub(super) received: Counter,
    pub(super) sent: Counter,
    pub(super) handled: [Counter; CODES],
    /// The latency of unary calls, from the request headers to the response.
    pub(super) handling: Durations,
    /// The same in etcd's buckets, for the calls that have failed and those that have succeeded.
    pub(super) by_success: [Latencies; 2],
}

impl CoreMetrics {
    /// Counts a message that a call has sent.
    pub(crate) fn count_sent(&self, method: Method, bytes: usize) {
        self.calls[method as usize].sent.add_own(1);
        self.sent_bytes.add_own(bytes as u64);
    }

    pub(super) const fn new() -> CoreMetrics {
        CoreMetrics {
            range_total: Counter::new(),
            put_total: Counter::new(),
            delete_total: Counter::new(),
            transaction_total: Counter::new(),
            events_total: Counter::new(),
            watch_streams: Counter::new(),
            watchers: Counter::new(),
            lease_granted_total: Counter::new(),
            lease_revoked_total: Counter::new(),
            lease_renewed_total: Counter::new(),
            health_success: Counter::new(),
            health_failures: Counter::new(),
            received_bytes: Counter::new(),
            sent_bytes: Counter::new(),
            client_versions: ClientVersions::new(),
            watches: WatchLatencies::new(),
            read_only_transactions: [const { Latencies::new() }; 2],
            calls: [const {
                CallMetrics {
                    started: Counter::new(),
                    received: Counter::new(),
                    sent: Counter::new(),
                    handled: [const { Counter::new() }; CODES],
                    handling: Durations::new(),
                    by_success: [const { Latencies::new() }; 2],
                }
            }; METHODS],
        }
    }
}

pub(super) static OF_CORES: ServerLocal<[OnceLock<Arc<CoreMetrics>>; CORES]> =
    ServerLocal::new(|| [const { OnceLock::new() }; CORES]);

/// The counters of one core.
#[derive(Debug, Clone)]
pub(crate) struct CoreHandle(Arc<CoreMetrics>);

impl Deref for CoreHandle {
    type Target = CoreMetrics;

    fn deref(&self) -> &CoreMetrics {
        &self.0
    }
}

impl CoreHandle {
    pub(crate) fn of(number: usize) -> CoreHandle {
        CoreHandle(OF_CORES.get()[number].get_or_init(|| CoreMetrics::new().into()).clone())
    }

    /// Starts counting a call.
    pub(crate) fn call(&self, method: Method) -> CallGuard {
        self.calls[method as usize].started.add_own(1);
        CallGuard {
            metrics: self.clone(),
            method,
            begun_us: monotonic_us(),
            is_read_only_transaction: Cell::new(false),
            ended: Cell::new(false),
        }
    }

    pub(crate) fn count(&self, pick: fn(&CoreMetrics) -> &Counter) -> Counted {
        pick(self).add(1);
        Counted(self.clone(), pick)
    }
}

/// Combines the counters of all cores.
pub(super) fn fold<T>(empty: T, add: impl Fn(T, &CoreMetrics) -> T) -> T {
    OF_CORES.get().iter().filter_map(|core| core.get().map(Arc::as_ref)).fold(empty, add)
}

/// The sum over all cores.
pub(super) fn sum(pick: impl Fn(&CoreMetrics) -> u64) -> u64 {
    fold(0, |total: u64, core| total.wrapping_add(pick(core)))
}

/// A method's latency histogram, summed over all cores.
pub(super) fn handling(method: Method) -> DurationCounts {
    fold(DurationCounts::default(), |total, core| {
        total.and(core.calls[method as usize].handling.counts())
    })
}

/// Counts one call. If dropped before `end`, the call counts as cancelled.
#[derive(Debug)]
pub(crate) struct CallGuard {
    metrics: CoreHandle,
    method: Method,
    pub(crate) begun_us: u64,
    is_read_only_transaction: Cell<bool>,
    ended: Cell<bool>,
}

impl CallGuard {
    fn metrics(&self) -> &CallMetrics {
        &self.metrics.calls[self.method as usize]
    }

    pub(crate) fn method(&self) -> Method {
        self.method
    }

    /// etcd times these apart from the transactions that may write.
    pub(crate) fn mark_read_only_transaction(&self) {
        self.is_read_only_transaction.set(true);
    }

    /// Counts a received message.
    pub(crate) fn received(&self, bytes: usize) {
        usage::add(Cost::ReceivedBytes, bytes);
        self.metrics().received.add_own(1);
        self.metrics.received_bytes.add_own(bytes as u64);
    }

    /// Counts a sent message.
    pub(crate) fn sent(&self, bytes: usize) {
        self.metrics.count_sent(self.method, bytes);
    }

    /// Counts the end of the call, once.
    pub(crate) fn end(&self, code: Code) {
        if !self.ended.replace(true) {
            self.metrics().handled[code as usize].add_own(1);
            if self.method.kind() == Kind::Unary {
                let took_us = monotonic_us() - self.begun_us;
                self.metrics().handling.record_own(took_us);
                let by_success = if self.is_read_only_transaction.get() {
                    &self.metrics.read_only_transactions
                } else {
                    &self.metrics().by_success
                };
                by_success[usize::from(code == Code::Ok)].record(took_us);
            }
        }
    }
}

impl Drop for CallGuard {
    fn drop(&mut self) {
        self.end(Code::Canceled);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_is_handled_once() {
        let metrics = CoreHandle::of(CORES - 1);
        let counts = || {
            let call = &metrics.calls[Method::Hash as usize];
            let handled = |code: Code| call.handled[code as usize].get();
            (call.started.get(), handled(Code::Ok), handled(Code::Canceled))
        };
        let call = metrics.call(Method::Hash);
        assert_eq!(counts(), (1, 0, 0));
        call.end(Code::Ok);
        call.end(Code::Ok);
        drop(call);
        assert_eq!(counts(), (1, 1, 0));
        drop(metrics.call(Method::Hash));
        assert_eq!(counts(), (2, 1, 1));
    }

    #[test]
    fn a_gauge_goes_down_again() {
        let metrics = CoreHandle::of(CORES - 2);
        let gauges = [(); 2].map(|()| metrics.count(|core| &core.watchers));
        assert_eq!(metrics.watchers.get(), 2);
        drop(gauges);
        assert_eq!(metrics.watchers.get(), 0);
    }
}
