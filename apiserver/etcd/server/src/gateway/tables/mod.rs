//! The descriptors of all gateway messages.
//!
//! Numbers and names follow etcd 3.7's published API, and a test compares them with the prost
//! types. [`kv`] covers keys, transactions and watches, and [`admin`] the rest.

pub(super) mod admin;
pub(super) mod kv;
#[cfg(test)]
mod tests;

use super::shape::{Shape, int64, message, uint64};

pub(super) static HEADER: Shape = Shape(&[
    uint64(1, "cluster_id"),
    uint64(2, "member_id"),
    int64(3, "revision"),
    uint64(4, "raft_term"),
]);

/// A request without fields.
pub(super) static EMPTY: Shape = Shape(&[]);

/// A response with only a header.
pub(super) static DONE: Shape = Shape(&[message(1, "header", &HEADER)]);
