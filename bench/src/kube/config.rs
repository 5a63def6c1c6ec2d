//! Reads the server address, CA and client certificate from a kubeconfig.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use futures_rustls::rustls::crypto::aws_lc_rs;
use futures_rustls::rustls::pki_types::pem::PemObject;
use futures_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use futures_rustls::rustls::{CipherSuite, ClientConfig, RootCertStore};
use serde::Deserialize;

use crate::load::grpc::Endpoint;
use crate::load::link::Tls;

/// An API server and our identity there.
#[derive(Clone, Debug)]
pub struct Target {
    /// Its address.
    pub endpoint: Endpoint,
    /// How to connect.
    pub tls: Tls,
    /// The directory of the client CA, for loads that sign node certificates.
    pub certificates: PathBuf,
}

#[derive(Deserialize)]
struct Kubeconfig {
    #[serde(rename = "current-context", default)]
    current_context: String,
    #[serde(default)]
    contexts: Vec<NamedContext>,
    #[serde(default)]
    clusters: Vec<NamedCluster>,
    #[serde(default)]
    users: Vec<NamedUser>,
}

#[derive(Deserialize)]
struct NamedContext {
    name: String,
    context: Context,
}

#[derive(Deserialize)]
struct Context {
    cluster: String,
    user: String,
}

#[derive(Deserialize)]
struct NamedCluster {
    name: String,
    cluster: Cluster,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Cluster {
    server: String,
    certificate_authority: Option<String>,
    certificate_authority_data: Option<String>,
}

#[derive(Deserialize)]
struct NamedUser {
    name: String,
    user: User,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct User {
    client_certificate: Option<String>,
    client_certificate_data: Option<String>,
    client_key: Option<String>,
    client_key_data: Option<String>,
}

/// Reads the current context of the kubeconfig at `path`.
///
/// # Errors
/// Says which part is missing or unreadable.
pub fn read(path: &Path) -> Result<Target, String> {
    let text = std::fs::read_to_string(path)
        .map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    let base = path.parent().unwrap_or(Path::new("."));
    parse(&text, base).map_err(|error| format!("{}: {error}", path.display()))
}

fn parse(text: &str, base: &Path) -> Result<Target, String> {
    let config: Kubeconfig = serde_saphyr::from_str(text).map_err(|error| error.to_string())?;
    let current = &config.current_context;
    let context = config.contexts.iter().find(|context| &context.name == current);
    let context = &context.ok_or_else(|| format!("no context {current:?}"))?.context;
    let cluster = config.clusters.iter().find(|cluster| cluster.name == context.cluster);
    let cluster = &cluster.ok_or_else(|| format!("no cluster {:?}", context.cluster))?.cluster;
    let user = config.users.iter().find(|user| user.name == context.user);
    let user = &user.ok_or_else(|| format!("no user {:?}", context.user))?.user;

    let authority = cluster
        .server
        .strip_prefix("https://")
        .ok_or_else(|| format!("server {:?} is no https:// URL", cluster.server))?;
    let endpoint = Endpoint::parse(authority)?;
    let host = endpoint.authority().rsplit_once(':').map_or("", |(host, _)| host);
    let host = host.trim_start_matches('[').trim_end_matches(']').to_owned();
    let name = ServerName::try_from(host).map_err(|error| error.to_string())?;

    let file = |data: &Option<String>, path: &Option<String>, what: &str| {
        pem(data.as_deref(), path.as_deref(), base).map_err(|error| format!("{what}: {error}"))
    };
    let authorities = file(
        &cluster.certificate_authority_data,
        &cluster.certificate_authority,
        "certificate-authority",
    )?;
    let certificate =
        file(&user.client_certificate_data, &user.client_certificate, "client-certificate")?;
    let key = file(&user.client_key_data, &user.client_key, "client-key")?;
    let config = client_config(&authorities, &certificate, &key)?;
    Ok(Target {
        endpoint,
        tls: Tls { config: Arc::new(config), name },
        certificates: base.join("pki"),
    })
}

fn pem(data: Option<&str>, path: Option<&str>, base: &Path) -> Result<Vec<u8>, String> {
    match (data, path) {
        (Some(data), _) => BASE64_STANDARD.decode(data).map_err(|error| error.to_string()),
        (None, Some(path)) => {
            std::fs::read(base.join(path)).map_err(|error| format!("{path}: {error}"))
        }
        (None, None) => Err("missing (only client certificates can be used here)".to_owned()),
    }
}

fn client_config(
    authorities: &[u8],
    certificate: &[u8],
    key: &[u8],
) -> Result<ClientConfig, String> {
    let certificates = |pem: &[u8]| {
        CertificateDer::pem_slice_iter(pem)
            .map(|one| one.map(CertificateDer::into_owned))
            .collect::<Result<Vec<_>, _>>()
            .map_err(|error| format!("no certificate: {error}"))
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(authorities)?);
    let key = PrivateKeyDer::from_pem_slice(key).map_err(|error| format!("no key: {error}"))?;
    // Prefer the cipher that Go's clients prefer, so that all servers use the same one.
    let mut provider = aws_lc_rs::default_provider();
    provider
        .cipher_suites
        .sort_by_key(|suite| suite.suite() != CipherSuite::TLS13_AES_128_GCM_SHA256);
    let mut config = ClientConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .with_root_certificates(roots)
        .with_client_auth_cert(certificates(certificate)?, key)
        .map_err(|error| error.to_string())?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_missing_is_named() {
        let whole = "current-context: a\ncontexts: [{name: a, context: {cluster: c, user: u}}]\n\
                     clusters: [{name: c, cluster: {server: 'https://127.0.0.1:6443'}}]\n\
                     users: [{name: u, user: {token: x}}]\n";
        for (text, expected) in [
            (whole.replace("{name: a,", "{name: b,"), "no context \"a\""),
            (whole.replace("{name: c,", "{name: d,"), "no cluster \"c\""),
            (whole.replace("{name: u,", "{name: v,"), "no user \"u\""),
            (whole.replace("https:", "http:"), "is no https:// URL"),
            (whole.to_owned(), "certificate-authority: missing"),
        ] {
            let error = parse(&text, Path::new(".")).map(|_| ()).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
