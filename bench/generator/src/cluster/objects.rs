//! The objects of a simulated cluster. Each follows from its number.

use super::layout::{Deployment, Endpoint, Layout, Object, Pod};
use super::request::{Change, Edit};
use crate::kube::encoder::{Encoder, Format, encode};
use crate::kube::objects::{self as common, CONDITIONS, LEASE_NAMESPACE};
use crate::load::random::Random;
use serde_json::json;
use std::cell::RefCell;
use std::collections::HashMap;
use time::OffsetDateTime;

/// Endpoints of each Service of `--services`.
const ENDPOINTS: u64 = 20;
/// The taint that keeps a live cluster's pods off simulated nodes. With real controllers it is also
/// their label, which keeps our pods off other nodes.
pub(super) const TAINT: &str = "mainstay-bench/simulated";
/// The annotation that makes an update differ from the stored object.
const CHANGE: &str = "mainstay-bench/change";
/// The annotation of a pod template that has been changed, and of its pods.
pub(super) const ROLLED: &str = "mainstay-bench/rolled";
/// How long a pod of the load test takes to stop.
pub(super) const GRACE_SECONDS: u64 = 1;
/// The UID of an owner whose own is unknown, because no API server gave it one.
pub(super) const SOME_UID: &str = "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11";
const NODE_PREFIX: &str = "mainstay-bench-node-";
pub(super) const NAMESPACE_PREFIX: &str = "mainstay-bench-cluster-";
/// The lifetime of the token that the ServiceAccount admission plugin mounts.
const TOKEN_SECONDS: u64 = 3607;

/// Builds the objects of one run.
pub(super) struct Objects {
    pub(super) format: Format,
    pub(super) layout: Layout,
    pub(super) seed: u64,
    /// The UIDs that the server gave to pods and to their owners.
    uids: RefCell<HashMap<Identified, Box<str>>>,
    /// The names of the pods of real controllers.
    pub(super) names: RefCell<HashMap<Pod, Box<str>>>,
}

/// Something whose UID appears in other objects.
#[derive(Clone, Copy, Hash, PartialEq, Eq)]
pub(super) enum Identified {
    Pod(Pod),
    Owner(Object),
}

pub(super) fn node_name(node: u64) -> String {
    format!("{NODE_PREFIX}{node:07}")
}

pub(super) fn node_named(name: &str) -> Option<u64> {
    name.strip_prefix(NODE_PREFIX)?.parse().ok().filter(|node| node_name(*node) == name)
}

/// The name of a Deployment, and of everything that belongs to it.
pub(super) fn application(deployment: Deployment) -> String {
    format!("bench-app-{}", deployment.number)
}

pub(super) fn deployment_named(namespace: u32, name: &str) -> Option<Deployment> {
    Some(Deployment { namespace, number: name.strip_prefix("bench-app-")?.parse().ok()? })
}

impl Object {
    /// Its API version, kind and resource.
    pub(super) fn kind(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Secret(_) => ("v1", "Secret", "secrets"),
            Self::Shared { number, .. } if number % 3 == 2 => ("v1", "Secret", "secrets"),
            Self::Marker | Self::RootCa(_) | Self::Shared { .. } | Self::ConfigMap(_) => {
                ("v1", "ConfigMap", "configmaps")
            }
            Self::Deployment(_) => ("apps/v1", "Deployment", "deployments"),
            Self::ReplicaSet(_) => ("apps/v1", "ReplicaSet", "replicasets"),
            Self::Service(_) | Self::FixedService(_) => ("v1", "Service", "services"),
            Self::Slice(..) | Self::FixedSlice(_) => {
                ("discovery.k8s.io/v1", "EndpointSlice", "endpointslices")
            }
        }
    }

    /// The number of its namespace, and its name.
    pub(super) fn location(self) -> (u32, String) {
        match self {
            Self::Marker => (0, "bench-prepared".to_owned()),
            Self::RootCa(namespace) => (namespace, "kube-root-ca.crt".to_owned()),
            Self::Shared { namespace, number } => (namespace, format!("bench-config-{number}")),
            Self::ConfigMap(of)
            | Self::Secret(of)
            | Self::Deployment(of)
            | Self::ReplicaSet(of)
            | Self::Service(of) => (of.namespace, application(of)),
            Self::Slice(of, part) => (of.namespace, format!("{}-{part}", application(of))),
            Self::FixedService(number) | Self::FixedSlice(number) => {
                (0, format!("bench-service-{number}"))
            }
        }
    }
}

