//! The benchmark workloads, on in-memory storage.

use std::future::Future;
use std::hint::black_box;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use futures_util::FutureExt as _;
use mainstay_access::authn::User;
use mainstay_engine::Record;
use mainstay_engine::effect::{self, Batch, Effect, Item};
use mainstay_kube::reader::selection::Selection;
use mainstay_kube::registry::Registry;
use mainstay_kube::registry::patch::PatchKind;
use mainstay_kube::response::lists::{self, Style};
use mainstay_kube::response::shape::IncludeObject;
use mainstay_kube::watch::{Feed, Interest};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::encoding::{stored_message, stored_metadata_message};
use mainstay_kube_base::storage::memory::Memory;
use mainstay_kube_base::storage::{Change, Stored};
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::Format;
use mainstay_machinery::codec::protobuf::put_watch_frame;
use mainstay_machinery::request::negotiation::{Encoding, MetaVersion, Representation, Shape};
use mainstay_machinery::request::options::{ListOptions, WriteOptions};
use mainstay_machinery::request::query::Query;

/// One iteration of a workload.
pub(crate) type Work = Box<dyn FnMut()>;

type Make = fn(&World) -> Work;

/// All workloads by name.
pub(crate) const ALL: [(&str, Make); 26] = [
    ("decode-lease", decode_lease),
    ("update-lease", update_lease),
    ("update-config-map", update_config_map),
    ("patch-node-status", patch_node_status),
    ("renew-node-status", renew_node_status),
    ("repeat-event", repeat_event),
    ("get-pod", get_pod),
    ("get-pod-protobuf", get_pod_protobuf),
    ("list-pods", |world| list_pods(world, "", Encoding::Json, Shape::Object)),
    ("list-by-label", |world| {
        list_pods(world, "labelSelector=app=other#", Encoding::Json, Shape::Object)
    }),
    ("list-by-field", |world| {
        list_pods(
            world,
            "fieldSelector=spec.nodeName=,metadata.name!=#",
            Encoding::Json,
            Shape::Object,
        )
    }),
    ("list-metadata", |world| {
        list_pods(world, "", Encoding::Protobuf, Shape::PartialMetadata(MetaVersion::V1))
    }),
    ("list-table", |world| {
        list_pods(world, "limit=10", Encoding::Json, Shape::Table(MetaVersion::V1))
    }),
    ("list-protobuf", |world| list_pods(world, "", Encoding::Protobuf, Shape::Object)),
    ("encode-pod-event", encode_pod_event),
    ("encode-pod-metadata", encode_pod_metadata),
    ("lease-protobuf", lease_protobuf),
    ("create-pod", create_pod),
    ("patch-pod-status", super::writes::patch_pod_status),
    ("apply-deployment", super::writes::apply_deployment),
    ("apply-custom", super::writes::apply_custom),
    ("update-rebuilt-lease", super::writes::update_rebuilt_lease),
    ("match-event", match_event),
    ("log-entry", log_entry),
    ("http2-request", |_| super::shared_path::http2_request()),
    ("transaction", |_| super::shared_path::transaction()),
];

/// The number of pods in list workloads.
const PODS: usize = 100;

/// A cluster with one namespace.
pub(crate) struct World(pub(crate) Rc<Registry>);

/// Runs a future that is always ready.
pub(crate) fn ready<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("storage in memory is always ready")
}

pub(crate) fn at(seconds: u64) -> Now {
    Now::new(SystemTime::UNIX_EPOCH + Duration::from_secs(1_800_000_000 + seconds))
}

