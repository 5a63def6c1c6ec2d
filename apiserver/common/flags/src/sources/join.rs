//! The values that `--cluster-init` and `--join` give to etcd's flags.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use mainstay_join::admitted::Admitted;
use mainstay_net::host;
use mainstay_pki::members;

use super::Role;
use super::settings::Settings;
use crate::DEFAULT_DATA_DIR;
use crate::limits::JOINING_LEARNERS;

/// These choose the members or their certificates in another way.
const CONFLICTING: [&str; 10] = [
    "initial-cluster",
    "initial-cluster-detect",
    "initial-cluster-state",
    "initial-cluster-token",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
    "peer-cert-file",
    "peer-client-cert-file",
    "peer-key-file",
    "peer-trusted-ca-file",
];

pub(super) fn apply(settings: &mut Settings, role: Role) -> Result<(), String> {
    if settings.text("cluster-init") != Some("true") && !settings.has("join") {
        return Ok(());
    }
    if let Some(name) = CONFLICTING.iter().find(|name| settings.has(name)) {
        return Err(format!(
            "--{name} cannot be used with --cluster-init or --join, which manage the members and their certificates"
        ));
    }
    let data_dir = settings.last("data-dir").map_or(Path::new(DEFAULT_DATA_DIR), Path::new);
    let directory = members::directory(data_dir);
    let admitted = Admitted::read(data_dir);
    let peer = peer_address(settings, admitted.as_ref().and_then(|it| it.address))?;
    settings.set_default("listen-peer-urls", format!("https://{peer}"));
    settings.set_default("initial-advertise-peer-urls", format!("https://{peer}"));
    if !settings.has("listen-client-urls") {
        let own = format!("https://{}", SocketAddr::new(peer.ip(), 2379));
        let local = if peer.ip().is_loopback() { "" } else { "https://127.0.0.1:2379," };
        settings.set_default("listen-client-urls", format!("{local}{own}"));
        settings.set_default("advertise-client-urls", own);
    }
    if role == Role::Serve && !peer.ip().is_loopback() {
        settings.set_default("advertise-address", peer.ip().to_string());
    }
    if let Some(name) = admitted.map(|it| it.name).or_else(host::name) {
        settings.set_default("name", name);
    }
    for (name, file) in
        [("cert-file", "peer.crt"), ("key-file", "peer.key"), ("trusted-ca-file", "ca.crt")]
    {
        settings.set_default(name, directory.join(file));
        settings.set_default(&format!("peer-{name}"), directory.join(file));
    }
    // Only members have this name. Each issues its own certificate, so the addresses in it prove
    // nothing more, and a check would refuse machines that connect from a second address.
    settings.set_default("peer-cert-allowed-cn", members::PEER);
    settings.set_default("peer-skip-client-san-verification", "true");
    settings.set_default("max-learners", JOINING_LEARNERS.to_string());
    Ok(())
}

/// Where peers reach this machine: as the peer URLs say, or else `--advertise-address`, or else the
/// address with which it was `admitted`, or else the default route.
fn peer_address(settings: &mut Settings, admitted: Option<IpAddr>) -> Result<SocketAddr, String> {
    let urls = ["listen-peer-urls", "initial-advertise-peer-urls"]
        .map(|name| settings.elements(name))
        .concat();
    if let Some(url) = urls.iter().find(|url| !url.starts_with("https://")) {
        return Err(format!(
            "with --cluster-init or --join, the peer URL {url:?} must be https://"
        ));
    }
    let urls: Vec<http::Uri> = urls.iter().filter_map(|url| url.parse().ok()).collect();
    let hosts = urls.iter().filter_map(http::Uri::host).chain(settings.text("advertise-address"));
    let given = hosts
        .map(|host| if host == "localhost" { "127.0.0.1" } else { host })
        .filter_map(|host| host.trim_matches(['[', ']']).parse::<IpAddr>().ok())
        .find(|address| !address.is_unspecified());
    settings.lost_address = admitted.filter(|it| given.is_none() && !host::is_local(*it));
    let address = given
        .or(admitted.filter(|it| host::is_local(*it)))
        .or_else(|| host::default_address(false))
        .ok_or(
            "this machine has no default route; set --advertise-address or --listen-peer-urls",
        )?;
    Ok(SocketAddr::new(address, urls.iter().find_map(http::Uri::port_u16).unwrap_or(2380)))
}
