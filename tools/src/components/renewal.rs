//! Renews the credentials of Kubernetes' programs. Each directory has a script `renew`, which its `run`
//! calls.

use std::path::Path;

use mainstay_machinery::codec::yaml;
use mainstay_net::pki::bundle::Expiry;
use mainstay_runtime::shell::quoted;
use time::{Duration, OffsetDateTime};

use super::DAYS;
use super::directory::Directory;
use super::token_key::TokenKey;
use crate::credentials::{DataDir, Server};
use crate::failure::Failure;

/// Leaves months to notice that renewals fail.
const RENEW_BEFORE_EXPIRY: Duration = Duration::days(120);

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
    let (directory, now) = (Directory::open(path)?, OffsetDateTime::now_utc());
    let authority = std::fs::read(data_dir.data_dir.join("pki/ca.crt")).unwrap_or_default();
    // Without its keys, the data directory is being replaced.
    let key = if authority.is_empty() { None } else { TokenKey::of(&data_dir.data_dir)? };
    let new_key = key.filter(|key| key.is_outdated_in(path));
    for program in ["kube-controller-manager", "kube-proxy", "kube-scheduler", "kubelet"] {
        let name = format!("{program}.kubeconfig");
        // `run` restarts a program whose kubeconfig has changed.
        let needs_restart = new_key.is_some() && program == "kube-controller-manager";
        let server = match read(&path.join(&name)) {
            Some((_, expiry))
                if !needs_restart
                    && !expiry.is_postdated(&authority, now)
                    && expiry.not_after - now > RENEW_BEFORE_EXPIRY =>
            {
                continue;
            }
            Some((url, _)) => Server { url, ..data_dir.server()? },
            None => data_dir.server()?,
        };
        let (user, groups) = match program {
            "kubelet" => (format!("system:node:{node}"), &["system:nodes"][..]),
            _ => (format!("system:{program}"), &[][..]),
        };
        directory.write(&name, &server.kubeconfig(&data_dir.secrets()?, &user, groups, DAYS)?)?;
        eprintln!("renewed {name} for {DAYS} days");
    }
    new_key.map_or(Ok(()), |key| key.write(&directory))
}

/// A kubeconfig's server, and when its certificate expires.
fn read(path: &Path) -> Option<(String, Expiry)> {
    let document = yaml::parse_untyped(&std::fs::read(path).ok()?).ok()?;
    let beside = |name: &str| {
        std::fs::read(path.with_file_name("").join(name)).map_err(|error| error.to_string())
    };
    let endpoint = mainstay_gate::kubeconfig::read(&document, &beside).ok()?;
    Some((endpoint.url, Expiry::of(&endpoint.certificate).into_iter().next()?))
}
