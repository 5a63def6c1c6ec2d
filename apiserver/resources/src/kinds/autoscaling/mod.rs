//! The group `autoscaling`.

pub(crate) mod horizontal_pod_autoscaler;
mod scale;
