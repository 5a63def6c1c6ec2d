//! Self-contained kubeconfig files.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

/// How a user authenticates.
#[derive(Clone, Copy)]
pub enum Credential<'a> {
    /// A certificate and its key, in PEM.
    Certificate(&'a [u8], &'a [u8]),
    Token(&'a str),
}

/// Renders the administrator's kubeconfig.
pub(super) fn render(server: &str, authority: &[u8], certificate: &[u8], key: &[u8]) -> String {
    render_for(server, authority, "kubernetes-admin", Credential::Certificate(certificate, key))
}

/// Renders a kubeconfig with embedded credentials.
pub fn render_for(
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
    let context = quoted(&format!("{user}@mainstay"));
    let user = quoted(user);
    format!(
        "apiVersion: v1
kind: Config
clusters:
- name: mainstay
  cluster:
    server: {server}
    certificate-authority-data: {}
users:
- name: {user}
  user:
    {credential}
contexts:
- name: {context}
  context:
    cluster: mainstay
    user: {user}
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
        let text = render("https://127.0.0.1:6443", b"a", b"b", b"c");
        for line in [
            "    server: https://127.0.0.1:6443",
            "    certificate-authority-data: YQ==",
            "    client-key-data: Yw==",
            "- name: \"kubernetes-admin@mainstay\"",
            "current-context: \"kubernetes-admin@mainstay\"",
        ] {
            assert!(text.lines().any(|own| own == line), "{line} is not in {text}");
        }
    }
}
