//! Completes the settings of the Kubernetes API with the server's keys, and opens what they name.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::thread;
use std::time::Duration;

use mainstay_access::authn;
use mainstay_access::authn::settings::FrontProxy;
use mainstay_controllers::names::{Controller, Selected};
use mainstay_credentials::discovery::KEYS_PATH;
use mainstay_flags::config::{Audit, Kubernetes, TokenSigning};
use mainstay_kube::audit::Auditor;
use mainstay_kube::audit::log::Log;
use mainstay_kube::server::{Authorities, CurrentAuthorities, DrainOptions};
use mainstay_kube::{Kube, KubeOptions, SharedState};
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::Schema;
use mainstay_net::disk_room::Room;
use mainstay_net::listener::ConnectionLimiter;
use mainstay_net::tls::{Acceptor, Files, Reloading, Rules};
use mainstay_net::{Bounds, Server};
use mainstay_pki::{self as pki, PROXY_CLIENT, Pki, bundle};
use time::OffsetDateTime;

use super::ServeError;

/// The Kubernetes API listener.
#[derive(Clone)]
pub(super) struct KubePort {
    pub(super) address: SocketAddr,
    pub(super) limiter: Arc<ConnectionLimiter>,
    pub(super) tls: Acceptor,
    pub(super) options: KubeOptions,
    pub(super) shared: SharedState,
    pub(super) http: Http,
}

/// How the Kubernetes API keeps its connections, and how it stops.
#[derive(Debug, Clone, Copy)]
pub(super) struct Http {
    pub(super) bounds: Bounds,
    shutdown_delay: Duration,
    drain: DrainOptions,
}

impl Http {
    /// The HTTP server of one of the `cores`.
    pub(super) fn server(self, kube: &Rc<Kube>, cores: usize) -> Server {
        kube.shutdown.set_delay(self.shutdown_delay);
        let closing = kube.drain_on_stop(self.drain, cores);
        Server::new(kube.shutdown.clone(), self.bounds).accepting_until(closing)
    }
}

/// Starts loading the schema, and writes the certificate of `--cert-dir` if that lacks one.
pub(super) fn prepare(config: &Kubernetes) -> Result<(), ServeError> {
    // Loads concurrently with log recovery. An earlier user blocks until it is done.
    let reading = thread::Builder::new().name("schema".to_owned());
    let _detached = reading.spawn(|| {
        let _read = Schema::builtin();
    });
    if let Some((directory, request)) = &config.trust.self_signed {
        pki::write_self_signed(directory, request, OffsetDateTime::now_utc())?;
    }
    Ok(())
}

/// `pki` is the generated CA, if it is the cluster's.
pub(super) fn kube_port(
    config: &Kubernetes,
    data_dir: &Path,
    pki: Option<&Pki>,
) -> Result<KubePort, ServeError> {
    let listener = &config.listener;
    let mut authentication = authentication(config, pki)?;
    let signer = external_signer(config, &mut authentication)?;
    let authentication = Arc::new(authentication);
    let current = CurrentAuthorities::default();
    current.set(authorities(config, pki).map_err(ServeError::Flag)?);
    warn_of_idle_controllers(config.controllers, &current.get());
    let options = KubeOptions {
        api: config.api.options.clone(),
        advertise_address: listener.advertised(),
        service_addresses: config.service_addresses,
        registry: config.registry,
        authorities: current,
        kubelets: config.kubelets.clone(),
        controllers: config.controllers,
        manifests_dir: config.manifests_dir.clone(),
        aggregation: config.aggregation.clone(),
        admission: config.api.admission.clone(),
        authentication,
        serving: config.serving.clone(),
        fairness: config.fairness,
        authorization: config.authorization.clone(),
        audit: config.audit.as_ref().map(|audit| auditor(audit, data_dir)).transpose()?,
        encryption: config.encryption.clone(),
        tracer: config.tracer.clone(),
        egress: config.egress.clone(),
        signer,
        issuer_selections: config.authentication.issuer_selections.clone(),
        leaves_endpoints: config.leaves_endpoints,
        machine_addresses: mainstay_net::host::addresses_without_services(),
        ignores_propagation: !config.collects_garbage,
        disabled_metrics: config.disabled_metrics.clone(),
        flags: config.flagz.clone(),
    };
    Ok(KubePort {
        address: listener.address,
        limiter: ConnectionLimiter::new(listener.max_connections),
        tls: listener.tls()?,
        shared: SharedState::new(&options),
        options,
        http: Http {
            bounds: listener.bounds,
            shutdown_delay: config.shutdown_delay,
            drain: config.drain,
        },
    })
}

