//! Per-kind behaviour that the schema table cannot express: defaults, validation, warnings and tables.
//!
//! Each kind is a module in [`kinds`]. The other modules hold what several kinds share, and name none.
#![warn(clippy::disallowed_types)]

pub mod address_range;
pub mod changes;
pub mod convert;
pub mod declared;
mod defaulting;
mod disabled;
pub mod expressions;
mod features;
pub mod fields;
pub mod finalizers;
pub mod flow_control_defaults;
#[cfg(test)]
mod generic_code_tests;
mod images;
pub mod immutable;
pub mod kind;
pub mod kinds;
pub mod limits;
mod pod_template;
mod qos;
mod quantities;
mod selector;
pub mod table;
pub mod validation;
mod volumes;
pub mod warnings;

pub use self::features::Features;
pub use self::qos::quality_of_service;
pub use self::selector::{selector_matches, selector_text};
