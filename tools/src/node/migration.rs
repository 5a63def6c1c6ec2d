//! Converts a directory that version 0.4.0 has written, which has its settings in scripts and flags.

use mainstay_credentials::kubeconfig::Kubeconfig;
use mainstay_pki::node::Trust;

use super::config;
use super::derive::TOKEN_KEY_FLAG;
use super::directory::Directory;
use super::program::Program;
use super::state::Cluster;
use super::worker::BOOTSTRAP;
use crate::config_file::Config;
use crate::credentials::{DataDir, authorities_of};
use crate::failure::Failure;

/// Also after a rollback, in which that version has written its files beside the agent's.
pub(super) fn is_needed(directory: &Directory) -> bool {
    let run = directory.read("run").ok().flatten().unwrap_or_default();
    (!directory.path(Cluster::FILE).exists() || run.starts_with("#!/usr/bin/env bash"))
        && directory.path(&Program::Kubelet.flags_file()).exists()
}

/// The lines of that version's files of flags that no setting has to keep.
pub(super) fn former_flags() -> [(Program, Vec<String>); 2] {
    [
        (Program::Kubelet, vec![format!("--bootstrap-kubeconfig={BOOTSTRAP}")]),
        (
            Program::KubeControllerManager,
            vec![TOKEN_KEY_FLAG.to_owned(), "--allocate-node-cidrs".to_owned()],
        ),
    ]
}

/// Edits `file`, which the caller saves before the result.
pub(super) fn convert(directory: &Directory, file: &mut Config) -> Result<Cluster, Failure> {
    check_routes(directory)?;
    let endpoint = directory
        .endpoint(&Program::Kubelet.kubeconfig_file())
        .or_else(|| directory.endpoint(BOOTSTRAP));
    let endpoint = endpoint.ok_or_else(|| {
        Failure::other(format!(
            "{} has no usable kubeconfig of the kubelet",
            directory.path("").display()
        ))
    })?;
    let script = directory.read("renew")?.unwrap_or_default();
    let words = shlex::split(&script).unwrap_or_default();
    if let Some(data_dir) = words.iter().find_map(|word| word.strip_prefix("--data-dir=")) {
        file.set("data-dir", Some(data_dir)).map_err(Failure::Other)?;
        let usual = DataDir { data_dir: data_dir.into() }.admin();
        if usual.is_ok_and(|usual| usual.url != endpoint.url) {
            file.set("server", Some(&endpoint.url)).map_err(Failure::Other)?;
        }
    }
    for leftover in Program::ALL.map(|program| format!("{program}.started")) {
        directory.remove(&leftover)?;
    }
    directory.remove("sa.key.source")?;
    directory.remove("sa.key.seen")?;
    Ok(Cluster {
        server_authorities: authorities_of(&endpoint)?,
        server: endpoint.url,
        trust: Trust {
            authorities: directory.read("ca.crt")?.unwrap_or_default(),
            ..Trust::default()
        },
        ..Cluster::read(directory)?.unwrap_or_default()
    })
}

/// The agent rewrites the kubeconfigs, and must not cut the programs off from their server.
fn check_routes(directory: &Directory) -> Result<(), Failure> {
    for path in Program::ALL.map(|program| directory.path(&program.kubeconfig_file())) {
        let context = Kubeconfig::read(&path).and_then(|file| file.context(None));
        if context
            .is_ok_and(|it| it.cluster.proxy_url.is_some() || it.cluster.tls_server_name.is_some())
        {
            return Err(Failure::other(format!(
                "{} has proxy-url or tls-server-name, which the agent would drop. Remove that, and set \
                 HTTPS_PROXY, or `server` in {}",
                path.display(),
                config::FILE
            )));
        }
    }
    Ok(())
}
