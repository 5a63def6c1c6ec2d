//! Runs a kubeconfig's credential plugin (`client.authentication.k8s.io`).

use crate::load::credential::{Credential, Issued};
use crate::load::tls::TlsSettings;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::header::AUTHORIZATION;
use serde::Deserialize;
use serde_json::json;
use std::io::IsTerminal;
use std::path::Path;
use std::process::{Command, Stdio};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

/// The `exec` entry of a user.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ExecPlugin {
    api_version: String,
    command: String,
    args: Option<Vec<String>>,
    env: Option<Vec<Variable>>,
    install_hint: Option<String>,
    interactive_mode: Option<String>,
    #[serde(default)]
    provide_cluster_info: bool,
}

#[derive(Clone, Deserialize)]
struct Variable {
    name: String,
    value: String,
}

#[derive(Deserialize)]
struct ExecCredential {
    status: Status,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
    expiration_timestamp: Option<String>,
}

impl Status {
    fn bearer(&self) -> Option<Issued> {
        let expiry = self.expiration_timestamp.as_ref();
        let expiry = expiry.and_then(|text| OffsetDateTime::parse(text, &Rfc3339).ok());
        let lifetime =
            expiry.map(|at| (at - OffsetDateTime::now_utc()).try_into().unwrap_or_default());
        Some((format!("Bearer {}", self.token.as_ref()?), lifetime))
    }
}

impl ExecPlugin {
    /// Runs the plugin. A token is refreshed before it expires; a client certificate goes into
    /// `settings` and is used for the whole run.
    pub(super) fn credential(
        &self,
        base: &Path,
        server: &str,
        settings: &mut TlsSettings,
    ) -> Result<Option<Credential>, String> {
        let mut plugin = self.clone();
        if self.command.contains('/') {
            plugin.command = Path::new(".").join(base).join(&self.command).display().to_string();
        }
        let interactive =
            self.interactive_mode.as_deref() != Some("Never") && std::io::stdin().is_terminal();
        let mut spec = json!({"interactive": interactive});
        if self.provide_cluster_info {
            spec["cluster"] = json!({
                "server": server,
                "insecure-skip-tls-verify": settings.skip_verification,
                "certificate-authority-data":
                    settings.authorities.as_ref().map(|pem| BASE64_STANDARD.encode(pem)),
            });
        }
        let info = json!({"apiVersion": self.api_version, "kind": "ExecCredential", "spec": spec});
        let run = move || {
            let failed = |error| format!("exec plugin {:?}: {error}", plugin.command);
            plugin.run(&info.to_string(), interactive).map_err(failed)
        };
        let status = run()?;
        let bearer = status.bearer();
        match status.client_certificate_data.zip(status.client_key_data) {
            Some((certificate, key)) => settings.identity = Some((certificate.into(), key.into())),
            None if bearer.is_none() => {
                return Err("the exec plugin returned neither a token nor a certificate".into());
            }
            None => {}
        }
        let issue = move || run()?.bearer().ok_or("the exec plugin returned no token".to_owned());
        bearer.map(|first| Credential::refreshed(AUTHORIZATION, first, issue)).transpose()
    }

    fn run(&self, info: &str, interactive: bool) -> Result<Status, String> {
        let output = Command::new(&self.command)
            .args(self.args.iter().flatten())
            .envs(self.env.iter().flatten().map(|variable| (&variable.name, &variable.value)))
            .env("KUBERNETES_EXEC_INFO", info)
            .stdin(if interactive { Stdio::inherit() } else { Stdio::null() })
            .stderr(Stdio::inherit())
            .output();
        let hint = self.install_hint.as_deref().unwrap_or_default();
        let output = output.map_err(|error| format!("{error}\n{hint}").trim_end().to_owned())?;
        if !output.status.success() {
            return Err(format!("ended with {}", output.status));
        }
        let credential: ExecCredential = serde_json::from_slice(&output.stdout)
            .map_err(|_| "its output is not an ExecCredential".to_owned())?;
        Ok(credential.status)
    }
}
