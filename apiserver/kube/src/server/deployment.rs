//! The settings that connect a server with the services around it.

use std::collections::BTreeMap;
use std::sync::Arc;

use mainstay_net::serving::Serving;
use mainstay_net::trace::Tracer;

use crate::authn::ExternalSigner;
use crate::egress::{Egress, IssuerSelections};
use crate::shared_caches::SharedCaches;

/// How a server fits into the network and the monitoring around it.
#[derive(Debug, Clone, Default)]
pub struct DeploymentOptions {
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
    /// All cores of a server get clones of one value.
    pub shared: SharedCaches,
    /// The state of the member, if the store is embedded.
    pub serving: Arc<Serving>,
}
