//! Built-in controllers, so that a cluster works without a kube-controller-manager. Only the leader
//! runs them.
//!
//! [`manager`] runs them. Each has a `notice` function that maps an event to tasks, and a `work`
//! function that reconciles one.

pub(crate) mod accounts;
mod aggregated;
pub mod aggregation;
pub mod certificates;
pub(crate) mod crd;
pub(crate) mod event;
pub(crate) mod external_manager;
pub(crate) mod finished;
pub(crate) mod garbage;
mod identity;
pub(crate) mod leader_election;
pub(crate) mod manager;
pub mod names;
pub(crate) mod namespace;
pub(crate) mod pods;
pub(crate) mod policies;
pub(crate) mod protection;
pub(crate) mod queue;
pub(crate) mod quotas;
mod ranges;
pub mod tokens;
mod unused_claims;
pub mod write;

use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::select;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_engine::runtime::timer;
use mainstay_net::pki::signing::Signer;

use self::names::Selected;
use crate::authn;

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
    /// Makes the tokens of service accounts.
    pub authentication: Option<Arc<authn::Settings>>,
}

/// Runs `work` while this server leads, until shutdown. It is cancelled when leadership is lost and
/// restarted when it returns. The next leader resumes from the stored state.
pub(crate) async fn while_leading<F: Future<Output = ()>>(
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
async fn until(shutdown: &Shutdown, condition: impl Fn() -> bool) {
    let pause = || timer::until_tick(POLL_INTERVAL);
    while !condition() && timer::wait_timeout(pause(), shutdown.requested()).await.is_none() {}
}
