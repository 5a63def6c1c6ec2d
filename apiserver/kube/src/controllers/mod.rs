//! Controllers that are part of this server, so that a cluster without a kube-controller-manager still does what
//! its clients wait for. Of several members' the one that leads runs them.
//!
//! [`desk`] is where they work. Each controller has two sides: `notice` says what has to be looked at because
//! of a change, `work` looks at it.

pub mod accounts;
pub mod aggregation;
pub mod certificates;
pub mod desk;
pub mod elsewhere;
pub mod finished;
pub mod garbage;
pub mod lead;
pub mod names;
pub mod namespace;
pub mod pods;
pub mod policies;
pub mod protection;
pub mod queue;
pub mod quotas;
mod ranges;
pub mod seen;
pub mod tokens;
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

/// How soon a member notices that it leads now, or does no more.
const LOOK_INTERVAL: Duration = Duration::from_millis(250);

/// What controllers are told at start.
#[derive(Debug, Clone, Default)]
pub struct ControllerOptions {
    pub selected: Selected,
    /// Certificates of those who vouch for this server, PEM.
    pub root_certificate: Arc<str>,
    /// Signs certificates that clients ask for.
    pub signer: Option<Arc<Signer>>,
    /// Makes the tokens of service accounts.
    pub authentication: Option<Arc<authn::Settings>>,
}

/// Does `work` while this server leads; until shutdown. It is left where it is when the lead is lost,
/// and begun anew with the next one: what it has half done, its successor finds in the store.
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

/// Resolves when something is so, or at shutdown.
async fn until(shutdown: &Shutdown, is_so: impl Fn() -> bool) {
    while !is_so() && timer::timeout(LOOK_INTERVAL, shutdown.requested()).await.is_none() {}
}
