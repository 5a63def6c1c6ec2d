//! Expression costs in Kubernetes' units: `call` at run time, `estimate` statically from a
//! schema's size bounds. `size` is the range arithmetic for estimates.

pub(crate) mod call;
mod estimate;
mod known;
mod size;

pub(crate) use self::estimate::estimate;
