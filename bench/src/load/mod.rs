//! The load generator: requests (`template`, `workload`, `watch`), transport (`wire`, `grpc`,
//! `link`), scheduling (`pacer`, `shares`), recording (`recorder`) and threads (`run`). `command` is
//! `mainstay-bench etcd`.

pub mod command;
pub(crate) mod credential;
pub(crate) mod etcd_client;
pub mod grpc;
pub(crate) mod job;
pub mod lease_object;
pub mod link;
pub(crate) mod mixed;
pub mod pacer;
pub(crate) mod poll_queue;
pub mod random;
pub mod recorder;
pub mod run;
pub(crate) mod runtime;
pub(crate) mod scrape;
mod shares;
pub mod template;
pub(crate) mod tls;
pub(crate) mod tls_stream;
pub mod watch;
pub mod wire;
pub mod worker;
pub mod workload;
