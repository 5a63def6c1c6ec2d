//! Decides which certificates the Kubernetes API serves, trusts, publishes and signs with, and
//! monitors their expiry.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::runtime::timer;
use mainstay_kube::Kube;
use mainstay_net::pki::bundle::{self, Expiry};
use mainstay_net::pki::signing::Signer;
use mainstay_net::pki::{self, Pki};
use time::OffsetDateTime;

use super::banner::reachable;
use super::{ServeError, all_urls};
use crate::cli::certificates::parse_name;
use crate::cli::{ListenUrl, ServeConfig, StoreConfig};
use mainstay_net::host;

/// How often certificates are checked. Generated ones are renewed a month before they expire.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_secs(3600);

/// How often the clock is compared, and the change that counts as a jump. Certificates are backdated by more.
const CLOCK_POLL_INTERVAL: Duration = Duration::from_secs(5);
const CLOCK_JUMP: Duration = Duration::from_secs(60);

/// How often a task looks whether the system objects exist.
const BOOTSTRAP_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Checks between two warnings about the same certificate: one day.
const CHECKS_PER_WARNING: u64 = 24;

/// Fills in the flags that depend on the machine: the advertised address and `--cert-dir`.
pub(super) fn complete(flags: &ServeConfig) -> Result<ServeConfig, ServeError> {
    let mut flags = flags.clone();
    if flags.serving.bind_address.is_unspecified()
        && flags.serving.advertise_address.is_none_or(|ip| ip.is_unspecified())
    {
        let range = flags.api.service_cluster_ip_range.first();
        flags.serving.advertise_address =
            host::default_address(range.is_some_and(|one| one.network.is_ipv6()));
        if flags.serving.advertise_address.is_none() {
            tracing::warn!(
                "this machine has no default route, so pods cannot reach the Kubernetes API; set \
                 --advertise-address"
            );
        }
    }
    let own = flags.certificates.clone();
    if !own.generate_ca && flags.signs_with_generated_key() {
        let message =
            "--service-account-signing-key-file and --service-account-issuer are required flags";
        return Err(ServeError::Flag(message.to_owned()));
    }
    if let (None, Some(directory)) = (&flags.serving.tls_cert_file, &own.cert_dir) {
        let (certificate, key) = (directory.join("apiserver.crt"), directory.join("apiserver.key"));
        if !certificate.exists() && !key.exists() {
            if own.generate_ca {
                tracing::warn!(
                    "--cert-dir has no apiserver.crt; serving the certificate in the data directory"
                );
                return Ok(flags);
            }
            let request = request(&flags.store, Some(&flags));
            pki::write_self_signed(directory, &request, OffsetDateTime::now_utc())?;
        }
        (flags.serving.tls_cert_file, flags.serving.tls_private_key_file) =
            (Some(certificate), Some(key));
    } else if flags.serving.tls_cert_file.is_some() && !own.tls_san.is_empty() {
        tracing::warn!("--tls-san has no effect: --tls-cert-file is set");
    }
    if !own.generate_ca && flags.serving.tls_cert_file.is_none() {
        let message = "--generate-ca=false requires --tls-cert-file or --cert-dir";
        return Err(ServeError::Flag(message.to_owned()));
    }
    Ok(flags)
}

/// The certificates to generate in the data directory, if anything needs them.
pub(super) fn needed(
    flags: &StoreConfig,
    kubernetes: Option<&ServeConfig>,
) -> Option<pki::Request> {
    let tls = &flags.tls;
    let has_all_files =
        tls.cert_file.is_some() && (tls.trusted_ca_file.is_some() || !tls.asks_for_certificates());
    let for_etcd = all_urls(flags).any(|url| url.tls) && !has_all_files;
    let for_kubernetes = kubernetes.is_some_and(|flags| flags.certificates.generate_ca);
    (for_etcd || for_kubernetes).then(|| request(flags, kubernetes))
}

