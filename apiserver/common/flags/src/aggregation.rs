//! API aggregation flags, with kube-apiserver's names.

use std::path::PathBuf;

use clap::Args;

/// How aggregated API servers (`APIService` objects) are reached.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct AggregationFlags {
    /// PEM client certificate presented to aggregated API servers, which need it to trust the
    /// forwarded user headers
    #[arg(long, value_name = "FILE", requires = "proxy_client_key_file")]
    pub(crate) proxy_client_cert_file: Option<PathBuf>,
    /// PEM private key for --proxy-client-cert-file
    #[arg(long, value_name = "FILE", requires = "proxy_client_cert_file")]
    pub(crate) proxy_client_key_file: Option<PathBuf>,
    /// EgressSelectorConfiguration file. It names the tunnels (HTTPConnect or GRPC) that lead
    /// to the cluster, the control plane and etcd
    #[arg(long, value_name = "FILE")]
    pub(crate) egress_selector_config_file: Option<PathBuf>,
    /// Connect to a Service's endpoints instead of its cluster IP
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value = "false", action = clap::ArgAction::Set)]
    pub(crate) enable_aggregator_routing: bool,
    /// Reject redirects from aggregated API servers instead of forwarding them to the client
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value = "true", action = clap::ArgAction::Set)]
    pub(crate) aggregator_reject_forwarding_redirect: bool,
}
