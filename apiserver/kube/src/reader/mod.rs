//! The read side of the registry.

mod cache;
pub(crate) mod form_cache;
pub mod index;
mod lengths;
pub mod list;
mod lister;
pub(crate) mod normalize;
mod read;
pub mod selectable;
pub mod selection;
mod versions;
