//! The Pod Security Standards (KEP-2579): the `baseline` and `restricted` checks of each version,
//! and the policies that namespace labels define.
//!
//! The crate has no I/O: it takes a pod as JSON and returns [`Violation`]s with kube-apiserver's
//! texts.
#![warn(clippy::disallowed_types)]

mod checks;
mod pod;
mod policy;
mod text;

pub use checks::{Violation, detailed, evaluate, reasons};
pub use policy::{BadLabel, Level, LevelVersion, Policy, Version};
