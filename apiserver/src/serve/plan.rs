//! Prepares the listeners. A cluster member may first have to fetch the cluster's certificate
//! authority.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use mainstay_engine::Store;
use mainstay_flags::config::{Kubernetes, Member};
use mainstay_net::readiness::Condition;
use mainstay_net::serving::Serving;
use mainstay_pki::{self as pki, PkiError};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::spawn_local;
use time::OffsetDateTime;

use super::authority::in_use::{self, KeyUsers};
use super::authority::sync::{self, KeySync};
use super::authority::{self, startup};
use super::kubernetes::{KubePort, kube_port};
use super::ports::{self, EtcdPort};
use super::{ServeError, Started, banner};

/// The inputs for preparing the listeners.
pub(super) struct Plan {
    pub(super) config: Member,
    /// The time before any certificate was checked. The clock may jump while the store is loaded.
    pub(super) started: OffsetDateTime,
    /// The readiness check of a cluster member with generated certificates.
    pub(super) keys_condition: Option<Arc<Condition>>,
    /// The stored address of the `kubernetes` Service, if the certificate needs it and no flag implies it.
    pub(super) service_address: Arc<OnceLock<IpAddr>>,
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
    pub(super) fn new(config: Member, is_clustered: bool, started: OffsetDateTime) -> Plan {
        Plan {
            started,
            keys_condition: (is_clustered && config.certificates.generated.is_some())
                .then(sync::condition),
            service_address: Arc::default(),
            had_key: startup::has_key(config.data_dir()),
            config,
            prepared: OnceLock::new(),
            first_ports: OnceLock::new(),
        }
    }

    /// Whether certificates are needed and there is no CA to sign them.
    pub(super) fn lacks_authority(&self) -> Result<bool, PkiError> {
        Ok(self.config.certificates.generated.is_some()
            && authority::must_fetch(self.config.data_dir())?)
    }

    /// Prepares the listeners that need no generated certificate, so that probes are served while the
    /// member fetches the cluster's keys.
    pub(super) fn make_without_keys(&self) -> Result<(), ServeError> {
        let etcd = &self.config.etcd;
        let needs_keys = etcd.tls.as_ref().is_some_and(|tls| tls.needs_cluster_keys);
        let ports = ports::etcd(etcd, |url| !(url.tls && needs_keys))?;
        let _first = self.first_ports.set(ports);
        Ok(())
    }

    /// Prepares the listeners, generating any missing certificates.
    pub(super) fn make(&self) -> Result<(), ServeError> {
        let config = &self.config;
        let generated = config.certificates.generated.as_ref();
        let pki = generated
            .map(|request| pki::prepare(request, OffsetDateTime::now_utc()))
            .transpose()?;
        let is_missing = |url: &_| self.first_ports().iter().all(|port| port.url != *url);
        let ports = ports::etcd(&config.etcd, is_missing)?;
        let late_ports = self.first_ports.set(ports).err().unwrap_or_default();
        let of_cluster = config.kubernetes.as_ref().filter(|it| it.trust.generates_ca);
        let pki = pki.as_ref().filter(|_| of_cluster.is_some());
        let kubernetes = config.kubernetes.as_ref();
        let kubernetes = kubernetes.map(|it| kube_port(it, config.data_dir(), pki)).transpose()?;
        of_cluster
            .inspect(|it| in_use::record_signer(&it.authentication.tokens, config.data_dir()));
        let banner = banner::of_member(config, pki.map(|pki| &*pki.kubeconfig));
        let _first = self.prepared.set(Prepared { late_ports, kubernetes, banner });
        Ok(())
    }

    /// The URLs for local clients, if the Kubernetes API is served.
    pub(super) fn started(&self, shutdown: &Shutdown) -> Option<Started> {
        let config = &self.config;
        Some(Started {
            kubeconfig: config.data_dir().join("admin.kubeconfig"),
            etcd_url: config.etcd.urls().next().map(ToString::to_string).unwrap_or_default(),
            kubernetes_url: config.kubernetes.as_ref()?.listener.local_url(),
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

    /// `None` without the Kubernetes API, and until the member has its keys.
    pub(super) fn kubernetes(&self) -> Option<(&Kubernetes, &KubePort)> {
        self.config.kubernetes.as_ref().zip(self.prepared()?.kubernetes.as_ref())
    }

    /// Fetches the cluster's keys if necessary, and compares the keys with the data before any core
    /// can publish them there.
    pub(super) async fn settle_keys(
        self: &Arc<Self>,
        store: &Store,
        serving: &Arc<Serving>,
        shutdown: &Shutdown,
    ) -> Result<(), ServeError> {
        let data_dir = self.config.data_dir();
        let mut key_is_new = !self.had_key;
        let mut stored = None;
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
        let own =
            self.config.certificates.generated.as_ref().and_then(|_| startup::own_keys(data_dir));
        let users = KeyUsers { plan: self.clone(), key_is_new };
        if let Some(own) = own {
            let condition = self.keys_condition.clone();
            let mut sync = KeySync::new(store.clone(), data_dir.to_owned(), condition, own, users);
            sync.catch_up().await;
            sync.check_data(&stored).await;
            spawn_local(sync.run(serving.clone(), shutdown.clone()));
        } else if let Some(in_use) = users.in_use(None) {
            startup::warn(&stored.missing_from(&in_use), None);
        }
        Ok(())
    }
}
