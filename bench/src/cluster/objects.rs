//! The objects of a simulated cluster. Each follows from its number, and no two are alike.

use super::request::{Phase, Pod};
use crate::kube::encoder::{Encoder, Format, encode};
use crate::kube::objects::{self as common, CONDITIONS, LEASE_NAMESPACE};
use crate::load::random::Random;
use serde_json::{Value, json};
use time::OffsetDateTime;

/// Endpoints in each EndpointSlice.
const ENDPOINTS: u64 = 20;
/// The taint that keeps a live cluster's pods off simulated nodes.
const TAINT: &str = "mainstay-bench/simulated";
const CONTAINERS: [&str; 2] = ["server", "sidecar"];

/// Builds the objects of one run.
pub(super) struct Objects {
    pub(super) format: Format,
    pub(super) namespace: String,
    /// ConfigMaps and Secrets that every pod uses, and so every kubelet watches.
    pub(super) references: u64,
    pub(super) seed: u64,
}

pub(super) fn node_name(node: u64) -> String {
    format!("mainstay-bench-node-{node:07}")
}

pub(super) fn pod_name(pod: Pod) -> String {
    format!("bench-pod-{}-{:x}", pod.node, pod.serial)
}

pub(super) fn service_name(service: u64) -> String {
    format!("bench-service-{service}")
}

/// The resource and name of a pod's `number`-th reference.
pub(super) fn reference(number: u64) -> (&'static str, String) {
    (if number % 3 == 2 { "secrets" } else { "configmaps" }, format!("bench-config-{number}"))
}

/// An address in 198.18.0.0/15, which is reserved for benchmarks.
fn address(number: u64) -> String {
    format!("198.{}.{}.{}", 18 + (number >> 16 & 1), number >> 8 & 255, number & 255)
}

fn hex(random: &mut Random, words: usize) -> String {
    (0..words).map(|_| format!("{:016x}", random.bits())).collect()
}

fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

impl Objects {
    fn random(&self, first: u64, second: u64) -> Random {
        Random::new(Random::new(self.seed ^ first << 32).bits() ^ second)
    }

    fn metadata(&self, object: &mut Encoder, name: &str, more: impl FnOnce(&mut Encoder)) {
        object.message((1, "metadata"), |metadata| {
            more(metadata.text((1, "name"), name).text((3, "namespace"), &self.namespace));
        });
    }

