//! The etcd API, with real clients and recorded scenarios.

#![allow(clippy::unwrap_used)]

mod access;
mod advisories;
mod alarms;
mod auth;
mod auth_methods;
mod auth_streams;
mod certificates;
mod client_crate;
mod etcdctl;
mod flag_effects;
mod gateway;
mod http;
mod http1;
mod kubernetes_certificates;
mod lease_order;
mod limits;
mod listeners;
mod locks;
mod log;
mod maintenance;
mod metrics;
mod protocol;
mod python;
mod range_streams;
mod recorded;
mod support;
mod tls;
mod watch_fan_out;
mod watch_progress;
mod watch_scale;
