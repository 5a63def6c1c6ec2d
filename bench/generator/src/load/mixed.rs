//! `mainstay-bench etcd --mix`: reads, writes and lease keep-alives in given proportions.

use super::etcd_client::{EtcdClient, LEASE_REVOKE, number_message};
use super::grpc::{CallError, Channel, Endpoint, FrameReader, frame};
use super::random::Random;
use super::run::Plan;
use super::runtime::{concurrently, within};
use super::shares::Shares;
use super::template::{self, Template, UpdateTemplates};
use super::wire;
use super::worker::{self, Context, Team};
use super::workload::{Puts, Ranges, Workload, stamped_value};
use crate::limits;
use bytes::Bytes;
use h2::SendStream;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;

const KEEP_ALIVE: &str = "/etcdserverpb.Lease/LeaseKeepAlive";

/// A kind of request in a mix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    Put,
    TxnPut,
    Range,
    List,
    RangeStream,
    KeepAlive,
}

const KINDS: [(&str, RequestKind); 6] = [
    ("put", RequestKind::Put),
    ("txn-put", RequestKind::TxnPut),
    ("range", RequestKind::Range),
    ("list", RequestKind::List),
    ("range-stream", RequestKind::RangeStream),
    ("keep-alive", RequestKind::KeepAlive),
];

/// Request kinds with their weights.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EtcdMix {
    parts: Vec<(&'static str, RequestKind, u32)>,
    serializable: bool,
}

impl EtcdMix {
    /// Parses `put=1,range=9`. A kind without a weight has weight 1.
    pub fn parse(text: &str, serializable: bool) -> Result<Self, String> {
        let mut parts: Vec<(&str, RequestKind, u32)> = Vec::new();
        for part in text.split(',') {
            let (name, weight) = part.split_once('=').unwrap_or((part, "1"));
            let Some(&(name, kind)) = KINDS.iter().find(|(known, _)| *known == name) else {
                let known = KINDS.map(|(name, _)| name).join(", ");
                return Err(format!("--mix: unknown request kind {name:?}, expected {known}"));
            };
            let weight = weight.parse().ok().filter(|weight| *weight > 0);
            let weight = weight.ok_or(format!("--mix: {name} needs a weight of at least 1"))?;
            if parts.iter().any(|(_, known, _)| *known == kind) {
                return Err(format!("--mix: {name} is given twice"));
            }
            parts.push((name, kind, weight));
        }
        Ok(Self { parts, serializable })
    }

    pub fn has(&self, kinds: &[RequestKind]) -> bool {
        self.parts.iter().any(|(_, kind, _)| kinds.contains(kind))
    }

    /// Whether any request reads or writes keys.
    pub fn uses_keys(&self) -> bool {
        self.parts.iter().any(|(_, kind, _)| *kind != RequestKind::KeepAlive)
    }
}

/// The encoded requests of a mix, shared by the clients of a thread.
struct Templates {
    put: Arc<Template>,
    get: Arc<Template>,
    list: Arc<Template>,
    all_keys: Arc<Template>,
    update: Arc<UpdateTemplates>,
}

/// Grants the leases of a thread's clients, each at the client's own endpoint.
pub(super) async fn prepare(
    thread: usize,
    plan: &Plan,
    team: &Team,
    mix: &EtcdMix,
) -> Result<Vec<(usize, LeaseKeeper)>, CallError> {
    // A lease must not expire while other threads prepare, or before `--start-at`.
    team.prepared.wait().await;
    let now = std::time::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let wait = team.start_at.unwrap_or(0).saturating_sub(now).min(limits::DURATION_MAX.as_secs());
    let clients = EtcdClient::for_each(&plan.endpoints, plan.request_timeout);
    let shares = Shares::of(plan);
    let needs_lease = mix.has(&[RequestKind::KeepAlive]);
    let keepers = (thread..plan.clients).step_by(plan.threads).map(|number| {
        let client = clients[shares.endpoint_of(number)].clone();
        async move {
            let lease = if needs_lease {
                Some(client.grant(limits::KEEP_ALIVE_TTL_SECONDS + wait).await?)
            } else {
                None
            };
            Ok((number, LeaseKeeper { client, lease, stream: None, connection: None }))
        }
    });
    concurrently(limits::PREPARE_IN_FLIGHT, keepers).await
}

/// Runs this thread's clients.
pub(super) async fn run_clients(
    context: &Rc<Context>,
    channels: &[Rc<Channel>],
    mix: &EtcdMix,
    keepers: Vec<(usize, LeaseKeeper)>,
) {
    let plan = &context.shared().plan;
    let shape = worker::key_shape(plan);
    let value = stamped_value(plan.value_size_bytes, &mut Random::new(plan.seed));
    let templates = Rc::new(Templates {
        put: Arc::new(template::put(&shape, &value)),
        get: Arc::new(template::get(&shape, mix.serializable)),
        list: Arc::new(template::list(&shape, limits::LIST_PAGE, mix.serializable)),
        all_keys: Arc::new(template::list(&shape, 0, mix.serializable)),
        update: Arc::new(UpdateTemplates::new(&shape, &value)),
    });
    let channels: Rc<[_]> = channels.into();
    let clients = keepers.into_iter().map(|(number, keeper)| {
        run_client(
            context.clone(),
            channels.clone(),
            mix.clone(),
            templates.clone(),
            keeper,
            number,
        )
    });
    context.run_clients(clients).await;
}

