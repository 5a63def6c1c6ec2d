//! What every Kubernetes resource has in common, as plain data in and plain data out: the schema
//! table, codecs, patches, request parsing, metadata rules and statuses. Does no I/O.
#![warn(clippy::disallowed_types)]

pub mod clock;
pub mod codec;
pub mod gates;
pub mod go_format;
pub mod limits;
pub mod metadata;
pub mod names;
pub mod object;
pub mod patch;
pub mod release;
pub mod request;
pub mod schema;
pub mod status;
pub mod value;
