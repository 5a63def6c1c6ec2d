//! The pods of a simulated cluster: their names, their specs, and the statuses that their kubelets report.

use super::layout::{Deployment, Object, Pod};
use super::objects::{
    GRACE_SECONDS, Identified, Objects, TAINT, address, application, deployment_named, hex,
    node_name,
};
use super::pod_template::{OWN_VOLUMES, is_sidecar, push};
use super::request::Phase;
use crate::kube::encoder::encode;
use crate::kube::objects as common;
use crate::load::random::Random;
use mainstay_json::{Value, json};
use std::cmp::Ordering;
use time::OffsetDateTime;

/// The letters of a generated name, and the number of its endings of five.
const LETTERS: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";
const ENDINGS: u64 = 27_u64.pow(5);
/// Multiplying by one scatters consecutive numbers over the endings, and by the other undoes that.
const SCATTER: [u64; 2] = [8_868_113, 7_925_777];

impl Objects {
    /// In the load test, it is that of its ReplicaSet with an ending, so that replicas are neighbours in the store.
    pub(super) fn pod_name(&self, pod: Pod) -> String {
        if let Some(name) = self.names.borrow().get(&pod) {
            return name.to_string();
        }
        // The endpoints of `--services` name pods that do not exist.
        let is_replica = self.layout.shape.is_load_test() && self.layout.contains(pod);
        let Some(of) = is_replica.then(|| self.layout.deployment_of(pod)).flatten() else {
            return format!("bench-pod-{}-{:x}", pod.node, pod.serial);
        };
        let number = self.layout.replica_number(pod).unwrap_or(pod.generation());
        let ending = (number + first_ending(of)) % ENDINGS * SCATTER[0] % ENDINGS;
        let letter = |place| char::from(LETTERS[(ending / 27_u64.pow(place) % 27) as usize]);
        format!("{}-{}", application(of), String::from_iter((0..5).map(letter)))
    }

    /// What a pod of an earlier run is, by its name. `None` if it is not the benchmark's.
    pub(super) fn pod_named(&self, namespace: u32, name: &str) -> Option<Found> {
        let (owner, ending) = name.rsplit_once('-')?;
        if let Some(node) = owner.strip_prefix("bench-pod-") {
            let pod =
                Pod { node: node.parse().ok()?, serial: u64::from_str_radix(ending, 16).ok()? };
            return self.layout.contains(pod).then_some(Found::Known(pod));
        }
        let of = deployment_named(namespace, owner).filter(|_| ending.len() == 5)?;
        let ending = ending.bytes().rev().try_fold(0, |sum, letter| {
            Some(27 * sum + LETTERS.iter().position(|known| *known == letter)? as u64)
        })?;
        let number = (ending * SCATTER[1] + ENDINGS - first_ending(of)) % ENDINGS;
        Some(self.layout.replica(of, number).map_or(Found::Surplus, Found::Known))
    }

    pub(super) fn pod(&self, pod: Pod, is_bound: bool) -> Vec<u8> {
        let deployment = self.layout.deployment_of(pod);
        let mut random = match deployment.filter(|_| self.layout.shape.is_load_test()) {
            Some(of) => self.template_random(of),
            None => self.random(pod.node, pod.serial),
        };
        let mut template = self.template(deployment, &mut random);
        let metadata = &mut template["metadata"];
        metadata["name"] = self.pod_name(pod).into();
        metadata["namespace"] = self.namespace_of(pod).into();
        if let Some(of) = deployment {
            // The garbage collector follows the reference. It names no controller, so none acts on it.
            let uid = self.uid(Identified::Owner(Object::ReplicaSet(of)));
            let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": application(of), "uid": &*uid});
            metadata["ownerReferences"] = json!([owner]);
            metadata["generateName"] = format!("{}-", application(of)).into();
        }
        if is_bound {
            template["spec"]["nodeName"] = node_name(pod.node).into();
        }
        encode(self.format, ("v1", "Pod"), |object| {
            object.value(
                (1, "metadata"),
                "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta",
                &template["metadata"],
            );
            object.value((2, "spec"), "io.k8s.api.core.v1.PodSpec", &template["spec"]);
        })
    }

