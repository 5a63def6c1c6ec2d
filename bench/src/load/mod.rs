//! The load generator: requests (`template`, `workload`, `watch`), transport (`wire`, `grpc`,
//! `link`), scheduling (`pacer`), recording (`recorder`) and threads (`run`). `command` is
//! `mainstay-bench etcd`.

pub mod command;
pub mod grpc;
pub mod lease_object;
pub mod link;
pub mod pacer;
pub mod random;
pub mod recorder;
pub mod run;
pub mod template;
pub mod watch;
pub mod wire;
pub mod worker;
pub mod workload;
