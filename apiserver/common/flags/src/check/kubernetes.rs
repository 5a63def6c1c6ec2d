//! The Kubernetes API's listener, Services, controllers and outgoing connections.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_controllers::names::{self, Controller, Selected};
use mainstay_kube::aggregation::AggregationOptions;
use mainstay_kube::fairness;
use mainstay_kube::proxy::KubeletOptions;
use mainstay_kube::server::DrainOptions;
use mainstay_kube_base::egress::Egress;
use mainstay_kube_base::options::cors::CorsPolicy;
use mainstay_kube_base::options::{RegistryOptions, ServingOptions};
use mainstay_kube_base::storage::encryption::reload::Configured;
use mainstay_net::client::TlsPaths;
use mainstay_net::host;
use mainstay_net::tls::{Files, Rules};
use mainstay_pki as pki;
use mainstay_resources::address_range::ServiceRanges;

use super::{Checked, Findings, access, audit, certificates, features, tracing};
use crate::ServeFlags;
use crate::config::{Kubernetes, KubernetesListener, Trust};

/// `names` are those of the machine, for a generated certificate.
pub(super) fn kubernetes(
    flags: &ServeFlags,
    feature_gates: Vec<String>,
    names: &[String],
    findings: &mut Findings,
) -> Checked<Kubernetes> {
    let advertised = advertised_address(flags, findings);
    let (trust, pair) = certificates::trust(flags, advertised, names, findings);
    let listener = listener(flags, advertised, &trust, pair, findings);
    let api = features::api(flags, feature_gates, findings);
    let egress = findings.take(egress(flags)).unwrap_or_default();
    let authorization = findings.take(access::authorization(&flags.authorization));
    let authentication = access::authentication(flags, &egress, authorization.as_ref(), findings);
    let audit = findings.take(audit::audit(&flags.audit));
    let encryption = findings.take(encryption(flags));
    let controllers = findings.take(controllers(flags));
    let service_addresses = findings.take(service_addresses(flags, advertised));
    let registry = findings.take(registry(flags));
    let serving = findings.take(serving(flags));
    let manifests_dir = findings.take(manifests_dir(flags));
    let tracer = findings.take(tracing::tracer(flags.api.tracing_config_file.as_deref(), &egress));
    let generated = trust.generates_ca.then(|| pki::Files::of(&flags.store.data_dir));
    for (flag, tls) in [
        ("kubelet-client-certificate", kubelets(flags, None).tls),
        ("proxy-client-cert-file", aggregation(flags, None).tls),
    ] {
        if tls.certificate.is_some() {
            let check = || tls.read().map_err(|error| error.to_string())?.check();
            findings.rehearse(|| check().map_err(|reason| format!("--{flag}: {reason}")));
        }
    }
    Some(Kubernetes {
        listener,
        trust,
        api: api?,
        authentication: authentication?,
        authorization: authorization?,
        audit: audit?,
        encryption: encryption?,
        controllers: controllers?,
        service_addresses: service_addresses?,
        registry: registry?,
        serving: Arc::new(serving?),
        fairness: fairness::shared::Settings {
            priorities: flags.requests.enable_priority_and_fairness,
            reads: flags.requests.max_requests_inflight,
            writes: flags.requests.max_mutating_requests_inflight,
        },
        kubelets: kubelets(flags, generated.as_ref()),
        approves_kubelets: has_generated_kubelets(flags),
        manifests_dir: manifests_dir?,
        aggregation: aggregation(flags, generated.as_ref()),
        egress,
        tracer: tracer?,
        shutdown_delay: flags.requests.shutdown_delay_duration,
        drain: DrainOptions {
            sends_retry_after: flags.requests.shutdown_send_retry_after,
            watch_grace: flags.api.shutdown_watch_termination_grace_period,
        },
        leaves_endpoints: flags.api.endpoint_reconciler_type == "none",
        collects_garbage: flags.api.enable_garbage_collector,
        disabled_metrics: flags.api.disabled_metrics.clone(),
        flagz: flags.values.clone(),
    })
}

