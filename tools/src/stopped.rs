//! Reads the data of a stopped server, and says how far it can be trusted.

use std::path::Path;

use clap::Args;
use mainstay_bbolt::etcd::Member;
use mainstay_engine::cluster::MemberInfo;
use mainstay_engine::driver::disk::DiskError;
use mainstay_engine::driver::disk::offline::{IdleDirectory, StoredState};
use mainstay_engine::log::replay::LogPosition;
use mainstay_etcd::membership;
use mainstay_join::restored::Restored;
use mainstay_runtime::shell::quoted;

use crate::failure::Failure;
use crate::report::{Losses, note};
use crate::state::State;

#[derive(Args)]
pub(crate) struct Stopped {
    /// Has no effect: the last entries of a stopped member's WAL are always included
    #[arg(long, conflicts_with = "endpoints")]
    include_unconfirmed: bool,
}

impl Stopped {
    pub(crate) fn read(&self, path: &Path, losses: &Losses) -> Result<State, Failure> {
        let directory = IdleDirectory::open(path).map_err(|error| match error {
            DiskError::Locked { .. } => Failure::other(format!(
                "{error}. To ask the running server instead, run `. {}`, and give \
                 --endpoints \"$ETCDCTL_ENDPOINTS\"",
                quoted(path.join("admin.env"))
            )),
            other => other.into(),
        });
        let directory = directory?;
        let mut stored = directory.state()?;
        if let Some(index) = stored.damaged {
            return Err(Failure::other(format!(
                "entry {index} in the WAL of {} is damaged. Use another member, or `mainstayctl salvage`",
                path.display()
            )));
        }
        print_membership(&stored);
        let mut state = State::of(&mut stored);
        state.members.extend(former_members(path, &state.members));
        print_unconfirmed(&stored);
        for entry in &stored.unconfirmed {
            state.apply(&entry.batch().map_err(Failure::other)?);
        }
        report_known_losses(&directory, &state, losses);
        losses.check()?;
        state.reached.revision =
            directory.served_revision(state.reached.revision, &state.documents)?;
        Ok(state)
    }
}

/// The members of the cluster that restored or salvaged data came from, apart from those `known`.
fn former_members(data_dir: &Path, known: &[Member]) -> Vec<Member> {
    let mut urls = Restored::read(data_dir).unwrap_or_default().former_peer_urls;
    urls.retain(|url| known.iter().all(|member| !member.peer_urls.contains(url)));
    let member = |peer_urls: Vec<String>| Member {
        id: membership::member_id(&peer_urls, "", None),
        peer_urls,
        ..Member::default()
    };
    urls.into_iter().map(|url| member(vec![url])).collect()
}

pub(crate) fn report_known_losses(directory: &IdleDirectory, state: &State, losses: &Losses) {
    let known = directory.known_losses(state.reached.revision, &state.documents);
    known.into_iter().for_each(|loss| losses.add(loss));
}

/// Names the cluster's members, and this one's position, if there are others.
pub(crate) fn print_membership(stored: &StoredState) {
    if stored.members.iter().all(|member| member.id == stored.member_id) {
        return;
    }
    let named = |one: &MemberInfo| {
        format!("{:x} {:?}{}", one.id, one.name, if one.is_learner { " (learner)" } else { "" })
    };
    let members = stored.members.iter().map(named).collect::<Vec<_>>().join(", ");
    let LogPosition { term, index, .. } = stored.reached;
    note(format!(
        "this is member {:x} of {members}. Its WAL ends at term {term}, index {index}. Of a majority of the \
         members, the one with the highest term, and then index, has every acknowledged write",
        stored.member_id
    ));
}

/// Names the entries whose outcome this member does not know, if there are any.
pub(crate) fn print_unconfirmed(stored: &StoredState) {
    let from = stored.applied;
    let to = stored.reached;
    if to.index > from.index {
        note(format!(
            "entries {} to {}, with {} revision(s) after {}, are not known to be committed. They are \
             included, since they may have been acknowledged",
            from.index + 1,
            to.index,
            to.revision - from.revision,
            from.revision
        ));
    }
}
