//! The Kubernetes API, with real clients and recorded scenarios.

#![allow(clippy::unwrap_used)]

mod admission;
mod auth;
mod clients;
mod comparison;
mod extensions;
mod limits;
mod reads;
mod resources;
mod server;
mod storage;
mod support;
