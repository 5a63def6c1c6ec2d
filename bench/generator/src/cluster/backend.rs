//! What the simulation needs from a protocol.

use super::layout::{Object, Pod};
use super::pod_events::{PodEvent, Watcher};
use super::request::{Request, Watched};
use crate::claim::{Area, Scope};
use crate::load::grpc::CallError;
use crate::load::recorder::Metrics;
use std::collections::BTreeSet;
use tokio::sync::mpsc;

/// A control plane as the simulated cluster uses it.
pub(super) trait Backend: 'static {
    /// One node's identity and client state.
    type Session: 'static;
    type Source: Source;
    type Scope: Scope;
    /// The client that sends a request.
    type Sender;

    /// The part of the server that this shard uses, and where it writes in it.
    fn scope(&self) -> (Self::Scope, BTreeSet<Area>);

    /// Finds out what the server allows.
    async fn probe(&self) -> Result<(), CallError>;

    /// Notes for the report, on what the server did not allow.
    fn notes(&self) -> Vec<String>;

    /// Creates the namespaces.
    async fn prepare(&self) -> Result<(), CallError>;

    async fn create(&self, object: Object) -> Result<(), CallError>;

    /// The [`Object::Marker`] of an earlier run.
    async fn marker(&self) -> Result<Option<serde_json::Value>, CallError>;

    /// Takes over the objects of an earlier run, and returns its running pods.
    async fn adopt(&self) -> Result<Vec<Pod>, CallError>;

    /// The store's newest revision.
    async fn revision(&self) -> Result<u64, CallError>;

    /// Whether the store's history still has this revision.
    async fn retains(&self, revision: u64) -> Result<bool, CallError>;

    fn session(&self, node: u64) -> Result<Self::Session, String>;

    /// How the node is authenticated, for the report.
    fn identity(&self, session: &Self::Session) -> &'static str;

    /// Chooses the client for a request, regardless of how fast its endpoint is.
    fn sender(&self, session: &Self::Session, request: Request) -> Self::Sender;

    /// The address that a client is connected to, if the server has several.
    fn endpoint(&self, sender: &Self::Sender) -> Option<String>;

    /// Sends a request, and returns the object's new revision if the response has it.
    async fn send_by(
        &self,
        sender: &Self::Sender,
        session: &Self::Session,
        request: Request,
    ) -> Result<Option<u64>, CallError>;

    /// Sends a request whose endpoint is not recorded.
    async fn send(
        &self,
        session: &Self::Session,
        request: Request,
    ) -> Result<Option<u64>, CallError> {
        self.send_by(&self.sender(session, request), session, request).await
    }

    /// The watches of a node's kubelet and kube-proxy. Those with a resource are checked: against
    /// the node's own pods or Node, or against all EndpointSlices.
    fn node_watches(&self, session: &Self::Session) -> Vec<(Self::Source, Option<Watched>)>;

    /// The cluster-wide watches.
    fn controller_watches(&self) -> Vec<(Self::Source, Option<Watched>)>;

    /// With real controllers: what the watches of pods receive.
    fn take_pod_events(&self) -> Option<mpsc::UnboundedReceiver<(Watcher, PodEvent)>> {
        None
    }

    /// Whether one of the nodes is tainted as not ready or as unreachable.
    async fn has_unready_nodes(&self) -> Result<bool, CallError> {
        Ok(false)
    }

    /// How long connections have waited for the load generator to read their events, since the last call.
    fn take_read_waits(&self) -> Metrics {
        Metrics::default()
    }

    /// Removes what must go before its scope is emptied, or lies outside it.
    async fn clean_up(&self) -> Result<(), CallError>;
}

/// Something to list and watch.
pub(super) trait Source: 'static {
    type Stream: Stream;

    /// Watches from the newest revision, which it returns, without reading the state. If every node
    /// listed all Services, the setup would take time in the square of the cluster's size.
    async fn join(&self) -> Result<(u64, Self::Stream), CallError>;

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
