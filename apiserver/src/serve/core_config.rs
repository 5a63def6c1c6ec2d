//! What the cores of a server are started with.

use std::sync::Arc;

use mainstay_etcd::EtcdServerOptions;
use mainstay_flags::config::Member;
use mainstay_net::serving::Serving;

use super::banner::Banner;
use super::empty_start::Expected;
use super::join::port::JoinPort;
use super::plan::Plan;
use super::release::ReleaseChoice;

/// What every core needs to start its listeners.
#[derive(Clone)]
pub(super) struct CoreConfig {
    pub(super) plan: Arc<Plan>,
    pub(super) serving: Arc<Serving>,
    pub(super) release: Arc<ReleaseChoice>,
    pub(super) join_port: Option<JoinPort>,
    pub(super) options: EtcdServerOptions,
    /// The server is a `TestServer`.
    pub(super) shares_process: bool,
    /// What the cluster must have for this member to serve.
    pub(super) expected: Option<Expected>,
    pub(super) banner: Arc<Banner>,
}

impl CoreConfig {
    pub(super) fn member(&self) -> &Member {
        &self.plan.config
    }
}
