//! Upstream flags for features that Mainstay lacks and cannot ignore, because the server would
//! then hold other data or trust other keys than the operator intends.

use clap::Arg;

use super::Role;

const DISCOVERY: &str = "discovery is not supported; list the members in --initial-cluster";

/// Each flag, the value that turns its feature off, and the error for any other value.
const OF_ETCD: [(&str, &str, &str); 5] = [
    ("discovery", "", DISCOVERY),
    ("discovery-endpoints", "", DISCOVERY),
    ("discovery-srv", "", DISCOVERY),
    ("discovery-token", "", DISCOVERY),
    ("proxy", "off", "the v2 proxy is not supported"),
];

const CLOUD: &str = "current releases of kube-apiserver have no cloud providers; remove the flag";

const OF_KUBE_APISERVER: [(&str, &str, &str); 2] =
    [("cloud-config", "", CLOUD), ("cloud-provider", "", CLOUD)];

pub(super) fn flags(role: Role) -> impl Iterator<Item = Arg> {
    let kubernetes = OF_KUBE_APISERVER.into_iter().filter(move |_| role != Role::Store);
    OF_ETCD.into_iter().chain(kubernetes).map(|(name, off, reason)| {
        // YAML reads an unquoted `off` as false.
        let check =
            move |text: &str| if text == off || text == "false" { Ok(()) } else { Err(reason) };
        Arg::new(name).long(name).hide(true).value_parser(check)
    })
}
