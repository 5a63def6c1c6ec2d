//! Mainstay is an etcd v3 store and a Kubernetes API server in one process.
//!
//! This package installs the three programs, and lets Rust tests start a [`TestServer`].

pub use mainstay_apiserver::serve::ServeError;
pub use mainstay_apiserver::testing::TestServer;

// Only the programs use these two. `cargo test` builds none of them, and would warn of unused dependencies.
#[cfg(feature = "bench")]
use mainstay_bench as _;
#[cfg(feature = "tools")]
use mainstay_tools as _;