/// An address in 198.18.0.0/15, which is reserved for benchmarks.
pub(super) fn address(number: u64) -> String {
    format!("198.{}.{}.{}", 18 + (number >> 16 & 1), number >> 8 & 255, number & 255)
}

fn zone(node: u64) -> String {
    format!("zone-{}", node % 3)
}

pub(super) fn hex(random: &mut Random, words: usize) -> String {
    (0..words).map(|_| format!("{:016x}", random.bits())).collect()
}

fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

impl Objects {
    pub(super) fn new(format: Format, layout: Layout, seed: u64) -> Self {
        Self { format, layout, seed, uids: RefCell::default(), names: RefCell::default() }
    }

    pub(super) fn set_pod_name(&self, pod: Pod, name: &str) {
        self.names.borrow_mut().insert(pod, name.into());
    }

    /// The Deployment of this name, if it is in one of this shard's namespaces.
    pub(super) fn deployment_in(&self, namespace: &str, name: &str) -> Option<Deployment> {
        deployment_named(self.namespace_number(namespace)?, name)
    }

    pub(super) fn namespace_number(&self, namespace: &str) -> Option<u32> {
        match namespace.strip_prefix(&self.namespace(0))? {
            "" => Some(0),
            suffix => suffix.strip_prefix('-')?.parse().ok(),
        }
    }

    pub(super) fn namespace(&self, number: u32) -> String {
        match number {
            0 => format!("{NAMESPACE_PREFIX}{}", self.layout.shard.number),
            _ => format!("{}-{number}", self.namespace(0)),
        }
    }

    /// The path of a resource's collection in a namespace.
    pub(super) fn collection(&self, namespace: u32, api_version: &str, resource: &str) -> String {
        let root = if api_version.contains('/') { "apis" } else { "api" };
        format!("/{root}/{api_version}/namespaces/{}/{resource}", self.namespace(namespace))
    }

    /// The path of an object's collection, and its name.
    pub(super) fn path(&self, object: Object) -> (String, String) {
        let (api_version, _, resource) = object.kind();
        let (namespace, name) = object.location();
        (self.collection(namespace, api_version, resource), name)
    }

    pub(super) fn namespace_of(&self, pod: Pod) -> String {
        self.namespace(self.layout.namespace_of(pod))
    }

    pub(super) fn set_uid(&self, of: Identified, uid: &str) {
        self.uids.borrow_mut().insert(of, uid.into());
    }

    pub(super) fn forget(&self, pod: Pod) {
        self.uids.borrow_mut().remove(&Identified::Pod(pod));
        self.names.borrow_mut().remove(&pod);
        self.layout.forget(pod);
    }

    pub(super) fn uid(&self, of: Identified) -> Box<str> {
        self.uids.borrow().get(&of).cloned().unwrap_or_else(|| SOME_UID.into())
    }

    /// Everything that decides which objects the setup creates, in words.
    pub(super) fn setup(&self) -> String {
        let Layout { shape, shard, nodes, .. } = &self.layout;
        let mut kind = shape.pods().map(|pods| format!(" ({pods})")).unwrap_or_default();
        if shape.has_real_controllers() {
            kind += " of real controllers";
        }
        format!(
            "{nodes} nodes as shard {}/{}, {} pods{kind}, {} Deployments, {} Services, {}",
            shard.number,
            shard.count,
            self.layout.pods(),
            self.layout.deployments().count(),
            self.layout.services(),
            if shape.watches_follow_pods {
                "watches that follow the pods".to_owned()
            } else {
                format!("{} shared ConfigMaps and Secrets", shape.shared_references)
            }
        )
    }

    pub(super) fn random(&self, first: u64, second: u64) -> Random {
        Random::new(Random::new(self.seed ^ first << 32).bits() ^ second)
    }

    fn metadata(
        &self,
        object: &mut Encoder,
        (namespace, name): (u32, &str),
        more: impl FnOnce(&mut Encoder),
    ) {
        object.message((1, "metadata"), |metadata| {
            more(
                metadata.text((1, "name"), name).text((3, "namespace"), &self.namespace(namespace)),
            );
        });
    }

