//! The settings of the Kubernetes API.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use mainstay_access::authz;
use mainstay_admission as admission;
use mainstay_admission::flags::AdmissionFlags;
use mainstay_controllers::names::Selected;
use mainstay_kube::aggregation::AggregationOptions;
use mainstay_kube::fairness;
use mainstay_kube::proxy::KubeletOptions;
use mainstay_kube::server::DrainOptions;
use mainstay_kube_base::egress::Egress;
use mainstay_kube_base::options::{ApiOptions, RegistryOptions, ServingOptions};
use mainstay_kube_base::storage::encryption::reload::Configured;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;
use mainstay_net::tls::{Acceptor, Curve, Files, Reloading, Rules, TlsError};
use mainstay_net::trace::Tracer;
use mainstay_net::{Bounds, host};
use mainstay_resources::Features;
use mainstay_resources::address_range::ServiceRanges;

use super::{Audit, Authentication, Trust};

pub struct Kubernetes {
    pub listener: KubernetesListener,
    pub trust: Trust,
    pub api: Api,
    pub authentication: Authentication,
    pub authorization: authz::Settings,
    pub audit: Option<Audit>,
    pub encryption: Option<Configured>,
    pub controllers: Selected,
    pub service_addresses: ServiceRanges,
    pub registry: RegistryOptions,
    pub serving: Arc<ServingOptions>,
    pub fairness: fairness::shared::Settings,
    pub kubelets: KubeletOptions,
    /// Their requests for serving certificates are approved here.
    pub approves_kubelets: bool,
    /// It need not exist.
    pub manifests_dir: Option<PathBuf>,
    pub aggregation: AggregationOptions,
    pub egress: Egress,
    pub tracer: Option<Arc<Tracer>>,
    /// How long the API is served after a stop signal, and how it then ends its requests.
    pub shutdown_delay: Duration,
    pub drain: DrainOptions,
    /// Others maintain the endpoints of the `kubernetes` Service.
    pub leaves_endpoints: bool,
    pub collects_garbage: bool,
    pub disabled_metrics: Vec<String>,
    /// The text of `/flagz`.
    pub flagz: Arc<BTreeMap<String, String>>,
}

pub struct KubernetesListener {
    /// The start replaces port 0.
    pub address: SocketAddr,
    pub advertise_address: Option<IpAddr>,
    pub(crate) advertise_port: Option<u16>,
    pub(crate) external_hostname: Option<String>,
    pub files: Files,
    pub rules: Rules,
    pub(crate) curves: Vec<Curve>,
    pub max_connections: usize,
    pub bounds: Bounds,
}

impl KubernetesListener {
    /// The URL for clients on this machine.
    pub fn local_url(&self) -> String {
        format!("https://{}", host::reachable(self.address))
    }

    /// The endpoint of the `kubernetes` Service.
    pub fn advertised(&self) -> SocketAddr {
        let ip = self.advertise_address.unwrap_or(host::reachable(self.address).ip());
        SocketAddr::new(ip, self.advertise_port.unwrap_or(self.address.port()))
    }

    /// The host and port of external URLs.
    pub fn external_address(&self) -> String {
        match &self.external_hostname {
            Some(name) if crate::certificates::without_port(name) != name => name.clone(),
            Some(name) if name.contains(':') => format!("[{name}]:{}", self.address.port()),
            Some(name) => format!("{name}:{}", self.address.port()),
            None => self.advertised().to_string(),
        }
    }

    /// Client certificates are optional.
    pub fn tls(&self) -> Result<Acceptor, TlsError> {
        let files = self.files.clone();
        let rules = self.rules.clone();
        Reloading::with_curves("Kubernetes API", files, rules, self.curves.clone())
            .map(Acceptor::deferring)
    }
}

/// What depends on the release of Kubernetes, which only the store may know.
pub struct Api {
    /// The release that the operator has named.
    pub release: Option<Release>,
    /// These two hold for some release, until [`at`](Api::at) gives those of the cluster's.
    pub options: ApiOptions,
    pub admission: Arc<admission::Settings>,
    pub(crate) feature_gates: Vec<String>,
    pub(crate) admission_flags: AdmissionFlags,
}

impl Api {
    /// # Errors
    /// The release lacks or locks a feature that the settings name.
    pub fn at(&self, release: Release) -> Result<(ApiOptions, Arc<admission::Settings>), String> {
        if release == self.options.features.gates.release() && !self.admission.has_manifests() {
            return Ok((self.options.clone(), self.admission.clone()));
        }
        let gates = Api::gates(release, &self.feature_gates)?;
        let features = Features { gates, ..self.options.features };
        let admission = Api::read_admission(&self.admission_flags, features, features)?;
        Ok((ApiOptions { features, ..self.options.clone() }, admission))
    }

    pub(crate) fn gates(release: Release, entries: &[String]) -> Result<Gates, String> {
        let refuse = |reason| format!("--feature-gates: {reason}");
        let (gates, notices) = Gates::read(release, entries).map_err(refuse)?;
        if notices.is_empty() {
            return Ok(gates);
        }
        let notices = Vec::from_iter(notices.iter().map(ToString::to_string)).join("; ");
        Err(refuse(format!("{notices}. Remove what is named; see docs/reference/feature-gates.md")))
    }

    pub(crate) fn read_admission(
        flags: &AdmissionFlags,
        features: Features,
        of_manifests: Features,
    ) -> Result<Arc<admission::Settings>, String> {
        let mut settings = admission::Settings::read(flags, of_manifests)?;
        settings.enabled = settings.enabled.with_gates(&features.gates);
        Ok(Arc::new(settings))
    }
}
