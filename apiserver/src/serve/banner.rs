//! The announcement that the server is ready.

use std::io::Write as _;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::Sender;

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::log;
use mainstay_net::pki::{Pki, members};

use super::ports::KubePort;
use super::{Started, notify};
use crate::cli::StoreConfig;

/// Announces readiness once all cores are serving.
#[derive(Default)]
pub(super) struct Banner {
    ready_cores: AtomicUsize,
    pub(super) failure: OnceLock<String>,
    /// Replaces the announcement, for a server that is embedded in another program.
    on_ready: Option<Sender<Started>>,
}

impl Banner {
    pub(super) fn new(on_ready: Option<Sender<Started>>) -> Banner {
        Banner { on_ready, ..Banner::default() }
    }

    /// A shutdown ends the waits of the startup too, and then nothing is announced.
    pub(super) fn core_is_ready(
        &self,
        shutdown: &Shutdown,
        cores: usize,
        text: &str,
        started: impl FnOnce() -> Option<Started>,
    ) {
        if self.ready_cores.fetch_add(1, Ordering::AcqRel) + 1 != cores || shutdown.is_announced() {
            return;
        }
        if let Some(sender) = &self.on_ready {
            let _abandoned = started().map(|started| sender.send(started));
            return;
        }
        tracing::info!(version = mainstay_version::VERSION, cores, "serving client requests");
        // Whoever waits for the banner then finds the startup's warnings in the log.
        log::flush();
        // A closed standard output must not stop the server.
        let mut output = std::io::stdout().lock();
        let _lost = output.write_all(text.as_bytes()).and_then(|()| output.flush());
        notify::notify(notify::READY);
    }
}

pub(super) fn banner(
    flags: &StoreConfig,
    kubernetes: Option<&KubePort>,
    kubeconfig: Option<&Path>,
    certificate_flags: &str,
) -> String {
    let version = mainstay_version::VERSION;
    let listed = |urls: &[ListenUrl]| -> String {
        urls.iter().map(ListenUrl::to_string).collect::<Vec<_>>().join(", ")
    };
    let endpoint = |url: &ListenUrl| match url.tcp() {
        Some(address) => {
            let address = ListenAddress::Tcp(reachable(address));
            ListenUrl { address, ..*url }.to_string()
        }
        None => url.to_string(),
    };
    let endpoints: Vec<String> = flags.etcd.listen_client_urls.iter().map(endpoint).collect();
    let mut text = format!(
        "mainstay {version}\n  etcd v3:        {}\n",
        listed(&flags.etcd.listen_client_urls)
    );
    if !flags.etcd.listen_client_http_urls.is_empty() {
        text += &format!("  etcd HTTP:      {}\n", listed(&flags.etcd.listen_client_http_urls));
    }
    text += &format!("  data directory: {}\n", absolute(&flags.data_dir).display());
    text += &banner_end(kubernetes, kubeconfig);
    if kubeconfig.is_none() {
        text += "Try:\n";
    }
    text += &format!(
        "  etcdctl --endpoints={}{certificate_flags} get --prefix /registry/ --keys-only\n",
        endpoints.join(","),
    );
    text
}

/// The flags that etcdctl needs for TLS. `FILE` stands for what only the operator has.
pub(super) fn certificate_flags(flags: &StoreConfig, pki: Option<&Pki>) -> String {
    let file = |directory: Option<&Path>, name: &str| {
        directory.map_or("FILE".to_owned(), |one| absolute(&one.join(name)).display().to_string())
    };
    let own = members::directory(&flags.data_dir);
    let generated = pki.and_then(|pki| pki.files.authority.parent());
    // The directory of the CA that belongs to a flag's file, and the client certificate in it.
    let source = |given: &Option<PathBuf>| match given {
        None => (generated, "admin"),
        Some(given) => (given.parent().filter(|parent| *parent == own).map(|_| &*own), "client"),
    };
    let mut text = String::new();
    if flags.etcd.listen_client_urls.iter().any(|url| url.tls) {
        text += &format!(" --cacert={}", file(source(&flags.tls.cert_file).0, "ca.crt"));
        if flags.tls.asks_for_certificates() {
            let (directory, name) = source(&flags.tls.trusted_ca_file);
            let [certificate, key] =
                ["crt", "key"].map(|end| file(directory, &format!("{name}.{end}")));
            text += &format!(" --cert={certificate} --key={key}");
        }
    }
    text
}

/// The lines about the Kubernetes API, and the one that announces readiness.
pub(super) fn banner_end(kubernetes: Option<&KubePort>, kubeconfig: Option<&Path>) -> String {
    let mut text = String::new();
    if let Some(port) = kubernetes {
        text += &format!("  Kubernetes:     https://{}\n", reachable(port.address));
    }
    let Some(kubeconfig) = kubeconfig.map(absolute) else {
        return text + "ready to serve client requests\n\n";
    };
    format!(
        "{text}  kubeconfig:     {0}\nready to serve client requests\n\nTry:\n  \
         export KUBECONFIG={0}\n  kubectl get namespaces\n",
        kubeconfig.display()
    )
}

/// Maps a wildcard address to loopback, for use by local clients.
pub(super) fn reachable(address: SocketAddr) -> SocketAddr {
    let ip = match address.ip() {
        ip if !ip.is_unspecified() => ip,
        std::net::IpAddr::V4(_) => std::net::Ipv4Addr::LOCALHOST.into(),
        std::net::IpAddr::V6(_) => std::net::Ipv6Addr::LOCALHOST.into(),
    };
    SocketAddr::new(ip, address.port())
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
