//! Built-in controllers, so that a cluster works without a kube-controller-manager. Only the leader
//! runs them.
//!
//! [`manager`] runs them. Each has a `notice` function that maps an event to tasks, and a `work`
//! function that reconciles one.
#![warn(clippy::disallowed_types, clippy::disallowed_methods)]

pub mod accounts;
mod aggregated;
pub mod aggregation;
pub mod certificates;
pub mod crd;
pub mod endpoint_reconciler;
pub mod event;
pub(crate) mod external_manager;
pub mod finalization;
pub mod finished;
pub(crate) mod garbage;
mod identity;
mod kubelet_names;
mod large;
pub mod leader_election;
pub mod limits;
pub mod manager;
pub mod manifests;
pub mod names;
pub mod namespace;
pub mod pods;
pub(crate) mod policies;
pub(crate) mod protection;
pub mod queue;
pub mod quotas;
mod ranges;
mod room;
pub mod tokens;
mod unused_claims;
pub mod write;

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_access::authn;
use mainstay_pki::signing::Signer;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;

use self::names::Selected;

/// How often leadership is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The controllers' settings.
#[derive(Debug, Clone, Default)]
pub struct ControllerOptions {
    pub selected: Selected,
    /// The CA certificates that verify this server, in PEM. Empty if they are unknown.
    pub root_certificate: Arc<str>,
    /// Signs CertificateSigningRequests.
    pub signer: Option<Arc<Signer>>,
    /// The names and addresses of the servers, which no kubelet's certificate may have. Without them, none
    /// is approved.
    pub server_names: Option<Vec<String>>,
    /// Makes the tokens of service accounts.
    pub authentication: Option<Arc<authn::Settings>>,
}

/// Runs `work` while this server leads, until shutdown. It is cancelled when leadership is lost and
/// restarted when it returns. The next leader resumes from the stored state.
pub async fn while_leading<F: Future<Output = ()>>(
    leads: impl Fn() -> bool,
    shutdown: &Shutdown,
    work: impl Fn() -> F,
) {
    loop {
        if leads() {
            select(pin!(work()), pin!(until(shutdown, || !leads()))).await;
        } else {
            until(shutdown, &leads).await;
        }
        if shutdown.is_requested() {
            return;
        }
    }
}

/// Waits for a condition or for shutdown.
pub async fn until(shutdown: &Shutdown, condition: impl Fn() -> bool) {
    let pause = || timer::until_tick(POLL_INTERVAL);
    while !condition() && timer::wait_timeout(pause(), shutdown.requested()).await.is_none() {}
}
