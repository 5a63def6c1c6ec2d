//! What all parts of the Kubernetes API server build on: `storage`, the `catalog` of served resources, custom
//! resources, and the `lister` and `client` through which access, admission and controllers see the cluster.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod backoff;
pub mod catalog;
pub mod client;
pub mod compaction;
pub mod config_file;
pub mod crd;
pub mod depth;
pub mod derived;
pub mod detached;
pub mod egress;
pub mod encoding;
pub mod executors;
pub mod gzip_parts;
pub mod identity;
pub mod informer;
pub mod interruption;
pub mod journal;
pub mod kubelets;
pub mod limits;
pub mod lister;
pub mod metadata;
pub mod options;
pub mod plugin;
pub mod pod_references;
pub mod projection;
pub mod random;
pub mod remotes;
pub mod services;
pub mod storage;
pub mod webhook;
pub mod write_context;
