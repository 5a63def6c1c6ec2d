//! Flags that say who may do what, with kube-apiserver's names.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use mainstay_duration as duration;

/// Who is asked whether somebody may do something.
#[derive(Debug, Clone, Args)]
pub struct AuthorizationFlags {
    /// Who is asked, in this order, comma-separated. kube-apiserver's default is AlwaysAllow; it is not
    /// here
    #[arg(long, value_name = "MODES", value_delimiter = ',', default_value = "Node,RBAC")]
    pub authorization_mode: Vec<Mode>,
    /// Policies for the mode ABAC, a JSON object a line
    #[arg(long, value_name = "FILE")]
    pub authorization_policy_file: Option<PathBuf>,
    /// AuthorizationConfiguration that says who is asked instead, several webhooks perhaps; taken anew
    /// when it changes
    #[arg(long, value_name = "FILE", conflicts_with_all = ["authorization_mode",
          "authorization_webhook_config_file", "authorization_webhook_version",
          "authorization_webhook_cache_authorized_ttl",
          "authorization_webhook_cache_unauthorized_ttl"])]
    pub authorization_config: Option<PathBuf>,
    /// Kubeconfig of the server that is asked in the mode Webhook
    #[arg(long, value_name = "FILE")]
    pub authorization_webhook_config_file: Option<PathBuf>,
    /// Version of the SubjectAccessReviews that it is sent
    #[arg(long, value_name = "VERSION", default_value = "v1beta1", value_parser = ["v1", "v1beta1"])]
    pub authorization_webhook_version: String,
    /// How long it is believed that it allows something
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    pub authorization_webhook_cache_authorized_ttl: Duration,
    /// How long it is believed that it does not
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = duration::parse)]
    pub authorization_webhook_cache_unauthorized_ttl: Duration,
}

/// kube-apiserver's names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Mode {
    #[value(name = "Node")]
    Node,
    #[value(name = "RBAC")]
    Rbac,
    #[value(name = "ABAC")]
    Abac,
    #[value(name = "AlwaysAllow")]
    AlwaysAllow,
    #[value(name = "AlwaysDeny")]
    AlwaysDeny,
    #[value(name = "Webhook")]
    Webhook,
}

impl AuthorizationFlags {
    /// Checks what kube-apiserver checks at every start, with its words.
    pub fn check(&self) -> Result<(), String> {
        let modes = &self.authorization_mode;
        let has_abac = modes.contains(&Mode::Abac);
        let has_webhook = modes.contains(&Mode::Webhook);
        match &self.authorization_webhook_config_file {
            None if has_webhook => {
                let why = "authorization-mode Webhook's authorization config file not passed";
                return Err(why.to_owned());
            }
            Some(_) if !has_webhook => {
                let why = "cannot specify --authorization-webhook-config-file without mode Webhook";
                return Err(why.to_owned());
            }
            _ => {}
        }
        match &self.authorization_policy_file {
            None if has_abac => {
                Err("authorization-mode ABAC's authorization policy file not passed".to_owned())
            }
            Some(_) if !has_abac && self.authorization_config.is_none() => {
                Err("cannot specify --authorization-policy-file without mode ABAC".to_owned())
            }
            _ if (1..modes.len()).any(|at| modes[..at].contains(&modes[at])) => {
                let names: Vec<String> = modes
                    .iter()
                    .filter_map(|mode| Some(format!("{:?}", mode.to_possible_value()?.get_name())))
                    .collect();
                let names = names.join(" ");
                Err(format!("authorization-mode [{names}] has mode specified more than once"))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::cli::Cli;

    #[test]
    fn modes_are_checked() {
        for (flags, expected) in [
            (&[][..], ""),
            (&["--authorization-mode=AlwaysAllow"], ""),
            (&["--authorization-mode=ABAC"], "policy file not passed"),
            (&["--authorization-policy-file=x"], "without mode ABAC"),
            (&["--authorization-mode=Webhook"], "config file not passed"),
            (&["--authorization-webhook-config-file=x"], "without mode Webhook"),
            (&["--authorization-mode=RBAC,Node,RBAC"], "[\"RBAC\" \"Node\" \"RBAC\"]"),
        ] {
            let arguments = ["mainstay"].iter().chain(flags);
            let flags = Cli::try_read(arguments).expect("good flags").serve.authorization;
            let error = flags.check().err().unwrap_or_default();
            assert_eq!(error.is_empty(), expected.is_empty(), "{error}");
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }
}
