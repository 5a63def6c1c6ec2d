//! Simulates the nodes and controllers of a Kubernetes cluster against a control plane, and judges it by
//! Kubernetes' scalability SLOs.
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
//! `recorder` turns that into a `result`, and `verdict` judges it. `run` does all of this for one size.

mod backend;
pub mod controllers;
pub mod etcd;
mod informer;
mod journal;
mod kube;
mod kube_watch;
mod kubelets;
mod layout;
mod ledger;
mod load_test;
mod objects;
pub mod options;
pub mod phases;
mod pod_events;
mod pod_life;
mod pod_template;
mod pods;
mod progress;
mod recorder;
mod request;
pub mod result;
mod rollouts;
pub mod run;
pub mod servers;
mod setup;
pub mod shape;
mod simulation;
mod slices;
mod user;
pub mod verdict;
mod window;
