//! What the cores of a server are started with.

use std::sync::Arc;

use mainstay_etcd::EtcdServerOptions;
use mainstay_etcd::auto_compaction::Retention;
use mainstay_etcd::backup::Backups;
use mainstay_join::recorded::Record;
use mainstay_net::Bounds;
use mainstay_net::serving::Serving;
use mainstay_net::trace::Tracer;

use super::banner::Banner;
use super::join::port::JoinPort;
use super::plan::Plan;
use super::release::ReleaseChoice;
use crate::cli::corruption::CorruptionChecks;

/// What every core needs to start its listeners.
#[derive(Clone)]
pub(super) struct CoreConfig {
    pub(super) plan: Arc<Plan>,
    pub(super) serving: Arc<Serving>,
    pub(super) release: Option<Arc<ReleaseChoice>>,
    pub(super) join_port: Option<JoinPort>,
    pub(super) retention: Option<Retention>,
    pub(super) backups: Option<Backups>,
    /// What a rebuild from a backup needs, for a member of a cluster with tokens.
    pub(super) recorded_settings: Option<Record>,
    /// Of the etcd API.
    pub(super) tracer: Option<Arc<Tracer>>,
    pub(super) corruption: CorruptionChecks,
    pub(super) kubernetes_bounds: Bounds,
    pub(super) options: EtcdServerOptions,
    /// The server is a `TestServer`.
    pub(super) shares_process: bool,
    pub(super) banner: Arc<Banner>,
}
