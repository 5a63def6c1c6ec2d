//! The subresources that change the object they belong to.

mod bind;
mod evict;
pub(crate) mod scale;