fn request(flags: &StoreConfig, kubernetes: Option<&ServeConfig>) -> pki::Request {
    let mut addresses: Vec<IpAddr> =
        all_urls(flags).filter_map(ListenUrl::tcp).map(|address| address.ip()).collect();
    let mut names: Vec<String> = host::name().into_iter().collect();
    let advertised =
        flags.etcd.advertise_client_urls.iter().filter_map(|url| url.parse::<http::Uri>().ok());
    names
        .extend(advertised.filter_map(|url| Some(url.host()?.trim_matches(['[', ']']).to_owned())));
    if addresses.iter().any(IpAddr::is_unspecified) {
        addresses.extend(host::default_address(false));
    }
    let mut request = pki::Request {
        data_dir: flags.data_dir.clone(),
        names: Vec::new(),
        service_address: [10, 0, 0, 1].into(),
        server_url: None,
        server_authority: None,
    };
    if let Some(flags) = kubernetes {
        let ranges = &flags.api.service_cluster_ip_range;
        request.service_address = ranges.first().map_or(request.service_address, |one| one.first());
        addresses.extend(ranges.iter().map(|range| range.first()));
        addresses.extend(
            [flags.serving.bind_address].into_iter().chain(flags.serving.advertise_address),
        );
        let external = flags.serving.external_hostname.iter();
        names.extend(external.map(|name| without_port(name).to_owned()));
        names.extend(flags.certificates.tls_san.iter().cloned());
        let address =
            reachable(SocketAddr::new(flags.serving.bind_address, flags.serving.secure_port));
        request.server_url = flags.certificates.generate_ca.then(|| format!("https://{address}"));
        // Go clients accept the serving certificate itself when its CA is unknown.
        request.server_authority = root_file(flags).or(flags.serving.tls_cert_file.clone());
    }
    names.extend(addresses.iter().filter(|ip| !ip.is_unspecified()).map(IpAddr::to_string));
    request.names = names.iter().filter_map(|name| parse_name(name).ok()).collect();
    request
}

/// The host of `HOST` or `HOST:PORT`.
pub(super) fn without_port(name: &str) -> &str {
    match name.rsplit_once(':') {
        Some((host, _)) if name.parse::<IpAddr>().is_err() => host.trim_matches(['[', ']']),
        _ => name,
    }
}

/// A file that holds exactly the CAs by which clients verify a supplied serving certificate.
fn root_file(flags: &ServeConfig) -> Option<PathBuf> {
    if let Some(file) = &flags.certificates.root_ca_file {
        return Some(file.clone());
    }
    let chain = std::fs::read(flags.serving.tls_cert_file.as_ref()?).ok()?;
    let file = flags.serving.client_ca_file.as_ref()?;
    let authorities = std::fs::read(file).ok()?;
    // Further CAs in that file may be meant for clients only, and pods must not trust those.
    (bundle::count(&authorities) == 1 && bundle::is_issued_by(&chain, &authorities))
        .then(|| file.clone())
}

fn read(flag: &str, file: &Path) -> Result<String, ServeError> {
    std::fs::read_to_string(file)
        .map_err(|error| ServeError::Flag(format!("--{flag}: {}: {error}", file.display())))
}

/// The bundle for `kube-root-ca.crt`, or `None` if the serving certificate's CA is unknown.
pub(super) fn root(flags: &ServeConfig, pki: Option<&Pki>) -> Result<Option<String>, ServeError> {
    if let Some(file) = root_file(flags) {
        let text = read("root-ca-file", &file)?;
        if bundle::count(text.as_bytes()) == 0 || text.contains("PRIVATE KEY") {
            let message = format!("{}: a root CA file must hold certificates only", file.display());
            return Err(ServeError::Flag(message));
        }
        return Ok(Some(text));
    }
    let generated = pki.map(|pki| String::from_utf8_lossy(&pki.authority).into_owned());
    let Some(file) = &flags.serving.tls_cert_file else { return Ok(generated) };
    let chain = read("tls-cert-file", file)?;
    let generated = generated.filter(|own| bundle::is_issued_by(chain.as_bytes(), own.as_bytes()));
    Ok(generated.or_else(|| bundle::own_root(chain.as_bytes())))
}

/// The signer for CertificateSigningRequests, or `None` if the cluster's CA key is not here.
pub(super) fn signer(flags: &ServeConfig, pki: Option<&Pki>) -> Result<Option<Signer>, ServeError> {
    let own = &flags.certificates;
    if let (Some(certificate), Some(key)) =
        (&own.cluster_signing_cert_file, &own.cluster_signing_key_file)
    {
        let certificate = read("cluster-signing-cert-file", certificate)?;
        let signer = Signer::new(&certificate, &read("cluster-signing-key-file", key)?);
        let invalid = |error| {
            ServeError::Flag(format!(
                "--cluster-signing-cert-file and --cluster-signing-key-file are not a CA and its \
                 key: {error}"
            ))
        };
        return signer.map(Some).map_err(invalid);
    }
    let Some(pki) = pki else { return Ok(None) };
    if let (Some(_), Some(file)) = (&flags.serving.tls_cert_file, &flags.serving.client_ca_file)
        && !bundle::overlap(read("client-ca-file", file)?.as_bytes(), &pki.authority)
    {
        return Ok(None);
    }
    let text = String::from_utf8_lossy;
    let signer = Signer::new(&text(&pki.authority), &text(&pki.authority_key));
    Ok(Some(signer.map_err(pki::PkiError::from)?))
}

