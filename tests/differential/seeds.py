"""The resources under test, each with valid objects for the edits to start from."""

from dataclasses import dataclass

from .values import AUTHORITY, CERTIFICATE_REQUEST, POD_REQUEST


@dataclass
class Resource:
    api_version: str
    kind: str
    plural: str
    seeds: list
    namespace: str = "work"
    subresources: tuple = ()
    weight: float = 1
    name: str = "x{n}"
    dry_run_only: bool = False
    """Only the seed is stored, because other values would change how the server treats later requests."""
    create_only: bool = False
    """It is only created, in dry runs: a review, or an object that would change the API."""
    written_by_nodes: bool = False
    has_controller: bool = False
    """A controller inside the server writes a status condition soon after the object is created."""
    since_minor: int = 0
    """The first minor version of Kubernetes that serves the resource by default."""

    @property
    def collection(self):
        root = "/api/v1" if self.api_version == "v1" else f"/apis/{self.api_version}"
        return f"{root}/namespaces/{self.namespace}/{self.plural}" if self.namespace else f"{root}/{self.plural}"


NAMESPACES = ["work", "quotas", "limits"]
STATUS, SCALE = ("status",), ("status", "scale")
LABELS = {"a": "a"}
SELECTOR = {"matchLabels": LABELS}
AMOUNTS = {"cpu": "1", "memory": "1Gi"}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
PLAIN_POD = {"containers": [{"name": "a", "image": "busybox:1"}], "automountServiceAccountToken": False}
RICH_POD = {
    **PLAIN_POD,
    "initContainers": [{"name": "b", "image": "busybox", "restartPolicy": "Always"}],
    "containers": [{
        "name": "a", "image": "busybox:1", "ports": [{"containerPort": 80}], "env": [{"name": "a", "value": "a"}],
        "resources": {"limits": AMOUNTS}, "volumeMounts": [{"name": "a", "mountPath": "/a"}], "securityContext": {},
        "readinessProbe": {"httpGet": {"port": 80}},
    }],
    "volumes": [{"name": "a", "emptyDir": {}}, {"name": "b", "projected": {"sources": [{"secret": {"name": "a"}}]}}],
    "resourceClaims": [{"name": "a", "resourceClaimName": "a"}],
}
NODE_SELECTOR = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "a", "operator": "In", "values": ["a"]}]}]}
GATED_POD = {
    **PLAIN_POD, "schedulingGates": [{"name": "a"}], "nodeSelector": LABELS, "resources": {"limits": AMOUNTS},
    "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": NODE_SELECTOR}},
}


def template(pod, **more):
    return {"metadata": {"labels": LABELS}, "spec": {**pod, **more}}


def specs(*all_specs):
    return [{"spec": spec} for spec in all_specs]


def workloads(**more):
    return specs(*({"selector": SELECTOR, "template": template(pod), **more} for pod in (PLAIN_POD, RICH_POD)))


