//! `--egress-selector-config-file`: the tunnels through which each kind of destination is reached.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use http::Uri;
use mainstay_json::Value;
use mainstay_net::client::{Client, TlsPaths, Tunnel};

use crate::config_file::{self, Shape};

const TLS: Shape = Shape::Struct(&[
    ("caBundle", Shape::String),
    ("clientCert", Shape::String),
    ("clientKey", Shape::String),
    ("tlsServerName", Shape::String),
]);
const TRANSPORT: Shape = Shape::Struct(&[
    ("tcp", Shape::Struct(&[("url", Shape::String), ("tlsConfig", TLS)])),
    ("uds", Shape::Struct(&[("udsName", Shape::String)])),
]);
const SELECTION: Shape = Shape::Struct(&[
    ("name", Shape::String),
    ("connection", Shape::Struct(&[("proxyProtocol", Shape::String), ("transport", TRANSPORT)])),
]);
const FILE: Shape = Shape::Struct(&[
    ("apiVersion", Shape::String),
    ("kind", Shape::String),
    ("egressSelections", Shape::List(&SELECTION)),
]);

/// A kind of destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Selection {
    /// Kubelets, pods and Services, with the webhooks and aggregated API servers behind those.
    Cluster,
    /// Webhooks that have a URL, and the tracing collector.
    ControlPlane,
    /// An external etcd.
    Etcd,
}

/// The selections of the OIDC issuers that have one, by issuer URL.
pub type IssuerSelections = BTreeMap<String, Selection>;

/// The selections that the operator has configured. One without a tunnel connects directly.
#[derive(Debug, Clone, Default)]
pub struct Egress(BTreeMap<Selection, Option<Arc<Tunnel>>>);

impl Egress {
    /// Reads an `EgressSelectorConfiguration`, and checks the certificates that it names.
    pub fn read(path: &Path) -> Result<Egress, String> {
        let document = config_file::read(path, FILE)?;
        Egress::of(&document).map_err(|reason| format!("{}: {reason}", path.display()))
    }

    fn of(document: &Value) -> Result<Egress, String> {
        if document["kind"] != "EgressSelectorConfiguration" {
            return Err("kind: must be EgressSelectorConfiguration".to_owned());
        }
        let mut egress = Egress::default();
        let entries = document["egressSelections"].as_array().into_iter().flatten();
        for (index, entry) in entries.enumerate() {
            egress.add(entry).map_err(|reason| format!("egressSelections[{index}].{reason}"))?;
        }
        Ok(egress)
    }

    fn add(&mut self, entry: &Value) -> Result<(), String> {
        let name = text(&entry["name"]);
        let selection = match name.to_lowercase().as_str() {
            "cluster" => Selection::Cluster,
            "controlplane" | "master" => Selection::ControlPlane,
            "etcd" => Selection::Etcd,
            _ => return Err(format!("name: {name:?} is not one of cluster, controlplane, etcd")),
        };
        let tunnel = tunnel(&entry["connection"]).map_err(|it| format!("connection.{it}"))?;
        let tunnel = tunnel.map(Arc::new);
        match self.0.insert(selection, tunnel.clone()) {
            Some(earlier) if earlier != tunnel => Err(format!("name: {name:?} appears twice")),
            _ => Ok(()),
        }
    }

    /// Whether the file has this selection, even as a direct one.
    pub fn has(&self, selection: Selection) -> bool {
        self.0.contains_key(&selection)
    }

