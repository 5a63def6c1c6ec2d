//! Startup of an API server backed by an external etcd cluster, which several servers can share.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::join;
use mainstay_engine::runtime;
use mainstay_engine::runtime::StorelessCore;
use mainstay_kube::egress::Selection;
use mainstay_kube::storage::cache::{Cached, Resources};
use mainstay_kube::storage::prefix_router::PrefixRouter;
use mainstay_kube::storage::prefixed::Prefixed;
use mainstay_kube::storage::remote::{Remote, SharedWatches};
use mainstay_kube::storage::{Storage, keys, prefixed};
use mainstay_kube::{Kube, compaction};
use mainstay_machinery::schema::Schema;
use mainstay_net::client::{Calls, Route, TlsFiles, TlsOptions, TlsPaths};
use mainstay_net::listen_url::ListenAddress;
use mainstay_net::pki::missing::KeysInUse;
use mainstay_net::{Bounds, listener, open_files, pki};
use time::OffsetDateTime;

use super::authority::startup;
use super::banner::{Banner, banner_end};
use super::kubernetes::{choose_api, kube_port};
use super::per_core::{listen, wait_for_bootstrap};
use super::ports::{Endpoint, KubePort};
use super::release::ReleaseChoice;
use super::{ServeError, credentials, log_notices, ports};
use crate::cli::{ApiserverConfig, ServersOverride};
use crate::limits::ETCD_STARTUP_RETRY;

/// What every core needs.
#[derive(Clone)]
struct CoreConfig {
    port: KubePort,
    release: Arc<ReleaseChoice>,
    bounds: Bounds,
    servers: Vec<http::Uri>,
    /// Key prefixes stored in separate clusters, with those clusters' members.
    parts: Vec<(String, Vec<http::Uri>)>,
    /// Of `servers`, and then of each of `parts`.
    caches: Vec<(Arc<SharedWatches>, Arc<Resources>)>,
    route: Route,
    tls_paths: TlsPaths,
    banner: Arc<Banner>,
    text: Arc<str>,
    certificates: Option<Arc<pki::Request>>,
    monitored: Vec<PathBuf>,
    keys: KeysInUse,
    /// `--etcd-prefix`, unless it is the default.
    root: Option<String>,
}

/// `mainstay apiserver`: the Kubernetes API only.
pub(crate) fn run_apiserver(flags: &ApiserverConfig) -> Result<(), ServeError> {
    let mut serve = flags.serve.clone();
    let address = SocketAddr::new(serve.serving.bind_address, serve.serving.secure_port);
    let mut reserved = Default::default();
    if let ListenAddress::Tcp(free) =
        ports::check_free(&ListenAddress::Tcp(address), &mut reserved)?
    {
        serve.serving.secure_port = free.port();
    }
    super::start_log(&serve.store)?;
    serve.store.log.set_warning_thresholds();
    log_notices(&serve.store);
    open_files::raise_limit();
    super::memory::set_budget(&serve.store);
    serve.store.io.select(&serve.store.polling).map_err(ServeError::Flag)?;
    // There is no etcd listener for the generated certificate to name.
    serve.store.etcd.listen_client_urls.clear();
    let serve = credentials::complete(&serve)?;
    let request = credentials::needed(&serve.store, Some(&serve));
    choose_api(&serve)?;
    let prepare = |request| pki::prepare(request, OffsetDateTime::now_utc());
    let key_is_new = !startup::has_key(&serve.store.data_dir);
    let pki = request.as_ref().map(prepare).transpose()?;
    let port = kube_port(&serve, pki.as_ref())?;
    let own = pki.as_ref().and_then(|_| startup::own_keys(&serve.store.data_dir));
    let in_use = startup::keys_in_use(&serve, &port.options, own.as_ref(), key_is_new);
    let root = Some(prefixed::root(&serve.api.etcd_prefix)).filter(|root| root != keys::ROOT);
    if let (Some(root), Some(configured)) = (&root, &port.options.encryption) {
        configured.encryption.set_root(root);
    }
    let servers: Vec<String> = flags.etcd_servers.iter().map(ToString::to_string).collect();
    let text = format!(
        "mainstay {}\n  etcd v3:        {}\n{}",
        mainstay_version::VERSION,
        servers.join(", "),
        banner_end(Some(&port), pki.as_ref().map(|pki| &*pki.kubeconfig)),
    );
    let mut monitored = credentials::monitored(&serve.store, Some(&serve));
    monitored.extend([&flags.etcd_cafile, &flags.etcd_certfile].into_iter().flatten().cloned());
    let parts = parts(&flags.etcd_servers_overrides, &port)?;
    let config = CoreConfig {
        port,
        release: Arc::new(ReleaseChoice::new(&serve)),
        bounds: serve.store.bounds.of_kubernetes(),
        servers: flags.etcd_servers.clone(),
        caches: (0..=parts.len()).map(|_| Default::default()).collect(),
        parts,
        route: Route { address: None, tls: Arc::new(tls_options(flags)?) },
        tls_paths: tls_paths(flags),
        banner: Arc::default(),
        text: text.into(),
        certificates: request.map(Arc::new),
        monitored,
        keys: in_use,
        root,
    };
    let banner = config.banner.clone();
    runtime::run_without_store(serve.store.cores, move |post| open(post, config.clone()))
        .map_err(|error| ServeError::Flag(format!("cannot start the cores: {error}")))?;
    match banner.failure.get() {
        Some(failure) => Err(ServeError::Door(failure.clone())),
        None => Ok(()),
    }
}

