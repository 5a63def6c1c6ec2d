//! Mainstay is an etcd v3 store and a Kubernetes API server in one process.
//!
//! This package installs the three programs, and lets Rust tests start a [`TestServer`].

pub use mainstay_apiserver::testing::TestServer;

// Only the programs use these two. `cargo test` builds none of them, and would warn of unused dependencies.
#[cfg(feature = "bench")]
use mainstay_bench as _;
#[cfg(feature = "tools")]
use mainstay_tools as _;

/// Compiles the manual's example, as a crate that depends on this one.
#[cfg(doctest)]
#[doc = include_str!("../../docs/how-to/installation.md")]
struct Manual;
