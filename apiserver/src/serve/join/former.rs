//! Keeps restored data from starting a cluster beside the one that it came from, or beside another
//! restore of it.

use std::net::{SocketAddr, TcpListener, ToSocketAddrs as _};
use std::thread;

use mainstay_flags::config::Member;
use mainstay_join::limits::FORMER_PEER_PAUSE;
use mainstay_join::restored::{RECOVERY, Restored};
use mainstay_net::host;

use super::is_listening;

fn peer_listeners(config: &Member) -> Vec<SocketAddr> {
    config.cluster.listeners.iter().filter_map(|url| url.tcp()).collect()
}

/// Opens the peer ports of a member with restored data, so that a restore that starts elsewhere finds it
/// even before it serves.
pub(in crate::serve) fn hold_ports(config: &Member) -> Vec<TcpListener> {
    if config.join.is_some() && Restored::path(config.data_dir()).exists() {
        peer_listeners(config).iter().flat_map(TcpListener::bind).collect()
    } else {
        Vec::new()
    }
}

/// Fails if the data is restored and a former member listens. Blocks.
pub(super) fn check(config: &Member) -> Result<(), String> {
    let Some(Restored { former_peer_urls: mut urls }) = Restored::read(config.data_dir()) else {
        return Ok(());
    };
    let own = peer_listeners(config);
    let _held = hold_ports(config);
    urls.retain(|url| !config.cluster.options.peer_urls.contains(url) && !leads_to(url, &own));
    let listening = || {
        thread::scope(|scope| {
            let probe = |url| scope.spawn(move || is_listening(url).then_some(url));
            let probes = Vec::from_iter(urls.iter().map(String::as_str).map(probe));
            probes.into_iter().find_map(|probe| probe.join().expect("a probe does not panic"))
        })
    };
    let again =
        || (!urls.is_empty()).then(|| thread::sleep(FORMER_PEER_PAUSE)).and_then(|()| listening());
    let Some(url) = listening().or_else(again) else { return Ok(()) };
    Err(format!(
        "{} has restored data, and a member of the cluster that it came from is running at {url:?}. This \
         server would be a second cluster with the same keys. If that server is unrelated, or this is a \
         drill, delete {}. If this data is the right one, stop that server. If that cluster is sound, \
         join it instead, with an empty directory. {RECOVERY}",
        config.data_dir().display(),
        Restored::path(config.data_dir()).display()
    ))
}

/// Whether `url` names one of this machine's `listeners`.
fn leads_to(url: &str, listeners: &[SocketAddr]) -> bool {
    let mut addresses = url.trim_start_matches("https://").to_socket_addrs().into_iter().flatten();
    addresses.any(|address| {
        listeners.iter().any(|own| {
            let is_any = own.ip().is_unspecified() && host::is_local(address.ip());
            *own == address || (is_any && own.port() == address.port())
        })
    })
}