/// TLS options for connections to etcd.
fn tls_options(flags: &ApiserverConfig) -> Result<TlsOptions, ServeError> {
    let read = tls_paths(flags)
        .read()
        .map_err(|error| ServeError::Access(format!("etcd's files: {error}")))?;
    // Without `--etcd-cafile`, the system's roots are used.
    Ok(TlsOptions { unverified: false, http2: true, ..read })
}

fn tls_paths(flags: &ApiserverConfig) -> TlsPaths {
    TlsPaths {
        authorities: flags.etcd_cafile.clone(),
        certificate: flags.etcd_certfile.clone(),
        key: flags.etcd_keyfile.clone(),
    }
}

/// Resolves `--etcd-servers-overrides` to key prefixes and their clusters' members.
fn parts(
    overrides: &[ServersOverride],
    port: &KubePort,
) -> Result<Vec<(String, Vec<http::Uri>)>, ServeError> {
    let refuse = |one: &ServersOverride, reason: &str| {
        let name = format!("{}/{}", one.group, one.resource);
        ServeError::Flag(format!("--etcd-servers-overrides: {name} {reason}"))
    };
    let position = |one: &ServersOverride| {
        let mut rows = Schema::builtin().resources().iter();
        let row = rows.find(|row| row.group == one.group && row.plural == one.resource);
        let row = row.filter(|row| row.stored).ok_or_else(|| refuse(one, "is not a resource"))?;
        if row.kind != "Event" && !port.options.controllers.selected.is_empty() {
            return Err(refuse(
                one,
                "is watched by the built-in controllers; disable them with --controllers=-*",
            ));
        }
        Ok((keys::directory(&row.storage_prefix, ""), one.servers.clone()))
    };
    overrides.iter().map(position).collect()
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
            let _first = config.banner.failure.set(format!("--etcd-servers: {error}"));
            post.shutdown.request();
            return None;
        }
    };
    let calls = calls.through(config.port.deployment.egress.tunnel(Selection::Etcd));
    let calls = calls.with_tls_files(TlsFiles::new(config.tls_paths.clone()));
    let root = config.root.as_deref().unwrap_or(keys::ROOT);
    let storage = Rc::new(Remote::new(calls, root, watches.clone()));
    // Informers start from a known revision, so wait for one.
    while let Err(error) = storage.newest_revision(b"").await {
        if post.number == 0 {
            tracing::warn!(%error, "etcd does not respond yet");
        }
        // A refusal, such as for want of a permission, comes at once.
        runtime::timer::sleep(ETCD_STARTUP_RETRY).await;
    }
    let storage: Rc<dyn Storage> = match &config.root {
        Some(root) => Rc::new(Prefixed::new(storage, root)),
        None => storage,
    };
    Some(Rc::new(Cached::new(storage, resources.clone())))
}

/// Combines all clusters into one storage, and starts compaction for the override clusters.
async fn all_storage(post: &StorelessCore, config: &CoreConfig) -> Option<Rc<dyn Storage>> {
    let rest = storage(post, config, &config.servers, &config.caches[0]).await?;
    let mut parts = Vec::new();
    for ((directory, servers), caches) in config.parts.iter().zip(&config.caches[1..]) {
        let part = storage(post, config, servers, caches).await?;
        parts.push((directory.clone(), part.clone()));
        if let (0, Some(interval)) = (post.number, config.port.options.serving().history) {
            let shutdown = post.shutdown.clone();
            runtime::spawn_local(async move {
                compaction::run(&*part, &shutdown, interval).await;
            });
        }
    }
    Some(if parts.is_empty() { rest } else { Rc::new(PrefixRouter::new(rest, parts)) })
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
        Some(storage)
    };
    let Some(storage) = shutdown.unless_requested(connecting).await.flatten() else { return };
    let chosen = config.release.apply(
        config.port,
        storage.clone(),
        None,
        post.number == 0,
        shutdown,
        &config.banner,
    );
    let Some(port) = chosen.await else { return };
    config.port = port;
    let kube = Kube::new(
        storage,
        None,
        shutdown.clone(),
        config.port.options,
        config.port.api,
        config.port.deployment,
    );
    kube.start_informers(post.number == 0);
    kube.share_writes(post.number, post.cores);
    runtime::spawn_local(runtime::memory::release::follow_requests());
    if post.number == 0 {
        kube.start_background();
        super::memory::start(None, false);
        runtime::spawn_local(credentials::maintain(
            OffsetDateTime::now_utc(),
            config.certificates,
            config.monitored,
            Some(kube.clone()),
        ));
    }
    let serving = listener::serve_boxed(
        config.port.stop.server(&kube, config.bounds, post.cores),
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
        runtime::watchdog::start();
    };
    join(ready, pin!(serving)).await;
    if post.number == 0 {
        kube.finish().await;
    }
}
