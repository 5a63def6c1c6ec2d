//! Peer TLS flags.

use std::path::PathBuf;

use clap::Args;
use mainstay_net::peers::PeerTlsOptions;
use mainstay_net::tls::{AllowedNames, TlsPolicy};

/// TLS between members. Files are reloaded when they change.
#[derive(Debug, Clone, Args)]
pub(crate) struct PeerTlsFlags {
    /// PEM certificate for https peer URLs
    #[arg(long, value_name = "FILE", requires = "peer_key_file")]
    pub(crate) peer_cert_file: Option<PathBuf>,
    /// PEM private key for --peer-cert-file
    #[arg(long, value_name = "FILE", requires = "peer_cert_file")]
    pub(crate) peer_key_file: Option<PathBuf>,
    /// PEM client certificate presented to other members [default: --peer-cert-file]
    #[arg(long, value_name = "FILE", requires = "peer_client_key_file")]
    pub(crate) peer_client_cert_file: Option<PathBuf>,
    /// PEM private key for --peer-client-cert-file
    #[arg(long, value_name = "FILE", requires = "peer_client_cert_file")]
    pub(crate) peer_client_key_file: Option<PathBuf>,
    /// PEM CA bundle for verifying other members. Implies --peer-client-cert-auth
    #[arg(long, value_name = "FILE")]
    pub(crate) peer_trusted_ca_file: Option<PathBuf>,
    /// Require a client certificate from other members
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) peer_client_cert_auth: bool,
    /// Encrypt peer traffic with generated self-signed certificates, without authentication
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL", conflicts_with = "peer_cert_file")]
    pub(crate) peer_auto_tls: bool,
    /// Certificate revocation lists for members: PEM, or a single list in DER
    #[arg(long, value_name = "FILE")]
    pub(crate) peer_crl_file: Option<PathBuf>,
    /// Comma-separated common names allowed in a member's certificate
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub(crate) peer_cert_allowed_cn: Vec<String>,
    /// Comma-separated DNS names and IP addresses, of which a member's certificate must contain one
    #[arg(
        long,
        value_name = "NAMES",
        value_delimiter = ',',
        conflicts_with = "peer_cert_allowed_cn"
    )]
    pub(crate) peer_cert_allowed_hostname: Vec<String>,
    /// Do not check a member's address against the SANs of its client certificate
    #[arg(long, alias = "experimental-peer-skip-client-san-verification", num_args = 0..=1,
          require_equals = true, default_missing_value = "true", default_value_t = false,
          action = clap::ArgAction::Set, hide_default_value = true, value_name = "BOOL")]
    pub(crate) peer_skip_client_san_verification: bool,
}

impl PeerTlsFlags {
    /// `policy` is shared by all listeners.
    pub(crate) fn options(&self, policy: TlsPolicy) -> PeerTlsOptions {
        PeerTlsOptions {
            certificate: self.peer_cert_file.clone(),
            key: self.peer_key_file.clone(),
            client_certificate: self.peer_client_cert_file.clone(),
            client_key: self.peer_client_key_file.clone(),
            trusted_ca: self.peer_trusted_ca_file.clone(),
            revoked: self.peer_crl_file.clone(),
            client_cert_auth: self.peer_client_cert_auth,
            auto_tls: self.peer_auto_tls,
            allowed: AllowedNames {
                common_names: self.peer_cert_allowed_cn.clone(),
                host_names: self.peer_cert_allowed_hostname.clone(),
            },
            skips_address_check: self.peer_skip_client_san_verification,
            policy,
        }
    }
}
