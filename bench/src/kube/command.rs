//! The `mainstay-bench kube` command.

use std::process::ExitCode;

use super::config;
use crate::cli::KubeOptions;
use crate::load::command;

/// Runs the command.
///
/// # Errors
/// When options are wrong, the server cannot be reached, or a file cannot be written.
pub fn run(options: &KubeOptions) -> Result<ExitCode, String> {
    let mut plan = options.plan()?;
    let mut target = config::read(&options.kubeconfig)?;
    target.certificates = options.cert_dir.clone().unwrap_or(target.certificates);
    plan.endpoints = vec![target.at(&target.endpoint)];
    plan.target = Some(target);
    command::run_plan(&plan, &options.output, &options.server_pids)
}