JOB = {"template": template(PLAIN_POD, restartPolicy="Never")}
INDEXED_JOB = {
    **JOB, "completionMode": "Indexed", "completions": 3, "parallelism": 3, "backoffLimitPerIndex": 1,
    "successPolicy": {"rules": [{"succeededCount": 1}]},
    "podFailurePolicy": {"rules": [{"action": "Ignore", "onExitCodes": {"operator": "In", "values": [1]}}]},
}
PORTS = [{"name": "a", "port": 80}]
BACKEND = {"service": {"name": "a", "port": {"number": 80}}}
TARGET = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "a"}, "maxReplicas": 3}
METRICS = [
    {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 50}}},
    {"type": "Pods", "pods": {"metric": {"name": "a"}, "target": {"type": "AverageValue", "averageValue": "1"}}},
]
ROLE = {"rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["pods"]}]}
BINDING = {"roleRef": {"kind": "ClusterRole", "name": "a"}, "subjects": [{"kind": "User", "name": "a"}]}
VOLUME = {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}}
CSI = {"csi": {"driver": "a.example.com", "volumeHandle": "a"}}
# Matches a group that does not exist, so the stored webhooks and policies never run.
NO_REQUESTS = [{"operations": ["CREATE"], "apiGroups": ["none.example.com"], "apiVersions": ["v1"], "resources": ["a"]}]
WEBHOOKS = [{"webhooks": [{
    "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": NO_REQUESTS,
    "clientConfig": {"service": {"namespace": "work", "name": "none"}},
}]}]
DEVICES = {"devices": {"requests": [
    {"name": "a", "exactly": {"deviceClassName": "a"}}, {"name": "b", "firstAvailable": [{"name": "a", "deviceClassName": "a"}]},
]}}
SLICE = {"driver": "a.example.com", "pool": {"name": "a", "resourceSliceCount": 1}}
EVENT = {"reason": "Reason", "type": "Normal", "action": "a", "reportingInstance": "a"}
EVENT_TIME = {"eventTime": "2020-01-02T03:04:05.000006Z"}
ABOUT = {"kind": "Pod", "namespace": "work", "name": "a"}
ADMISSION, FLOW_CONTROL = "admissionregistration.k8s.io/v1", "flowcontrol.apiserver.k8s.io/v1"
NETWORKING, RBAC, STORAGE, DRA = (f"{group}.k8s.io/v1" for group in ("networking", "rbac.authorization", "storage", "resource"))
AUTHENTICATION, AUTHORIZATION = "authentication.k8s.io/v1", "authorization.k8s.io/v1"
ACCESS = {"namespace": "work", "verb": "get", "resource": "pods"}

