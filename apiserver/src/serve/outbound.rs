//! Client settings for outbound connections to kubelets and aggregated API servers.

use mainstay_kube::aggregation::AggregationOptions;
use mainstay_kube::egress::Egress;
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

/// The tunnels of `--egress-selector-config-file`.
pub(super) fn egress(flags: &AggregationFlags) -> Result<Egress, ServeError> {
    let Some(file) = &flags.egress_selector_config_file else { return Ok(Egress::default()) };
    Egress::read(file)
        .map_err(|reason| ServeError::Flag(format!("--egress-selector-config-file: {reason}")))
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
