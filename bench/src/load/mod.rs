//! The load generator. `command` is `mainstay-bench etcd`.

pub mod command;

pub use mainstay_generator::load::{
    grpc, lease_object, link, pacer, random, recorder, run, template, watch, wire, worker, workload,
};
