//! Client settings for outbound connections to kubelets and aggregated API servers.

use std::path::Path;

use mainstay_kube::aggregation::AggregationOptions;
use mainstay_kube::config_file::{self, Shape};
use mainstay_kube::proxy::KubeletOptions;
use mainstay_net::client::TlsPaths;
use mainstay_net::pki::Pki;

use super::ServeError;
use crate::cli::{AggregationFlags, KubeletFlags};

/// Options for aggregated API servers, with the configured client certificate or the generated one.
pub(super) fn aggregation(flags: &AggregationFlags, pki: Option<&Pki>) -> AggregationOptions {
    let own = pki.map(|pki| &pki.files);
    let certificate = flags.proxy_client_cert_file.as_ref();
    let key = flags.proxy_client_key_file.as_ref();
    AggregationOptions {
        tls: TlsPaths {
            authorities: None,
            certificate: certificate.or(own.map(|own| &own.proxy_client_certificate)).cloned(),
            key: key.or(own.map(|own| &own.proxy_client_key)).cloned(),
        },
        to_endpoints: flags.enable_aggregator_routing,
        tells_redirects: !flags.aggregator_reject_forwarding_redirect,
    }
}

/// Refuses any egress configuration but direct connections. Ignoring it could bypass the operator's
/// network isolation.
pub(super) fn check_egress(file: Option<&Path>) -> Result<(), ServeError> {
    let Some(file) = file else { return Ok(()) };
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string());
    text.and_then(|text| check_selections(&text)).map_err(|reason| {
        ServeError::Flag(format!("--egress-selector-config-file: {}: {reason}", file.display()))
    })
}

fn check_selections(text: &str) -> Result<(), String> {
    const NAMES: [&str; 3] = ["cluster", "controlplane", "etcd"];
    const SELECTION: Shape = Shape::Struct(&[
        ("name", Shape::String),
        (
            "connection",
            Shape::Struct(&[("proxyProtocol", Shape::String), ("transport", Shape::Any)]),
        ),
    ]);
    const FILE: Shape = Shape::Struct(&[
        ("apiVersion", Shape::String),
        ("kind", Shape::String),
        ("egressSelections", Shape::List(&SELECTION)),
    ]);
    let document = config_file::parse(text.as_bytes(), FILE)?;
    if document["kind"] != "EgressSelectorConfiguration" {
        return Err("it is no EgressSelectorConfiguration".to_owned());
    }
    let selections = document["egressSelections"].as_array().into_iter().flatten();
    for (index, selection) in selections.enumerate() {
        let field = format!("egressSelections[{index}]");
        let name = selection["name"].as_str().unwrap_or("").to_lowercase();
        if !NAMES.contains(&name.as_str()) {
            return Err(format!("{field}.name: {name:?} is none of {}", NAMES.join(", ")));
        }
        let connection = &selection["connection"];
        match connection["proxyProtocol"].as_str().unwrap_or("") {
            "Direct" if connection["transport"].is_null() => {}
            "Direct" => {
                return Err(format!("{field}.connection.transport: must be absent for Direct"));
            }
            other => {
                return Err(format!(
                    "{field}.connection.proxyProtocol: {other:?} is not part of this server, which \
                     connects directly: use Direct, or leave the flag out"
                ));
            }
        }
    }
    Ok(())
}

/// Options for kubelets, with the configured client certificate or the generated one.
pub(super) fn kubelets(flags: &KubeletFlags, pki: Option<&Pki>) -> KubeletOptions {
    let own = pki.map(|pki| &pki.files);
    let certificate = flags.kubelet_client_certificate.as_ref();
    let key = flags.kubelet_client_key.as_ref();
    KubeletOptions {
        tls: TlsPaths {
            authorities: flags.kubelet_certificate_authority.clone(),
            certificate: certificate.or(own.map(|own| &own.kubelet_client_certificate)).cloned(),
            key: key.or(own.map(|own| &own.kubelet_client_key)).cloned(),
        },
        address_types: flags.kubelet_preferred_address_types.clone(),
        port: flags.kubelet_port,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn indirect_egress_is_refused() {
        let selection = |name: &str, connection: &str| {
            format!(
                "{{kind: EgressSelectorConfiguration, apiVersion: apiserver.k8s.io/v1beta1, \
                 egressSelections: [{{name: {name}, connection: {connection}}}]}}"
            )
        };
        for (text, expected) in [
            (selection("cluster", "{proxyProtocol: Direct}"), ""),
            (selection("elsewhere", "{proxyProtocol: Direct}"), "egressSelections[0].name"),
            (selection("etcd", "{proxyProtocol: Direct, transport: {}}"), "must be absent"),
            (selection("cluster", "{proxyProtocol: HTTPConnect}"), "\"HTTPConnect\" is not part"),
            ("{kind: Policy}".to_owned(), "no EgressSelectorConfiguration"),
        ] {
            match check_selections(&text) {
                Ok(()) => assert!(expected.is_empty(), "{text}"),
                Err(reason) => {
                    assert!(!expected.is_empty() && reason.contains(expected), "{reason}")
                }
            }
        }
    }
}