    /// A node as its kubelet registers it, with its last heartbeat at Unix time `heartbeat`.
    pub(super) fn node(&self, node: u64, heartbeat: i64) -> Vec<u8> {
        let (name, mut random) = (node_name(node), self.random(node, u64::MAX));
        let zone = format!("zone-{}", node % 3);
        encode(self.format, ("v1", "Node"), |object| {
            object.message((1, "metadata"), |metadata| {
                let labels = [
                    ("kubernetes.io/arch", "amd64"),
                    ("kubernetes.io/hostname", &name),
                    ("kubernetes.io/os", "linux"),
                    ("topology.kubernetes.io/zone", &zone),
                ];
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

    /// A pod of two containers. Once it runs, its JSON has 5 to 8 KB.
    pub(super) fn pod(&self, pod: Pod, is_bound: bool) -> Vec<u8> {
        let mut random = self.random(pod.node, pod.serial);
        encode(self.format, ("v1", "Pod"), |object| {
            self.metadata(object, &pod_name(pod), |metadata| {
                let app = format!("app-{}", random.below(100));
                metadata.map((11, "labels"), &[("app", &app), ("tier", "web")]);
                metadata.map((12, "annotations"), &[("checksum/config", &hex(&mut random, 2))]);
            });
            object.message((2, "spec"), |spec| {
                spec.messages((2, "containers"), CONTAINERS, |container, name| {
                    let image = format!("registry.example/{name}:{}", hex(&mut random, 1));
                    container.text((1, "name"), name).text((2, "image"), &image);
                    if name == CONTAINERS[0] {
                        self.main_container(container, &mut random);
                    }
                });
                if is_bound {
                    spec.text((10, "nodeName"), &node_name(pod.node));
                }
                // No real scheduler takes it.
                spec.text((19, "schedulerName"), "mainstay-bench");
            });
        })
    }

    fn main_container(&self, container: &mut Encoder, random: &mut Random) {
        container.messages((6, "ports"), [8080], |port, number| {
            port.number((3, "containerPort"), number);
        });
        container.messages((7, "env"), 0..1 + random.below(8), |variable, number| {
            variable.text((1, "name"), &format!("SETTING_{number}"));
            variable.text((2, "value"), &hex(random, 2));
        });
        container.message((8, "resources"), |resources| {
            resources.quantities((1, "limits"), &[("memory", "256Mi")]);
            resources.quantities((2, "requests"), &[("cpu", "100m"), ("memory", "128Mi")]);
        });
        container.message((11, "readinessProbe"), |probe| {
            probe.inline(1, |handler| {
                handler.message((2, "httpGet"), |get| {
                    get.text((1, "path"), "/ready").port((2, "port"), 8080);
                });
            });
        });
        container.messages((19, "envFrom"), (0..self.references).map(reference), |from, source| {
            let field = if source.0 == "secrets" { (3, "secretRef") } else { (2, "configMapRef") };
            from.message(field, |reference| {
                reference.inline(1, |local| _ = local.text((1, "name"), &source.1));
            });
        });
    }

    /// A kubelet's status patch.
    pub(super) fn pod_status(&self, pod: Pod, phase: Phase) -> String {
        let mut random = self.random(pod.node, !pod.serial);
        let now = common::time(OffsetDateTime::now_utc());
        let running = phase == Phase::Running;
        let (name, state) = match phase {
            Phase::Creating => ("Pending", json!({"waiting": {"reason": "ContainerCreating"}})),
            Phase::Running => ("Running", json!({"running": {"startedAt": now}})),
            Phase::Stopped => ("Succeeded", json!({"terminated": {"exitCode": 0}})),
        };
        let conditions = ["Ready", "ContainersReady"].map(|kind| {
            let status = if running { "True" } else { "False" };
            json!({"type": kind, "status": status, "lastTransitionTime": now})
        });
        let containers = CONTAINERS.map(|name| {
            json!({
                "name": name, "ready": running, "restartCount": 0, "state": state,
                "image": format!("registry.example/{name}"),
                "imageID": format!("sha256:{}", hex(&mut random, 4)),
                "containerID": format!("containerd://{}", hex(&mut random, 4)),
            })
        });
        let status = json!({
            "phase": name, "hostIP": address(pod.node), "podIP": address(random.bits()),
            "conditions": conditions, "containerStatuses": containers,
        });
        format!(r#"{{"status":{status}}}"#)
    }

    pub(super) fn binding(&self, pod: Pod) -> Vec<u8> {
        encode(self.format, ("v1", "Binding"), |object| {
            self.metadata(object, &pod_name(pod), |_| {});
            object.message((2, "target"), |target| {
                target.text((1, "kind"), "Node").text((3, "name"), &node_name(pod.node));
            });
        })
    }

    pub(super) fn event_name(pod: Pod, reason: &str) -> String {
        format!("{}.{}", pod_name(pod), reason.to_lowercase())
    }

    pub(super) fn event(&self, pod: Pod, reason: &str) -> Vec<u8> {
        let (name, node, now) = (pod_name(pod), node_name(pod.node), now());
        encode(self.format, ("v1", "Event"), |object| {
            self.metadata(object, &Self::event_name(pod, reason), |_| {});
            object.message((2, "involvedObject"), |involved| {
                involved.text((1, "kind"), "Pod").text((2, "namespace"), &self.namespace);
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

    /// A service's EndpointSlice. Each generation replaces one endpoint.
    pub(super) fn slice(&self, service: u64, generation: u64) -> Vec<u8> {
        let name = service_name(service);
        encode(self.format, ("discovery.k8s.io/v1", "EndpointSlice"), |object| {
            self.metadata(object, &name, |metadata| {
                metadata.map((11, "labels"), &[("kubernetes.io/service-name", &name)]);
            });
            let numbers = generation..generation + ENDPOINTS;
            object.messages((2, "endpoints"), numbers, |endpoint, number| {
                endpoint.texts((1, "addresses"), &[&address(service << 8 ^ number)]);
                endpoint.message((2, "conditions"), |state| _ = state.flag((1, "ready"), true));
                endpoint.message((4, "targetRef"), |target| {
                    let pod = pod_name(Pod { node: number, serial: service });
                    target.text((1, "kind"), "Pod").text((3, "name"), &pod);
                });
                endpoint.text((6, "nodeName"), &node_name(number));
            });
            object.messages((3, "ports"), [8080], |port, number| {
                port.text((1, "name"), "http").number((3, "port"), number);
            });
            object.text((4, "addressType"), "IPv4");
        })
    }

    pub(super) fn delete_options(&self, grace_seconds: u64) -> Vec<u8> {
        encode(self.format, ("v1", "DeleteOptions"), |options| {
            options.number((1, "gracePeriodSeconds"), grace_seconds);
        })
    }

    /// A service without a selector, so that no controller manages its EndpointSlice.
    pub(super) fn service(service: u64) -> Value {
        let spec = json!({"ports": [{"name": "http", "port": 80}]});
        let metadata = json!({"name": service_name(service)});
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec})
    }

    /// The ConfigMap or Secret of a reference.
    pub(super) fn referenced(&self, number: u64) -> Value {
        let (resource, name) = reference(number);
        let kind = if resource == "secrets" { "Secret" } else { "ConfigMap" };
        // Hexadecimal digits are also valid base64.
        let data = json!({"SETTING": hex(&mut self.random(number, 0), 8)});
        json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": data})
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

    #[test]
    fn objects_are_valid_json_and_pods_differ() {
        let namespace = "n".to_owned();
        let objects = Objects { format: Format::Json, namespace, references: 9, seed: 1 };
        let parse = |bytes: Vec<u8>| serde_json::from_slice::<Value>(&bytes).unwrap();
        let [one, other] = [1, 2].map(|serial| Pod { node: 7, serial });
        assert_ne!(parse(objects.pod(one, true))["spec"], parse(objects.pod(other, true))["spec"]);
        assert_eq!(parse(objects.pod(one, true))["spec"]["nodeName"], node_name(7));
        assert_eq!(parse(objects.node(7, 0))["spec"]["taints"][0]["key"], TAINT);
        assert_ne!(parse(objects.slice(1, 1)), parse(objects.slice(1, 2)));
        assert_eq!(parse(objects.event(one, "Started"))["reason"], "Started");
        assert_eq!(parse(objects.lease(7, "u"))["metadata"]["ownerReferences"][0]["uid"], "u");
    }
}