/// Sets all that depends on the release, which is known only when the store can be read.
pub(super) fn at_release(
    config: &Kubernetes,
    mut port: KubePort,
    release: Release,
) -> Result<KubePort, String> {
    (port.options.api, port.options.admission) = config.api.at(release)?;
    if config.api.release.is_none() {
        if release != Release::DEFAULT {
            tracing::info!(
                "the cluster stays at Kubernetes {release}; --emulated-version changes that"
            );
        }
        let shown = Arc::make_mut(&mut port.options.flags);
        shown.insert("emulated-version".to_owned(), release.to_string());
    }
    Ok(port)
}

fn authentication(config: &Kubernetes, pki: Option<&Pki>) -> Result<authn::Settings, ServeError> {
    let own = &config.authentication;
    let generated = pki.map(|pki| (&*pki.service_account_key, &*pki.service_account_public_key));
    let own_keys_url = || format!("https://{}{KEYS_PATH}", config.listener.external_address());
    Ok(authn::Settings {
        issuer: own.tokens.issuer(generated).map_err(ServeError::Flag)?,
        token_seconds_max: own.tokens.seconds_max,
        extends_tokens: own.tokens.extends,
        keys_url: own.tokens.keys_url.clone().unwrap_or_else(own_keys_url),
        token_file: own.token_file.clone(),
        bootstrap_tokens: own.bootstrap_tokens,
        front_proxy: front_proxy(config)?,
        providers: own.providers.clone(),
        configuration: own.configuration.clone(),
        webhook: own.webhook.clone(),
        anonymous: own.anonymous.clone(),
    })
}

/// Connects to the signer of `--service-account-signing-endpoint`, which limits the tokens' lifetime.
fn external_signer(
    config: &Kubernetes,
    settings: &mut authn::Settings,
) -> Result<Option<Arc<authn::ExternalSigner>>, ServeError> {
    let TokenSigning::External(socket) = &config.authentication.tokens.signing else {
        return Ok(None);
    };
    let signer = authn::ExternalSigner::connect(socket, &settings.issuer).map_err(|reason| {
        ServeError::Flag(format!("--service-account-signing-endpoint: {reason}"))
    })?;
    let longest = signer.token_seconds_max;
    if settings.token_seconds_max > longest {
        return Err(ServeError::Flag(format!(
            "--service-account-max-token-expiration: the external signer allows at most {longest}s"
        )));
    }
    if settings.token_seconds_max == 0 {
        settings.token_seconds_max = longest;
    }
    Ok(Some(Arc::new(signer)))
}

fn front_proxy(config: &Kubernetes) -> Result<Option<FrontProxy>, ServeError> {
    let Some(proxy) = &config.authentication.front_proxy else { return Ok(None) };
    let listener = &config.listener;
    let verifier = |whose, client_authorities: Vec<PathBuf>| {
        let files = Files { client_authorities, named: Vec::new(), ..listener.files.clone() };
        let rules = Rules { policy: listener.rules.policy.clone(), ..Rules::default() };
        Reloading::made_by(authn::Authorities::make, whose, files, rules)
    };
    Ok(Some(FrontProxy {
        headers: proxy.headers.clone(),
        allowed_names: proxy.allowed_names.clone(),
        authorities: verifier("the front proxy's authorities", vec![proxy.authority.clone()])?,
        client_authorities: verifier(
            "the clients' authorities",
            config.trust.client_authorities.clone(),
        )?,
    }))
}

