//! Renews the credentials of Kubernetes' programs. Each directory has a script `renew`, which its `run`
//! calls.

use std::path::Path;

use mainstay_credentials::kubeconfig::{Cluster, Kubeconfig, read_file};
use mainstay_pki::bundle::Expiry;
use mainstay_runtime::shell::quoted;
use time::{Duration, OffsetDateTime};

use super::DAYS;
use super::directory::Directory;
use super::token_key::TokenKey;
use crate::credentials::{DataDir, Server};
use crate::failure::Failure;
use crate::report::note;

/// Leaves months to notice that renewals fail.
const RENEW_BEFORE_EXPIRY: Duration = Duration::days(120);

/// The line of a generated kubeconfig under which its cluster's fields stand.
const CLUSTER_HEAD: &str = "\n  cluster:\n";

/// A worker has no CA key, and Kubernetes renews only the kubelet's certificate.
pub(super) const WORKER_SCRIPT: &str = include_str!("renew_worker.sh");

/// The script for the server's machine.
pub(super) fn script(data_dir: &Path, node: &str) -> Result<String, Failure> {
    let data_dir = std::path::absolute(data_dir).map_err(Failure::file("resolving", data_dir))?;
    let program = std::env::current_exe().map_err(Failure::other)?;
    Ok(format!(
        "#!/bin/sh\nPATH={}:$PATH\nexec mainstayctl components --renew --data-dir={} --node-name={node} \"$(dirname \"$0\")\"\n",
        quoted(program.with_file_name("")),
        quoted(&data_dir)
    ))
}

/// Replaces the certificates that expire soon or are not yet valid, damaged kubeconfigs, and a service
/// account key that no longer signs. Needs no running server.
pub(super) fn renew(path: &Path, data_dir: &DataDir, node: &str) -> Result<(), Failure> {
    let directory = Directory::open(path)?;
    let now = OffsetDateTime::now_utc();
    let authority = std::fs::read(data_dir.data_dir.join("pki/ca.crt")).unwrap_or_default();
    // Without its keys, the data directory is being replaced.
    let key = if authority.is_empty() { None } else { TokenKey::of(&data_dir.data_dir)? };
    let new_key = key.filter(|key| key.is_outdated_in(path));
    for program in ["kube-controller-manager", "kube-proxy", "kube-scheduler", "kubelet"] {
        let name = format!("{program}.kubeconfig");
        // `run` restarts a program whose kubeconfig has changed.
        let needs_restart = new_key.is_some() && program == "kube-controller-manager";
        let found = read(&path.join(&name));
        let server = match &found {
            Some((_, expiry))
                if !needs_restart
                    && !expiry.is_postdated(&authority, now)
                    && expiry.not_after - now > RENEW_BEFORE_EXPIRY =>
            {
                continue;
            }
            Some((cluster, _)) => Server { url: cluster.server.clone(), ..data_dir.server()? },
            None => data_dir.server()?,
        };
        let (user, groups) = match program {
            "kubelet" => (format!("system:node:{node}"), &["system:nodes"][..]),
            _ => (format!("system:{program}"), &[][..]),
        };
        let renewed = server.kubeconfig(&data_dir.secrets()?, &user, groups, DAYS)?;
        let route = found.map(|(cluster, _)| route_of(&cluster)).unwrap_or_default();
        directory
            .write(&name, &renewed.replacen(CLUSTER_HEAD, &format!("{CLUSTER_HEAD}{route}"), 1))?;
        note(format!("renewed {name} for {DAYS} days"));
    }
    new_key.map_or(Ok(()), |key| key.write(&directory))
}

/// A kubeconfig's cluster, and when its certificate expires.
fn read(path: &Path) -> Option<(Cluster, Expiry)> {
    let mut context = Kubeconfig::read(path).ok()?.context(None).ok()?;
    let cluster = context.cluster.clone();
    // The program honors it.
    context.cluster.proxy_url = None;
    let endpoint = context.endpoint(&read_file).ok()?;
    Some((cluster, Expiry::of(&endpoint.certificate).into_iter().next()?))
}

/// The lines with which an operator has told a program how to reach its server.
fn route_of(cluster: &Cluster) -> String {
    let fields = [("proxy-url", &cluster.proxy_url), ("tls-server-name", &cluster.tls_server_name)];
    let line = |(name, value): (&str, &Option<String>)| {
        Some(format!("    {name}: {}\n", serde_json::Value::from(value.as_deref()?)))
    };
    fields.into_iter().filter_map(line).collect()
}
