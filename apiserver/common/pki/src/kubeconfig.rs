//! Self-contained kubeconfig files.

use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::Shared;

/// How a user authenticates.
#[derive(Clone, Copy)]
pub enum Credential<'a> {
    /// A certificate and its key, in PEM.
    Certificate(&'a [u8], &'a [u8]),
    Token(&'a str),
}

/// A name that no other server's kubeconfigs have, so that they can be merged. Rotations leave it as it is.
pub fn cluster_name(data_dir: &Path, keys: &Shared, server: &str) -> String {
    let keys = keys.fingerprints();
    let origin = keys.first_key.unwrap_or(keys.service_account_key);
    let hash = digest(&SHA256, format!("{origin} {server}").as_bytes());
    let suffix = String::from_iter(hash.as_ref()[..4].iter().map(|byte| format!("{byte:02x}")));
    let resolved = data_dir.canonicalize().unwrap_or_default();
    format!("{}-{suffix}", resolved.file_name().unwrap_or_default().display())
}

/// Renders a kubeconfig with embedded credentials. Its user and its context are named `USER@CLUSTER`.
pub fn render(
    cluster: &str,
    server: &str,
    authority: &[u8],
    user: &str,
    credential: Credential<'_>,
) -> String {
    let credential = match credential {
        Credential::Certificate(certificate, key) => format!(
            "client-certificate-data: {}\n    client-key-data: {}",
            STANDARD.encode(certificate),
            STANDARD.encode(key)
        ),
        Credential::Token(token) => format!("token: {}", quoted(token)),
    };
    let context = quoted(&format!("{user}@{cluster}"));
    let cluster = quoted(cluster);
    format!(
        "apiVersion: v1
kind: Config
clusters:
- name: {cluster}
  cluster:
    server: {server}
    certificate-authority-data: {}
users:
- name: {context}
  user:
    {credential}
contexts:
- name: {context}
  context:
    cluster: {cluster}
    user: {context}
current-context: {context}
preferences: {{}}
",
        STANDARD.encode(authority),
    )
}

/// A JSON string is also a YAML scalar.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kubeconfig_is_complete() {
        let text = render(
            "one",
            "https://127.0.0.1:6443",
            b"a",
            "jane",
            Credential::Certificate(b"b", b"c"),
        );
        for line in [
            "    server: https://127.0.0.1:6443",
            "    certificate-authority-data: YQ==",
            "    client-key-data: Yw==",
            "- name: \"jane@one\"",
            "current-context: \"jane@one\"",
        ] {
            assert!(text.lines().any(|own| own == line), "{line} is not in {text}");
        }
    }
}
