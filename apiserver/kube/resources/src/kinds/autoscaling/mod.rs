//! The group `autoscaling`.

pub(crate) mod horizontal_pod_autoscaler;
pub(super) mod scale;
