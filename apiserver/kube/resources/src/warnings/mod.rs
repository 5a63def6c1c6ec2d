//! The warnings that several kinds share, with kube-apiserver's texts.

mod ports;
pub(crate) mod templates;
pub(crate) mod volumes;
pub(crate) mod workloads;

/// A port or path is compared with at most this many earlier ones. Each pair can be a warning, so the work and the
/// result would otherwise grow with the square of the request's size.
const COMPARED_ITEMS: usize = 64;