async fn run_client(
    context: Rc<Context>,
    channels: Rc<[Rc<Channel>]>,
    mix: EtcdMix,
    templates: Rc<Templates>,
    mut keeper: LeaseKeeper,
    number: usize,
) {
    let shared = context.shared();
    let key_space = shared.plan.key_space;
    let timeout = shared.plan.request_timeout;
    let mut random = context.random(number);
    let workload = |kind| -> Option<Box<dyn Workload>> {
        Some(match kind {
            RequestKind::Put => Box::new(Puts::new(templates.put.clone(), key_space)),
            RequestKind::Range => Box::new(Ranges::new(templates.get.clone(), key_space)),
            RequestKind::List => Box::new(Ranges::new(templates.list.clone(), key_space)),
            RequestKind::RangeStream => Box::new(Ranges::streamed(templates.all_keys.clone())),
            RequestKind::TxnPut => Box::new(context.updates(&templates.update, &templates.put)),
            RequestKind::KeepAlive => return None,
        })
    };
    let mut workloads: Vec<_> = mix.parts.iter().map(|(_, kind, _)| workload(*kind)).collect();
    let weights: Vec<u32> = mix.parts.iter().map(|(.., weight)| *weight).collect();
    while let Some(intended) = context.next_for(number).await {
        let channel = context.channel(&channels, number).await;
        let chosen = random.weighted(&weights);
        let sending = async {
            match &mut workloads[chosen] {
                Some(workload) => {
                    worker::operation(&context, channel, workload.as_mut(), &mut random).await
                }
                None => within(timeout, keeper.keep_alive(channel)).await.map(|()| 0),
            }
        };
        worker::measure(&context, channel, Some(mix.parts[chosen].0), intended, pin!(sending))
            .await;
    }
    if let Some(lease) = keeper.lease {
        // If this fails, the lease expires.
        drop(keeper.client.call(LEASE_REVOKE, &number_message(lease)).await);
    }
}

/// One client's lease and its keep-alive stream, as an etcd session has them.
pub(super) struct LeaseKeeper {
    client: Rc<EtcdClient>,
    lease: Option<u64>,
    stream: Option<(SendStream<Bytes>, FrameReader)>,
    /// The endpoint and the generation of the connection that carries the stream.
    connection: Option<(Endpoint, u64)>,
}

impl LeaseKeeper {
    /// The first call opens the stream. A lease that has expired is replaced.
    async fn keep_alive(&mut self, channel: &Channel) -> Result<(), CallError> {
        let lease = match self.lease {
            Some(lease) => lease,
            None => *self.lease.insert(self.client.grant(limits::KEEP_ALIVE_TTL_SECONDS).await?),
        };
        let request = frame(&number_message(lease));
        let endpoint = channel.link().endpoint();
        let generation = channel.link().generation();
        if self.connection.as_ref().is_none_or(|(at, old)| (at, *old) != (endpoint, generation)) {
            self.stream = None;
            self.connection = Some((endpoint.clone(), generation));
        }
        // Taken, so that a failure or a timeout discards a stream with a response outstanding.
        let (sender, mut reader) = match self.stream.take() {
            Some((mut sender, reader)) => {
                sender.send_data(request, false)?;
                (sender, reader)
            }
            None => channel.stream_at(KEEP_ALIVE, request).await?,
        };
        let response = reader.next().await?;
        let response = response.ok_or(CallError::Protocol("the keep-alive stream ended"))?;
        self.stream = Some((sender, reader));
        if wire::number(&response, 3)? == 0 {
            self.lease = None;
            return Err(CallError::Protocol("the lease has expired"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mixes_are_parsed_or_refused_by_name() {
        let mix = EtcdMix::parse("put=1,range=9,keep-alive", false).unwrap();
        let weights: Vec<_> = mix.parts.iter().map(|(name, _, weight)| (*name, *weight)).collect();
        assert_eq!(weights, [("put", 1), ("range", 9), ("keep-alive", 1)]);
        assert!(!EtcdMix::parse("keep-alive", false).unwrap().uses_keys());
        for (text, expected) in [
            ("", "unknown request kind"),
            ("get=1", "\"get\""),
            ("put=0", "at least 1"),
            ("put=x", "at least 1"),
            ("put,put", "twice"),
        ] {
            assert!(EtcdMix::parse(text, false).unwrap_err().contains(expected), "{text}");
        }
    }
}