RESOURCES = [
    Resource("v1", "Pod", "pods", specs(
        PLAIN_POD, RICH_POD, GATED_POD, {**RICH_POD, "nodeName": "node-1", "restartPolicy": "Never"},
        {"containers": PLAIN_POD["containers"], "nodeName": "node-1"},
    ), subresources=("status", "status", "status", "resize", "ephemeralcontainers", "binding", "eviction"), weight=12, written_by_nodes=True),
    Resource("v1", "Service", "services", specs(
        {"ports": PORTS}, {"ports": PORTS, "type": "NodePort"}, {"clusterIP": "None", "selector": LABELS},
        {"ports": PORTS, "type": "LoadBalancer", "externalTrafficPolicy": "Local"}, {"type": "ExternalName", "externalName": "a"},
    ), subresources=STATUS, weight=5),
    Resource("v1", "ConfigMap", "configmaps", [{"data": {"a": "a"}}]),
    Resource("v1", "Secret", "secrets", [{"data": {"a": "YQ=="}}]),
    Resource("v1", "ServiceAccount", "serviceaccounts", [{}]),
    Resource("v1", "Endpoints", "endpoints", [{"subsets": [{"addresses": [{"ip": "192.0.2.1"}], "ports": PORTS}]}]),
    Resource("v1", "Event", "events", [{"involvedObject": ABOUT}, {**EVENT, **EVENT_TIME, "involvedObject": ABOUT, "reportingComponent": "a"}], written_by_nodes=True),
    Resource("v1", "LimitRange", "limitranges", specs({"limits": [{"type": "Container", "max": AMOUNTS}]}), "limits"),
    Resource("v1", "ResourceQuota", "resourcequotas", specs({"hard": {"pods": "1"}}), "quotas", STATUS),
    Resource("v1", "Namespace", "namespaces", [{}], "", ("status", "finalize")),
    Resource("v1", "Node", "nodes", [{"status": {"capacity": AMOUNTS}}], "", STATUS, weight=2, written_by_nodes=True),
    Resource("v1", "PersistentVolume", "persistentvolumes", specs({**VOLUME, **CSI}, {**VOLUME, "hostPath": {"path": "/a"}}), "", STATUS, weight=3),
    Resource("v1", "PersistentVolumeClaim", "persistentvolumeclaims", specs(CLAIM), subresources=STATUS, weight=2),
    Resource("v1", "PodTemplate", "podtemplates", [{"template": template(RICH_POD)}]),
    Resource("v1", "ReplicationController", "replicationcontrollers", specs({"template": template(PLAIN_POD)}), subresources=SCALE),
    Resource("apps/v1", "Deployment", "deployments", workloads(), subresources=SCALE, weight=2),
    Resource("apps/v1", "ReplicaSet", "replicasets", workloads(), subresources=SCALE),
    Resource("apps/v1", "DaemonSet", "daemonsets", workloads(), subresources=STATUS),
    Resource("apps/v1", "StatefulSet", "statefulsets", workloads(volumeClaimTemplates=[{"metadata": {"name": "c"}, "spec": CLAIM}]), subresources=SCALE, weight=2),
    Resource("apps/v1", "ControllerRevision", "controllerrevisions", [{"data": {"a": 1}, "revision": 1}]),
    Resource("batch/v1", "Job", "jobs", [
        {"metadata": {"labels": {"b": "b"}}, "spec": spec} for spec in (JOB, INDEXED_JOB, {**JOB, "suspend": True})
    ], subresources=STATUS, weight=3),
    Resource("batch/v1", "CronJob", "cronjobs", specs({"schedule": "@hourly", "jobTemplate": {"spec": JOB}}), subresources=STATUS),
    Resource("autoscaling/v1", "HorizontalPodAutoscaler", "horizontalpodautoscalers", specs(TARGET), subresources=STATUS),
    Resource("autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", specs(TARGET, {**TARGET, "metrics": METRICS}), subresources=STATUS, weight=2),
    Resource("certificates.k8s.io/v1", "CertificateSigningRequest", "certificatesigningrequests", specs(
        {"request": CERTIFICATE_REQUEST, "signerName": "example.com/a", "usages": ["client auth"]},
    ), "", ("status", "approval"), written_by_nodes=True),
    Resource("coordination.k8s.io/v1", "Lease", "leases", specs({"holderIdentity": "a"}), "kube-node-lease", written_by_nodes=True),
    Resource("discovery.k8s.io/v1", "EndpointSlice", "endpointslices", [{"addressType": "IPv4", "endpoints": [{"addresses": ["192.0.2.1"]}], "ports": PORTS}]),
    Resource("events.k8s.io/v1", "Event", "events", [{**EVENT, **EVENT_TIME, "regarding": ABOUT, "reportingController": "a"}]),
    Resource(NETWORKING, "Ingress", "ingresses", specs(
        {"defaultBackend": BACKEND}, {"rules": [{"http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": BACKEND}]}}]},
    ), subresources=STATUS),
    Resource(NETWORKING, "IngressClass", "ingressclasses", specs({"controller": "example.com/a"}), ""),
    Resource(NETWORKING, "NetworkPolicy", "networkpolicies", specs({"ingress": [{"from": [{"ipBlock": {"cidr": "192.0.2.0/24"}}], "ports": [{"port": 80}]}]})),
    Resource(NETWORKING, "IPAddress", "ipaddresses", specs({"parentRef": {"resource": "pods", "name": "a"}}), "", name="2001:db8::1:{n:x}"),
    Resource(NETWORKING, "ServiceCIDR", "servicecidrs", specs({"cidrs": ["10.96.128.0/24"]}), "", STATUS, dry_run_only=True),
    Resource("node.k8s.io/v1", "RuntimeClass", "runtimeclasses", [{"handler": "a"}], ""),
    Resource("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets", specs({"minAvailable": 1, "selector": SELECTOR}), "quotas", STATUS),
    Resource(RBAC, "Role", "roles", [ROLE]),
    Resource(RBAC, "ClusterRole", "clusterroles", [ROLE], ""),
    Resource(RBAC, "RoleBinding", "rolebindings", [BINDING]),
    Resource(RBAC, "ClusterRoleBinding", "clusterrolebindings", [BINDING], ""),
    Resource("scheduling.k8s.io/v1", "PriorityClass", "priorityclasses", [{"value": 1}], "", dry_run_only=True),
    Resource(STORAGE, "StorageClass", "storageclasses", [{"provisioner": "a"}], ""),
    Resource(STORAGE, "CSIDriver", "csidrivers", specs({}), ""),
    Resource(STORAGE, "CSINode", "csinodes", specs({"drivers": [{"name": "a.example.com", "nodeID": "a"}]}), "", written_by_nodes=True),
    Resource(STORAGE, "CSIStorageCapacity", "csistoragecapacities", [{"storageClassName": "a"}]),
    Resource(STORAGE, "VolumeAttributesClass", "volumeattributesclasses", [{"driverName": "a", "parameters": {"a": "a"}}], ""),
    Resource(STORAGE, "VolumeAttachment", "volumeattachments", specs(*(
        {"attacher": "a", "nodeName": "node-1", "source": source}
        for source in ({"persistentVolumeName": "a"}, {"inlineVolumeSpec": {**CSI, "accessModes": ["ReadWriteOnce"]}})
    )), "", STATUS),
    Resource(DRA, "DeviceClass", "deviceclasses", specs({}), ""),
    Resource(DRA, "ResourceClaim", "resourceclaims", specs(DEVICES), subresources=("status", "status"), weight=3),
    Resource(DRA, "ResourceClaimTemplate", "resourceclaimtemplates", specs({"spec": DEVICES})),
    Resource(DRA, "ResourceSlice", "resourceslices", specs(
        {**SLICE, "nodeName": "node-1", "devices": [{"name": "a", "allowMultipleAllocations": True, "capacity": {"a": {"value": "2"}}}]},
        {**SLICE, "perDeviceNodeSelection": True, "devices": [{"name": "a", "allNodes": True}]},
        {**SLICE, "allNodes": True, "sharedCounters": [{"name": "a", "counters": {"a": {"value": "1"}}}]},
    ), "", weight=2),
    Resource(ADMISSION, "MutatingWebhookConfiguration", "mutatingwebhookconfigurations", WEBHOOKS, "", dry_run_only=True),
    Resource(ADMISSION, "ValidatingWebhookConfiguration", "validatingwebhookconfigurations", WEBHOOKS, "", dry_run_only=True),
    Resource(ADMISSION, "ValidatingAdmissionPolicy", "validatingadmissionpolicies", specs(
        {"matchConstraints": {"resourceRules": NO_REQUESTS}, "validations": [{"expression": "true"}]},
    ), "", STATUS, dry_run_only=True),
    Resource(ADMISSION, "ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", specs(
        {"policyName": "none", "validationActions": ["Deny"]},
    ), "", dry_run_only=True),
    Resource(ADMISSION, "MutatingAdmissionPolicy", "mutatingadmissionpolicies", specs({
        "matchConstraints": {"resourceRules": NO_REQUESTS}, "reinvocationPolicy": "Never",
        "mutations": [{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": "Object{}"}}],
    }), "", dry_run_only=True, since_minor=36),
    Resource(ADMISSION, "MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings", specs(
        {"policyName": "none"},
    ), "", weight=0.5, dry_run_only=True, since_minor=36),
    Resource("apiregistration.k8s.io/v1", "APIService", "apiservices", specs(
        {"group": "a.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1},
    ), "", STATUS, weight=0.5, name="v1.a.example.com", dry_run_only=True),
    Resource(FLOW_CONTROL, "FlowSchema", "flowschemas", specs({
        "priorityLevelConfiguration": {"name": "catch-all"},
        "rules": [{"subjects": [{"kind": "User", "user": {"name": "a"}}], "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/a"]}]}],
    }), "", STATUS, weight=0.5, dry_run_only=True, has_controller=True),
    Resource(FLOW_CONTROL, "PriorityLevelConfiguration", "prioritylevelconfigurations", specs(
        {"type": "Limited", "limited": {"limitResponse": {"type": "Queue", "queuing": {}}}},
    ), "", STATUS, weight=0.5, dry_run_only=True),
    Resource("certificates.k8s.io/v1", "ClusterTrustBundle", "clustertrustbundles", specs({"trustBundle": AUTHORITY}), "", since_minor=37),
    Resource("certificates.k8s.io/v1", "PodCertificateRequest", "podcertificaterequests", specs({
        "signerName": "example.com/a", "podName": "a", "podUID": "a", "serviceAccountName": "a", "serviceAccountUID": "a",
        "nodeName": "node-1", "nodeUID": "a", "stubPKCS10Request": POD_REQUEST,
    }), subresources=STATUS, written_by_nodes=True, since_minor=37),
    Resource(DRA, "DeviceTaintRule", "devicetaintrules", specs(
        {"deviceSelector": {"driver": "a.example.com"}, "taint": {"key": "a", "effect": "NoSchedule"}},
    ), "", STATUS, since_minor=37),
    Resource("storagemigration.k8s.io/v1", "StorageVersionMigration", "storageversionmigrations", specs(
        {"resource": {"group": "none.example.com", "resource": "a"}},
    ), "", STATUS, since_minor=37),
    Resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions", specs({
        "group": "a.example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}],
    }), "", name="things.a.example.com", create_only=True),
    *(Resource(AUTHORIZATION, kind, f"{kind.lower()}s", specs(spec), namespace, weight=0.3, name="", create_only=True) for kind, namespace, spec in (
        ("SubjectAccessReview", "", {"user": "a", "resourceAttributes": ACCESS}),
        ("LocalSubjectAccessReview", "work", {"user": "a", "resourceAttributes": ACCESS}),
        ("SelfSubjectAccessReview", "", {"resourceAttributes": ACCESS}),
        ("SelfSubjectRulesReview", "", {"namespace": "work"}),
    )),
    Resource(AUTHENTICATION, "TokenReview", "tokenreviews", specs({"token": "a"}), "", weight=0.3, name="", create_only=True),
    Resource(AUTHENTICATION, "SelfSubjectReview", "selfsubjectreviews", [{}], "", weight=0.1, name="", create_only=True),
]
# The served kinds without a seed. Bindings are sent to pods, and component statuses are probes of the server's own host.
WITHOUT_SEED = {"v1 bindings", "v1 componentstatuses"}

