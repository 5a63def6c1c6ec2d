//! The load generator: requests (`template`, `workload`, `watch`), transport (`wire`, `grpc`,
//! `link`), scheduling (`pacer`, `shares`), recording (`recorder`) and threads (`run`).

pub(crate) mod credential;
pub mod etcd_client;
pub mod grpc;
pub mod job;
pub mod lease_object;
pub mod link;
pub mod mixed;
pub(crate) mod pacer;
pub(crate) mod poll_queue;
pub mod prober;
pub mod random;
pub mod recorder;
pub mod run;
pub mod runtime;
pub mod scrape;
mod shares;
pub(crate) mod template;
pub mod tls;
pub(crate) mod tls_stream;
pub mod watch;
pub mod wire;
pub mod worker;
pub mod workload;
