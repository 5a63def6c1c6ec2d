//! TLS flags: certificates of the etcd API, and versions and cipher suites of all listeners.

use std::path::PathBuf;

use clap::Args;
use mainstay_net::tls::{AllowedNames, CipherName, TlsPolicy, Version};

/// TLS for etcd clients. Files are reloaded when they change.
#[derive(Debug, Clone, Args)]
pub(crate) struct TlsFlags {
    /// PEM serving certificate for https and unixs client URLs [default: a generated one]
    #[arg(long, value_name = "FILE", requires = "key_file")]
    pub(crate) cert_file: Option<PathBuf>,
    /// PEM private key for --cert-file
    #[arg(long, value_name = "FILE", requires = "cert_file")]
    pub(crate) key_file: Option<PathBuf>,
    /// Use a generated certificate, which is also the default without --cert-file
    #[arg(long, conflicts_with = "cert_file", num_args = 0..=1, require_equals = true,
          default_missing_value = "true", action = clap::ArgAction::Set, value_name = "BOOL")]
    pub(crate) auto_tls: Option<bool>,
    /// PEM CA bundle for verifying etcd clients. Implies --client-cert-auth. Its certificates have
    /// full access, so do not name Kubernetes' CA
    #[arg(long, value_name = "FILE")]
    pub(crate) trusted_ca_file: Option<PathBuf>,
    /// Require a certificate from etcd clients on https and unixs client URLs. Without
    /// --trusted-ca-file, one of the Kubernetes CA with the group system:masters
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true",
          default_value_t = false, action = clap::ArgAction::Set, hide_default_value = true,
          value_name = "BOOL")]
    pub(crate) client_cert_auth: bool,
    /// Certificate revocation lists for etcd clients: PEM, or a single list in DER
    #[arg(long, value_name = "FILE")]
    pub(crate) client_crl_file: Option<PathBuf>,
    /// Comma-separated common names allowed in an etcd client's certificate
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    pub(crate) client_cert_allowed_cn: Vec<String>,
    /// Comma-separated DNS names and IP addresses, of which an etcd client's certificate must
    /// contain one
    #[arg(
        long,
        value_name = "NAMES",
        value_delimiter = ',',
        conflicts_with = "client_cert_allowed_cn"
    )]
    pub(crate) client_cert_allowed_hostname: Vec<String>,
    /// Comma-separated TLS 1.2 cipher suites, for all listeners [default: all supported]
    #[arg(long, alias = "tls-cipher-suites", value_name = "NAMES", value_delimiter = ',')]
    pub(crate) cipher_suites: Vec<CipherName>,
    /// Minimum TLS version for all listeners: TLS1.2 or TLS1.3
    #[arg(long, value_name = "VERSION", default_value = "TLS1.2")]
    pub(crate) tls_min_version: Version,
    /// Maximum TLS version for all listeners: TLS1.2 or TLS1.3
    #[arg(long, value_name = "VERSION", default_value = "TLS1.3")]
    pub(crate) tls_max_version: Version,
}

impl TlsFlags {
    /// Whether etcd clients must present a certificate. As in etcd, a trusted CA implies this, and
    /// so do a revocation list and allowed names.
    pub(crate) fn asks_for_certificates(&self) -> bool {
        self.client_cert_auth
            || self.trusted_ca_file.is_some()
            || self.client_crl_file.is_some()
            || !self.allowed_names().is_empty()
    }

    pub(crate) fn allowed_names(&self) -> AllowedNames {
        AllowedNames {
            common_names: self.client_cert_allowed_cn.clone(),
            host_names: self.client_cert_allowed_hostname.clone(),
        }
    }

    pub(crate) fn policy(&self) -> TlsPolicy {
        TlsPolicy {
            least: self.tls_min_version,
            most: self.tls_max_version,
            suites: self.cipher_suites.clone(),
        }
    }
}
