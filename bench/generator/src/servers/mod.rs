//! The servers under test: a `peer` says how to start one, a `server` is its process, a `fleet` is a
//! cluster of them, and an `api_server` stands in front of one. A `subject` is either, and the `testbed`
//! gives all of them the same conditions.

pub mod api_server;
pub mod fleet;
pub mod machine;
pub mod peer;
pub mod release;
pub mod server;
pub mod settle;
pub mod subject;
pub mod testbed;
