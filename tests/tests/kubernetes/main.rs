//! The Kubernetes API, with real clients and recorded scenarios.

#![allow(clippy::unwrap_used)]

mod access;
mod aggregation;
mod allocations;
mod audit;
mod calls;
mod claim_status;
mod concurrent_writes;
mod configuration_files;
mod controllers;
mod conversion;
mod custom_resources;
mod definitions;
mod differential;
mod encryption;
mod fairness;
mod heartbeats;
mod indexes;
mod kube_crate;
mod kubectl;
mod load;
mod monitoring;
mod network;
mod node_restriction;
mod nodes;
mod pages;
mod policies;
mod programs;
mod published;
mod python;
mod quota;
mod real_node;
mod recorded;
mod remote_faults;
mod remote_storage;
mod resource_rules;
mod rules;
mod startup;
mod stop;
mod subresources;
mod support;
mod versions;
mod watch_cache;
mod watch_websocket;
mod webhooks;
