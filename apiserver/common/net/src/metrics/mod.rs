//! Prometheus metrics.
//!
//! A subsystem declares [`Counter`], [`Gauge`] and [`Histogram`] statics that belong to
//! [`REGISTRY`]. Values that are read at the time of a scrape go straight to the [`Encoder`], which
//! is the only writer of the text format.

mod caches;
mod encoder;
pub mod endpoint;
mod family;
mod native;
pub mod process;
mod protobuf;
mod series;
mod stream;

pub use encoder::{Buckets, CONTENT_TYPE, Encoder, MetricType};
pub use family::{Counter, Gauge, Histogram, Registry};
pub use family::{enable_native_histograms, has_native_histograms};

/// The labelled metrics. Each server has its own values of them.
pub static REGISTRY: Registry = Registry::new();
