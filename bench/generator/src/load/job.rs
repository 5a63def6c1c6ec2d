//! A plan together with what sends its requests, and its claim on a running server.

use super::grpc::{CallError, Endpoint};
use super::mixed::{EtcdMix, RequestKind};
use super::run::{Kind, Plan};
use super::runtime::block_on;
use super::worker::{Context, key_shape};
use crate::claim::keys::KeyScope;
use crate::claim::objects::{ObjectScope, claim_uid};
use crate::claim::{Area, Claim, Intent, announce};
use crate::kube::cleanup::SetupClient;
use crate::kube::resource_load::ResourceLoad;
use crate::kube::scope::Scope;
use crate::limits;
use crate::result::identity::Settings;
use serde::Serialize;
use serde_json::json;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// What sends the requests of a plan.
#[derive(Clone, Debug)]
pub enum Driver {
    /// The etcd workload that the plan's kind names.
    BuiltIn,
    EtcdMix(EtcdMix),
    Kube(Arc<ResourceLoad>, Scope),
    /// A load that prepares and removes its own data.
    Custom(Arc<dyn ThreadLoad>),
}

/// The work of each thread of a run, from its start to its end.
pub trait ThreadLoad: std::fmt::Debug + Send + Sync {
    fn run(
        self: Arc<Self>,
        context: Rc<Context>,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>>>>;
}

/// Receives each etcd request of a run, with the time at which it was due.
pub trait Listener: std::fmt::Debug + Send + Sync {
    /// `outcome` is the latency, or the kind of failure.
    fn operation(&self, endpoint: &Endpoint, due: Instant, outcome: Result<Duration, &str>);

    /// A completed operation was of this kind within a mix.
    fn part(&self, name: &'static str, due: Instant, latency: Duration);
}

/// The options of etcd workloads that a [`Plan`] has no fields for, named like their flags.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Variation {
    pub key_size: Option<usize>,
    pub txn_ops: Option<u64>,
    pub distinct_keys: bool,
    pub prev_kv: bool,
    pub old_revisions: Option<u64>,
    pub target_leader: bool,
}

/// Everything that defines one run.
#[derive(Clone, Debug)]
pub struct Job {
    pub plan: Plan,
    pub driver: Driver,
    /// The workload's name in results.
    pub name: &'static str,
    /// The period of compactions beside the load.
    pub compact_every: Option<Duration>,
    /// Whether they may discard the history of other keys.
    pub compact_all: bool,
    /// The Unix time at which the load begins, after its preparation.
    pub start_at: Option<u64>,
    /// The other jobs of this process with which the load begins.
    pub start_with: Option<Arc<StartGroup>>,
    /// The server processes that the benchmark started. The run fails when one exits.
    pub servers: Vec<u32>,
    pub variation: Variation,
    /// What else tells this load from others, such as the checksum of its file.
    pub inputs: Settings,
    pub listener: Option<Arc<dyn Listener>>,
    /// Whether a request goes to another endpoint while the connection to its own is closed.
    pub fails_over: bool,
}

/// A barrier for jobs that measure at the same time. Unlike `Barrier`, it opens when one of them fails.
#[derive(Debug)]
pub struct StartGroup {
    missing: Mutex<usize>,
    has_changed: Condvar,
}

impl StartGroup {
    pub fn of(jobs: usize) -> Arc<Self> {
        Arc::new(Self { missing: Mutex::new(jobs), has_changed: Condvar::new() })
    }

    pub(crate) fn wait(&self) {
        self.count(1);
        let missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        drop(
            self.has_changed.wait_timeout_while(missing, limits::PREPARE_TIMEOUT, |left| *left > 0),
        );
    }

    pub fn cancel(&self) {
        self.count(usize::MAX);
    }

    fn count(&self, jobs: usize) {
        let mut missing = self.missing.lock().unwrap_or_else(PoisonError::into_inner);
        *missing = missing.saturating_sub(jobs);
        self.has_changed.notify_all();
    }
}

/// What a job holds on a running server.
pub enum Held {
    /// The job writes no keys.
    Nothing,
    Keys(Box<Claim<KeyScope>>),
    Objects(Box<Claim<ObjectScope>>),
}

impl Job {
    pub fn of(plan: &Plan) -> Self {
        let name = plan.kind.name();
        let driver = match plan.kind {
            Kind::Kube(mix) => Driver::Kube(Arc::new(ResourceLoad::of_mix(mix)), Scope::default()),
            _ => Driver::BuiltIn,
        };
        Self {
            plan: plan.clone(),
            driver,
            name,
            compact_every: None,
            compact_all: false,
            start_at: None,
            start_with: None,
            servers: Vec::new(),
            variation: Variation::default(),
            inputs: Settings::new(),
            listener: None,
            fails_over: false,
        }
    }

    /// The job of a plan, on servers that the benchmark started.
    pub fn on(plan: &Plan, servers: Vec<u32>) -> Self {
        Self { servers, ..Self::of(plan) }
    }

    /// The plan, with its prefix padded so that keys have the requested size.
    pub(crate) fn padded_plan(&self) -> Plan {
        let mut plan = self.plan.clone();
        if let Some(size) = self.variation.key_size {
            plan.prefix += &"k".repeat(size.saturating_sub(key_shape(&plan).length()));
        }
        plan
    }

