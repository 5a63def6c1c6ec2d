//! The aggregated API servers that requests are routed to. `aggregation` maintains their table.

pub(crate) mod priorities;
pub(crate) mod request;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use mainstay_json::Value;
use mainstay_machinery::request::path::RequestInfo;
use mainstay_net::client::{TlsOptions, TlsPaths};
use mainstay_net::metrics::{Encoder, MetricType};
use mainstay_request::Lock;

pub(crate) use self::priorities::of_group as group_priority;

/// The group and plural of `APIService`.
pub const GROUP: &str = "apiregistration.k8s.io";

pub(crate) const PLURAL: &str = "apiservices";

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

/// An aggregated server's discovery data.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Described {
    /// `resources` of its aggregated discovery or, if it has none, of its `APIResourceList`.
    pub resources: Vec<Value>,
    /// The hash and content of its OpenAPI v3 document.
    pub open_api: Option<(String, Value)>,
}

/// A snapshot of all remote APIServices.
pub(crate) type Remotes = Arc<Vec<Arc<Remote>>>;

/// The routing table that one core publishes and all cores read.
#[derive(Debug, Default)]
pub struct Table {
    generation: AtomicU64,
    remotes: Lock<Remotes>,
    is_synced: AtomicBool,
}

impl Table {
    /// Increases with every change of the table.
    pub(crate) fn generation(&self) -> u64 {
        self.generation.load(Ordering::Acquire)
    }

    pub(crate) fn remotes(&self) -> Remotes {
        self.remotes.lock().clone()
    }

    pub(crate) fn publish(&self, remotes: Vec<Arc<Remote>>) {
        let mut published = self.remotes.lock();
        if **published != remotes {
            *published = Arc::new(remotes);
            self.generation.fetch_add(1, Ordering::Release);
        }
        self.is_synced.store(true, Ordering::Release);
    }

    /// Whether the APIServices have been read.
    pub(crate) fn is_synced(&self) -> bool {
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
