//! Warnings that the kinds with a pod template share.

pub(super) const POD_NAMES: &str = "metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended";
