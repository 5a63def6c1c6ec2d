//! Flags for the listener of the Kubernetes API.

use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

use clap::{ArgAction, Args};
use mainstay_net::tls::NamedFiles;

/// The addresses and certificates with which the Kubernetes API is served.
#[derive(Debug, Clone, Args)]
pub(crate) struct ServingFlags {
    /// IP address to listen on for Kubernetes clients. The default is 0.0.0.0 if
    /// --advertise-address is an address of this machine
    #[arg(long, value_name = "IP", default_value_t = IpAddr::V4(Ipv4Addr::LOCALHOST))]
    pub(crate) bind_address: IpAddr,
    /// IP address advertised to clients and used as the endpoint of the `kubernetes` Service
    /// [default: --bind-address or, if that is a wildcard, the address of the default route]
    #[arg(long, value_name = "IP")]
    pub(crate) advertise_address: Option<IpAddr>,
    /// Port advertised with --advertise-address, as in k3s; 0 for --secure-port
    #[arg(long, value_name = "PORT", default_value_t = 0)]
    pub(crate) advertise_port: u16,
    /// Port to listen on for Kubernetes clients
    #[arg(long, value_name = "PORT", default_value_t = 6443)]
    pub(crate) secure_port: u16,
    /// Host name used in external URLs, such as the issuer's JWKS URL [default:
    /// --advertise-address]
    #[arg(long, value_name = "NAME")]
    pub(crate) external_hostname: Option<String>,
    /// Serve the Kubernetes API over HTTP/1.1 only
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) disable_http2_serving: bool,
    /// PEM serving certificate for the Kubernetes API [default: a generated one]
    #[arg(long, value_name = "FILE", requires = "tls_private_key_file")]
    pub(crate) tls_cert_file: Option<PathBuf>,
    /// PEM private key for --tls-cert-file
    #[arg(long, value_name = "FILE", requires = "tls_cert_file")]
    pub(crate) tls_private_key_file: Option<PathBuf>,
    /// Additional serving certificate, selected by SNI: CERTIFICATE,KEY or
    /// CERTIFICATE,KEY:NAME,*.DOMAIN. May be repeated
    #[arg(long, value_name = "FILES", value_parser = parse_named)]
    pub(crate) tls_sni_cert_key: Vec<NamedFiles>,
    /// PEM CA bundle for verifying Kubernetes client certificates, in addition to the generated CA
    #[arg(long, value_name = "FILE")]
    pub(crate) client_ca_file: Option<PathBuf>,
}

/// A certificate for the given SNI names or, if none are given, for the names it contains.
fn parse_named(text: &str) -> Result<NamedFiles, String> {
    let (files, names) = text.split_once(':').unwrap_or((text, ""));
    let (certificate, key) = files
        .split_once(',')
        .filter(|(certificate, key)| !certificate.is_empty() && !key.is_empty())
        .ok_or("must be CERTIFICATE,KEY or CERTIFICATE,KEY:NAME,*.DOMAIN")?;
    let names = names.split(',').map(str::trim).filter(|name| !name.is_empty());
    Ok(NamedFiles {
        certificate: certificate.into(),
        key: key.into(),
        names: names.map(str::to_ascii_lowercase).collect(),
    })
}
