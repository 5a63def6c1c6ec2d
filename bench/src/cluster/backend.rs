//! What the simulation needs from a protocol.

use super::request::{Request, Watched};
use crate::load::grpc::CallError;

/// A control plane as the simulated cluster uses it.
pub(super) trait Backend: 'static {
    /// One node's identity and client state.
    type Session: 'static;
    type Source: Source;

    /// Creates the objects that do not depend on the number of nodes. Returns notes for the report.
    async fn prepare(&self) -> Result<Vec<String>, CallError>;

    fn session(&self, node: u64) -> Result<Self::Session, String>;

    /// How the node is authenticated, for the report.
    fn identity(&self, session: &Self::Session) -> &'static str;

    /// Sends a request, and returns the object's new revision if the response has it.
    async fn send(
        &self,
        session: &Self::Session,
        request: Request,
    ) -> Result<Option<u64>, CallError>;

    /// The watches of a node's kubelet and kube-proxy. Those with a resource are checked: against
    /// the node's own pods or Node, or against all EndpointSlices.
    fn node_watches(&self, session: &Self::Session) -> Vec<(Self::Source, Option<Watched>)>;

    /// The cluster-wide watches.
    fn controller_watches(&self) -> Vec<(Self::Source, Option<Watched>)>;

    /// Removes everything, including these nodes.
    async fn clean_up(&self, nodes: impl Iterator<Item = u64> + Clone) -> Result<(), CallError>;
}

/// Something to list and watch.
pub(super) trait Source: 'static {
    type Stream: Stream;

    /// Reads the current state, no older than `at_least`. Returns its revision and, if the state
    /// was streamed, the watch that continues after it.
    async fn list(&self, at_least: u64) -> Result<(u64, Option<Self::Stream>), CallError>;

    /// Watches the changes after `revision`.
    async fn watch(&self, revision: u64) -> Result<Self::Stream, CallError>;
}

/// An open watch.
pub(super) trait Stream: 'static {
    /// The next message, or `None` when the server ended the watch.
    async fn next(&mut self) -> Result<Option<WatchMessage>, CallError>;
}

/// A message of a watch, with its revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WatchMessage {
    Event(u64),
    /// Every event up to this revision has been sent.
    Bookmark(u64),
}