/// The certificate files whose expiry the operator has to handle.
pub(super) fn monitored(flags: &StoreConfig, kubernetes: Option<&ServeConfig>) -> Vec<PathBuf> {
    let peers = &flags.cluster.peer_tls;
    let mut files = vec![
        &flags.tls.cert_file,
        &flags.tls.trusted_ca_file,
        &peers.peer_cert_file,
        &peers.peer_client_cert_file,
        &peers.peer_trusted_ca_file,
    ];
    let mut named = Vec::new();
    if let Some(flags) = kubernetes {
        files.extend([
            &flags.serving.tls_cert_file,
            &flags.serving.client_ca_file,
            &flags.certificates.root_ca_file,
            &flags.certificates.cluster_signing_cert_file,
            &flags.kubelet.kubelet_client_certificate,
            &flags.aggregation.proxy_client_cert_file,
            &flags.authentication.front_proxy.requestheader_client_ca_file,
        ]);
        named.extend(flags.serving.tls_sni_cert_key.iter().map(|one| one.certificate.clone()));
    }
    files.into_iter().flatten().cloned().chain(named).collect()
}

/// Completes only if the stored `kubernetes` Service has an address that the flags do not imply, as
/// after a migration without `--service-cluster-ip-range`. Pods verify the server by that address.
async fn unnamed_service_address(kube: Option<&Kube>, request: Option<&pki::Request>) -> IpAddr {
    if let (Some(kube), Some(request)) = (kube, request) {
        while !kube.is_bootstrapped() {
            timer::sleep(BOOTSTRAP_POLL_INTERVAL).await;
        }
        if let Some(address) = kube.service_address().await
            && !request.names.contains(&address.to_string())
        {
            return address;
        }
    }
    std::future::pending().await
}

/// Like `timer::timeout`, and also ends once the clock has jumped from `checked`, the time of the last
/// check of certificates.
pub(super) async fn until_check<T>(
    checked: OffsetDateTime,
    limit: Duration,
    event: impl Future<Output = T>,
) -> Option<T> {
    let (mut event, mut expected) = (std::pin::pin!(event), checked);
    let watching = async {
        loop {
            let result = timer::timeout(CLOCK_POLL_INTERVAL, event.as_mut()).await;
            expected += CLOCK_POLL_INTERVAL;
            if result.is_some()
                || (OffsetDateTime::now_utc() - expected).unsigned_abs() > CLOCK_JUMP
            {
                return result;
            }
        }
    };
    timer::timeout(limit, watching).await.flatten()
}

/// Renews the generated certificates, and warns about all others before they expire. Listeners
/// reload renewed files on their own.
pub(super) async fn maintain(
    started: OffsetDateTime,
    mut generated: Option<Arc<pki::Request>>,
    mut files: Vec<PathBuf>,
    kube: Option<Rc<Kube>>,
) {
    let authority = generated.as_ref().map(|request| request.data_dir.join("pki/ca.crt"));
    files.extend(authority.clone());
    files.sort();
    files.dedup();
    for check in 0..=u64::MAX {
        let now = OffsetDateTime::now_utc();
        for file in files.iter().filter(|_| check.is_multiple_of(CHECKS_PER_WARNING)) {
            let remedy = match authority.as_ref() == Some(file) {
                true => "replace it with `mainstayctl ca rotate`",
                false => "replace the file",
            };
            let expiries = Expiry::of(&std::fs::read(file).unwrap_or_default());
            for expiry in expiries.iter().filter(|expiry| expiry.warn_from <= now) {
                tracing::warn!("{}; {remedy}", expiry.describe(file, now));
            }
        }
        let checked = if check == 0 { started } else { now };
        let unnamed = unnamed_service_address(kube.as_deref(), generated.as_deref());
        if let Some(address) = until_check(checked, CHECK_INTERVAL, unnamed).await
            && let Some(request) = &mut generated
        {
            Arc::make_mut(request).names.push(address.to_string());
        }
        if let Some(request) = &generated
            && let Err(error) = pki::prepare(request, OffsetDateTime::now_utc())
        {
            tracing::error!(%error, "certificates can't be renewed");
        }
    }
}
