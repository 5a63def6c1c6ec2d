//! What a server is configured with.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use mainstay_access::authn::{ExternalSigner, Settings};
use mainstay_access::authz;
use mainstay_controllers::names::Selected;
use mainstay_kube_base::egress::{Egress, IssuerSelections};
use mainstay_kube_base::kubelets::KubeletOptions;
use mainstay_kube_base::options::{ApiOptions, RegistryOptions, ServingOptions};
use mainstay_kube_base::remotes::AggregationOptions;
use mainstay_kube_base::storage::encryption;
use mainstay_net::trace::Tracer;
use mainstay_resources::address_range::ServiceRanges;

use super::CurrentAuthorities;
use crate::audit::Auditor;
use crate::fairness;

/// All cores of a server have equal ones.
#[derive(Debug, Clone)]
pub struct KubeOptions {
    pub api: ApiOptions,
    /// The address at which clients reach this server.
    pub advertise_address: SocketAddr,
    pub service_addresses: ServiceRanges,
    pub registry: RegistryOptions,
    pub authorities: CurrentAuthorities,
    /// The authenticators.
    pub authentication: Arc<Settings>,
    /// The enabled controllers.
    pub controllers: Selected,
    /// The manifests to apply, if the directory exists.
    pub manifests_dir: Option<PathBuf>,
    /// The authorizers.
    pub authorization: authz::Settings,
    /// The enabled admission plugins and their settings.
    pub admission: Arc<mainstay_admission::Settings>,
    /// How to connect to kubelets.
    pub kubelets: KubeletOptions,
    /// How to connect to aggregated API servers.
    pub aggregation: AggregationOptions,
    /// Request timeouts, CORS and other serving options.
    pub serving: Arc<ServingOptions>,
    pub fairness: fairness::shared::Settings,
    /// The audit policy and backends.
    pub audit: Option<Arc<Auditor>>,
    /// The configuration of encryption at rest.
    pub encryption: Option<encryption::reload::Configured>,
    pub egress: Egress,
    /// The selections of the OIDC issuers that the server starts with.
    pub issuer_selections: IssuerSelections,
    pub signer: Option<Arc<ExternalSigner>>,
    pub tracer: Option<Arc<Tracer>>,
    /// Others maintain the endpoints of the `kubernetes` Service: `--endpoint-reconciler-type=none`.
    pub leaves_endpoints: bool,
    /// The addresses of this machine, which no Service range should contain.
    pub machine_addresses: Vec<std::net::IpAddr>,
    /// Deletions wait for no garbage collector: `--enable-garbage-collector=false`.
    pub ignores_propagation: bool,
    /// The metrics that are not served: `--disabled-metrics`.
    pub disabled_metrics: Vec<String>,
    /// What `/flagz` shows.
    pub flags: Arc<BTreeMap<String, String>>,
}
