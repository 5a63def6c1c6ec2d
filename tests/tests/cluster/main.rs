//! Clusters of real processes: membership, faults and recovery.

#![allow(clippy::unwrap_used)]

mod faults;
mod members;
mod operation;
mod recovery;
mod trust;