    /// The garbage collector follows the reference. It names no controller, so none acts on it.
    fn owned_by(&self, metadata: &mut Encoder, owner: Object) {
        metadata.messages((13, "ownerReferences"), [owner], |reference, owner| {
            let (version, kind, _) = owner.kind();
            let uid = self.uid(Identified::Owner(owner));
            reference.text((1, "kind"), kind).text((3, "name"), &owner.location().1);
            reference.text((4, "uid"), &uid).text((5, "apiVersion"), version);
        });
    }

    /// A node as its kubelet registers it, with its last heartbeat at Unix time `heartbeat`.
    pub(super) fn node(&self, node: u64, heartbeat: i64) -> Vec<u8> {
        let name = node_name(node);
        let mut random = self.random(node, u64::MAX);
        let zone = zone(node);
        encode(self.format, ("v1", "Node"), |object| {
            object.message((1, "metadata"), |metadata| {
                let mut labels = vec![
                    ("kubernetes.io/arch", "amd64"),
                    ("kubernetes.io/hostname", &name),
                    ("kubernetes.io/os", "linux"),
                    ("topology.kubernetes.io/zone", &zone),
                ];
                labels.extend(self.layout.shape.has_real_controllers().then_some((TAINT, "true")));
                metadata.text((1, "name"), &name).map((11, "labels"), &labels);
            });
            object.message((2, "spec"), |spec| {
                spec.messages((5, "taints"), [TAINT], |taint, key| {
                    taint.text((1, "key"), key).text((3, "effect"), "NoSchedule");
                });
            });
            object
                .message((3, "status"), |status| node_status(status, node, heartbeat, &mut random));
        })
    }

    /// A node's Lease, owned by the Node with this UID.
    pub(super) fn lease(&self, node: u64, uid: &str) -> Vec<u8> {
        let name = node_name(node);
        encode(self.format, ("coordination.k8s.io/v1", "Lease"), |object| {
            object.message((1, "metadata"), |metadata| {
                metadata.text((1, "name"), &name).text((3, "namespace"), LEASE_NAMESPACE);
                metadata.messages((13, "ownerReferences"), [uid], |owner, uid| {
                    owner.text((1, "kind"), "Node").text((3, "name"), &name);
                    owner.text((4, "uid"), uid).text((5, "apiVersion"), "v1");
                });
            });
            object.message((2, "spec"), |spec| {
                spec.text((1, "holderIdentity"), &name).number((2, "leaseDurationSeconds"), 40);
                spec.micro_time((4, "renewTime"), OffsetDateTime::now_utc());
            });
        })
    }

    pub(super) fn binding(&self, pod: Pod) -> Vec<u8> {
        encode(self.format, ("v1", "Binding"), |object| {
            self.metadata(object, (self.layout.namespace_of(pod), &self.pod_name(pod)), |_| {});
            object.message((2, "target"), |target| {
                target.text((1, "kind"), "Node").text((3, "name"), &node_name(pod.node));
            });
        })
    }

    /// A new name at each call, as client-go makes it.
    pub(super) fn event_name(&self, pod: Pod) -> String {
        format!("{}.{:x}", self.pod_name(pod), OffsetDateTime::now_utc().unix_timestamp_nanos())
    }

    pub(super) fn event(&self, pod: Pod, reason: &str) -> Vec<u8> {
        let name = self.pod_name(pod);
        let node = node_name(pod.node);
        let now = now();
        encode(self.format, ("v1", "Event"), |object| {
            self.metadata(object, (self.layout.namespace_of(pod), &self.event_name(pod)), |_| {});
            object.message((2, "involvedObject"), |involved| {
                involved.text((1, "kind"), "Pod").text((2, "namespace"), &self.namespace_of(pod));
                involved.text((3, "name"), &name).text((5, "apiVersion"), "v1");
            });
            object.text((3, "reason"), reason);
            object.text((4, "message"), &format!("{reason} container server of {name} on {node}"));
            object.message((5, "source"), |source| {
                source.text((1, "component"), "kubelet").text((2, "host"), &node);
            });
            object.time((6, "firstTimestamp"), now).time((7, "lastTimestamp"), now);
            object.number((8, "count"), 1).text((9, "type"), "Normal");
        })
    }

    pub(super) fn delete_options(&self, grace_seconds: u64) -> Vec<u8> {
        encode(self.format, ("v1", "DeleteOptions"), |options| {
            options.number((1, "gracePeriodSeconds"), grace_seconds);
        })
    }