/// A server that listens on all addresses advertises that of the default route.
fn advertised_address(flags: &ServeFlags, findings: &mut Findings) -> Option<IpAddr> {
    let given = flags.serving.advertise_address;
    if !flags.serving.bind_address.is_unspecified() || given.is_some_and(|ip| !ip.is_unspecified())
    {
        return given;
    }
    let range = flags.api.service_cluster_ip_range.first();
    let found = host::default_address(range.is_some_and(|one| one.network().is_ipv6()));
    if found.is_none() {
        findings.warn(
            "this machine has no default route, so pods cannot reach the Kubernetes API; set \
             --advertise-address",
        );
    }
    found
}

fn listener(
    flags: &ServeFlags,
    advertise_address: Option<IpAddr>,
    trust: &Trust,
    [certificate, key]: [PathBuf; 2],
    findings: &mut Findings,
) -> KubernetesListener {
    let own = &flags.serving;
    let proxy = flags.authentication.front_proxy.requestheader_client_ca_file.clone();
    let mut listener = KubernetesListener {
        address: SocketAddr::new(own.bind_address, own.secure_port),
        advertise_address,
        advertise_port: Some(own.advertise_port).filter(|port| *port != 0),
        external_hostname: own.external_hostname.clone(),
        files: Files { certificate, key, named: own.tls_sni_cert_key.clone(), ..Files::default() },
        rules: Rules {
            policy: flags.store.tls.policy(),
            without_http2: own.disable_http2_serving,
            ..Rules::default()
        },
        curves: flags.certificates.tls_curve_preferences.clone(),
        max_connections: flags.store.bounds.max_connections,
        bounds: flags.store.bounds.of_kubernetes(),
    };
    // Without the CAs, one of which may be generated.
    if trust.serving_certificate.is_some() && trust.self_signed.is_none() {
        findings.rehearse(|| listener.tls());
    }
    listener.files.client_authorities =
        trust.client_authorities.iter().cloned().chain(proxy).collect();
    listener
}

fn egress(flags: &ServeFlags) -> Result<Egress, String> {
    let Some(file) = &flags.aggregation.egress_selector_config_file else {
        return Ok(Egress::default());
    };
    Egress::read(file).map_err(|reason| format!("--egress-selector-config-file: {reason}"))
}

fn encryption(flags: &ServeFlags) -> Result<Option<Configured>, String> {
    let reloads = flags.encryption.encryption_provider_config_automatic_reload;
    let file = flags.encryption.encryption_provider_config.as_ref();
    file.map(|path| Configured::read(path, reloads)).transpose()
}

fn controllers(flags: &ServeFlags) -> Result<Selected, String> {
    if let Some(name) = names::unavailable(&flags.controllers).first() {
        return Err(format!(
            "--controllers: {name} is not part of this server. Remove it, and run it in a \
             kube-controller-manager"
        ));
    }
    let mut wanted = flags.controllers.clone();
    if !flags.api.enable_garbage_collector {
        wanted.insert(0, "-garbage-collector-controller".to_owned());
    }
    // An external signer issues no tokens that never expire.
    if flags.api.service_account_signing_endpoint.is_some() {
        wanted.insert(0, "-serviceaccount-token-controller".to_owned());
    }
    let selected = Selected::read(&wanted).map_err(|reason| format!("--controllers: {reason}"))?;
    if flags.certificates.cluster_signing_cert_file.is_some()
        && !selected.has(Controller::CertificateSigning)
    {
        return Err(
            "--cluster-signing-cert-file needs the signing controller, which --controllers \
                    leaves out. Add it there, or remove the flag"
                .to_owned(),
        );
    }
    Ok(selected)
}

fn service_addresses(
    flags: &ServeFlags,
    advertised: Option<IpAddr>,
) -> Result<ServiceRanges, String> {
    let ranges = &flags.api.service_cluster_ip_range;
    let text = Vec::from_iter(ranges.iter().map(ToString::to_string)).join(",");
    let parsed =
        ServiceRanges::parse(&text).map_err(|it| format!("--service-cluster-ip-range: {it}"))?;
    // A loopback address is no endpoint for pods in either family.
    let endpoint = advertised.filter(|ip| !ip.is_loopback()).map(|ip| ip.to_canonical());
    let Some(ip) = endpoint.filter(|_| flags.api.endpoint_reconciler_type != "none") else {
        return Ok(parsed);
    };
    let is_link_local = match ip {
        IpAddr::V4(ip) => ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_unicast_link_local(),
    };
    if is_link_local || ip.is_multicast() {
        return Err(format!(
            "--advertise-address: pods cannot reach {ip}, which is link-local or multicast. Give another"
        ));
    }
    // A stored range counts, and only a running server can replace it. `mainstayctl init` chooses a range
    // after this check, by the address.
    let store = &flags.store;
    let is_stored = store.data_dir.join("member").exists() || store.given.has("join");
    let is_chosen = store.given.has("service-cluster-ip-range") || !store.join.is_enabled();
    let new_range = ranges.first().filter(|_| is_chosen && !is_stored);
    if let Some(range) = new_range.filter(|it| it.network().is_ipv6() != ip.is_ipv6()) {
        return Err(format!(
            "--service-cluster-ip-range: {range} and the advertised address {ip} are of different IP \
             families, so the `kubernetes` Service would lead nowhere. Change that flag or --advertise-address"
        ));
    }
    Ok(parsed)
}

