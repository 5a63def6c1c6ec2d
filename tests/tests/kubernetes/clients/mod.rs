//! Real clients and the other programs of a cluster.

mod audit_replay;
mod kube_crate;
mod kubectl;
mod programs;
mod python;
mod real_node;
mod simulated_nodes;
