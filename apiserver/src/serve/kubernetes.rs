//! The options of the Kubernetes API, from its flags.

use std::net::SocketAddr;
use std::sync::Arc;
use std::thread;

use mainstay_kube::controllers::names::{Controller, Selected};
use mainstay_kube::controllers::{ControllerOptions, names};
use mainstay_kube::options::{ApiOptions, RegistryOptions};
use mainstay_kube::server::DeploymentOptions;
use mainstay_kube::{KubeOptions, admission, authn};
use mainstay_machinery::gates::{Gates, Notice};
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::{RuntimeConfig, Schema};
use mainstay_net::listener::ConnectionLimiter;
use mainstay_net::pki::Pki;
use mainstay_resources::Features;
use mainstay_resources::address_range::ServiceRanges;

use super::banner::reachable;
use super::ports::{self, KubePort};
use super::{ServeError, access, credentials, outbound, requests, telemetry};
use crate::cli::ServeConfig;
use crate::cli::corruption::is_store_gate;

/// The resources and features that the flags choose, and the feature gates that do not do what they say.
pub(super) fn api_options(flags: &ServeConfig) -> Result<(ApiOptions, Vec<Notice>), ServeError> {
    let (gates, mut notices) =
        Gates::read(flags.api.emulated_version.release, &flags.store.feature_gates)
            .map_err(ServeError::FeatureGates)?;
    notices.retain(|notice| !is_store_gate(&notice.gate));
    let features = Features { gates, allow_privileged: flags.api.allow_privileged };
    let runtime_config =
        RuntimeConfig::parse(&flags.api.runtime_config).map_err(ServeError::RuntimeConfig)?;
    let object_bytes = Some(flags.store.bounds.max_request_bytes);
    let profiling = flags.api.profiling;
    Ok((ApiOptions { features, runtime_config, profiling, object_bytes }, notices))
}

/// A warning for each key of `--runtime-config` that has no effect.
pub(super) fn runtime_config_warnings(config: &RuntimeConfig) -> Vec<String> {
    let warning = |key| format!("{key:?} is no known API version or resource, and is ignored");
    config.unknown_keys(Schema::builtin()).into_iter().map(warning).collect()
}

/// Sets all that depends on the release, which is known only when the store can be read.
pub(super) fn at_release(
    flags: &ServeConfig,
    mut port: KubePort,
    release: Release,
) -> Result<KubePort, ServeError> {
    let mut flags = flags.clone();
    let is_prepared =
        std::mem::replace(&mut flags.api.emulated_version.release, release) == release;
    let (api, notices) = api_options(&flags)?;
    for warning in runtime_config_warnings(&api.runtime_config) {
        tracing::warn!("--runtime-config: {warning}");
    }
    for notice in notices {
        tracing::warn!("--feature-gates: {notice}");
    }
    if let Some(warning) = flags.api.emulated_version.warning() {
        tracing::warn!("--emulated-version: {warning}");
    }
    if !is_prepared {
        tracing::info!(
            "the cluster stays at Kubernetes {release}; --emulated-version changes that"
        );
    }
    if !is_prepared || port.options.admission.has_manifests() {
        port.options.admission = Arc::new(admission(&flags, api.features, api.features)?);
        port.api = api;
    }
    if flags.api.emulated_version.given().is_none() {
        let shown = Arc::make_mut(&mut port.deployment.flags);
        shown.insert("emulated-version".to_owned(), release.to_string());
    }
    Ok(port)
}

/// Checks the feature gates and `--runtime-config`, and starts loading the schema.
pub(super) fn choose_api(flags: &ServeConfig) -> Result<(), ServeError> {
    api_options(flags)?;
    // Loads concurrently with log recovery. An earlier user blocks until it is done.
    let reading = thread::Builder::new().name("schema".to_owned());
    let _detached = reading.spawn(|| {
        let _read = Schema::builtin();
    });
    Ok(())
}