impl World {
    pub(crate) fn new() -> World {
        let registry = Registry::standalone(Rc::new(Memory::embedded()));
        let world = World(Rc::new(registry));
        world.create(&world.target("", "namespaces", ""), r#"{"metadata":{"name":"ns"}}"#);
        world
            .create(&world.target("", "serviceaccounts", ""), r#"{"metadata":{"name":"default"}}"#);
        world
    }

    pub(crate) fn target(&self, group: &str, plural: &str, name: &str) -> Target {
        let entry = self.0.reader.catalog.entry(group, "v1", plural).expect("a resource").clone();
        let namespace = if entry.resource.namespaced { "ns" } else { "" };
        Target { entry, namespace: namespace.into(), name: name.into(), subresource: "".into() }
    }

    /// Creates an object as a request would, and returns the response body.
    pub(crate) fn create(&self, target: &Target, body: &str) -> Bytes {
        let context = context(0);
        let decoded = target.entry.decode_body(Format::Json, body.as_bytes()).expect("an object");
        let object = decoded.value.as_object().expect("an object").clone();
        let made = ready(self.0.create(target, object, &context)).expect("it can be created");
        response_body(&self.0, target, &made.stored.expect("it was stored"))
    }
}

pub(crate) fn context(seconds: u64) -> WriteContext {
    WriteContext {
        options: WriteOptions::default(),
        field_manager: "kubelet".to_owned(),
        now: at(seconds),
        warnings: Default::default(),
        user: User::server().into(),
    }
}

pub(crate) fn response_body(registry: &Registry, target: &Target, stored: &Stored) -> Bytes {
    let representation = Representation::default();
    let include = IncludeObject::default();
    let response =
        lists::stored(&registry.reader, &target.entry, stored, representation, include, at(0));
    let response = response.expect("it can be shown");
    Bytes::copy_from_slice(response.body().whole_bytes().expect("it is no stream"))
}

/// Repeatedly updates an object, changing one field each time.
fn update(world: &World, target: Target, first: &str, member: &str) -> Work {
    let mut last = world.create(&Target { name: "".into(), ..target.clone() }, first);
    let registry = world.0.clone();
    let marker = format!("\"{member}\":\"");
    let mut seconds = 0;
    Box::new(move || {
        seconds += 1;
        let text = std::str::from_utf8(&last).expect("JSON is text");
        let offset = text.find(&marker).expect("the member is there") + marker.len();
        let time = at(seconds).seconds();
        let length = time.len() - 1;
        let body = format!("{}{}{}", &text[..offset], &time[..length], &text[offset + length..]);
        let context = context(seconds);
        let known = ready(registry.recognize(&target, Format::Json, body.as_bytes(), &context));
        let renewed = match known.expect("it can be read") {
            Some((renewal, _)) => ready(registry.store_fast_update(&target.entry, &renewal)),
            None => ready(registry.renew(&target, Format::Json, body.as_bytes(), &context)),
        };
        let stored = renewed.expect("it can be read").unwrap_or_else(|| {
            let decoded = target.entry.decode_body(Format::Json, body.as_bytes());
            let decoded = decoded.expect("an object").value;
            let mainstay_json::Value::Object(object) = decoded else { panic!("no object") };
            let saved = ready(registry.update(&target, object, &context));
            saved.expect("it can be updated").stored.expect("it was stored")
        });
        last = response_body(&registry, &target, &stored);
    })
}

pub(crate) const LEASE: &str = r#"{"metadata":{"name":"node-1","ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"node-1","uid":"5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11"}]},"spec":{"holderIdentity":"node-1","leaseDurationSeconds":40,"renewTime":"2027-01-15T08:00:00.000000Z"}}"#;

fn decode_lease(world: &World) -> Work {
    let entry = world.target("coordination.k8s.io", "leases", "").entry;
    Box::new(move || {
        black_box(entry.decode_body(Format::Json, LEASE.as_bytes()).expect("a lease"));
    })
}

fn update_lease(world: &World) -> Work {
    update(world, world.target("coordination.k8s.io", "leases", "node-1"), LEASE, "renewTime")
}

/// Encodes a Lease for watchers.
fn lease_protobuf(world: &World) -> Work {
    world.create(&world.target("coordination.k8s.io", "leases", ""), LEASE);
    let target = world.target("coordination.k8s.io", "leases", "node-1");
    let stored = ready(world.0.reader.get_stored(&target, None)).expect("it is there");
    Box::new(move || {
        black_box(
            stored_message(&target.entry, &stored.value, stored.revision)
                .expect("it needs no tree"),
        );
    })
}

fn update_config_map(world: &World) -> Work {
    let padding = "x".repeat(512);
    let first = format!(
        r#"{{"metadata":{{"name":"map"}},"data":{{"filling":"{padding}","stamp":"2027-01-15T08:00:00Z"}}}}"#
    );
    update(world, world.target("", "configmaps", "map"), &first, "stamp")
}

/// Node conditions as a kubelet reports them.
fn conditions(seconds: u64) -> String {
    let now = at(seconds).seconds();
    let condition = |kind: &str| {
        format!(
            r#"{{"type":"{kind}","status":"False","reason":"Fine","message":"kubelet is fine","lastHeartbeatTime":"{now}","lastTransitionTime":"{now}"}}"#
        )
    };
    ["MemoryPressure", "DiskPressure", "PIDPressure", "Ready"].map(condition).join(",")
}

/// Patches a node's conditions through the general patch path.
fn patch_node_status(world: &World) -> Work {
    patch_node(world, |registry, target, patch, context| {
        let patching = registry.patch(target, PatchKind::Strategic, patch, context);
        ready(patching).expect("it can be patched").stored.expect("it was stored")
    })
}

/// The same patch through the heartbeat fast path, after one general patch.
fn renew_node_status(world: &World) -> Work {
    patch_node(world, |registry, target, patch, context| {
        let renewing = registry.renew_by_patch(target, PatchKind::Strategic, patch, context);
        ready(renewing).expect("it can be read").unwrap_or_else(|| {
            assert_eq!(context.now.seconds(), at(1).seconds(), "it is a renewal");
            let patching = registry.patch(target, PatchKind::Strategic, patch, context);
            ready(patching).expect("it can be patched").stored.expect("it was stored")
        })
    })
}

fn patch_node(
    world: &World,
    patch: fn(&Registry, &Target, &[u8], &WriteContext) -> Stored,
) -> Work {
    let resources = r#"{"cpu":"8","ephemeral-storage":"100Gi","memory":"32Gi","pods":"110"}"#;
    let node = format!(
        r#"{{"metadata":{{"name":"node-1","labels":{{"kubernetes.io/hostname":"node-1"}}}},"status":{{"capacity":{resources},"allocatable":{resources},"conditions":[{}]}}}}"#,
        conditions(0)
    );
    world.create(&world.target("", "nodes", ""), &node);
    let registry = world.0.clone();
    let target = Target { subresource: "status".into(), ..world.target("", "nodes", "node-1") };
    let mut seconds = 0;
    Box::new(move || {
        seconds += 1;
        let body = format!(r#"{{"status":{{"conditions":[{}]}}}}"#, conditions(seconds));
        let stored = patch(&registry, &target, body.as_bytes(), &context(seconds));
        black_box(response_body(&registry, &target, &stored));
    })
}

/// Increments an Event's count through the fast path, after one general patch.
fn repeat_event(world: &World) -> Work {
    let event = r#"{"metadata":{"name":"e"},"involvedObject":{"kind":"Pod","namespace":"ns","name":"one"},"reason":"BackOff","message":"again"}"#;
    world.create(&world.target("", "events", ""), event);
    let registry = world.0.clone();
    let target = world.target("", "events", "e");
    let patch = |count: u64| {
        format!(
            r#"{{"count":{count},"lastTimestamp":"{}","message":"again"}}"#,
            at(count).seconds()
        )
    };
    let kind = PatchKind::Strategic;
    let mut count = 1;
    ready(registry.patch(&target, kind, patch(count).as_bytes(), &context(count)))
        .expect("it can be patched");
    Box::new(move || {
        count += 1;
        let renewed =
            ready(registry.renew_by_patch(&target, kind, patch(count).as_bytes(), &context(count)));
        black_box(response_body(
            &registry,
            &target,
            &renewed.expect("it can be read").expect("it is a renewal"),
        ));
    })
}

fn pod(name: &str) -> String {
    let container = |name: &str| {
        format!(
            r#"{{"name":"{name}","image":"registry.example/app/{name}:1.2.3","env":[{{"name":"MODE","value":"production"}}],"ports":[{{"containerPort":8080}}],"resources":{{"requests":{{"cpu":"100m","memory":"128Mi"}},"limits":{{"cpu":"500m","memory":"256Mi"}}}}}}"#
        )
    };
    let server = container("server");
    let sidecar = container("sidecar");
    format!(
        r#"{{"metadata":{{"name":"{name}","labels":{{"app":"bench","tier":"web"}}}},"spec":{{"automountServiceAccountToken":false,"containers":[{server},{sidecar}]}}}}"#
    )
}

fn get_pod(world: &World) -> Work {
    read_pod(world, Encoding::Json)
}

/// The encoding that kubelets and controllers request.
fn get_pod_protobuf(world: &World) -> Work {
    read_pod(world, Encoding::Protobuf)
}

fn read_pod(world: &World, encoding: Encoding) -> Work {
    world.create(&world.target("", "pods", ""), &pod("one"));
    let registry = world.0.clone();
    let target = world.target("", "pods", "one");
    let representation = Representation { encoding, ..Representation::default() };
    let include = IncludeObject::default();
    Box::new(move || {
        let stored = ready(registry.reader.get_stored(&target, None)).expect("it is there");
        let entry = &target.entry;
        let response =
            lists::stored(&registry.reader, entry, &stored, representation, include, at(0));
        black_box(response.expect("it can be shown"));
    })
}

fn stored_pod(world: &World) -> (Target, Stored) {
    world.create(&world.target("", "pods", ""), &pod("one"));
    let target = world.target("", "pods", "one");
    let stored = ready(world.0.reader.get_stored(&target, None)).expect("it is there");
    (target, stored)
}

/// The work of a protobuf watch event that is done once for all watchers.
fn encode_pod_event(world: &World) -> Work {
    let (target, stored) = stored_pod(world);
    Box::new(move || {
        let message = stored_message(&target.entry, &stored.value, stored.revision);
        let mut frame = Vec::new();
        put_watch_frame("MODIFIED", ["v1", "Pod"], &message.expect("it needs no tree"), &mut frame);
        black_box(frame);
    })
}

/// An item of a metadata list that is not cached.
fn encode_pod_metadata(world: &World) -> Work {
    let (target, stored) = stored_pod(world);
    Box::new(move || {
        let message = stored_metadata_message(&target.entry, &stored.value, stored.revision);
        black_box(message.expect("it needs no tree"));
    })
}

/// Lists whose derived forms are cached after the first time. Selectors scan, since an index needs an
/// executor. A `#` in the query is another number each time, so that their results are not cached.
fn list_pods(world: &World, query: &'static str, encoding: Encoding, shape: Shape) -> Work {
    let target = world.target("", "pods", "");
    for number in 0..PODS {
        world.create(&target, &pod(&format!("pod-{number}")));
    }
    let registry = world.0.clone();
    let representation = Representation { encoding, shape, pretty: false };
    let include = IncludeObject::default();
    let mut round = 0;
    Box::new(move || {
        round += 1;
        let query = &query.replace('#', &round.to_string());
        let style = Style { representation, include, gzip: false, now: at(0) };
        let options = ListOptions::read(&Query::parse(query), false).expect("options");
        let response =
            ready(lists::collection(registry.reader.clone(), target.clone(), options, style));
        let body = response.expect("it can be listed").into_body();
        let body =
            ready(http_body_util::BodyExt::collect(body)).map(|whole| whole.to_bytes().len());
        black_box(body.expect("it is whole"));
    })
}

fn create_pod(world: &World) -> Work {
    let registry = world.0.clone();
    let target = world.target("", "pods", "");
    let mut number = 0;
    Box::new(move || {
        number += 1;
        let world = World(registry.clone());
        black_box(world.create(&target, &pod(&format!("new-{number}"))));
    })
}

/// Dispatches a pod change to 1,000 per-node watches and one unfiltered watch.
fn match_event(world: &World) -> Work {
    const NODES: usize = 1000;
    let registry = world.0.clone();
    let target = world.target("", "pods", "");
    let feed = Rc::new(Feed::new(target.entry.clone(), 0));
    let join = |query: &str| {
        let options = ListOptions::read(&Query::parse(query), true).expect("a selector");
        let interest = Interest {
            selection: Rc::new(Selection::new(&target, &options).expect("a known field")),
            directory: target.entry.directory(""),
            everywhere: true,
        };
        feed.join(interest, 0, &registry.reader).expect("nothing is gone")
    };
    let nodes = (0..NODES).map(|node| join(&format!("fieldSelector=spec.nodeName=node-{node}")));
    let watchers: Vec<_> = nodes.chain([join("")]).collect();
    world.create(&target, &pod("one"));
    let stored =
        ready(registry.reader.get_stored(&world.target("", "pods", "one"), None)).expect("a pod");
    let mut revision = 0;
    Box::new(move || {
        revision += 1;
        let key = stored.key.clone();
        let value = Some(stored.value.clone());
        let change = Change { key, revision, previous: value.clone(), value };
        feed.add([change].into_iter(), &registry.reader);
        black_box(&watchers);
    })
}

/// Encodes a Lease as a log entry.
fn log_entry(_world: &World) -> Work {
    let key = b"/registry/leases/kube-node-lease/node-1";
    let record = Record::new(key, LEASE.as_bytes(), 1, 2, 2, 0);
    let changes = vec![effect::Change { record, previous: None }];
    let items = vec![Item::Effect(Effect { revision: 2, changes })];
    let batch = Batch { index: 1, term: 1, revision_before: 1, revision_after: 2, items };
    Box::new(move || {
        black_box(mainstay_engine::log::encode::encode(&batch));
    })
}
