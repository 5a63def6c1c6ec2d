//! Decides whether a data directory that has data may continue as a member that has joined.

use std::path::Path;
use std::sync::mpsc;

use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_pki::members::MemberAuthority;
use time::OffsetDateTime;

use crate::client::Cluster;
use crate::limits::{CLUSTER_ID_TIMEOUT, TOKEN_TTL};
use crate::protocol;
use crate::restored::{RECOVERY, Restored};
use crate::token::Token;

/// Returns the directory's CA. `address` is the member to join through, which does not have to run. Blocks.
pub fn check_member(
    data_dir: &Path,
    address: &str,
    token: Option<&Token>,
) -> Result<MemberAuthority, String> {
    let refuse = |problem: &str| {
        format!(
            "{} {problem}. A new member starts empty, so stop its server and move that directory aside",
            data_dir.display()
        )
    };
    if Restored::is_unstarted(data_dir) {
        return Err(format!(
            "{} has restored data, which would start as a cluster of its own and join none. {RECOVERY}. \
             To replace only this member, restore nothing: move that directory aside, and join",
            data_dir.display()
        ));
    }
    let own = MemberAuthority::read(data_dir).map_err(|error| error.to_string())?;
    let own =
        own.ok_or_else(|| refuse("has data, and not the etcd-pki of a member that has joined"))?;
    if token.is_some_and(|token| token.pinned(&own.certificate).is_none()) {
        return Err(refuse("belongs to another cluster than the token"));
    }
    // A restore may keep the CA, and never the ID.
    match IdleDirectory::cluster_id_of(data_dir).zip(cluster_id_at(address, &own)) {
        Some((mine, theirs)) if mine != theirs => Err(refuse(&format!(
            "belongs to another cluster than the member at {address}, as when that one has been restored"
        ))),
        _ => Ok(own),
    }
}

/// `None` unless a member with this CA says in time.
fn cluster_id_at(address: &str, authority: &MemberAuthority) -> Option<u64> {
    let token = Token::issue(authority, OffsetDateTime::now_utc() + TOKEN_TTL);
    let address = address.to_owned();
    let (sender, receiver) = mpsc::channel();
    let ask = move || {
        let id =
            Cluster::connect(&address, &token).and_then(|it| it.call(protocol::CLUSTER_ID, &()));
        let _too_late = sender.send(id.ok());
    };
    std::thread::Builder::new().spawn(ask).ok()?;
    receiver.recv_timeout(CLUSTER_ID_TIMEOUT).ok().flatten()
}
