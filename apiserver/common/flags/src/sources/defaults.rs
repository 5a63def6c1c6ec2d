//! Defaults that depend on the program's name or on other flags.

use std::ffi::OsString;
use std::path::Path;

use mainstay_net::host;
use mainstay_runtime::shell::quoted;

use super::settings::{Settings, Source};
use super::{Program, Role, environment};
use crate::DEFAULT_DATA_DIR;

pub(super) fn apply(settings: &mut Settings, program: Program, role: Role) -> Result<(), String> {
    if program == Program::KubeApiserver {
        kube_apiserver(settings);
    }
    super::join::apply(settings, role)?;
    if program == Program::Etcd {
        settings.set_default("listen-peer-urls", "http://localhost:2380");
    }
    let has_data_dir =
        settings.list.iter().any(|it| it.name == "data-dir" && it.source != Source::Default);
    if role == Role::Apiserver && settings.has("cert-dir") && !has_data_dir {
        settings.set_default("generate-ca", "false");
    }
    let advertised = settings.text("advertise-address").and_then(|text| text.parse().ok());
    // Clients are sent to this address, so it has to respond. One that belongs to another machine,
    // such as a load balancer, is no reason to listen beyond loopback.
    if advertised.is_some_and(|ip: std::net::IpAddr| !ip.is_loopback() && host::is_local(ip)) {
        settings.set_default("bind-address", "0.0.0.0");
    }
    Ok(())
}

fn kube_apiserver(settings: &mut Settings) {
    for (name, value) in [
        ("allow-privileged", "false"),
        ("bind-address", "0.0.0.0"),
        ("cert-dir", "/var/run/kubernetes"),
        ("controllers", "-*"),
        ("generate-ca", "false"),
    ] {
        settings.set_default(name, value);
    }
    if !settings.elements("enable-admission-plugins").iter().any(|name| name == "NodeRestriction") {
        settings.push("disable-admission-plugins", "NodeRestriction", Source::Default);
    }
}

/// Chooses the data directory, and refuses to start an empty store beside the data that the same
/// flags select elsewhere.
pub(super) fn data_dir(
    settings: &mut Settings,
    environment: &[(OsString, OsString)],
    program: Program,
    role: Role,
) -> Result<(), String> {
    if settings.has("data-dir") || program == Program::KubeApiserver {
        return Ok(());
    }
    let of_etcd = format!("{}.etcd", settings.text("name").unwrap_or("default"));
    if program == Program::Etcd {
        settings.set_default("data-dir", of_etcd);
        return Ok(());
    }
    let chosen = environment::data_dir(environment).map_or(Path::new(DEFAULT_DATA_DIR), Path::new);
    settings.set_default("data-dir", chosen);
    // A server without a store keeps only its keys there.
    let sign_of_use = if role == Role::Apiserver { "pki" } else { "member" };
    let is_used = |directory: &Path| directory.join(sign_of_use).is_dir();
    let is_empty = !is_used(chosen);
    let chosen = quoted(chosen);
    if is_empty && is_used(Path::new(DEFAULT_DATA_DIR)) {
        return Err(format!(
            "the data directory is {chosen}, which is empty, and {DEFAULT_DATA_DIR} holds data. Move its \
             contents there, or choose a directory with --data-dir"
        ));
    }
    if role == Role::Apiserver || !is_used(Path::new(&of_etcd)) {
        return Ok(());
    }
    let of_etcd = quoted(of_etcd);
    if is_empty {
        return Err(format!(
            "--data-dir is not set, and {of_etcd} holds the data that etcd would use. If etcd wrote it, \
             run `mainstayctl import --from {of_etcd} --data-dir {chosen}`; otherwise choose \
             a directory with --data-dir"
        ));
    }
    settings.notices.push(format!("using {chosen}, not the data in {of_etcd}"));
    Ok(())
}