    /// `None` to connect directly.
    pub fn tunnel(&self, selection: Selection) -> Option<Arc<Tunnel>> {
        self.0.get(&selection).cloned().flatten()
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn tunnel(connection: &Value) -> Result<Option<Tunnel>, String> {
    let transport = &connection["transport"];
    let tcp = &transport["tcp"];
    let uds = &transport["uds"];
    let socket = || match text(&uds["udsName"]) {
        "" => Err("transport.uds.udsName: must name a Unix socket".to_owned()),
        name => Ok(PathBuf::from(name)),
    };
    let tunnel = match (text(&connection["proxyProtocol"]), !tcp.is_null(), !uds.is_null()) {
        ("Direct", ..) if transport.is_null() => return Ok(None),
        ("Direct", ..) => return Err("transport: must be absent for Direct".to_owned()),
        ("GRPC", _, true) => Tunnel::Konnectivity(socket()?),
        ("GRPC", ..) => return Err("transport.uds: must be set for GRPC".to_owned()),
        ("HTTPConnect", false, true) => Tunnel::HttpConnectUnix(socket()?),
        ("HTTPConnect", true, false) => {
            over_tcp(tcp).map_err(|it| format!("transport.tcp.{it}"))?
        }
        ("HTTPConnect", ..) => {
            return Err("transport: must have either tcp or uds for HTTPConnect".to_owned());
        }
        (other, ..) => {
            return Err(format!(
                "proxyProtocol: {other:?} is not one of Direct, HTTPConnect, GRPC"
            ));
        }
    };
    Ok(Some(tunnel))
}

fn over_tcp(tcp: &Value) -> Result<Tunnel, String> {
    let invalid = || "url: must be https://HOST:PORT or http://HOST:PORT".to_owned();
    let url: Uri = text(&tcp["url"]).parse().map_err(|_| invalid())?;
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let port = url.port_u16().filter(|_| !host.is_empty()).ok_or_else(invalid)?;
    let config = &tcp["tlsConfig"];
    let given = |name: &str| Some(text(&config[name])).filter(|text| !text.is_empty());
    let required = |name: &str| {
        let missing = || format!("tlsConfig.{name}: must be set for an https URL");
        given(name).map(PathBuf::from).ok_or_else(missing)
    };
    let tls = match url.scheme_str() {
        Some("https") => Some(TlsPaths {
            authorities: given("caBundle").map(PathBuf::from),
            certificate: Some(required("clientCert")?),
            key: Some(required("clientKey")?),
        }),
        Some("http") if config.is_null() => None,
        Some("http") => return Err("tlsConfig: must be absent for an http URL".to_owned()),
        _ => return Err(invalid()),
    };
    let server_name = given("tlsServerName").map(str::to_owned);
    let tunnel = Tunnel::HttpConnectTcp { host, port, tls, server_name };
    tunnel.check().map_err(|reason| format!("tlsConfig: {reason}"))?;
    Ok(tunnel)
}

/// One core's HTTP clients.
#[derive(Debug, Clone)]
pub struct Clients {
    pub cluster: Client,
    pub control_plane: Client,
    /// For what kube-apiserver sends through no tunnel.
    pub direct: Client,
}

impl Default for Clients {
    fn default() -> Clients {
        Clients::all(Client::new())
    }
}

impl Clients {
    /// Selections without a tunnel share one pool of connections.
    pub fn new(egress: &Egress) -> Clients {
        let direct = Client::new();
        let client = |selection| match egress.tunnel(selection) {
            None => direct.clone(),
            tunnel => Client::through(tunnel),
        };
        let cluster = client(Selection::Cluster);
        let control_plane = client(Selection::ControlPlane);
        Clients { cluster, control_plane, direct }
    }

    pub fn all(client: Client) -> Clients {
        Clients { cluster: client.clone(), control_plane: client.clone(), direct: client }
    }

    pub fn of(&self, selection: Option<Selection>) -> &Client {
        match selection {
            Some(Selection::Cluster) => &self.cluster,
            Some(Selection::ControlPlane) => &self.control_plane,
            Some(Selection::Etcd) | None => &self.direct,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(selections: &[(&str, &str)]) -> Result<Egress, String> {
        let entry = |(name, connection): &(&str, &str)| {
            format!("- {{name: {name}, connection: {{proxyProtocol: {connection}}}}}\n")
        };
        let entries: String = selections.iter().map(entry).collect();
        let text = format!("kind: EgressSelectorConfiguration\negressSelections:\n{entries}");
        Egress::of(&config_file::parse(text.as_bytes(), FILE)?)
    }

    #[test]
    fn each_selection_has_its_own_tunnel() {
        let egress = read(&[
            ("Cluster", "GRPC, transport: {uds: {udsName: /a}}"),
            ("master", "HTTPConnect, transport: {tcp: {url: 'http://[::1]:8131'}}"),
            ("etcd", "Direct"),
        ]);
        let egress = egress.unwrap();
        let tunnel = |selection| egress.tunnel(selection).map(|tunnel| tunnel.to_string());
        assert_eq!(tunnel(Selection::Cluster).unwrap(), "/a");
        assert_eq!(tunnel(Selection::ControlPlane).unwrap(), "[::1]:8131");
        assert!(tunnel(Selection::Etcd).is_none() && egress.has(Selection::Etcd));
    }

    #[test]
    fn errors_name_the_field() {
        let tcp = |fields: &str| format!("HTTPConnect, transport: {{tcp: {{{fields}}}}}");
        let files = "tlsConfig: {clientCert: /missing.crt, clientKey: /missing.key}";
        for (connection, expected) in [
            ("Direct, transport: {}".to_owned(), "transport: must be absent"),
            ("grpc".to_owned(), "egressSelections[0].connection.proxyProtocol"),
            ("HTTPConnect".to_owned(), "either tcp or uds"),
            ("HTTPConnect, transport: {tcp: {}, uds: {}}".to_owned(), "either tcp or uds"),
            ("GRPC, transport: {tcp: {}}".to_owned(), "transport.uds: must be set"),
            ("GRPC, transport: {uds: {}}".to_owned(), "udsName"),
            ("GRPC, transport: {uds: {name: a}}".to_owned(), "unknown field"),
            (tcp("url: 'a:1'"), "tcp.url"),
            (tcp("url: 'http://a'"), "tcp.url"),
            (tcp("url: 'https://a:1'"), "tlsConfig.clientCert"),
            (tcp(&format!("url: 'http://a:1', {files}")), "tlsConfig: must be absent"),
            (tcp(&format!("url: 'https://a:1', {files}")), "can't read /missing.crt"),
        ] {
            let error = read(&[("cluster", &connection)]).unwrap_err();
            assert!(error.contains(expected), "{connection}: {error}");
        }
        assert!(read(&[("elsewhere", "Direct")]).unwrap_err().contains("[0].name"));
        let twice = [("etcd", "GRPC, transport: {uds: {udsName: a}}"), ("etcd", "Direct")];
        assert!(read(&twice).unwrap_err().contains("twice"));
    }
}
