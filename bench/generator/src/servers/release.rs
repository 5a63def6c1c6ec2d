//! Starts Mainstay at the Kubernetes release of the real programs that run beside it or on it.

use std::path::Path;

use mainstay_machinery::release::Release;

use super::machine;
use super::peer::{Peer, PeerKind};

const FLAG: &str = "--emulated-version";

/// Adds `--emulated-version` to each Mainstay that lacks the flag. It gets the newest release among the
/// kube-apiservers and `controllers`, because a program may be older than its server, but not newer.
pub fn match_release(peers: &mut [Peer], controllers: &[&Path]) -> Result<(), String> {
    match_release_by(peers, controllers, machine::version)
}

fn match_release_by(
    peers: &mut [Peer],
    controllers: &[&Path],
    version_of: impl Fn(&Path) -> String,
) -> Result<(), String> {
    if !peers.iter().any(lacks_release) {
        return Ok(());
    }
    let api_servers = peers.iter().filter(|peer| peer.kind == PeerKind::KubeApiserver);
    let api_servers = api_servers.map(|peer| (peer.path.as_path(), emulated_version(peer)));
    let mut minors = Vec::new();
    for (path, emulated) in api_servers.chain(controllers.iter().map(|path| (*path, None))) {
        let program = path.display().to_string();
        match minor_of(&emulated.map_or_else(|| version_of(path), str::to_owned)) {
            Some(minor) => minors.push((minor, program)),
            None => eprintln!(
                "warning: the Kubernetes release of {program} is unknown; to start Mainstay at it, add \
                 {FLAG} to its --peer"
            ),
        }
    }
    let Some((minor, program)) = minors.into_iter().max() else { return Ok(()) };
    let Some(release) = Release::all().find(|release| u32::from(release.minor()) == minor) else {
        return Err(format!(
            "{program} is of Kubernetes 1.{minor}, and Mainstay has only {} to {}. Use programs of \
             one of those releases, or add {FLAG} to Mainstay's --peer",
            Release::OLDEST,
            Release::NEWEST
        ));
    };
    for peer in peers.iter_mut().filter(|peer| lacks_release(peer)) {
        peer.arguments.push(format!("{FLAG}={release}"));
    }
    Ok(())
}

fn lacks_release(peer: &Peer) -> bool {
    peer.kind == PeerKind::Mainstay && emulated_version(peer).is_none()
}

/// The value of the flag among a peer's own.
fn emulated_version(peer: &Peer) -> Option<&str> {
    let mut words = peer.arguments.iter();
    let rest = words.find_map(|word| word.strip_prefix(FLAG))?;
    rest.strip_prefix('=').or_else(|| words.next().map(String::as_str))
}

/// The minor version in `Kubernetes v1.37.3`, `kube=1.37` or `1.37`.
fn minor_of(version: &str) -> Option<u32> {
    let number = version.rsplit([' ', '=']).next()?.trim_start_matches('v');
    number.strip_prefix("1.")?.split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mainstay_gets_the_newest_release_of_the_real_programs() {
        // Each program's path is its version.
        let version_of = |path: &Path| format!("Kubernetes {}", path.display());
        for (api_server, controllers, own_flags, expected) in [
            ("", "", "", Ok("")),
            ("v1.35.2", "", "--cores=2", Ok("--cores=2 --emulated-version=1.35")),
            ("", "v1.37.3+k3s1 v1.36.0", "", Ok("--emulated-version=1.37")),
            ("v1.36.0-rc.1", "v1.35.0", "", Ok("--emulated-version=1.36")),
            ("v1.37.3 --emulated-version=kube=1.35", "", "", Ok("--emulated-version=1.35")),
            ("v1.37.3 --emulated-version 1.36", "", "", Ok("--emulated-version=1.36")),
            ("v0.0.0-master", "", "", Ok("")),
            ("v1.99.0", "", "--emulated-version 1.34", Ok("--emulated-version 1.34")),
            ("v1.99.0", "", "", Err("v1.99.0 is of Kubernetes 1.99")),
            ("", "v1.33.1", "", Err("v1.33.1 is of Kubernetes 1.33")),
        ] {
            let mut peers = vec![Peer::parse(&format!("m=mainstay:m {own_flags}")).unwrap()];
            if !api_server.is_empty() {
                peers.push(Peer::parse(&format!("k=kube-apiserver:{api_server}")).unwrap());
            }
            let others = peers[1..].to_vec();
            let paths: Vec<_> = controllers.split_whitespace().map(Path::new).collect();
            let found = match_release_by(&mut peers, &paths, version_of)
                .map(|()| peers[0].arguments.join(" "))
                .map_err(|error| error.split(',').next().unwrap().to_owned());
            let expected = expected.map(str::to_owned).map_err(str::to_owned);
            assert_eq!(found, expected, "{api_server} {controllers}");
            assert_eq!(peers[1..], others);
        }
    }
}
