//! The subresources that change the object they belong to.

mod bind;
mod evict;
pub mod scale;
