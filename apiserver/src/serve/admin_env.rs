//! `DATA_DIR/admin.env`, which gives a shell the variables for kubectl, etcdctl, `mainstayctl` and the
//! benchmark.

use std::path::{Path, PathBuf};

use mainstay_flags::config::EtcdApi;
use mainstay_net::host;
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_pki as pki;
use mainstay_runtime::shell::quoted;

const TLS_VARIABLES: [&str; 3] = ["ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"];

/// Writes the file, and returns the commands that have its effect. A server on a full disk must still
/// start, so they may be its content.
pub(super) fn write(
    data_dir: &Path,
    kubeconfig: Option<&Path>,
    etcd: Option<&EtcdApi>,
) -> Vec<String> {
    let mut lines = Vec::from_iter(kubeconfig.map(export_kubeconfig));
    lines.extend(etcd.into_iter().flat_map(of_etcd));
    let path = absolute(&data_dir.join("admin.env"));
    match pki::update_private_file(&path, &(lines.join("\n") + "\n")) {
        Ok(()) => vec![format!(". {}", quoted(&path))],
        Err(_) => lines,
    }
}

pub(super) fn export_kubeconfig(kubeconfig: &Path) -> String {
    format!("export KUBECONFIG={}", quoted(absolute(kubeconfig)))
}

fn of_etcd(etcd: &EtcdApi) -> Vec<String> {
    let mut files = [None, None, None];
    let mut unknown = Vec::new();
    if let Some(tls) = &etcd.tls {
        let certificate = tls.client_files.certificate.clone();
        let key = certificate.as_ref().map(|file| file.with_extension("key"));
        files = [tls.client_files.authority.clone(), certificate, key];
        let needed =
            if tls.rules.client_required { &TLS_VARIABLES[..] } else { &TLS_VARIABLES[..1] };
        let lacking = needed.iter().zip(&files).filter(|(_, file)| file.is_none());
        unknown = lacking.map(|(variable, _)| *variable).collect();
    }
    // Of the clients, only etcdctl can use a Unix socket.
    let obstacles = |url: &&ListenUrl| (url.tls && !unknown.is_empty(), url.tcp().is_none());
    let Some(url) = etcd.urls().min_by_key(obstacles) else { return Vec::new() };
    let mut lines = vec![format!("export ETCDCTL_ENDPOINTS={}", quoted(endpoint(url)))];
    // A shell may still have another server's variables.
    for (variable, file) in TLS_VARIABLES.into_iter().zip(files) {
        lines.push(match file {
            Some(file) if url.tls => format!("export {variable}={}", quoted(absolute(&file))),
            _ if url.tls && unknown.contains(&variable) => {
                format!("# Set {variable} to your own file.")
            }
            _ => format!("unset {variable}"),
        });
    }
    lines
}

fn endpoint(url: &ListenUrl) -> String {
    let address = match &url.address {
        ListenAddress::Tcp(address) => ListenAddress::Tcp(host::reachable(*address)),
        ListenAddress::Unix(path) => ListenAddress::Unix(absolute(path)),
    };
    ListenUrl { address, ..*url }.to_string()
}

pub(super) fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
