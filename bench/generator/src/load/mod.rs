//! The load generator: requests (`template`, `workload`, `watch`), transport (`wire`, `grpc`,
//! `link`), scheduling (`pacer`, `shares`), recording (`recorder`) and threads (`run`).

pub(crate) mod credential;
#[doc(hidden)]
pub mod etcd_client;
pub mod grpc;
#[doc(hidden)]
pub mod job;
pub mod lease_object;
pub mod link;
#[doc(hidden)]
pub mod mixed;
pub mod pacer;
pub(crate) mod poll_queue;
pub mod prober;
pub mod random;
pub mod recorder;
pub mod run;
#[doc(hidden)]
pub mod runtime;
#[doc(hidden)]
pub mod scrape;
mod shares;
pub mod template;
#[doc(hidden)]
pub mod tls;
pub(crate) mod tls_stream;
pub mod watch;
pub mod wire;
pub mod worker;
pub mod workload;
