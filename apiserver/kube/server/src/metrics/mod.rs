//! The Kubernetes API's `/metrics`, under kube-apiserver's names, and its status page.

pub(crate) mod health;
mod requests;
pub(crate) mod watch_cache;

use std::sync::OnceLock;

use mainstay_engine::driver::store::StoreStatus;
use mainstay_net::metrics::{Encoder, MetricType, REGISTRY};

pub(crate) use requests::{Labels, Running, heartbeat, record_response};

/// Renders the metrics that do not depend on a server's state.
pub fn render(kubernetes_version: &str) -> String {
    let mut page = Encoder::default();
    encode(kubernetes_version, &mut page);
    page.finish()
}

pub(crate) fn encode(kubernetes_version: &str, page: &mut Encoder) {
    requests::initialize();
    REGISTRY.encode(page);
    requests::encode(page);
    mainstay_kube_base::config_file::reload_metrics::encode(page);
    mainstay_access::authn::oidc_metrics::encode(page);
    // clusterloader2 selects its latency metric by the major and minor version.
    let mut numbers = kubernetes_version.trim_start_matches('v').split('.');
    let [major, minor] = [(); 2].map(|()| numbers.next().unwrap_or_default());
    page.family(
        "kubernetes_build_info",
        MetricType::Gauge,
        "The Kubernetes version that is served.",
    )
    .sample(&[("git_version", kubernetes_version), ("major", major), ("minor", minor)], 1);
}

pub(crate) static STORE_PAGE: OnceLock<fn(&StoreStatus, u64) -> String> = OnceLock::new();

/// Sets what renders the metrics of an embedded store from its status and its size on disk. They
/// belong to the etcd API, which this crate does not depend on.
pub fn set_store_page(render: fn(&StoreStatus, u64) -> String) {
    STORE_PAGE.get_or_init(|| render);
}
