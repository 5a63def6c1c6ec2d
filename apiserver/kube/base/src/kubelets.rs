//! The addresses and TLS settings for reaching kubelets.

use std::fmt::Write as _;
use std::net::IpAddr;
use std::sync::Arc;

use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::client::{Route, TlsFiles, TlsOptions, TlsPaths};

/// The kubelet client flags.
#[derive(Debug, Clone, Default)]
pub struct KubeletOptions {
    /// The kubelet CA and the client certificate.
    pub tls: TlsPaths,
    /// A kubelet's certificate must be that of its node, and not only of its address.
    pub checks_node_name: bool,
    /// Node address types such as `InternalIP`, in order of preference.
    pub address_types: Vec<String>,
    /// The port for nodes that do not report one.
    pub port: u16,
}

/// One core's kubelet client settings.
#[derive(Debug)]
pub struct Kubelets {
    options: KubeletOptions,
    files: TlsFiles,
}

/// How one kubelet is reached and verified.
#[derive(Debug)]
pub struct Kubelet {
    pub host: String,
    pub port: u16,
    pub route: Route,
}

impl Kubelet {
    pub fn authority(&self) -> String {
        self.authority_with(self.port)
    }

    pub fn authority_with(&self, port: u16) -> String {
        match self.host.parse::<IpAddr>() {
            Ok(IpAddr::V6(address)) => format!("[{address}]:{port}"),
            _ => format!("{}:{port}", self.host),
        }
    }
}

impl Kubelets {
    pub fn new(options: KubeletOptions) -> Kubelets {
        let files = TlsFiles::new(options.tls.clone());
        Kubelets { options, files }
    }

    fn route(&self, node: &str) -> Route {
        let mut tls = self.files.options();
        if self.options.checks_node_name {
            let common_name = Some(format!("system:node:{node}"));
            tls = Arc::new(TlsOptions { common_name, ..(*tls).clone() });
        }
        Route { address: None, tls }
    }

    /// A node's preferred address and its kubelet's port.
    pub fn of_node(&self, node: &Object) -> Result<Kubelet, ApiError> {
        let addresses = object::list_at(node, &["status", "addresses"]);
        let of_type =
            |address_type: &String| addresses.iter().find(|one| one["type"] == **address_type);
        let Some(address) = self.options.address_types.iter().find_map(of_type) else {
            let mut known = String::new();
            for (index, one) in addresses.iter().enumerate() {
                let text = |name: &str| one[name].as_str().unwrap_or("").to_owned();
                let space = if index == 0 { "" } else { " " };
                let _written = write!(known, "{space}{{{} {}}}", text("type"), text("address"));
            }
            return Err(ApiError::internal(format!(
                "no preferred addresses found; known addresses: [{known}]"
            )));
        };
        let port = ["status", "daemonEndpoints", "kubeletEndpoint", "Port"];
        let port = u16::try_from(object::integer_at(node, &port)).ok().filter(|port| *port > 0);
        Ok(Kubelet {
            host: address["address"].as_str().unwrap_or("").to_owned(),
            port: port.unwrap_or(self.options.port),
            route: self.route(object::name(node)),
        })
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn the_best_address_is_taken() {
        let kubelets = Kubelets::new(KubeletOptions {
            address_types: vec!["InternalIP".to_owned(), "Hostname".to_owned()],
            port: 10250,
            ..KubeletOptions::default()
        });
        let hostname = json!({"type": "Hostname", "address": "a"});
        let internal = json!({"type": "InternalIP", "address": "fd00::1"});
        let external = json!({"type": "ExternalIP", "address": "1.2.3.4"});
        for (status, expected) in [
            (json!({"addresses": [hostname, internal]}), Ok("[fd00::1]:10250")),
            (
                json!({"addresses": [hostname], "daemonEndpoints": {"kubeletEndpoint": {"Port": 5}}}),
                Ok("a:5"),
            ),
            (
                json!({"addresses": [external, external]}),
                Err(
                    "no preferred addresses found; known addresses: [{ExternalIP 1.2.3.4} {ExternalIP 1.2.3.4}]",
                ),
            ),
            (json!({}), Err("no preferred addresses found; known addresses: []")),
        ] {
            let found = kubelets.of_node(&into_object(json!({ "status": status })));
            let found = found.map(|kubelet| kubelet.authority()).map_err(|error| error.to_string());
            assert_eq!(found, expected.map(str::to_owned).map_err(str::to_owned));
        }
    }
}
