//! The built-in resources: their writes, subresources and controllers.

mod allocations;
mod concurrent_writes;
mod controllers;
mod deletions;
mod heartbeats;
mod nodes;
mod options;
mod published;
mod release_1_37;
mod release_rules;
mod releases;
mod requests;
mod resource_rules;
mod service_ranges;
mod sizes;
mod subresources;
mod upstream_rules;
mod versions;