fn registry(flags: &ServeFlags) -> Result<RegistryOptions, String> {
    let node_ports = flags.api.service_node_port_range;
    let own_node_port = Some(flags.api.kubernetes_service_node_port).filter(|port| *port > 0);
    if let Some(port) = own_node_port.filter(|port| !node_ports.contains((*port).into())) {
        return Err(format!(
            "--kubernetes-service-node-port: {port} is not in --service-node-port-range, {node_ports}"
        ));
    }
    let event_seconds = i64::try_from(flags.api.event_ttl.as_secs()).unwrap_or(i64::MAX);
    Ok(RegistryOptions { node_ports, event_seconds, own_node_port })
}

fn serving(flags: &ServeFlags) -> Result<ServingOptions, String> {
    let own = &flags.requests;
    Ok(ServingOptions {
        longest_request: own.request_timeout,
        shortest_watch_seconds: own.min_request_timeout,
        cors: CorsPolicy::new(
            &own.cors_allowed_origins,
            &own.strict_transport_security_directives,
        )?,
        goaway_chance: own.goaway_chance,
        history: Some(flags.api.etcd_compaction_interval).filter(|time| !time.is_zero()),
    })
}

/// Whether kubelets are set up under the generated CA, as they must be to accept this server.
fn has_generated_kubelets(flags: &ServeFlags) -> bool {
    flags.certificates.generate_ca && flags.kubelet.kubelet_client_certificate.is_none()
}

fn manifests_dir(flags: &ServeFlags) -> Result<Option<PathBuf>, String> {
    let Some(given) = &flags.api.manifests_dir else {
        let has_data_dir = flags.certificates.generate_ca || flags.store.given.has("data-dir");
        return Ok(has_data_dir.then(|| flags.store.data_dir.join("manifests")));
    };
    let readable = given.read_dir().map(|_| Some(given.clone()));
    readable.map_err(|error| format!("--manifests-dir: {}: {error}", given.display()))
}

fn kubelets(flags: &ServeFlags, generated: Option<&pki::Files>) -> KubeletOptions {
    let own = &flags.kubelet;
    let certificate = generated.map(|files| &files.kubelet_client_certificate);
    let key = generated.map(|files| &files.kubelet_client_key);
    let authority = generated
        .filter(|_| has_generated_kubelets(flags) && !own.kubelet_insecure_tls)
        .map(|files| &files.authority);
    KubeletOptions {
        checks_node_name: authority.is_some() && own.kubelet_certificate_authority.is_none(),
        tls: TlsPaths {
            authorities: own.kubelet_certificate_authority.as_ref().or(authority).cloned(),
            certificate: own.kubelet_client_certificate.as_ref().or(certificate).cloned(),
            key: own.kubelet_client_key.as_ref().or(key).cloned(),
        },
        address_types: own.kubelet_preferred_address_types.clone(),
        port: own.kubelet_port,
    }
}

fn aggregation(flags: &ServeFlags, generated: Option<&pki::Files>) -> AggregationOptions {
    let own = &flags.aggregation;
    let certificate = generated.map(|files| &files.proxy_client_certificate);
    let key = generated.map(|files| &files.proxy_client_key);
    AggregationOptions {
        tls: TlsPaths {
            authorities: None,
            certificate: own.proxy_client_cert_file.as_ref().or(certificate).cloned(),
            key: own.proxy_client_key_file.as_ref().or(key).cloned(),
        },
        to_endpoints: own.enable_aggregator_routing,
        tells_redirects: !own.aggregator_reject_forwarding_redirect,
    }
}
