//! Expression costs in Kubernetes' units: `price` at run time, `estimate` statically from a
//! schema's size bounds. `size` is the range arithmetic for estimates.

mod estimate;
mod known;
pub(crate) mod price;
mod size;

pub(crate) use self::estimate::estimate;
