//! Startup of an API server backed by an external etcd cluster, which several servers can share.

use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::join;
use futures_util::lock::Mutex;
use mainstay_engine::driver::{self, StorelessCore};
use mainstay_flags::config::Apiserver;
use mainstay_kube::Kube;
use mainstay_kube_base::compaction;
use mainstay_kube_base::egress::Selection;
use mainstay_kube_base::storage::cache::{Cached, Resources};
use mainstay_kube_base::storage::encryption::check_coverage;
use mainstay_kube_base::storage::prefix_router::PrefixRouter;
use mainstay_kube_base::storage::prefixed::Prefixed;
use mainstay_kube_base::storage::remote::{Remote, SharedWatches};
use mainstay_kube_base::storage::{Storage, keys};
use mainstay_net::client::{Calls, Route, TlsFiles};
use mainstay_net::listen_url::ListenAddress;
use mainstay_net::listener;
use mainstay_pki as pki;
use mainstay_pki::missing::KeysInUse;
use time::OffsetDateTime;

use super::authority::startup;
use super::banner::{self, Banner};
use super::kubernetes::{self, KubePort, kube_port};
use super::per_core::{listen, wait_for_bootstrap};
use super::ports::{self, Endpoint};
use super::release::{self, ReleaseChoice};
use super::{ServeError, credentials};
use crate::limits::ETCD_STARTUP_RETRY;

/// What every core needs.
#[derive(Clone)]
struct CoreConfig {
    server: Arc<Apiserver>,
    port: KubePort,
    release: Arc<ReleaseChoice>,
    /// Of the main etcd cluster, and then of each part that is stored in another.
    caches: Vec<(Arc<SharedWatches>, Arc<Resources>)>,
    route: Route,
    banner: Arc<Banner>,
    text: Arc<str>,
    keys: KeysInUse,
    /// Whether the encryption configuration covers the data, once the first core has looked.
    coverage: Arc<Mutex<Option<Result<(), String>>>>,
}

/// `mainstay apiserver`: the Kubernetes API only.
pub(super) fn run(mut server: Apiserver) -> Result<(), ServeError> {
    let mut reserved = Default::default();
    ports::reserve_kubernetes(&mut server.kubernetes, &mut server.certificates, &mut reserved)?;
    kubernetes::prepare(&server.kubernetes)?;
    let data_dir = &server.data_dir;
    let prepare = |request| pki::prepare(request, OffsetDateTime::now_utc());
    let key_is_new = !startup::has_key(data_dir);
    let pki = server.certificates.generated.as_ref().map(prepare).transpose()?;
    let port = kube_port(&server.kubernetes, data_dir, pki.as_ref())?;
    let own = pki.as_ref().and_then(|_| startup::own_keys(data_dir));
    if let (Some(root), Some(configured)) = (&server.etcd.root, &port.options.encryption) {
        configured.encryption.set_root(root);
    }
    let tls = server.etcd.tls_options().map_err(ServeError::Flag)?;
    mainstay_status::set_sources(credentials::status_sources(&server.certificates));
    let config = CoreConfig {
        keys: startup::keys_in_use(&server.kubernetes, &port.options, own.as_ref(), key_is_new),
        port,
        release: Arc::default(),
        coverage: Arc::default(),
        caches: (0..=server.etcd.parts.len()).map(|_| Default::default()).collect(),
        route: Route { address: None, tls: Arc::new(tls) },
        banner: Arc::default(),
        text: banner::of_apiserver(&server, pki.as_ref().map(|pki| &*pki.kubeconfig)).into(),
        server: Arc::new(server),
    };
    let banner = config.banner.clone();
    driver::run_without_store(config.server.cores, move |post| open(post, config.clone()))
        .map_err(|error| ServeError::Flag(format!("cannot start the cores: {error}")))?;
    banner.result()
}

