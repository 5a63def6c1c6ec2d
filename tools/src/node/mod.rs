//! A node: Kubernetes' own programs on one machine, and the agent that keeps them running.
//!
//! A node has a directory. The operator owns `node.yaml` ([`config`]) and `kubelet.conf.d`; all else is
//! derived. One [pass](reconcile) gets the credentials, from the data directory on a [`member`] and from
//! the API on a [`worker`], [derives](derive) the files and writes those that differ. The [`agent`] repeats
//! that, restarts the programs whose files have changed, and [reports](report) to the cluster.

mod added_flags;
mod agent;
mod components;
mod config;
mod derive;
mod directory;
mod join_token;
mod limits;
mod member;
mod migration;
mod pod_tokens;
mod program;
mod reconcile;
pub(crate) mod report;
mod reporter;
pub(crate) mod roles;
mod runner;
pub(crate) mod settings;
mod state;
mod supervisor;
pub(crate) mod versions;
mod worker;

pub(crate) use agent::Agent;
pub(crate) use components::{Components, configure};
pub(crate) use config::{node_name, parse_node_name, parse_range, parse_ranges};
pub(crate) use join_token::JoinToken;
pub(crate) use reconcile::Node;
