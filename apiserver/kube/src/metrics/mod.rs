//! The Kubernetes API's `/metrics`, under kube-apiserver's names, and its status page.

pub(crate) mod health;
mod requests;
pub(crate) mod watch_cache;

use mainstay_net::metrics::{Encoder, MetricType, REGISTRY};
pub(crate) use page::serve;
pub use page::set_store_page;
pub use requests::{Labels, Running, heartbeat, record_response};
pub use watch_cache::indexed_list;

/// Renders the metrics that do not depend on a server's state.
pub fn render(kubernetes_version: &str) -> String {
    let mut page = Encoder::default();
    requests::initialize();
    REGISTRY.encode(&mut page);
    requests::encode(&mut page);
    page.family(
        "kubernetes_build_info",
        MetricType::Gauge,
        "The Kubernetes version that is served.",
    )
    .sample(&[("git_version", kubernetes_version)], 1);
    page.finish()
}
