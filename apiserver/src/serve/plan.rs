//! Prepares the listeners. A cluster member may first have to fetch the cluster's certificate
//! authority.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{Core, spawn_local, timer};
use mainstay_net::pki::{self, PkiError};
use mainstay_net::readiness::Condition;
use time::OffsetDateTime;

use super::authority::sync::{self, KeySync};
use super::authority::{self, startup};
use super::banner::{Banner, banner, certificate_flags, reachable};
use super::kubernetes::kube_port;
use super::ports::{self, EtcdPort, KubePort};
use super::{ServeError, Started, exposure};
use crate::cli::{ServeConfig, StoreConfig};

/// The first and the longest pause of a core that waits for core 0 to prepare the listeners.
const POLL_INITIAL: Duration = Duration::from_micros(500);
const POLL_MAX: Duration = Duration::from_millis(20);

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
    prepared: OnceLock<Prepared>,
    keys_are_settled: AtomicBool,
}

/// The prepared listeners and the startup banner.
#[derive(Clone)]
pub(super) struct Prepared {
    pub(super) etcd: Vec<EtcdPort>,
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
            keys_are_settled: AtomicBool::new(false),
        }
    }

    /// Whether certificates are needed and there is no CA to sign them.
    pub(super) fn lacks_authority(&self) -> Result<bool, PkiError> {
        Ok(self.pki.is_some() && authority::must_fetch(&self.flags.data_dir)?)
    }

    /// Prepares the listeners, generating any missing certificates.
    pub(super) fn make(&self) -> Result<(), ServeError> {
        let pki = match &self.pki {
            Some(request) => Some(pki::prepare(request, OffsetDateTime::now_utc())?),
            None => None,
        };
        let etcd = ports::etcd(&self.flags, pki.as_ref())?;
        let certificate_flags = certificate_flags(&self.flags, pki.as_ref());
        let generates =
            self.kubernetes.as_ref().is_some_and(|flags| flags.certificates.generate_ca);
        let pki = pki.as_ref().filter(|_| generates);
        let kubernetes = self.kubernetes.as_ref().map(|flags| kube_port(flags, pki)).transpose()?;
        if let Some(flags) = &self.kubernetes {
            exposure::warn_about_trusted_users(flags, pki);
        }
        let kubeconfig = pki.map(|pki| &*pki.kubeconfig);
        let banner = banner(&self.flags, kubernetes.as_ref(), kubeconfig, &certificate_flags);
        let _first = self.prepared.set(Prepared { etcd, kubernetes, banner });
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

    /// Waits until the listeners are prepared and the keys are checked. Returns `None` on failure or
    /// shutdown.
    pub(super) async fn prepared(
        &self,
        core: &Core,
        has_own_data: bool,
        banner: &Banner,
    ) -> Option<Prepared> {
        if core.number == 0
            && let Err(error) = self.settle_keys(&core.store, has_own_data, &core.shutdown).await
        {
            let _first = banner.failure.set(error.to_string());
            core.shutdown.request();
        }
        let mut pause = POLL_INITIAL;
        while !self.keys_are_settled.load(Ordering::Acquire) {
            if timer::timeout(pause, core.shutdown.requested()).await.is_some() {
                return None;
            }
            pause = (2 * pause).min(POLL_MAX);
        }
        self.prepared.get().cloned()
    }

    /// Fetches the cluster's keys if necessary, and compares the keys with the data before any core
    /// can publish them there.
    async fn settle_keys(
        &self,
        store: &Store,
        has_own_data: bool,
        shutdown: &Shutdown,
    ) -> Result<(), ServeError> {
        let data_dir = &self.flags.data_dir;
        let (mut key_is_new, mut stored) = (!self.had_key, None);
        if self.prepared.get().is_none() {
            let fetching = authority::fetch(store, data_dir, has_own_data);
            let Some(fetched) = shutdown.unless_requested(fetching).await else { return Ok(()) };
            stored = fetched?.proposed_for;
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
            let mut sync = KeySync::new(store.clone(), data_dir.clone(), condition, own, in_use);
            sync.check_data(&stored).await;
            spawn_local(sync.run(shutdown.clone()));
        } else if let Some(in_use) = in_use {
            startup::warn(&stored.missing_from(&in_use), None);
        }
        self.keys_are_settled.store(true, Ordering::Release);
        Ok(())
    }
}
