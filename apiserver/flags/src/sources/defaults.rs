//! Defaults that depend on the program's name or on other flags.

use std::path::Path;

use super::settings::{Settings, Source};
use super::{Program, Role};
use crate::DEFAULT_DATA_DIR;
use mainstay_net::host;

pub(super) fn apply(settings: &mut Settings, program: Program, role: Role) -> Result<(), String> {
    match program {
        Program::Etcd => settings.set_default("data-dir", etcd_data_dir(settings)),
        Program::KubeApiserver => kube_apiserver(settings),
        Program::Mainstay if role != Role::Apiserver => check_default_data_dir(settings)?,
        Program::Mainstay => {}
    }
    super::join::apply(settings, role)?;
    if program == Program::Etcd {
        settings.set_default("listen-peer-urls", "http://localhost:2380");
    }
    if role == Role::Apiserver && settings.has("cert-dir") && !settings.has("data-dir") {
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

fn etcd_data_dir(settings: &Settings) -> String {
    format!("{}.etcd", settings.text("name").unwrap_or("default"))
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
    if !settings.has("authorization-config") {
        settings.set_default("authorization-mode", "AlwaysAllow");
    }
}

/// Refuses to start an empty store beside the data that the same flags select in etcd.
fn check_default_data_dir(settings: &mut Settings) -> Result<(), String> {
    let of_etcd = etcd_data_dir(settings);
    if settings.has("data-dir") || !Path::new(&of_etcd).join("member").is_dir() {
        return Ok(());
    }
    if Path::new(DEFAULT_DATA_DIR).join("member").is_dir() {
        settings.notices.push(format!("using {DEFAULT_DATA_DIR}, not the data in {of_etcd}"));
        return Ok(());
    }
    Err(format!(
        "--data-dir is not set, and {of_etcd} holds the data that etcd would use. If etcd wrote it, \
         run `mainstayctl import --from {of_etcd} --data-dir {DEFAULT_DATA_DIR}`; otherwise choose \
         a directory with --data-dir"
    ))
}