    /// A kubelet's request for a token that is bound to a pod.
    pub(super) fn token_request(&self, pod: Pod) -> Vec<u8> {
        encode(self.format, ("authentication.k8s.io/v1", "TokenRequest"), |object| {
            object.message((2, "spec"), |spec| {
                spec.message((3, "boundObjectRef"), |bound| {
                    bound.text((1, "kind"), "Pod").text((2, "apiVersion"), "v1");
                    bound.text((3, "name"), &self.pod_name(pod));
                    bound.text((4, "uid"), &self.uid(Identified::Pod(pod)));
                });
                spec.number((4, "expirationSeconds"), TOKEN_SECONDS);
            });
        })
    }

    /// The user's patch of a Deployment.
    pub(super) fn patch(&self, edit: Edit, change: Change) -> String {
        let annotated = |key: &str| json!({"annotations": {key: change.serial.to_string()}});
        let patch = match edit {
            _ if !self.layout.shape.has_real_controllers() => {
                json!({"metadata": annotated(CHANGE)})
            }
            Edit::Replicas(replicas) => json!({"spec": {"replicas": replicas}}),
            Edit::Template => json!({"spec": {"template": {"metadata": annotated(ROLLED)}}}),
        };
        patch.to_string()
    }

    /// An object as it is after `change`.
    pub(super) fn object(&self, object: Object, change: Change) -> Vec<u8> {
        let (version, kind, _) = object.kind();
        let (namespace, name) = object.location();
        encode(self.format, (version, kind), |out| {
            self.metadata(out, (namespace, &name), |metadata| {
                self.labels(metadata, object, change)
            });
            match object {
                Object::Deployment(of) | Object::ReplicaSet(of) => {
                    self.workload(out, object, of, change)
                }
                Object::Service(_) | Object::FixedService(_) => self.service(out, object, false),
                Object::Slice(of, part) => {
                    let listed = self.layout.endpoints(of, part).into_iter();
                    self.endpoints(out, namespace, listed.chain(change.leaving));
                }
                Object::FixedSlice(number) => {
                    // Each change replaces one endpoint.
                    let nodes = change.serial..change.serial + ENDPOINTS;
                    let pods = nodes.map(|node| Pod { node, serial: number.into() });
                    self.endpoints(out, namespace, pods.map(Endpoint::ready));
                }
                Object::Marker => _ = out.map((2, "data"), &[("setup", &self.setup())]),
                _ => self.configuration(out, object),
            }
        })
    }

    /// An object's labels, annotations and owner.
    fn labels(&self, metadata: &mut Encoder, object: Object, change: Change) {
        let is_load_test = self.layout.shape.is_load_test();
        let service = |name: &str, metadata: &mut Encoder| {
            metadata.map((11, "labels"), &[("kubernetes.io/service-name", name)]);
        };
        match object {
            Object::ReplicaSet(of) => self.owned_by(metadata, Object::Deployment(of)),
            Object::Slice(of, _) if is_load_test => {
                return self.managed_slice(metadata, of, change);
            }
            Object::Slice(of, _) => service(&application(of), metadata),
            Object::FixedSlice(_) => service(&object.location().1, metadata),
            _ => return,
        }
        if is_load_test || !matches!(object, Object::ReplicaSet(_)) {
            metadata.map((12, "annotations"), &[(CHANGE, &change.serial.to_string())]);
        }
    }

    /// The metadata that the EndpointSlice controller writes, under a name that it does not act on.
    fn managed_slice(&self, metadata: &mut Encoder, of: Deployment, change: Change) {
        let service = application(of);
        let now = common::time(OffsetDateTime::now_utc());
        metadata.text((2, "generateName"), &format!("{service}-"));
        let manager = ("endpointslice.kubernetes.io/managed-by", "mainstay-bench");
        metadata.map((11, "labels"), &[manager, ("kubernetes.io/service-name", &service)]);
        let triggered = ("endpoints.kubernetes.io/last-change-trigger-time", now.as_str());
        metadata.map((12, "annotations"), &[triggered, (CHANGE, &change.serial.to_string())]);
        // A garbage collector would delete a slice whose owner has another UID.
        if self.uids.borrow().contains_key(&Identified::Owner(Object::Service(of))) {
            self.owned_by(metadata, Object::Service(of));
        }
    }