# A status to start from, where random edits would rarely reach a valid one.
RUNNING = {"running": {"startedAt": "2020-01-02T03:04:05Z"}}
CONDITION = {"status": "True", "reason": "A", "message": "", "lastTransitionTime": "2020-01-02T03:04:05Z"}
STATUS_SEEDS = {
    "Pod": [
        {"phase": "Running", "podIP": "192.0.2.1", "hostIP": "192.0.2.2", "containerStatuses": [{"name": "a", "state": RUNNING, "resources": {}}]},
        {"containerStatuses": [{"name": "a", "state": {"terminated": {"exitCode": 1}}}], "initContainerStatuses": [{"name": "b", "state": {"terminated": {"exitCode": 0}}}]},
    ],
    "Service": [{"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}],
    "PersistentVolumeClaim": [{"phase": "Bound", "capacity": {"storage": "1Gi"}}],
    "CertificateSigningRequest": [{"conditions": [{"type": kind, "status": "True"}]} for kind in ("Approved", "Failed")],
    "Job": [
        {"startTime": "2020-01-02T03:04:05Z", "active": 1},
        {"startTime": "2020-01-02T03:04:05Z", "completionTime": "2021-01-02T03:04:05Z",
         "conditions": [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]},
    ],
    "PodCertificateRequest": [{"conditions": [{**CONDITION, "type": kind}]} for kind in ("Denied", "Failed", "Issued")],
    "StorageVersionMigration": [{"resourceVersion": "1", "conditions": [{**CONDITION, "type": kind}]} for kind in ("Running", "Succeeded")],
    "ResourceClaim": [{
        "allocation": {"devices": {"results": [{"request": "a", "driver": "a.example.com", "pool": "a", "device": "a"}]}},
        "devices": [{"driver": "a.example.com", "pool": "a", "device": "a"}],
    }],
}


def unseeded(table):
    """The resources that some release serves by default, and that have no seed. `table` is the text of `resources.txt`."""
    rows = [line.split() for line in table.splitlines() if line[0] not in " #"]
    served = {f"{words[0].lstrip('/')} {words[1]}" for words in rows if "off" not in words}
    return sorted(served - {f"{one.api_version} {one.plural}" for one in RESOURCES} - WITHOUT_SEED)
