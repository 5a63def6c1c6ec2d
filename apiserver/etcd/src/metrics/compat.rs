//! The released access to the metrics of the process's server.

use super::registry::OF_CORES;
use super::server::SERVER;
use super::{CallGuard, CoreHandle, CoreMetrics, Counter, ServerMetrics};
use crate::Method;

/// The counters of a core.
pub fn of_core(number: usize) -> &'static CoreMetrics {
    OF_CORES.of_process()[number].get_or_init(|| CoreMetrics::new().into())
}

/// The metrics that all cores update.
pub fn server() -> &'static ServerMetrics {
    SERVER.of_process()
}

impl CoreMetrics {
    /// Starts counting a call.
    pub fn call(&'static self, method: Method) -> CallGuard {
        CoreHandle::Static(self).call(method)
    }
}

/// Increments a counter, and decrements it when dropped.
#[derive(Debug)]
pub struct Gauge(&'static Counter);

impl Gauge {
    pub fn up(counter: &'static Counter) -> Gauge {
        counter.add(1);
        Gauge(counter)
    }
}

impl Drop for Gauge {
    fn drop(&mut self) {
        self.0.subtract(1);
    }
}
