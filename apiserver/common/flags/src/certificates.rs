//! Flags for the certificates that the Kubernetes API generates, publishes and signs with.

use std::net::IpAddr;
use std::path::PathBuf;

use clap::{ArgAction, Args};
use mainstay_net::tls::Curve;

/// Generated certificates, and the CA that the built-in controllers use.
#[derive(Debug, Clone, Args)]
pub(crate) struct CertificateFlags {
    /// Comma-separated additional DNS names and IP addresses for the generated serving certificate
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = parse_name)]
    pub(crate) tls_san: Vec<String>,
    /// Comma-separated key exchange groups that the Kubernetes API allows, by their IANA numbers
    /// [default: 23 (P-256), 24 (P-384), 29 (X25519) and 4588 (X25519MLKEM768)]
    #[arg(long, value_name = "NUMBERS", value_delimiter = ',')]
    pub(crate) tls_curve_preferences: Vec<Curve>,
    /// Directory with apiserver.crt and apiserver.key, which are served unless --tls-cert-file is
    /// set. With --generate-ca=false, a missing pair is created there
    #[arg(long, value_name = "DIR")]
    pub(crate) cert_dir: Option<PathBuf>,
    /// Keep a cluster CA, client certificates and admin.kubeconfig in the data directory. With
    /// false, only the files named by flags are trusted. `apiserver --cert-dir` without --data-dir
    /// implies false
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) generate_ca: bool,
    /// PEM CA bundle that is published to pods as kube-root-ca.crt [default: the CA that issued
    /// the serving certificate, if it is known]
    #[arg(long, value_name = "FILE")]
    pub(crate) root_ca_file: Option<PathBuf>,
    /// PEM CA certificate that signs approved CertificateSigningRequests [default: the generated
    /// CA, unless --tls-cert-file and --client-ca-file name an external one]
    #[arg(long, value_name = "FILE", requires = "cluster_signing_key_file")]
    pub(crate) cluster_signing_cert_file: Option<PathBuf>,
    /// PEM private key for --cluster-signing-cert-file
    #[arg(long, value_name = "FILE", requires = "cluster_signing_cert_file")]
    pub(crate) cluster_signing_key_file: Option<PathBuf>,
}

/// Validates a subject alternative name, and returns it in canonical form.
pub fn parse_name(text: &str) -> Result<String, String> {
    let text = text.trim();
    if let Ok(address) = text.parse::<IpAddr>() {
        return Ok(address.to_string());
    }
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
    };
    let domain = text.strip_prefix("*.").unwrap_or(text);
    if domain.len() <= 253 && domain.split('.').all(is_label) {
        Ok(text.to_ascii_lowercase())
    } else {
        Err("must be a DNS name or an IP address, without scheme or port".to_owned())
    }
}

/// The host of `HOST` or `HOST:PORT`.
pub(crate) fn without_port(name: &str) -> &str {
    match name.rsplit_once(':') {
        Some((host, _)) if name.parse::<IpAddr>().is_err() => host.trim_matches(['[', ']']),
        _ => name,
    }
}