/// The data of `kube-system/extension-apiserver-authentication`, which extension servers use to
/// verify clients and this server's proxied requests.
fn authentication_config_map(
    config: &Kubernetes,
    pki: Option<&Pki>,
) -> Vec<(&'static str, String)> {
    // Unreadable files are reported when the listener loads them.
    let read = |file: &PathBuf| mainstay_text::read_ascii(file).unwrap_or_default();
    let clients: String = config.trust.client_authorities.iter().map(read).collect();
    let mut data = vec![("client-ca-file", clients)];
    data.retain(|(_, clients)| !clients.is_empty());
    if let Some(proxy) = &config.authentication.front_proxy {
        let list = |texts: &[String]| mainstay_json::json!(texts).to_string();
        data.extend([
            ("requestheader-allowed-names", list(&proxy.allowed_names)),
            ("requestheader-client-ca-file", read(&proxy.authority)),
            ("requestheader-extra-headers-prefix", list(&proxy.headers.extra_prefix)),
            ("requestheader-group-headers", list(&proxy.headers.group)),
            ("requestheader-uid-headers", list(&proxy.headers.uid)),
            ("requestheader-username-headers", list(&proxy.headers.user)),
        ]);
    } else if let Some(pki) = pki.filter(|_| config.trust.generates_proxy_client) {
        // The cluster CA issues the name of the generated certificate to nobody else.
        let list = |text: &str| mainstay_json::json!([text]).to_string();
        let authority = String::from_utf8_lossy(&pki.authority).into_owned();
        data.extend([
            ("requestheader-allowed-names", list(PROXY_CLIENT)),
            ("requestheader-client-ca-file", authority),
            ("requestheader-extra-headers-prefix", list("X-Remote-Extra-")),
            ("requestheader-group-headers", list("X-Remote-Group")),
            ("requestheader-uid-headers", list("X-Remote-Uid")),
            ("requestheader-username-headers", list("X-Remote-User")),
        ]);
    }
    data
}

/// `pki` is the generated CA, if it is the cluster's.
pub(super) fn authorities(config: &Kubernetes, pki: Option<&Pki>) -> Result<Authorities, String> {
    let server_names = pki.filter(|_| config.approves_kubelets).map(|pki| {
        let files = &config.listener.files;
        let served = files.named.iter().map(|named| &named.certificate).chain([&files.certificate]);
        let served =
            served.map(|file| mainstay_text::read_ascii(file).unwrap_or_default().into_bytes());
        served.chain([pki.server_certificate.clone()]).flat_map(|pem| bundle::names(&pem)).collect()
    });
    Ok(Authorities {
        root_certificate: config.trust.root(pki)?.unwrap_or_default().into(),
        signer: config.trust.signer(pki)?.map(Arc::new),
        config_map: authentication_config_map(config, pki),
        server_names,
        of_nodes: pki.map(|pki| pki.trust.clone()),
    })
}

fn warn_of_idle_controllers(selected: Selected, authorities: &Authorities) {
    if authorities.root_certificate.is_empty() && selected.has(Controller::RootCertificate) {
        tracing::warn!(
            "kube-root-ca.crt is not published: the CA of --tls-cert-file is unknown; set \
             --root-ca-file"
        );
    }
    if authorities.signer.is_none() && selected.has(Controller::CertificateSigning) {
        tracing::warn!(
            "certificate requests are not signed here: the cluster has an external CA; set \
             --cluster-signing-cert-file and --cluster-signing-key-file"
        );
    }
}

fn auditor(audit: &Audit, data_dir: &Path) -> Result<Arc<Auditor>, ServeError> {
    let log = audit.log.as_ref().map(|settings| {
        Log::open(settings.clone(), Room::for_log(data_dir))
            .map_err(|error| format!("--audit-log-path: {}: {error}", settings.path.display()))
    });
    let webhook = audit.webhook.as_ref().map(|webhook| webhook.client().map(Arc::new));
    Ok(Arc::new(Auditor {
        policy: audit.policy.clone(),
        log: log.transpose().map_err(ServeError::Flag)?,
        webhook: webhook.transpose().map_err(ServeError::Flag)?,
        logged_bytes: audit.logged_bytes,
        sent_bytes: audit.sent_bytes,
    }))
}
