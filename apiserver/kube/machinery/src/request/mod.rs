//! Request parsing: paths, query parameters, options, selectors and content negotiation. These are
//! pure functions, and their errors have kube-apiserver's texts.

pub mod field_selector;
pub mod label_selector;
pub mod negotiation;
pub mod options;
pub mod path;
pub mod query;
pub mod shard_selector;
