//! Custom resources and aggregated API servers.

mod across_versions;
mod aggregation;
mod conversion;
pub(crate) mod custom_resources;
pub(crate) mod definitions;
mod overlaps;
mod stored_metadata;
