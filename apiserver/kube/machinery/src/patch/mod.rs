//! The four patch types (JSON patch, JSON merge patch, strategic merge patch and server-side apply)
//! and field ownership, as pure functions of JSON values and the schema table.

pub mod apply;
pub mod depth;
mod go_format;
#[cfg(test)]
mod golden_tests;
pub mod json;
pub mod limits;
pub mod merge;
mod repeated;
pub mod strategic;
#[cfg(test)]
mod test_schema;

pub use go_format::go_value;
pub use repeated::repeated_keys;
