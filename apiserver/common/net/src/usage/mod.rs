//! Who costs what: CPU time, requests, bytes and watches by user, user agent and resource.
//!
//! A server calls [`charge`] once it knows whose request it serves, which selects a meter of the
//! runtime in the core's `table`. `report` adds up the tables, and `endpoint` serves the result.

mod endpoint;
mod report;
mod stored;
mod table;

use std::sync::Arc;

pub use endpoint::{PATH, serve};
use mainstay_runtime::meter::{self, Meter};
pub use mainstay_runtime::meter::{Cost, add};
pub use stored::{key_prefix, set_resource_names};

use crate::limits::{USAGE_AGENT_BYTES, USAGE_NAME_BYTES};
use crate::request;

/// The user of a connection or request that is not authenticated, or not yet.
pub const UNAUTHENTICATED: &str = "(unauthenticated)";

/// Whose work it is. All of it may be a client's own text.
#[derive(Debug, Clone, Copy, Default)]
pub struct Labels<'a> {
    pub user: &'a str,
    pub agent: &'a [u8],
    pub resource: &'a [u8],
    /// The API group of `resource`.
    pub group: &'a str,
}

impl<'a> Labels<'a> {
    #[inline]
    fn truncated(self) -> [&'a [u8]; 4] {
        let cut = |text: &'a [u8], most: usize| &text[..text.len().min(most)];
        [
            cut(self.user.as_bytes(), USAGE_NAME_BYTES),
            cut(self.agent, USAGE_AGENT_BYTES),
            cut(self.resource, USAGE_NAME_BYTES / 2),
            cut(self.group.as_bytes(), USAGE_NAME_BYTES / 2),
        ]
    }
}

/// Charges the request that is being served to `labels` from now on. What its connection does until
/// the next request, such as framing and encryption, goes there too.
#[inline]
pub fn charge(labels: Labels<'_>) {
    let labels = labels.truncated();
    let is_it = |meter: &Arc<Meter>| {
        let is_equal = |(own, given): (&[u8], &[u8])| {
            own.len() == given.len() && (given.is_empty() || own == given)
        };
        !meter.is_merged() && meter.labels.iter().map(|own| &**own).zip(labels).all(is_equal)
    };
    if !meter::with_current(|current| current.is_some_and(is_it)) {
        meter::charge_to(&table::meter_of(labels));
    }
    request::with_current(|request| request.cpu.set(meter::current()?).ok());
}

/// Charges the calling task under the labels of a meter, which may be another executor's.
pub(crate) fn charge_like(other: &Meter) {
    meter::charge_to(&table::meter_of(other.labels.each_ref().map(|label| &**label)));
}

/// The resource of a path that names none: its first segment.
pub fn path_resource(path: &str) -> &[u8] {
    let end = path.bytes().skip(1).position(|byte| byte == b'/');
    &path.as_bytes()[..end.map_or(path.len(), |end| end + 1)]
}

/// The meter of work that shares its task with other work.
#[derive(Debug, Default)]
pub struct Payer(Option<Arc<Meter>>);

impl Payer {
    /// Whoever is charged now.
    pub fn current() -> Payer {
        Payer(meter::current())
    }

    /// Charges the calling task to this payer from now on.
    #[inline]
    pub fn resume(&self) {
        self.0.iter().for_each(meter::charge_to);
    }

    /// Adds to a cost of this payer, whoever is charged now.
    #[inline]
    pub fn add(&self, cost: Cost, amount: usize) {
        self.0.iter().for_each(|meter| meter.add(cost, amount as u64));
    }

    /// Remembers who is charged now, which the work may have changed, and adds what it has sent.
    #[inline]
    pub(crate) fn suspend(&mut self, sent_bytes: usize) {
        meter::with_current(|current| {
            if current.map(Arc::as_ptr) != self.0.as_ref().map(Arc::as_ptr) {
                self.0 = current.cloned();
            }
        });
        if let Some(meter) = self.0.as_ref().filter(|_| sent_bytes > 0) {
            meter.add(Cost::SentBytes, sent_bytes as u64);
        }
    }
}

/// Counts an open watch until it is dropped.
#[derive(Debug)]
pub struct OpenWatch(Payer);

impl OpenWatch {
    /// A watch of whoever is charged now.
    pub fn begin() -> OpenWatch {
        add(Cost::Watches, 1);
        OpenWatch(Payer::current())
    }

    #[inline]
    pub fn payer(&self) -> &Payer {
        &self.0
    }
}

impl Drop for OpenWatch {
    fn drop(&mut self) {
        self.0.0.iter().for_each(|meter| meter.add(Cost::Watches, 1u64.wrapping_neg()));
    }
}