pub(super) fn kube_port(flags: &ServeConfig, pki: Option<&Pki>) -> Result<KubePort, ServeError> {
    let address = SocketAddr::new(flags.serving.bind_address, flags.serving.secure_port);
    let mut advertise_address = match flags.serving.advertise_address {
        Some(advertised) => SocketAddr::new(advertised, address.port()),
        None => reachable(address),
    };
    if flags.serving.advertise_port != 0 {
        advertise_address.set_port(flags.serving.advertise_port);
    }
    for (name, reason) in flags.ignored.reasons() {
        tracing::warn!("--{name} has no effect: {reason}");
    }
    let egress = outbound::egress(&flags.aggregation)?;
    let external_address = match &flags.serving.external_hostname {
        Some(name) if credentials::without_port(name) != name => name.clone(),
        Some(name) if name.contains(':') => format!("[{name}]:{}", address.port()),
        Some(name) => format!("{name}:{}", address.port()),
        None => advertise_address.to_string(),
    };
    let authorization = access::authorization(&flags.authorization)?;
    let (mut authentication, issuer_selections) =
        access::authentication(flags, pki, &external_address, &egress, &authorization)?;
    let tracer = telemetry::kubernetes(flags.api.tracing_config_file.as_deref(), &egress);
    let deployment = DeploymentOptions {
        serving: Arc::default(),
        tracer: telemetry::unless_invalid(tracer),
        egress,
        signer: access::external_signer(flags, &mut authentication)?,
        issuer_selections,
        leaves_endpoints: leaves_endpoints(&flags.api.endpoint_reconciler_type),
        machine_addresses: mainstay_net::host::addresses_without_services(),
        ignores_propagation: !flags.api.enable_garbage_collector,
        disabled_metrics: flags.api.disabled_metrics.clone(),
        flags: flags.values.clone(),
        shared: Default::default(),
    };
    let authentication = Arc::new(authentication);
    let ranges = flags.api.service_cluster_ip_range.iter();
    let ranges: Vec<String> = ranges.map(ToString::to_string).collect();
    let (api, _) = api_options(flags)?;
    let options = KubeOptions {
        advertise_address,
        service_addresses: ServiceRanges::parse(&ranges.join(","))?,
        choices: RegistryOptions {
            node_ports: flags.api.service_node_port_range,
            event_seconds: i64::try_from(flags.api.event_ttl.as_secs()).unwrap_or(i64::MAX),
            own_node_port: Some(flags.api.kubernetes_service_node_port).filter(|port| *port > 0),
        },
        told_to_others: access::authentication_config_map(flags, pki),
        kubelets: outbound::kubelets(&flags.kubelet, pki),
        controllers: controllers(flags, pki, &authentication)?,
        aggregation: outbound::aggregation(&flags.aggregation, pki),
        aggregated: Arc::default(),
        bootstrapped: Arc::default(),
        admission: Arc::new(admission(flags, api.features, manifest_features(flags)?)?),
        authentication,
        terms: requests::serving_options(flags)?,
        fairness: requests::fairness(&flags.requests),
        authorization,
        audit: requests::audit(&flags.audit, &flags.store.data_dir)?,
        encryption: requests::encryption(&flags.encryption)?,
    };
    let limiter = ConnectionLimiter::new(flags.store.bounds.max_connections);
    let stop = requests::GracefulStop::of(flags);
    Ok(KubePort {
        address,
        limiter,
        tls: ports::kubernetes_tls(flags, pki)?,
        options,
        api,
        deployment,
        stop,
    })
}

fn leaves_endpoints(reconciler_type: &str) -> bool {
    if !matches!(reconciler_type, "lease" | "none") {
        tracing::warn!(
            "--endpoint-reconciler-type={reconciler_type} is taken as `lease`; the other type is `none`"
        );
    }
    reconciler_type == "none"
}

/// Until [`at_release`] reads them again, admission manifests may use all that the cluster's release could have.
fn manifest_features(flags: &ServeConfig) -> Result<Features, ServeError> {
    let release = flags.api.emulated_version.given().unwrap_or(Release::NEWEST);
    let (gates, _) =
        Gates::read(release, &flags.store.feature_gates).map_err(ServeError::FeatureGates)?;
    Ok(Features { gates, ..Features::default() })
}

fn admission(
    flags: &ServeConfig,
    features: Features,
    of_manifests: Features,
) -> Result<admission::Settings, ServeError> {
    let mut settings =
        admission::Settings::read(&flags.admission, of_manifests).map_err(ServeError::Admission)?;
    settings.enabled = settings.enabled.with_gates(&features.gates);
    Ok(settings)
}

fn controllers(
    flags: &ServeConfig,
    pki: Option<&Pki>,
    authentication: &Arc<authn::Settings>,
) -> Result<ControllerOptions, ServeError> {
    let mut wanted = flags.controllers.clone();
    if !flags.api.enable_garbage_collector {
        wanted.insert(0, "-garbage-collector-controller".to_owned());
    }
    // An external signer issues no tokens that never expire.
    if flags.api.service_account_signing_endpoint.is_some() {
        wanted.insert(0, "-serviceaccount-token-controller".to_owned());
    }
    let selected = Selected::read(&wanted)
        .map_err(|reason| ServeError::Controllers(format!("--controllers: {reason}")))?;
    for name in names::unavailable(&flags.controllers) {
        tracing::warn!("--controllers: {name} is not part of this server");
    }
    let (root, signer) = (credentials::root(flags, pki)?, credentials::signer(flags, pki)?);
    if root.is_none() && selected.has(Controller::RootCertificate) {
        tracing::warn!(
            "kube-root-ca.crt is not published: the CA of --tls-cert-file is unknown; set \
             --root-ca-file"
        );
    }
    if signer.is_none() && selected.has(Controller::CertificateSigning) {
        tracing::warn!(
            "certificate requests are not signed here: the cluster has an external CA; set \
                    --cluster-signing-cert-file and --cluster-signing-key-file"
        );
    }
    Ok(ControllerOptions {
        selected,
        root_certificate: root.unwrap_or_default().into(),
        signer: signer.map(Arc::new),
        authentication: Some(authentication.clone()),
    })
}