    /// The parameters that a result's `asked` has no fields for. Defaults are left out, so that a new
    /// option does not make earlier results incomparable.
    pub fn settings(&self) -> Settings {
        let plan = &self.plan;
        let usual_timeout = if matches!(plan.kind, Kind::Kube(_)) { 30.0 } else { 10.0 };
        let timeout = plan.request_timeout.as_secs_f64();
        let per_stream = match plan.kind {
            Kind::Watch { per_stream: several @ 2.., .. } => Some(several),
            _ => None,
        };
        let own = [
            ("compact_every_seconds", json!(self.compact_every.map(|period| period.as_secs_f64()))),
            ("request_timeout_seconds", json!((timeout != usual_timeout).then_some(timeout))),
            ("seed", json!((plan.seed != 1).then_some(plan.seed))),
            ("no_prepare", json!(!plan.prepare)),
            ("watchers_per_stream", json!(per_stream)),
        ];
        let mut all = crate::result::identity::fields(&self.variation);
        all.extend(own.map(|(name, value)| (name.to_owned(), value)));
        all.extend(self.inputs.clone());
        all.retain(|_, value| !value.is_null() && *value != false);
        all
    }

    /// Claims a scope and aims the job at it. With `has_fixed_prefix`, no other prefix is tried.
    pub fn claim(&mut self, keep_data: bool, has_fixed_prefix: bool) -> Result<Held, String> {
        block_on(Box::pin(self.acquire(keep_data, has_fixed_prefix)))
    }

    async fn acquire(&mut self, keep_data: bool, has_fixed_prefix: bool) -> Result<Held, String> {
        let plan = &self.plan;
        let keeps = keep_data || !plan.prepare;
        let mut intent = Intent { keeps, takes_kept: keeps, ..Intent::default() };
        let writes = match &mut self.driver {
            Driver::Kube(load, scope) => {
                let claim;
                (*scope, claim) = Box::pin(load.claim(plan, intent)).await?;
                return Ok(Held::Objects(Box::new(claim)));
            }
            Driver::EtcdMix(mix) if !mix.uses_keys() => {
                announce(format_args!("new leases at {}", Endpoint::urls(&plan.endpoints)));
                return Ok(Held::Nothing);
            }
            Driver::EtcdMix(mix) => mix.has(&[RequestKind::Put, RequestKind::TxnPut]),
            _ => !matches!(plan.kind, Kind::Range { .. }),
        };
        let numbered = |number| KeyScope {
            endpoints: plan.endpoints.clone(),
            timeout: plan.request_timeout,
            prefix: match number {
                1 => plan.prefix.clone(),
                _ => format!("{}-{number}/", plan.prefix.trim_end_matches('/')),
            },
            shard: None,
        };
        if !writes && !plan.prepare {
            announce(format_args!("{}, only to read", numbered(1)));
            return Ok(Held::Nothing);
        }
        let puts =
            if writes { plan.clients * self.variation.txn_ops.unwrap_or(1) as usize } else { 0 };
        let preparing =
            if plan.kind == Kind::Put { 0 } else { plan.threads * plan.prepare_in_flight() };
        intent.in_flight_bytes = (puts.max(preparing) * plan.value_size_bytes) as u64;
        let infix = key_shape(&self.padded_plan()).prefix.split_off(plan.prefix.len());
        intent.areas.insert(Area::Numbered {
            infix,
            count: plan.key_space,
            value_bytes: plan.value_size_bytes,
        });
        // A later run must find kept keys where it expects them, and padding fits one prefix.
        let is_fixed = has_fixed_prefix || keeps || self.variation.key_size.is_some();
        let count = if is_fixed { 1 } else { limits::GENERATORS_MAX };
        let (number, claim) =
            Claim::first_free(count, &intent, numbered).await.map_err(|error| {
                if writes {
                    error
                } else {
                    format!(
                        "{error}. With --no-prepare, this load writes nothing and needs no claim"
                    )
                }
            })?;
        self.plan.prefix = numbered(number).prefix;
        Ok(Held::Keys(Box::new(claim)))
    }

    /// Removes what the job wrote, unless `keep_data`. Keys of an earlier run (`--no-prepare`) are kept.
    pub fn clean_up(&self, held: Held, keep_data: bool) -> Result<(), String> {
        let releasing = Box::pin(self.release(held, keep_data));
        block_on(async { releasing.await.map_err(|error| crate::claim::left_behind(&error)) })
    }

    async fn release(&self, held: Held, keep_data: bool) -> Result<(), CallError> {
        match (held, &self.driver) {
            (Held::Nothing, _) => Ok(()),
            (Held::Keys(claim), _) => claim.finish(keep_data || !self.plan.prepare).await,
            (Held::Objects(claim), Driver::Kube(load, scope)) if !keep_data => {
                let uid =
                    Box::pin(claim_uid(&SetupClient::of(&self.plan)?, &scope.namespace)).await?;
                claim.finish(false).await?;
                Box::pin(load.remove_setup(&self.plan, scope, &uid)).await
            }
            (Held::Objects(claim), _) => claim.finish(keep_data).await,
        }
    }
}
