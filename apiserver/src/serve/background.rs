//! The tasks that core 0 runs for the whole server, grouped by the state that they need.

use std::rc::Rc;

use mainstay_engine::driver::Core;
use mainstay_etcd::archiver::Archiver;
use mainstay_etcd::auto_compaction;
use mainstay_etcd::backup::{self, Backups};
use mainstay_join::recorded::Record;
use mainstay_kube::Kube;
use mainstay_net::serving::Service;
use mainstay_runtime::spawn_local;

use super::core_config::CoreConfig;
use super::join::settings;
use super::state::Monitor;
use super::{corruption, credentials, etcd_certificates, memory};

/// The tasks that change nothing in the cluster, and run in every state.
pub(super) fn start_local(core: &Core, config: &CoreConfig) {
    let member = config.member();
    let monitor = Monitor {
        serving: config.serving.clone(),
        store: core.store.clone(),
        data_dir: member.data_dir().to_owned(),
        election: config.options.election,
        confirmed_index: 0.into(),
        expected: config.expected.clone(),
        banner: config.banner.clone(),
    };
    spawn_local(monitor.run(core.shutdown.clone()));
    memory::start(Some((core.store.clone(), member.quota_backend_bytes)), config.shares_process);
    if config.options.election.is_some() {
        let store = core.store.clone();
        let shutdown = core.shutdown.clone();
        let alarms = config.options.alarms.clone();
        spawn_local(async move { alarms.sync(&store, &shutdown).await });
    }
    if let Some(tracer) = member.etcd.tracer.clone() {
        spawn_local(tracer.run());
    }
    spawn_local(backup::follow_history(core.store.clone()));
}

/// The tasks that renew certificates. They need the keys.
pub(super) fn start_renewals(config: &CoreConfig, kube: Option<Rc<Kube>>) {
    let plan = &config.plan;
    spawn_local(credentials::maintain(
        plan.started,
        plan.config.certificates.clone(),
        kube,
        plan.service_address.clone(),
    ));
    spawn_local(etcd_certificates::renew(plan.clone()));
}

/// The tasks that act on the store's data. They begin when the member first serves with a quorum.
pub(super) async fn start_maintenance(core: &Core, config: &CoreConfig) {
    if !config.serving.wait_for(Service::Background).await {
        return;
    }
    corruption::start_periodic(&config.member().corruption, core, &config.options.alarms);
    let store = core.store.clone();
    let shutdown = core.shutdown.clone();
    let alarms = config.options.alarms.clone();
    spawn_local(async move { alarms.watch_quota(&store, &shutdown).await });
    if let Some(retention) = config.member().retention {
        let store = core.store.clone();
        let shutdown = core.shutdown.clone();
        spawn_local(async move { auto_compaction::run(retention, &store, &shutdown).await });
    }
}

/// Records the settings, and starts scheduled backups and their WAL archive, as far as the settings ask for
/// them. A backup may include the keys, so the member must be prepared.
pub(super) fn start_backups(core: &Core, config: &CoreConfig) -> Option<Archiver> {
    let member = config.member();
    let backups = member.backups.clone();
    let recorded = member.join.as_ref().and_then(|join| join.settings.chosen.clone());
    let store = core.store.clone();
    let shutdown = core.shutdown.clone();
    let archived = backups.as_ref().filter(|_| member.archives);
    let archiver = archived.map(|backups| Archiver::start(store.clone(), backups.location.clone()));
    let link = archiver.as_ref().map(Archiver::link);
    let options = config.options.clone();
    let serving = config.serving.clone();
    spawn_local(async move {
        if let Some(recorded) = &recorded {
            if !serving.wait_for(Service::Background).await {
                return;
            }
            settings::record(&store, &recorded.encode()).await;
            spawn_local(settings::follow_members(
                store.clone(),
                serving.clone(),
                recorded.encode(),
            ));
        }
        if let Some(backups) = backups {
            // Members that differ only in flags that are not restored share their backups.
            let settings =
                recorded.map(|it| Record { flags: it.flags, ..Record::default() }.encode());
            let backups = Backups { settings: settings.unwrap_or_default(), ..backups };
            backups.run(link.as_ref(), &store, &options, &serving, &shutdown).await;
        }
    });
    archiver
}
