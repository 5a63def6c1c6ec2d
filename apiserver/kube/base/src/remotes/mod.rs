//! The aggregated API servers that requests are routed to. `aggregation` maintains their table.

pub mod priorities;
pub mod request;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use mainstay_json::Value;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_net::client::{TlsOptions, TlsPaths};
use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_request::Lock;
use mainstay_runtime::timer;

pub use self::priorities::of_group as group_priority;

/// The group and plural of `APIService`.
pub const GROUP: &str = "apiregistration.k8s.io";

pub const PLURAL: &str = "apiservices";

/// The aggregation flags.
#[derive(Debug, Clone, Default)]
pub struct AggregationOptions {
    /// The proxy client certificate. Without it, aggregated servers do not trust the identity
    /// headers.
    pub tls: TlsPaths,
    /// Connect to a Service's endpoints instead of its cluster IP.
    pub to_endpoints: bool,
    /// Pass redirects on to clients. Otherwise a redirect is an error.
    pub tells_redirects: bool,
}

/// A group version served by an aggregated server.
#[derive(Debug, Clone, PartialEq)]
pub struct Remote {
    /// The object's name, such as `v1beta1.metrics.k8s.io`.
    pub name: String,
    pub group: String,
    pub version: String,
    pub group_priority: i64,
    pub version_priority: i64,
    pub namespace: String,
    pub service: String,
    pub port: u16,
    pub tls: Arc<TlsOptions>,
    /// The object's Available condition.
    pub is_available: bool,
    /// Its discovery data; `None` until first fetched.
    pub described: Option<Arc<Described>>,
}

impl Remote {
    fn resources(&self) -> Option<&[Value]> {
        self.described.as_ref().map(|described| &described.resources[..])
    }
}

/// An aggregated server's discovery data.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Described {
    /// `resources` of its aggregated discovery or, if it has none, of its `APIResourceList`.
    pub resources: Vec<Value>,
    /// The hash and content of its OpenAPI v3 document.
    pub open_api: Option<(String, Value)>,
}

/// A snapshot of all remote APIServices.
pub type Remotes = Arc<Vec<Arc<Remote>>>;

/// The routing table that one core publishes and all cores read.
#[derive(Debug, Default)]
pub struct Table {
    generation: AtomicU64,
    remotes: Lock<Remotes>,
    /// By name: since when a server has been available with its present resources.
    served_since_ms: Lock<HashMap<String, u64>>,
    is_synced: AtomicBool,
}

impl Table {
    /// A table that nothing will be published in.
    pub fn without_servers() -> Table {
        Table { is_synced: true.into(), ..Table::default() }
    }

    /// Increases with every change of the table.
    pub fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }

    pub fn remotes(&self) -> Remotes {
        self.remotes.lock().clone()
    }

    pub fn publish(&self, remotes: Vec<Arc<Remote>>) {
        let mut published = self.remotes.lock();
        if **published != remotes {
            let mut times = self.served_since_ms.lock();
            let before: HashMap<_, _> = published.iter().map(|one| (&one.name, one)).collect();
            let since_ms = |remote: &Arc<Remote>| {
                let is_same = before
                    .get(&remote.name)
                    .is_some_and(|old| old.resources() == remote.resources());
                let known = times.get(&remote.name).copied().filter(|_| is_same);
                (remote.name.clone(), known.unwrap_or_else(timer::monotonic_ms))
            };
            *times = remotes.iter().filter(|remote| remote.is_available).map(since_ms).collect();
            *published = Arc::new(remotes);
            self.generation.fetch_add(1, Ordering::Release);
        }
        self.is_synced.store(true, Ordering::Release);
    }

    /// The available servers that have had their present resources for less than `age_ms`.
    pub fn served_lately(&self, age_ms: u64) -> Vec<Arc<Remote>> {
        let now_ms = timer::monotonic_ms();
        let remotes = self.remotes.lock();
        let times = self.served_since_ms.lock();
        let is_late = |one: &&Arc<Remote>| {
            times.get(&one.name).is_some_and(|since_ms| now_ms < since_ms + age_ms)
        };
        remotes.iter().filter(is_late).cloned().collect()
    }

    /// Whether the APIServices have been read.
    pub fn is_synced(&self) -> bool {
        self.is_synced.load(Ordering::Acquire)
    }
}

/// The aggregated server for the request's path, if any.
pub fn find<'a>(remotes: &'a [Arc<Remote>], info: &RequestInfo) -> Option<&'a Arc<Remote>> {
    if remotes.is_empty() {
        return None;
    }
    let mut parts = info.path.split('/').skip(1);
    let (Some("apis"), Some(group), Some(version)) = (parts.next(), parts.next(), parts.next())
    else {
        return None;
    };
    remotes.iter().find(|remote| remote.group == group && remote.version == version)
}

/// Renders kube-apiserver's availability metric.
pub fn metrics(remotes: &[Arc<Remote>]) -> String {
    if remotes.is_empty() {
        return String::new();
    }
    let mut page = Encoder::default();
    let help = "Whether an aggregated API server is unavailable (1).";
    page.family("aggregator_unavailable_apiservice", MetricType::Gauge, help);
    for remote in remotes {
        page.sample(&[("name", &remote.name)], u8::from(!remote.is_available));
    }
    page.finish()
}
