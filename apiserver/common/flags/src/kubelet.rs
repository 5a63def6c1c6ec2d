//! Flags for connections to kubelets, with kube-apiserver's names.

use std::path::PathBuf;

use clap::{ArgAction, Args};

/// How kubelets are reached for logs, exec, attach and port-forward.
#[derive(Debug, Clone, Args)]
pub(crate) struct KubeletFlags {
    /// PEM client certificate presented to kubelets [default: one signed by the generated CA]
    #[arg(long, value_name = "FILE", requires = "kubelet_client_key")]
    pub(crate) kubelet_client_certificate: Option<PathBuf>,
    /// PEM private key for --kubelet-client-certificate
    #[arg(long, value_name = "FILE", requires = "kubelet_client_certificate")]
    pub(crate) kubelet_client_key: Option<PathBuf>,
    /// PEM CA bundle for verifying kubelets [default: the generated CA. With
    /// --kubelet-client-certificate or --generate-ca=false, they are not verified]
    #[arg(long, value_name = "FILE")]
    pub(crate) kubelet_certificate_authority: Option<PathBuf>,
    /// Accept any certificate from a kubelet. Any machine at a node's address then gets its commands
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          conflicts_with = "kubelet_certificate_authority")]
    pub(crate) kubelet_insecure_tls: bool,
    /// Comma-separated node address types, in order of preference
    #[arg(
        long,
        value_name = "TYPES",
        value_delimiter = ',',
        default_value = "Hostname,InternalDNS,InternalIP,ExternalDNS,ExternalIP",
        value_parser = ["Hostname", "InternalDNS", "InternalIP", "ExternalDNS", "ExternalIP"],
        hide_possible_values = true
    )]
    pub(crate) kubelet_preferred_address_types: Vec<String>,
    /// Kubelet port for nodes that do not report one
    #[arg(long, value_name = "PORT", default_value_t = 10250, hide = true)]
    pub(crate) kubelet_port: u16,
}
