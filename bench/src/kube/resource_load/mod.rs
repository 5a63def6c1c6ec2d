//! Loads on any resource, described by a small YAML file: `file` reads it, `template` fills in its
//! objects, and `clients` sends its requests.

pub(crate) mod clients;
mod file;
mod template;

pub(crate) use file::{EVERYDAY, ResourceLoad};
