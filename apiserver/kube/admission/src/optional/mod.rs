//! Plugins that are off unless `--enable-admission-plugins` names them.

pub(super) mod event_rate;
pub(super) mod image_policy;
pub(super) mod node_selector;
pub(super) mod owners;
pub(super) mod pods;
pub(super) mod simple;
