//! The part of `mainstay-bench` that sends load and measures it.
//!
//! The crate `mainstay-bench` has the commands and reports, and is compiled without optimization. So
//! whatever runs for each request, or is timed, belongs here. An `async fn` is compiled in the crate that
//! polls it, so such work is offered as a plain function.

pub mod claim;
pub mod cluster;
pub mod conditions;
pub mod duration;
pub mod floor;
pub mod interrupt;
pub mod kube;
pub mod limits;
pub mod load;
pub mod proc;
pub mod replay;
pub mod result;
pub mod servers;
pub mod sys;
pub mod tail;

/// The `User-Agent` of requests that stand for no other program.
const AGENT: http::HeaderValue = http::HeaderValue::from_static("mainstay-bench");
