//! Prepares the listeners. A cluster member may first have to fetch the cluster's certificate
//! authority.

use std::sync::{Arc, OnceLock};

use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::spawn_local;
use mainstay_net::pki::{self, PkiError};
use mainstay_net::readiness::Condition;
use mainstay_net::serving::Serving;
use time::OffsetDateTime;

use super::authority::sync::{self, KeySync};
use super::authority::tokens::{self, TokenKeys};
use super::authority::{self, startup};
use super::banner::{banner, certificate_flags, reachable};
use super::kubernetes::kube_port;
use super::ports::{self, EtcdPort, KubePort};
use super::{ServeError, Started, exposure};
use crate::cli::{ServeConfig, StoreConfig};

/// The inputs for preparing the listeners.
pub(super) struct Plan {
    pub(super) flags: StoreConfig,
    pub(super) kubernetes: Option<ServeConfig>,
    /// The time before any certificate was checked. The clock may jump while the store is loaded.
    pub(super) started: OffsetDateTime,
    /// The certificates to generate, if any.
    pub(super) pki: Option<Arc<pki::Request>>,
    /// The readiness check of a cluster member with such certificates.
    pub(super) keys_condition: Option<Arc<Condition>>,
    /// Whether the data directory had a service account key before this start.
    had_key: bool,
    first_ports: OnceLock<Vec<EtcdPort>>,
    prepared: OnceLock<Prepared>,
}

/// The prepared listeners and the startup banner.
pub(super) struct Prepared {
    /// The etcd listeners that had to wait for the cluster's keys.
    pub(super) late_ports: Vec<EtcdPort>,
    pub(super) kubernetes: Option<KubePort>,
    pub(super) banner: String,
}

impl Plan {
    pub(super) fn new(
        flags: &StoreConfig,
        kubernetes: Option<&ServeConfig>,
        pki: Option<pki::Request>,
        is_clustered: bool,
        started: OffsetDateTime,
    ) -> Plan {
        Plan {
            started,
            flags: flags.clone(),
            kubernetes: kubernetes.cloned(),
            keys_condition: (is_clustered && pki.is_some()).then(sync::condition),
            pki: pki.map(Arc::new),
            had_key: startup::has_key(&flags.data_dir),
            prepared: OnceLock::new(),
            first_ports: OnceLock::new(),
        }
    }

    /// Whether certificates are needed and there is no CA to sign them.
    pub(super) fn lacks_authority(&self) -> Result<bool, PkiError> {
        Ok(self.pki.is_some() && authority::must_fetch(&self.flags.data_dir)?)
    }

    /// Prepares the listeners that need no generated certificate, so that probes are served while the
    /// member fetches the cluster's keys.
    pub(super) fn make_without_keys(&self) -> Result<(), ServeError> {
        let ports = ports::etcd(&self.flags, None, |_| true)
            .or_else(|_| ports::etcd(&self.flags, None, |url| !url.tls))?;
        let _first = self.first_ports.set(ports);
        Ok(())
    }

    /// Prepares the listeners, generating any missing certificates.
    pub(super) fn make(&self) -> Result<(), ServeError> {
        let pki = match &self.pki {
            Some(request) => Some(pki::prepare(request, OffsetDateTime::now_utc())?),
            None => None,
        };
        let is_missing = |url: &_| self.first_ports().iter().all(|port| port.url != *url);
        let ports = ports::etcd(&self.flags, pki.as_ref(), is_missing)?;
        let late_ports = self.first_ports.set(ports).err().unwrap_or_default();
        let certificate_flags = certificate_flags(&self.flags, pki.as_ref());
        let generates =
            self.kubernetes.as_ref().is_some_and(|flags| flags.certificates.generate_ca);
        let pki = pki.as_ref().filter(|_| generates);
        let kubernetes = self.kubernetes.as_ref().map(|flags| kube_port(flags, pki)).transpose()?;
        if let Some(flags) = &self.kubernetes {
            exposure::warn_about_trusted_users(flags, pki);
            pki.inspect(|_| tokens::record_signer(flags));
        }
        let kubeconfig = pki.map(|pki| &*pki.kubeconfig);
        let banner = banner(&self.flags, kubernetes.as_ref(), kubeconfig, &certificate_flags);
        let _first = self.prepared.set(Prepared { late_ports, kubernetes, banner });
        Ok(())
    }

    /// The URLs for local clients, if the Kubernetes API is served.
    pub(super) fn started(&self, shutdown: &Shutdown) -> Option<Started> {
        let address = reachable(self.prepared.get()?.kubernetes.as_ref()?.address);
        Some(Started {
            etcd_url: self
                .flags
                .etcd
                .listen_client_urls
                .first()
                .map(ToString::to_string)
                .unwrap_or_default(),
            kubernetes_url: format!("https://{address}"),
            shutdown: shutdown.clone(),
        })
    }

    /// The etcd listeners that open at once.
    pub(super) fn first_ports(&self) -> &[EtcdPort] {
        self.first_ports.get().map_or(&[], Vec::as_slice)
    }

    /// `None` until the member has its keys.
    pub(super) fn prepared(&self) -> Option<&Prepared> {
        self.prepared.get()
    }

    /// Fetches the cluster's keys if necessary, and compares the keys with the data before any core
    /// can publish them there.
    pub(super) async fn settle_keys(
        &self,
        store: &Store,
        serving: &Arc<Serving>,
        shutdown: &Shutdown,
    ) -> Result<(), ServeError> {
        let data_dir = &self.flags.data_dir;
        let (mut key_is_new, mut stored) = (!self.had_key, None);
        if self.prepared.get().is_none() {
            let Some(fetched) = authority::fetch(store, data_dir, serving).await? else {
                return Ok(());
            };
            stored = fetched.proposed_for;
            key_is_new &= stored.is_some();
            self.make()?;
        }
        let stored = match stored {
            Some(stored) => stored,
            None => startup::read_store(store).await,
        };
        let own = self.pki.as_ref().and_then(|_| startup::own_keys(data_dir));
        let port = self.prepared.get().and_then(|prepared| prepared.kubernetes.as_ref());
        let in_use = self.kubernetes.as_ref().zip(port).map(|(flags, port)| {
            startup::keys_in_use(flags, &port.options, own.as_ref(), key_is_new)
        });
        if let Some(own) = own {
            let condition = self.keys_condition.clone();
            let signing = self.kubernetes.as_ref().filter(|flags| flags.signs_with_generated_key());
            let tokens = signing.zip(port).map(|(flags, port)| TokenKeys {
                flags: flags.clone(),
                authentication: port.options.authentication.clone(),
            });
            let mut sync =
                KeySync::new(store.clone(), data_dir.clone(), condition, own, (in_use, tokens));
            sync.catch_up().await;
            sync.check_data(&stored).await;
            spawn_local(sync.run(serving.clone(), shutdown.clone()));
        } else if let Some(in_use) = in_use {
            startup::warn(&stored.missing_from(&in_use), None);
        }
        Ok(())
    }
}
