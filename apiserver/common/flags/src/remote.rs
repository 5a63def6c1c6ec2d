//! Flags for an API server backed by an external etcd, with kube-apiserver's names.

use std::path::PathBuf;

use clap::Args;
use http::Uri;

use super::ServeFlags;

/// The flags of `mainstay apiserver`.
#[derive(Debug, Clone, Args)]
pub(crate) struct ApiserverFlags {
    /// Comma-separated URLs of the etcd members: http, https, unix or unixs
    #[arg(long, value_name = "URLS", value_delimiter = ',', required = true, value_parser = parse_server)]
    pub(crate) etcd_servers: Vec<Uri>,
    /// Comma-separated per-resource etcd clusters: GROUP/RESOURCE#URL;URL, such as
    /// /events#https://10.0.0.9:2379. Overriding any resource but events requires --controllers=-*
    #[arg(long, value_name = "OVERRIDES", value_delimiter = ',', value_parser = ServersOverride::parse)]
    pub(crate) etcd_servers_overrides: Vec<ServersOverride>,
    /// PEM CA bundle for verifying etcd [default: the system's roots]
    #[arg(long, value_name = "FILE")]
    pub(crate) etcd_cafile: Option<PathBuf>,
    /// PEM client certificate presented to etcd
    #[arg(long, value_name = "FILE", requires = "etcd_keyfile")]
    pub(crate) etcd_certfile: Option<PathBuf>,
    /// PEM private key for --etcd-certfile
    #[arg(long, value_name = "FILE", requires = "etcd_certfile")]
    pub(crate) etcd_keyfile: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) serve: ServeFlags,
}

/// A resource that is stored in a separate etcd cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ServersOverride {
    pub(crate) group: String,
    /// The plural resource name.
    pub(crate) resource: String,
    pub(crate) servers: Vec<Uri>,
}

impl ServersOverride {
    fn parse(text: &str) -> Result<ServersOverride, String> {
        let form = "must be GROUP/RESOURCE#URL;URL, as in /events#https://10.0.0.9:2379";
        let (resource, servers) = text.split_once('#').ok_or(form)?;
        let (group, resource) = resource.split_once('/').ok_or(form)?;
        let servers = servers.split(';').map(parse_server).collect::<Result<_, _>>()?;
        Ok(ServersOverride { group: group.to_owned(), resource: resource.to_owned(), servers })
    }
}

/// Flags in `StoreFlags` that also apply without a store.
pub(crate) const SHARED_FLAGS: &[&str] = &[
    "config-file",
    "warning-apply-duration",
    "warning-unary-request-duration",
    "feature-gates",
    "data-dir",
    "cores",
    "io-backend",
    "io-polling",
    "log-level",
    "log-format",
    "log-outputs",
    "v",
    "max-connections",
    "max-concurrent-streams",
    "max-held-bytes",
    "max-memory-bytes",
    "cipher-suites",
    "tls-min-version",
    "tls-max-version",
];

/// Parses an endpoint of etcd's Go client. A Unix socket becomes `unix://localhost/ABSOLUTE-PATH`.
fn parse_server(text: &str) -> Result<Uri, String> {
    let text = match text.split_once(':') {
        Some((scheme @ ("unix" | "unixs"), path)) => {
            let path = std::path::absolute(path.strip_prefix("//").unwrap_or(path));
            format!("{scheme}://localhost{}", path.map_err(|error| error.to_string())?.display())
        }
        _ => text.to_owned(),
    };
    let url: Uri = text.parse().map_err(|error| format!("{error}"))?;
    match (url.scheme_str(), url.port()) {
        (Some("http" | "https"), Some(_)) => Ok(url),
        (Some("unix" | "unixs"), _) if text.ends_with(url.path()) => Ok(url),
        _ => {
            Err("must be a URL with a port, as in https://10.0.0.1:2379, or unix://PATH".to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overrides_name_a_resource_and_its_servers() {
        let one = ServersOverride::parse("/events#http://a:1;http://b:2").expect("an override");
        assert_eq!((one.group.as_str(), one.resource.as_str()), ("", "events"));
        let servers: Vec<String> = one.servers.iter().map(ToString::to_string).collect();
        assert_eq!(servers, ["http://a:1/", "http://b:2/"]);
        for bad in ["events#http://a:1", "/events", "/events#a", "/events#"] {
            assert!(ServersOverride::parse(bad).is_err(), "{bad}");
        }
    }
}