/// Connects this core to a cluster and waits for it to respond. Returns `None` if its URLs are invalid.
async fn storage(
    post: &StorelessCore,
    config: &CoreConfig,
    servers: &[http::Uri],
    (watches, resources): &(Arc<SharedWatches>, Arc<Resources>),
) -> Option<Rc<dyn Storage>> {
    // Each core starts with a different member.
    let calls = match Calls::new(servers, &config.route, post.number) {
        Ok(calls) => calls,
        Err(error) => {
            config.banner.fail(&post.shutdown, format!("--etcd-servers: {error}"));
            return None;
        }
    };
    let calls = calls.through(config.port.options.egress.tunnel(Selection::Etcd));
    let calls = calls.with_tls_files(TlsFiles::new(config.server.etcd.tls.clone()));
    let root = config.server.etcd.root.as_deref().unwrap_or(keys::ROOT);
    let storage = Rc::new(Remote::new(calls, root, watches.clone()));
    // Informers start from a known revision, so wait for one.
    while let Err(error) = storage.newest_revision(b"").await {
        if post.number == 0 {
            tracing::warn!(%error, "etcd does not respond yet");
        }
        // A refusal, such as for want of a permission, comes at once.
        mainstay_runtime::timer::sleep(ETCD_STARTUP_RETRY).await;
    }
    let storage: Rc<dyn Storage> = match &config.server.etcd.root {
        Some(root) => Rc::new(Prefixed::new(storage, root)),
        None => storage,
    };
    Some(Rc::new(Cached::new(storage, resources.clone(), watches.clone())))
}

/// Combines all clusters into one storage, and starts compaction for the override clusters.
async fn all_storage(post: &StorelessCore, config: &CoreConfig) -> Option<Rc<dyn Storage>> {
    let rest = storage(post, config, &config.server.etcd.servers, &config.caches[0]).await?;
    let mut parts = Vec::new();
    for ((directory, servers), caches) in config.server.etcd.parts.iter().zip(&config.caches[1..]) {
        let part = storage(post, config, servers, caches).await?;
        parts.push((directory.clone(), part.clone()));
        if let (0, Some(interval)) = (post.number, config.port.options.serving.history) {
            let shutdown = post.shutdown.clone();
            mainstay_runtime::spawn_local(async move {
                compaction::run(&*part, &shutdown, interval).await;
            });
        }
    }
    Some(if parts.is_empty() { rest } else { Rc::new(PrefixRouter::new(rest, parts)) })
}

/// No core may write before this has passed, and one reads the data for all.
async fn coverage(storage: &dyn Storage, config: &CoreConfig) -> Result<(), String> {
    let mut result = config.coverage.lock().await;
    if let Some(known) = &*result {
        return known.clone();
    }
    let encryption = config.server.kubernetes.encryption.as_ref();
    result.insert(check_coverage(storage, encryption).await).clone()
}

/// Starts the listener on one core and serves until shutdown.
async fn open(post: StorelessCore, mut config: CoreConfig) {
    let shutdown = &post.shutdown;
    let position = Endpoint::new(ListenAddress::Tcp(config.port.address), 0);
    let Some(listener) = listen(shutdown, &config.banner, &position) else { return };
    let connecting = async {
        let storage = all_storage(&post, &config).await?;
        if post.number == 0 {
            startup::check_remote(&*storage, &config.keys).await;
        }
        if let Err(failure) = coverage(&*storage, &config).await {
            config.banner.fail(shutdown, failure);
            return None;
        }
        Some(storage)
    };
    let Some(storage) = shutdown.unless_requested(connecting).await.flatten() else { return };
    let start = release::Start {
        config: &config.server.kubernetes,
        port: config.port,
        storage: storage.clone(),
        local: None,
        records: post.number == 0,
    };
    let Some(port) = config.release.apply(start, shutdown, &config.banner).await else { return };
    config.port = port;
    let kube = Kube::new(storage, None, shutdown.clone(), config.port.options, config.port.shared);
    kube.start_informers(post.number == 0);
    kube.share_writes(post.number, post.cores);
    mainstay_runtime::spawn_local(mainstay_runtime::memory::release::follow_requests());
    if post.number == 0 {
        kube.start_background();
        super::memory::start(None, false);
        mainstay_runtime::spawn_local(credentials::maintain(
            OffsetDateTime::now_utc(),
            config.server.certificates.clone(),
            Some(kube.clone()),
            Arc::default(),
        ));
    }
    let serving = listener::serve_boxed(
        config.port.http.server(&kube, post.cores),
        listener,
        config.port.limiter,
        Some(config.port.tls),
        kube.clone().handler(),
    );
    let serving = async {
        kube.wait_for_permissions().await;
        serving.await;
    };
    let ready = async {
        if post.number == 0 {
            wait_for_bootstrap(&kube).await;
        }
        config.banner.core_is_ready(shutdown, post.cores, &config.text, || None);
        mainstay_runtime::watchdog::start();
    };
    join(ready, pin!(serving)).await;
    if post.number == 0 {
        kube.finish().await;
    }
}
