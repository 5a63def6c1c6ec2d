//! What a follower reports about itself.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum State {
    /// It downloads and writes the source's snapshot, or reads its own copy.
    #[default]
    Copying,
    /// It follows, and has not yet compared all keys.
    Verifying,
    CatchingUp,
    /// It can finish at once.
    Ready,
    /// It rewrites the copy without old history.
    Compacting,
    Disconnected,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Status {
    pub(super) state: State,
    pub(super) revision: i64,
    pub(super) source_revision: i64,
    pub(super) lag_revisions: i64,
    /// For how long the copy has lacked a revision that the source was seen to have.
    pub(super) lag_seconds: f64,
    pub(super) keys: usize,
    pub(super) verified_keys: usize,
    pub(super) leases: usize,
    /// Why it is disconnected or copies again.
    pub(super) reason: Option<String>,
}

impl fmt::Display for Status {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self.state {
            State::Copying => "copying",
            State::Verifying => "verifying",
            State::CatchingUp => "catching up",
            State::Ready => "ready",
            State::Compacting => "compacting",
            State::Disconnected => "disconnected",
        })?;
        if let Some(reason) = &self.reason {
            return write!(out, ": {reason}");
        }
        if matches!(self.state, State::Copying | State::Compacting) {
            return Ok(());
        }
        let Status { revision, lag_revisions, lag_seconds, keys, verified_keys, leases, .. } = self;
        write!(
            out,
            ": revision {revision}, lag {lag_revisions} revisions ({lag_seconds:.1} s), \
             {verified_keys} of {keys} keys verified, {leases} leases"
        )
    }
}
