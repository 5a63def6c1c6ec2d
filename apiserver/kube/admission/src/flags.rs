//! Admission control flags.

use std::path::PathBuf;

use clap::Args;

/// Which admission plugins run, and their configuration.
#[derive(Debug, Clone, Default, Args)]
pub struct AdmissionFlags {
    /// Comma-separated admission plugins to enable in addition to the defaults; see
    /// docs/how-to/admission.md
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub enable_admission_plugins: Vec<String>,
    /// Comma-separated admission plugins to disable
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub disable_admission_plugins: Vec<String>,
    /// AdmissionConfiguration file (YAML or JSON)
    #[arg(long, value_name = "FILE")]
    pub admission_control_config_file: Option<PathBuf>,
    /// Default tolerationSeconds for the node.kubernetes.io/not-ready taint
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    pub default_not_ready_toleration_seconds: i64,
    /// Default tolerationSeconds for the node.kubernetes.io/unreachable taint
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    pub default_unreachable_toleration_seconds: i64,
}
