//! Authentication and authorization logic: credentials, claims and policy files.
//!
//! This crate uses no files, clock or network. The Kubernetes API server does the I/O and passes in
//! the data.

pub mod abac;
pub mod bootstrap_token;
mod claims;
pub mod configuration;
pub mod discovery;
pub mod distributed;
pub mod expression;
pub mod front_proxy;
pub mod issuer;
pub mod jwt;
pub mod key;
pub mod kubeconfig;
pub mod oidc;
pub mod signer;
pub mod token_file;
mod user;

pub use user::{User, account_of, names, node_named};
