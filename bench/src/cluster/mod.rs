//! `mainstay-bench cluster`: simulates the nodes and controllers of a Kubernetes cluster against a
//! control plane, and judges it by Kubernetes' scalability SLOs.
//!
//! The `shape` gives the `layout` of pods and Deployments, which `setup` creates. `window` starts
//! the heartbeats of the `simulation`, and one of three sources of changes to pods:
//!
//! * `load_test` plays the user and the controllers of the load test's `phases`, with their `slices`.
//! * `rollouts` replaces single pods.
//! * With real `controllers`, `user` sends the same `phases` and follows their `progress`, and
//!   `kubelets` run the pods that `pod_events` show.
//!
//! All three start and stop a pod as in `pod_life`. A `backend` sends each `request` to an API server
//! (`kube`) or straight to etcd (`etcd`), with the bodies of `objects`. Each `informer` reports its
//! events to the `ledger`, which times them and finds lost ones; a `journal` does so between shards.
//! `recorder` turns that into a `result`, `verdict` judges it, `search` picks the next size, and
//! `text`, `page` and `perfdash` show it.

mod backend;
pub(crate) mod command;
mod controllers;
mod etcd;
mod informer;
mod journal;
mod kube;
mod kube_watch;
mod kubelets;
mod layout;
mod ledger;
mod load_test;
mod objects;
pub(crate) mod page;
pub(crate) mod perfdash;
pub(crate) mod phases;
mod pod_events;
mod pod_life;
mod progress;
mod recorder;
mod request;
pub(crate) mod result;
mod rollouts;
mod search;
mod servers;
mod setup;
pub(crate) mod shape;
mod simulation;
mod slices;
pub(crate) mod text;
mod user;
pub(crate) mod verdict;
mod window;
