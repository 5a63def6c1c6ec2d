//! `mainstay-bench cluster`: simulates the nodes and controllers of a Kubernetes cluster against a
//! control plane, and judges it by Kubernetes' scalability SLOs.
//!
//! The `shape` gives the `layout` of pods and Deployments, which `setup` creates. `simulation` and
//! `window` decide which `request` is due when. A `backend` sends it to an API server (`kube`) or
//! straight to etcd (`etcd`), with the bodies of `objects`. Each `informer` reports its events to
//! the `ledger`, which times them and finds lost ones; a `journal` does so between shards.
//! `recorder` turns that into a `result`, `verdict` judges it, `search` picks the next size, and
//! `text`, `page` and `perfdash` show it.

mod backend;
pub(crate) mod command;
mod etcd;
mod informer;
mod journal;
mod kube;
mod kube_watch;
mod layout;
mod ledger;
mod objects;
pub(crate) mod page;
pub(crate) mod perfdash;
mod recorder;
mod request;
pub(crate) mod result;
mod search;
mod servers;
mod setup;
pub(crate) mod shape;
mod simulation;
pub(crate) mod text;
pub(crate) mod verdict;
mod window;