    /// The spec of a Service. Without a selector, no controller manages its EndpointSlices.
    fn service(&self, out: &mut Encoder, object: Object, is_headless: bool) {
        out.message((2, "spec"), |spec| {
            spec.messages((1, "ports"), [80], |port, number| {
                port.text((1, "name"), "http").number((3, "port"), number);
            });
            if self.layout.shape.has_real_controllers() {
                spec.map((2, "selector"), &[("app", &object.location().1)]);
            }
            if is_headless {
                spec.text((3, "clusterIP"), "None");
            }
        });
    }

    /// A Service without a cluster IP.
    pub(super) fn headless(&self, object: Object) -> Vec<u8> {
        let (namespace, name) = object.location();
        encode(self.format, ("v1", "Service"), |out| {
            self.metadata(out, (namespace, &name), |_| {});
            self.service(out, object, true);
        })
    }

    /// The contents of a ConfigMap or Secret.
    fn configuration(&self, out: &mut Encoder, object: Object) {
        let (namespace, name) = object.location();
        let mut random = self
            .random(namespace.into(), name.bytes().fold(0, |sum, byte| sum << 4 ^ u64::from(byte)));
        // A certificate has about 1 KB. Hexadecimal digits are also valid base64.
        let (key, words) =
            if let Object::RootCa(_) = object { ("ca.crt", 68) } else { ("SETTING", 8) };
        out.map((2, "data"), &[(key, &hex(&mut random, words))]);
        if !self.layout.is_mutable(object) {
            out.flag((if object.kind().1 == "Secret" { 5 } else { 4 }, "immutable"), true);
        }
    }

    /// The spec and status of a Deployment or ReplicaSet. With simulated controllers it asks for no
    /// replicas and selects none of the pods, so that a live cluster's neither add nor remove any.
    fn workload(&self, out: &mut Encoder, object: Object, of: Deployment, change: Change) {
        let is_set = object == Object::ReplicaSet(of);
        let name = application(of);
        let labels = [("app", name.as_str()), ("mainstay-bench/template", object.kind().2)];
        let is_real = self.layout.shape.has_real_controllers();
        out.message((2, "spec"), |spec| {
            spec.number((1, "replicas"), if is_real { self.layout.replicas(of) } else { 0 });
            spec.message((2, "selector"), |selector| _ = selector.map((1, "matchLabels"), &labels));
            let mut template = self.template(Some(of), &mut self.template_random(of));
            for (key, value) in labels {
                template["metadata"]["labels"][key] = value.into();
            }
            spec.value((3, "template"), "io.k8s.api.core.v1.PodTemplateSpec", &template);
            if !is_set && !is_real {
                spec.flag((7, "paused"), true);
            }
        });
        if is_real {
            return;
        }
        let replicas = self.layout.replicas(of) + u64::from(change.leaving.is_some());
        let [all, ready, available] = if is_set { [1, 4, 5] } else { [2, 7, 4] };
        out.message((3, "status"), |status| {
            status.number((all, "replicas"), replicas).number((ready, "readyReplicas"), replicas);
            status.number((available, "availableReplicas"), replicas);
            status.messages((6, "conditions"), [change.serial], |condition, serial| {
                condition.text((1, "type"), "Progressing").text((2, "status"), "True");
                condition.text((5, "message"), &format!("change {serial}"));
            });
        });
    }

    /// The contents of an EndpointSlice.
    fn endpoints(&self, out: &mut Encoder, namespace: u32, all: impl Iterator<Item = Endpoint>) {
        let is_load_test = self.layout.shape.is_load_test();
        let namespace = self.namespace(namespace);
        out.messages((2, "endpoints"), all, |endpoint, Endpoint { pod, is_terminating }| {
            endpoint.texts((1, "addresses"), &[&self.pod_address(pod)]);
            endpoint.message((2, "conditions"), |state| {
                state.flag((1, "ready"), !is_terminating).flag((2, "serving"), true);
                state.flag((3, "terminating"), is_terminating);
            });
            endpoint.message((4, "targetRef"), |target| {
                target.text((1, "kind"), "Pod").text((3, "name"), &self.pod_name(pod));
                if is_load_test {
                    target.text((2, "namespace"), &namespace);
                    target.text((4, "uid"), &self.uid(Identified::Pod(pod)));
                }
            });
            endpoint.text((6, "nodeName"), &node_name(pod.node));
            if is_load_test {
                endpoint.text((7, "zone"), &zone(pod.node));
            }
        });
        out.messages((3, "ports"), [8080], |port, number| {
            port.text((1, "name"), "http").number((3, "port"), number);
        });
        out.text((4, "addressType"), "IPv4");
    }

