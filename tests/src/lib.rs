//! Tests of Mainstay as a whole: real processes, real clients, recorded scenarios.

pub mod api;
pub mod cluster;
pub mod collector;
pub mod cpu_time;
pub mod etcd;
pub mod etcdctl;
pub mod extension;
pub mod fuzz;
pub mod grpc;
pub mod history;
pub mod http;
pub mod kms;
pub mod kube;
pub mod kubectl;
pub mod kubelet;
pub mod memory;
pub mod migration;
mod mock;
pub mod process;
pub(crate) mod proxy;
pub mod python;
pub mod raw;
pub mod signer;
pub mod tls;
pub mod transcript;
pub mod tunnel;
pub mod users;
pub mod webhook;

pub use mainstay_simulation as simulation;
pub(crate) use mainstay_simulation::linearizability;
pub use mainstay_test_support::skip;
pub use mainstay_test_support::wait;
