//! How to reach a running server: etcdctl's TLS and login flags, and where its cost is read.

use super::Given;
use clap::Args;
use http::HeaderMap;
use mainstay_generator::limits;
use mainstay_generator::load::etcd_client::{check_responds, log_in};
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::tls::TlsSettings;
use mainstay_generator::proc;
use mainstay_generator::result::cost::CostSource;
use mainstay_generator::result::identity::Settings;
use std::path::PathBuf;

/// The default of etcdctl, and of `mainstay store`. `mainstay serve` has TLS on that port.
pub(super) const DEFAULT_ENDPOINT: &str = "http://127.0.0.1:2379";

// The flags and environment variables of etcdctl.
#[derive(Args, Clone, Debug, Default)]
pub(crate) struct EtcdConnection {
    /// CA bundle that verifies etcd's certificate [default: the system's].
    #[arg(long, env = "ETCDCTL_CACERT", value_name = "FILE")]
    cacert: Option<PathBuf>,
    /// Client certificate for etcd.
    #[arg(long, env = "ETCDCTL_CERT", value_name = "FILE", requires = "key")]
    cert: Option<PathBuf>,
    /// Key of the client certificate.
    #[arg(long, env = "ETCDCTL_KEY", value_name = "FILE", requires = "cert")]
    key: Option<PathBuf>,
    /// Do not verify etcd's certificate.
    #[arg(long)]
    insecure_skip_tls_verify: bool,
    /// Log in to etcd as this user.
    #[arg(long, env = "ETCDCTL_USER", hide_env_values = true, value_name = "NAME[:PASSWORD]")]
    user: Option<String>,
    /// The password of --user.
    #[arg(long, env = "ETCDCTL_PASSWORD", hide_env_values = true, requires = "user")]
    password: Option<String>,
}

impl EtcdConnection {
    pub(crate) const FLAGS: [&str; 6] =
        ["cacert", "cert", "key", "insecure_skip_tls_verify", "user", "password"];

    /// As for etcdctl, an address without a scheme uses TLS if any TLS flag is set.
    fn uses_tls(&self, url: &str) -> bool {
        let implies_tls =
            self.cacert.is_some() || self.cert.is_some() || self.insecure_skip_tls_verify;
        url.starts_with("https://") || (implies_tls && !url.contains("://"))
    }

    /// The parameters of a load that TLS and a login add. Both cost the server time.
    pub(crate) fn settings(&self, urls: &[String]) -> Settings {
        let all =
            [("tls", urls.iter().any(|url| self.uses_tls(url))), ("login", self.user.is_some())];
        let used = all.into_iter().filter(|(_, is_used)| *is_used);
        used.map(|(name, _)| (name.to_owned(), true.into())).collect()
    }

    /// Parses the URLs, and logs in if a user is given.
    pub(crate) fn endpoints(
        &self,
        urls: &[String],
        given: &Given,
    ) -> Result<Vec<Endpoint>, String> {
        let all_plain = !urls.iter().any(|url| self.uses_tls(url));
        given.refuse(all_plain, &Self::FLAGS[..4], "with http:// endpoints")?;
        given.refuse(
            self.insecure_skip_tls_verify,
            &["cacert"],
            "with --insecure-skip-tls-verify",
        )?;
        let mut endpoints = Vec::new();
        for url in urls {
            let endpoint = Endpoint::parse(url.strip_prefix("https://").unwrap_or(url))?;
            endpoints.push(if self.uses_tls(url) {
                endpoint.with_tls(self.tls()?.build(&endpoint)?)
            } else {
                endpoint
            });
        }
        let login = self.user.as_deref().map(|user| match &self.password {
            Some(password) => Ok((user, password.as_str())),
            None => user.split_once(':').ok_or("--user needs NAME:PASSWORD, or --password"),
        });
        let login = login.transpose()?;
        if urls == [DEFAULT_ENDPOINT] {
            check_responds(&endpoints[0]).map_err(|error| {
                format!(
                    "{DEFAULT_ENDPOINT}: {error}. `mainstay serve` requires TLS and a client \
                     certificate: run `. DATA_DIR/admin.env` first. For another server, give --endpoints"
                )
            })?;
        }
        let Some((name, password)) = login else { return Ok(endpoints) };
        let credential = log_in(&endpoints, name, password, limits::CONNECT_TIMEOUT)?;
        let with_token = |at: Endpoint| at.with_headers(HeaderMap::new(), Some(credential.clone()));
        Ok(endpoints.into_iter().map(with_token).collect())
    }

    fn tls(&self) -> Result<TlsSettings, String> {
        let read = |flag: &str, path: &Option<PathBuf>| {
            let read = |path: &PathBuf| {
                mainstay_text::read_ascii(path)
                    .map(String::into_bytes)
                    .map_err(|error| format!("--{flag} {}: {error}", path.display()))
            };
            path.as_ref().map(read).transpose()
        };
        Ok(TlsSettings {
            authorities: read("cacert", &self.cacert)?,
            identity: read("cert", &self.cert)?.zip(read("key", &self.key)?),
            skip_verification: self.insecure_skip_tls_verify,
            server_name: None,
        })
    }
}

/// Where the cost of the servers at `endpoints` is read. An `https` URL gets their TLS settings,
/// but no token.
pub(crate) fn cost_source(
    pids: &[u32],
    metrics_urls: &[String],
    endpoints: &[Endpoint],
) -> Result<CostSource, String> {
    if !pids.is_empty() {
        proc::sample_all(pids).map_err(|error| format!("--server-pids: {error}"))?;
        return Ok(CostSource::Processes(pids.to_vec(), Vec::new()));
    }
    let parse = |url: &String| {
        let url = url.trim_end_matches("/metrics");
        let Some(authority) = url.strip_prefix("https://") else { return Endpoint::parse(url) };
        let endpoint = Endpoint::parse(authority)?;
        let mut tls =
            TlsSettings { skip_verification: true, ..TlsSettings::default() }.build(&endpoint)?;
        tls.config = endpoints[0].tls().ok_or("https needs a server that uses TLS")?.config.clone();
        Ok(endpoint.with_tls(tls))
    };
    let named: Result<Vec<_>, String> = metrics_urls.iter().map(parse).collect();
    let named = named.map_err(|error| format!("--metrics-urls: {error}"))?;
    Ok(CostSource::Metrics(if named.is_empty() { endpoints.to_vec() } else { named }))
}
