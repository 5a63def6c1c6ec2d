//! Flags of the plugins that are asked before a write.

use std::path::PathBuf;

use clap::Args;

/// Which admission plugins run, and what they are told.
#[derive(Debug, Clone, Default, Args)]
pub struct AdmissionFlags {
    /// Admission plugins to run besides those that are on anyway, comma-separated; docs/admission.md
    /// lists them
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub enable_admission_plugins: Vec<String>,
    /// Admission plugins not to run, comma-separated
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub disable_admission_plugins: Vec<String>,
    /// File with an AdmissionConfiguration (YAML or JSON): what single plugins are told
    #[arg(long, value_name = "FILE")]
    pub admission_control_config_file: Option<PathBuf>,
    /// Seconds that a pod stays on a node that is not ready, unless it says otherwise
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    pub default_not_ready_toleration_seconds: i64,
    /// Seconds that a pod stays on a node that can't be reached, unless it says otherwise
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    pub default_unreachable_toleration_seconds: i64,
}