    pub(super) fn template_random(&self, of: Deployment) -> Random {
        self.random(of.namespace.into(), of.number.into())
    }

    /// The `metadata` and `spec` of a Deployment's pods, or of a pod without one.
    pub(super) fn template(&self, deployment: Option<Deployment>, random: &mut Random) -> Value {
        let shape = &self.layout.shape;
        let mut template = shape
            .template
            .as_ref()
            .map_or_else(|| small_template(random), |given| Value::clone(&given.0));
        let name = deployment.map_or_else(|| format!("app-{}", random.below(100)), application);
        template["metadata"]["labels"]["app"] = name.as_str().into();
        template["metadata"]["annotations"]["checksum/config"] = hex(random, 2).into();
        let spec = &mut template["spec"];
        if deployment.is_some() {
            let [config, secret] = OWN_VOLUMES;
            push(spec, "volumes", json!({"name": config, "configMap": {"name": name}}));
            push(spec, "volumes", json!({"name": secret, "secret": {"secretName": name}}));
            for name in OWN_VOLUMES {
                let mount = json!({"name": name, "mountPath": format!("/var/{name}")});
                push(&mut spec["containers"][0], "volumeMounts", mount);
            }
        }
        for source in self.layout.shared(0) {
            let kind = if source.kind().1 == "Secret" { "secretRef" } else { "configMapRef" };
            push(
                &mut spec["containers"][0],
                "envFrom",
                json!({kind: {"name": source.location().1}}),
            );
        }
        if shape.is_load_test() {
            spec["terminationGracePeriodSeconds"] = GRACE_SECONDS.into();
        }
        if shape.has_real_controllers() {
            spec["nodeSelector"] = json!({TAINT: "true"});
            push(spec, "tolerations", json!({"key": TAINT, "operator": "Exists"}));
        } else {
            // No real scheduler takes it.
            spec["schedulerName"] = "mainstay-bench".into();
        }
        template
    }

    /// A kubelet's status patch.
    pub(super) fn pod_status(&self, pod: Pod, phase: Phase) -> String {
        let mut random = self.random(pod.node, !pod.serial);
        let now = common::time(OffsetDateTime::now_utc());
        let small = [json!({"name": "server"}), json!({"name": "sidecar"})];
        let template = self.layout.shape.template.as_ref();
        let init = template.map_or(&[][..], |template| template.containers("initContainers"));
        let main = template.map_or(&small[..], |template| template.containers("containers"));
        let waiting = json!({"waiting": {"reason": "PodInitializing"}});
        let running = json!({"running": {"startedAt": now}});
        let ended = json!({"terminated": {"exitCode": 0, "reason": "Completed", "startedAt": now, "finishedAt": now}});
        // The init containers that have ended, and the states of the next one and of the other containers.
        let (name, completed, next, state) = match phase {
            Phase::Creating => ("Pending", 0, &waiting, &waiting),
            Phase::Initializing(number) => ("Pending", number, &running, &waiting),
            Phase::Initialized(number) => ("Pending", number + 1, &waiting, &waiting),
            Phase::Running | Phase::Stopping => ("Running", init.len(), &ended, &running),
            Phase::Stopped => ("Succeeded", init.len(), &ended, &ended),
        };
        let is_running = *state == running;
        let condition = |(kind, holds): (&str, bool)| json!({"type": kind, "status": if holds { "True" } else { "False" }, "lastTransitionTime": now});
        let mut conditions = vec![("Ready", is_running), ("ContainersReady", is_running)];
        if template.is_some() {
            let has_sandbox = !matches!(phase, Phase::Creating | Phase::Stopped);
            conditions.extend([
                ("Initialized", completed == init.len()),
                ("PodReadyToStartContainers", has_sandbox),
            ]);
        }
        let main = main
            .iter()
            .map(|container| container_status(container, state, is_running, &mut random));
        let mut status = json!({
            "phase": name, "hostIP": address(pod.node), "podIP": self.pod_address(pod),
            "conditions": Vec::from_iter(conditions.into_iter().map(condition)),
            "containerStatuses": Vec::from_iter(main),
        });
        for (number, container) in init.iter().enumerate() {
            let state = match number.cmp(&completed) {
                Ordering::Less if is_sidecar(container) && phase != Phase::Stopped => &running,
                Ordering::Less => &ended,
                Ordering::Equal => next,
                Ordering::Greater => &waiting,
            };
            push(
                &mut status,
                "initContainerStatuses",
                container_status(container, state, number < completed, &mut random),
            );
        }
        if phase == Phase::Stopping {
            // A kubelet changes observedGeneration. An older server would drop that, and write nothing.
            status["message"] = "stopping".into();
        }
        format!(r#"{{"status":{status}}}"#)
    }
}

/// A pod that an earlier run has left.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Found {
    Known(Pod),
    /// It is of a Deployment that was going through the load test's phases.
    Surplus,
}