    pub(super) fn pod_address(&self, pod: Pod) -> String {
        address(self.random(pod.node, pod.serial).bits())
    }
}

fn node_status(status: &mut Encoder, node: u64, heartbeat: i64, random: &mut Random) {
    let resources = [("cpu", "8"), ("memory", "32Gi"), ("pods", "110")];
    status.quantities((1, "capacity"), &resources).quantities((2, "allocatable"), &resources);
    status.messages((4, "conditions"), CONDITIONS, |condition, (kind, value, reason)| {
        condition.text((1, "type"), kind).text((2, "status"), value);
        condition.time((3, "lastHeartbeatTime"), heartbeat);
        condition.time((4, "lastTransitionTime"), heartbeat).text((5, "reason"), reason);
    });
    let addresses = [("InternalIP", address(node)), ("Hostname", node_name(node))];
    status.messages((5, "addresses"), addresses, |entry, (kind, address)| {
        entry.text((1, "type"), kind).text((2, "address"), &address);
    });
    status.message((7, "nodeInfo"), |info| {
        info.text((1, "machineID"), &hex(random, 2)).text((3, "bootID"), &hex(random, 2));
        info.text((4, "kernelVersion"), "6.12.0").text((7, "kubeletVersion"), "v1.36.0");
        info.text((9, "operatingSystem"), "linux").text((10, "architecture"), "amd64");
    });
    status.messages((8, "images"), 0..4, |image, number| {
        let name = format!("registry.example/image-{number}@sha256:{}", hex(random, 4));
        image.texts((1, "names"), &[&name]).number((2, "sizeBytes"), random.below(1 << 30));
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::options::Shard;
    use crate::cluster::shape::Shape;
    use serde_json::Value;

    fn objects() -> Objects {
        of_shape("")
    }

    fn of_shape(flags: &str) -> Objects {
        let layout = Layout::new(
            Shape::of(flags),
            Shard { number: 1, count: 1 },
            10,
            crate::limits::SLO_WINDOW,
        );
        Objects::new(Format::Json, layout, 1)
    }

    fn parse(bytes: Vec<u8>) -> Value {
        serde_json::from_slice(&bytes).unwrap()
    }

    #[test]
    fn objects_are_valid_json_and_pods_differ_unless_they_share_a_template() {
        let objects = objects();
        let [one, other] = [1, 2].map(|serial| Pod { node: 7, serial });
        let specs = |objects: &Objects| {
            [one, other].map(|pod| parse(objects.pod(pod, true))["spec"].take())
        };
        let [first, second] = specs(&objects);
        let [replaced, replacement] = specs(&of_shape("--shape rollouts"));
        assert!(first == second && replaced != replacement);
        assert_eq!(parse(objects.pod(one, true))["spec"]["nodeName"], node_name(7));
        assert_eq!(node_named(&node_name(7)), Some(7));
        assert_eq!(parse(objects.node(7, 0))["spec"]["taints"][0]["key"], TAINT);
        assert_eq!(parse(objects.event(one, "Started"))["reason"], "Started");
        assert_eq!(parse(objects.lease(7, "u"))["metadata"]["ownerReferences"][0]["uid"], "u");
        for object in objects.layout.objects().flatten() {
            let parsed = parse(objects.object(object, Change::default()));
            assert_eq!(parsed["metadata"]["name"], object.location().1);
        }
    }

    #[test]
    fn a_slice_lists_the_new_pod_and_the_terminating_one() {
        let objects = of_shape("--shape rollouts");
        let mut pods = (0..30).map(|slot| objects.layout.running(3, slot));
        let (old, slice) = pods.find_map(|pod| Some((pod, objects.layout.slice_of(pod)?))).unwrap();
        let new = Pod::new(3, old.slot(), 1);
        objects.layout.set_running(new);
        let leaving = Some(Endpoint { pod: old, is_terminating: true });
        let written = parse(objects.object(slice, Change { serial: 1, leaving }));
        let is_ready = |pod| {
            let mut endpoints = written["endpoints"].as_array().unwrap().iter();
            let found = endpoints.find(|one| one["targetRef"]["name"] == objects.pod_name(pod));
            found.unwrap()["conditions"]["ready"] == true
        };
        assert_eq!((is_ready(new), is_ready(old)), (true, false));
    }
}
