//! A plan together with what sends its requests, and the removal of what it wrote.

use super::etcd_client::EtcdClient;
use super::mixed::EtcdMix;
use super::run::{Kind, Plan};
use super::runtime::block_on;
use super::worker::key_shape;
use crate::kube::cleanup;
use crate::kube::resource_load::ResourceLoad;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// What sends the requests of a plan.
#[derive(Clone, Debug)]
pub(crate) enum Driver {
    /// The workload or mix that the plan's kind names.
    BuiltIn,
    EtcdMix(EtcdMix),
    Resources(Arc<ResourceLoad>),
}

/// Everything that defines one run.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    pub(crate) plan: Plan,
    pub(crate) driver: Driver,
    /// The workload's name in results.
    pub(crate) name: &'static str,
    /// The period of compactions beside the load.
    pub(crate) compact_every: Option<Duration>,
}

impl Job {
    pub(crate) fn of(plan: &Plan) -> Self {
        let name = plan.kind.name();
        Self { plan: plan.clone(), driver: Driver::BuiltIn, name, compact_every: None }
    }

    /// A warning if the job reads keys that it did not prepare, and some are missing.
    pub(crate) fn missing_keys(&self) -> Option<String> {
        let plan = &self.plan;
        let reads = match &self.driver {
            Driver::EtcdMix(mix) => mix.uses_keys(),
            _ => matches!(plan.kind, Kind::Range { .. }),
        };
        if plan.prepare || !reads {
            return None;
        }
        let client = EtcdClient::new(&plan.endpoints, plan.request_timeout);
        let prefix = key_shape(plan).prefix;
        // A server that does not respond is reported by the run.
        let found = block_on(async { Ok(client.count(&prefix).await.ok()) }).ok()??;
        (found < plan.key_space).then(|| {
            format!(
                "only {found} of {} keys exist, and reads of missing keys are cheaper; drop \
                 --no-prepare, or write them in an earlier run with --keep-data",
                plan.key_space
            )
        })
    }

    /// Removes what the job wrote. Keys of an earlier run (`--no-prepare`) are kept.
    pub(crate) fn clean_up(&self) -> Result<(), String> {
        let plan = &self.plan;
        let work = async {
            match (&self.driver, plan.kind) {
                (Driver::Resources(load), _) => load.clean_up(plan).await,
                (_, Kind::Kube(mix)) => cleanup::after_mix(plan, mix).await,
                (Driver::EtcdMix(mix), _) if !mix.uses_keys() => Ok(()),
                _ if !plan.prepare => Ok(()),
                _ => {
                    let shape = key_shape(plan);
                    let client = Rc::new(EtcdClient::new(&plan.endpoints, plan.request_timeout));
                    let is_ours = |number: &[u8]| {
                        number.len() == shape.digits
                            && number.iter().all(u8::is_ascii_digit)
                            && String::from_utf8_lossy(number)
                                .parse()
                                .is_ok_and(|number: u64| number < plan.key_space)
                    };
                    client.delete_keys(&shape.prefix, is_ours).await
                }
            }
        };
        block_on(async { Box::pin(work).await.map_err(|error| error.to_string()) })
    }
}
