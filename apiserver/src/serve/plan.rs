//! Prepares the listeners. A cluster member may first have to fetch the cluster's certificate
//! authority.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::{Core, timer};
use mainstay_engine::{Store, StoreError};
use mainstay_net::pki;
use mainstay_net::pki::{PkiError, Shared};
use time::OffsetDateTime;

use super::banner::{Banner, banner, reachable};
use super::kubernetes::kube_port;
use super::ports::{self, EtcdPort, KubePort};
use super::{ServeError, Started};
use crate::cli::{ServeConfig, StoreConfig};

/// The replicated document, outside the key space, that holds the cluster's signing keys.
const AUTHORITY: &[u8] = b"pki/authority";

/// How often cores check whether the listeners are prepared.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Initial and maximum delay between attempts to read or propose the authority. The initial one is
/// short because a proposal commits quickly.
const RETRY_INITIAL: Duration = Duration::from_millis(5);
const RETRY_MAX: Duration = Duration::from_millis(200);

/// How often a member compares its CA with the cluster's.
const ROTATION_INTERVAL: Duration = Duration::from_secs(1);

/// The inputs for preparing the listeners.
pub(super) struct Plan {
    pub(super) flags: StoreConfig,
    pub(super) kubernetes: Option<ServeConfig>,
    /// The certificates to generate, if any.
    pub(super) pki: Option<Arc<pki::Request>>,
    prepared: OnceLock<Prepared>,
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
    ) -> Plan {
        let (flags, kubernetes) = (flags.clone(), kubernetes.cloned());
        Plan { flags, kubernetes, pki: pki.map(Arc::new), prepared: OnceLock::new() }
    }

    /// Whether certificates are needed and there is no CA to sign them.
    pub(super) fn lacks_authority(&self) -> Result<bool, PkiError> {
        Ok(self.pki.is_some() && Shared::read(&self.flags.data_dir)?.is_none())
    }

    /// Prepares the listeners, generating any missing certificates.
    pub(super) fn make(&self) -> Result<(), ServeError> {
        let pki = match &self.pki {
            Some(request) => Some(pki::prepare(request, OffsetDateTime::now_utc())?),
            None => None,
        };
        let etcd = ports::etcd(&self.flags, pki.as_ref())?;
        let generates =
            self.kubernetes.as_ref().is_some_and(|flags| flags.certificates.generate_ca);
        let pki = pki.as_ref().filter(|_| generates);
        let kubernetes = self.kubernetes.as_ref().map(|flags| kube_port(flags, pki)).transpose()?;
        let banner = banner(&self.flags, kubernetes.as_ref(), pki.map(|pki| &*pki.kubeconfig));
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

    /// Waits for the prepared listeners. Returns `None` on failure or shutdown.
    pub(super) async fn prepared(&self, core: &Core, banner: &Banner) -> Option<Prepared> {
        if core.number == 0
            && self.prepared.get().is_none()
            && let Err(error) = self.make_with_cluster_authority(&core.store, &core.shutdown).await
        {
            let _first = banner.failure.set(error.to_string());
            core.shutdown.request();
        }
        while self.prepared.get().is_none() {
            if timer::timeout(POLL_INTERVAL, core.shutdown.requested()).await.is_some() {
                return None;
            }
        }
        self.prepared.get().cloned()
    }

    async fn make_with_cluster_authority(
        &self,
        store: &Store,
        shutdown: &Shutdown,
    ) -> Result<(), ServeError> {
        let data_dir = &self.flags.data_dir;
        let Some(shared) = agree(store, None, shutdown).await? else { return Ok(()) };
        shared.write(data_dir)?;
        self.make()
    }

    /// Offers this member's CA to members that have none yet, then follows its rotations.
    pub(super) async fn share_authority(self: Arc<Plan>, store: Store, shutdown: Shutdown) {
        if self.pki.is_none() {
            return;
        }
        let data_dir: PathBuf = self.flags.data_dir.clone();
        let shared = match Shared::read(&data_dir) {
            Ok(Some(own)) => {
                agree(&store, Some(own.clone()), &shutdown).await.map(|all| (own, all))
            }
            Ok(None) => return,
            Err(error) => Err(error),
        };
        match shared {
            Ok((own, Some(all)))
                if own != all && !own.supersedes(&all) && !all.supersedes(&own) =>
            {
                warn_about_different_authority(&data_dir);
            }
            Ok(_) => {}
            Err(error) => {
                tracing::warn!(%error, "the authority is not shared");
            }
        }
        let mut last_error = None;
        loop {
            let error =
                exchange_rotation(&store, &data_dir).await.err().map(|error| error.to_string());
            if let Some(error) = error.as_ref().filter(|_| error != last_error) {
                tracing::warn!(%error, "cannot follow CA rotations");
            }
            last_error = error;
            if timer::timeout(ROTATION_INTERVAL, shutdown.requested()).await.is_some() {
                return;
            }
        }
    }
}

/// Replicates a step that `mainstayctl ca rotate` took here, or applies one taken at another member.
async fn exchange_rotation(store: &Store, data_dir: &Path) -> Result<(), PkiError> {
    let document = store.document(AUTHORITY).await;
    let Some(all) = document.as_deref().and_then(Shared::decode) else { return Ok(()) };
    let Some(own) = Shared::read(data_dir)? else { return Ok(()) };
    if all.supersedes(&own) {
        all.write(data_dir)?;
        tracing::warn!("the cluster's CA has changed; restart this member to complete the step");
    } else if own.supersedes(&all) {
        let _retried = store.swap_document(AUTHORITY, document, own.encode().into()).await;
    }
    Ok(())
}

fn warn_about_different_authority(data_dir: &Path) {
    tracing::warn!(
        "{}/pki has another certificate authority, or service account key, than the other members: \
             clients of one can't talk to the other. Move it away and start again, to have the \
             cluster's",
        data_dir.display()
    );
}

/// Returns the cluster's authority. If there is none, proposes `own` or a new one. Returns `None`
/// at shutdown.
async fn agree(
    store: &Store,
    own: Option<Shared>,
    shutdown: &Shutdown,
) -> Result<Option<Shared>, PkiError> {
    let mut own = own;
    let mut pause = RETRY_INITIAL;
    loop {
        let document = store.document(AUTHORITY).await;
        if let Some(shared) = document.as_deref().and_then(Shared::decode) {
            return Ok(Some(shared));
        }
        if store.leader() != 0 {
            let offer = match own.take() {
                Some(own) => own,
                None => Shared::make(OffsetDateTime::now_utc())?,
            };
            let content = offer.encode().into();
            own = Some(offer);
            match store.swap_document(AUTHORITY, document, content).await {
                // Either this proposal or another member's won, and becomes readable shortly.
                Ok(()) | Err(StoreError::DocumentChanged) => {}
                Err(error) => {
                    tracing::warn!(%error, "the certificate authority is not agreed on yet")
                }
            }
        }
        if timer::timeout(pause, shutdown.requested()).await.is_some() {
            return Ok(None);
        }
        pause = (2 * pause).min(RETRY_MAX);
    }
}
