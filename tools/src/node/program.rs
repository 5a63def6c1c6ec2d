//! Kubernetes' programs that a node runs.

use std::fmt;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Program {
    KubeControllerManager,
    KubeScheduler,
    Kubelet,
    KubeProxy,
}

impl Program {
    pub(super) const ALL: [Program; 4] = [
        Program::KubeControllerManager,
        Program::KubeScheduler,
        Program::Kubelet,
        Program::KubeProxy,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Program::KubeControllerManager => "kube-controller-manager",
            Program::KubeScheduler => "kube-scheduler",
            Program::Kubelet => "kubelet",
            Program::KubeProxy => "kube-proxy",
        }
    }

    /// Whether it runs only on members.
    pub(super) fn is_of_control_plane(self) -> bool {
        matches!(self, Program::KubeControllerManager | Program::KubeScheduler)
    }

    /// The file with its flags, one per line. The program runs only if that exists.
    pub(super) fn flags_file(self) -> String {
        format!("{self}.flags")
    }

    pub(super) fn kubeconfig_file(self) -> String {
        format!("{self}.kubeconfig")
    }

    /// The key of its further flags in `node.yaml`.
    pub(super) fn flags_key(self) -> String {
        format!("{self}-flags")
    }
}

impl fmt::Display for Program {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.name())
    }
}
