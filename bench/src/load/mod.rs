//! The load generator. `command` is `mainstay-bench etcd`.

pub mod command;
