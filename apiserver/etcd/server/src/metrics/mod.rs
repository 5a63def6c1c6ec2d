//! The Prometheus metrics of the etcd API and the store.
//!
//! `registry` has the per-core counters and [`server`] the process-wide ones. `page` sums them
//! and renders the text, with etcd's names where the meaning is the same.

mod archive;
mod client_versions;
mod latencies;
mod page;
mod peers;
mod registry;
mod server;
pub mod summary;

pub(crate) use archive::archive;
pub use mainstay_net::METRICS_CONTENT_TYPE as CONTENT_TYPE;
pub use mainstay_runtime::counters::Counter;
pub use page::render;
pub(crate) use page::{render_cores, render_serving};
pub(crate) use registry::CallGuard;
pub(crate) use registry::{CoreHandle, Counted};
pub use server::of_server;