fn first_ending(of: Deployment) -> u64 {
    Random::new(u64::from(of.namespace) << 32 | u64::from(of.number)).below(ENDINGS)
}

fn container_status(
    container: &Value,
    state: &Value,
    is_ready: bool,
    random: &mut Random,
) -> Value {
    let name = container["name"].as_str().unwrap_or_default();
    let image = container["image"]
        .as_str()
        .map_or_else(|| format!("registry.example/{name}"), str::to_owned);
    let mut status = json!({
        "name": name, "ready": is_ready, "restartCount": 0, "state": state, "image": image,
        "imageID": format!("sha256:{}", hex(random, 4)),
        "containerID": format!("containerd://{}", hex(random, 4)),
    });
    for mount in container["volumeMounts"].as_array().into_iter().flatten() {
        push(
            &mut status,
            "volumeMounts",
            json!({"name": mount["name"], "mountPath": mount["mountPath"]}),
        );
    }
    status
}

/// The pod of the other shapes, with two containers. Once it runs, its JSON has 5 to 8 KB.
fn small_template(random: &mut Random) -> Value {
    let mut container = |name| json!({"name": name, "image": format!("registry.example/{name}:{}", hex(random, 1))});
    let mut server = container("server");
    let sidecar = container("sidecar");
    for number in 0..1 + random.below(8) {
        push(
            &mut server,
            "env",
            json!({"name": format!("SETTING_{number}"), "value": hex(random, 2)}),
        );
    }
    server["ports"] = json!([{"containerPort": 8080}]);
    server["resources"] =
        json!({"limits": {"memory": "256Mi"}, "requests": {"cpu": "100m", "memory": "128Mi"}});
    server["readinessProbe"] = json!({"httpGet": {"path": "/ready", "port": 8080}});
    json!({"metadata": {"labels": {"tier": "web"}}, "spec": {"containers": [server, sidecar]}})
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::layout::Layout;
    use crate::cluster::options::Shard;
    use crate::cluster::shape::Shape;
    use crate::kube::encoder::Format;

    #[test]
    fn a_name_leads_back_to_its_pod() {
        for flags in ["", "--shape rollouts", "--shape light"] {
            let shard = Shard { number: 2, count: 2 };
            let layout = Layout::new(Shape::of(flags), shard, 420, crate::limits::SLO_WINDOW);
            let objects = Objects::new(Format::Json, layout, 1);
            for (index, slot) in (0..210).flat_map(|index| [(index, 0), (index, 1)]) {
                let pod = objects.layout.running(shard.node(index), slot);
                let found =
                    objects.pod_named(objects.layout.namespace_of(pod), &objects.pod_name(pod));
                assert_eq!(found, Some(Found::Known(pod)), "{flags}");
            }
            for of in objects.layout.cycled_deployments() {
                let name = objects.pod_name(objects.layout.place(1, 7, of));
                assert_eq!(objects.pod_named(0, &name), Some(Found::Surplus));
            }
            assert_eq!(objects.pod_named(0, "web-bcdfg"), None);
        }
    }
}
