"""Generates graphs of owners and dependents, and the deletions that are tried on them."""

from dataclasses import dataclass, field

from ..seeds import CLAIM, CSI, PLAIN_POD, VOLUME, Resource

CUSTOM, AGGREGATED = "custom.example.com", "aggregated.example.com"
DEFINITION = Resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions", [], "")
# Its storage version is not served.
THING = Resource(f"{CUSTOM}/v2", "Thing", "things", [{}])
ZONE = Resource(f"{CUSTOM}/v1", "Zone", "zones", [{}], "")
VAULT = Resource(f"{AGGREGATED}/v1", "Vault", "vaults", [{}])
POD = Resource("v1", "Pod", "pods", [{"spec": {**PLAIN_POD, "nodeName": "a", "terminationGracePeriodSeconds": 0}}])
VOLUME_CLAIM = Resource("v1", "PersistentVolumeClaim", "persistentvolumeclaims", [{"spec": CLAIM}])
KINDS = [
    THING, ZONE, VAULT, POD, VOLUME_CLAIM, Resource("v1", "Secret", "secrets", [{}]),
    Resource("v1", "Service", "services", [{"spec": {"clusterIP": "None"}}]), Resource("coordination.k8s.io/v1", "Lease", "leases", [{}]),
    Resource("rbac.authorization.k8s.io/v1", "ClusterRole", "clusterroles", [{}], ""),
    Resource("v1", "PersistentVolume", "persistentvolumes", [{"spec": {**VOLUME, **CSI}}], ""),
]
POLICIES = ["Background", "Foreground", "Orphan"]


@dataclass
class Node:
    name: str
    resource: Resource = field(repr=False)
    # By name, whether it blocks that owner's deletion. Owners come first in a graph.
    owners: dict = field(default_factory=dict)
    # "finalizer", or the operation for which a webhook fails.
    obstacle: str = ""
    claim: str = ""
    # Whether a pod has the ephemeral volume `scratch`, and whether a claim's owner is its controller.
    has_ephemeral: bool = False
    is_controlled: bool = False


@dataclass
class Graph:
    name: str
    nodes: list
    # The index of a node and a propagation policy; "namespace"; or "definition".
    deletions: list
    # A custom resource that only this graph uses.
    own: Resource | None


def definition(resource):
    group, version = resource.api_version.split("/")
    versions = [{"name": name, "served": name == version, "storage": name == "v1", "schema": {"openAPIV3Schema": {"type": "object"}}} for name in ("v1", "v2")]
    names, scope = {"plural": resource.plural, "kind": resource.kind}, "Namespaced" if resource.namespace else "Cluster"
    return {"metadata": {"name": f"{resource.plural}.{group}"}, "spec": {"group": group, "names": names, "scope": scope, "versions": versions}}


def generate(random, name):
    """Where a deletion can stop midway, upstream's result depends on a race if a reference does not block or two paths lead to one object.
    So only graphs without obstacles have those."""
    has_obstacles, nodes = random.random() < 0.6, []
    own = Resource(f"{CUSTOM}/v1", name.title(), f"{name}s", [{}]) if random.random() < 0.08 else None

    def add(resource):
        nodes.append(Node(f"{name}-{len(nodes)}-{resource.kind.lower()}", resource))
        return nodes[-1]

    for _ in range(random.randrange(3, 7)):
        resource = random.choice(KINDS + [own] * (6 if own else 0))
        possible = [node for node in nodes if resource.namespace or not node.resource.namespace]
        owners = random.sample(possible, min(len(possible), 1 if has_obstacles else random.choice([1, 1, 2, 3])))
        if random.random() < 0.15:
            owners.append(add(ZONE))
        node = add(resource)
        node.owners = {owner.name: has_obstacles or random.random() < 0.5 for owner in owners}
        if has_obstacles:
            node.obstacle = random.choice([""] * 6 + ["finalizer"] * 2 + ([] if resource is POD else ["DELETE", "UPDATE"]))
            node.claim = next((other.name for other in nodes if resource is POD and other.resource is VOLUME_CLAIM), "")
    for pod in [node for node in nodes if node.resource is POD and random.random() < 0.7]:
        pod.has_ephemeral = True
        nodes.append(Node(f"{pod.name}-scratch", VOLUME_CLAIM, {pod.name: True}, is_controlled=random.random() < 0.8))
    deletions = [(random.choice([0, random.randrange(len(nodes))]), random.choice(POLICIES)) for _ in range(2)]
    ephemeral = [index for index, node in enumerate(nodes) if node.has_ephemeral or node.name.endswith("-scratch")]
    if ephemeral and random.random() < 0.5:
        deletions[0] = (random.choice(ephemeral), "Foreground")
    if own or random.random() < 0.15:
        deletions[1] = "definition" if own else "namespace"
    return Graph(name, nodes, deletions, own)
