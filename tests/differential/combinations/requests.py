"""Random requests for one object, in all versions of its resource and by several field managers."""

import json
from dataclasses import dataclass
from typing import Callable

from ..servers import Request
from .configuration import NAMESPACE

LABELS = {
    "hook": ["allow", "warn", "mutate", "mutate", "mutate", "deny-first", "deny-second", "deny-validate"],
    "policy": ["deny", "warn", "warn", "mutate"],
    "tier": ["gold", "gold", "tin"],
}
APPLY, MERGE = "application/apply-patch+yaml", "application/merge-patch+json"


def some(random, **choices):
    """About half of the fields, each with one of its values."""
    return {name: random.choice(values) for name, values in choices.items() if random.random() < 0.5}


def widget(random, version):
    parts = [[{"name": name, **some(random, weight=[1, 2])} for name in random.sample("abc", random.randint(1, 2))]]
    counts, colours = [1, 2, 3, 4, 9], ["red", "blue"]
    if version == "v1":
        spec = some(random, parts=parts, size=counts, colour=colours, address=["a:1", "a:2", "b:1"])
    else:
        spec = some(random, parts=parts, replicas=counts, color=colours, endpoint=[{"host": "a"}, {"port": "2"}, {"host": "b", "port": "1"}])
    return {"spec": spec, "status": some(random, phase=["Up", "Down"], count=[1, 2])}


def autoscaler(random, version):
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"}, "maxReplicas": random.choice([5, 5, 6])}
    spec.update(some(random, minReplicas=[1, 2]))
    if version == "v1":
        return {"spec": {**spec, **some(random, targetCPUUtilizationPercentage=[50, 60])}}
    target = {"type": "Utilization", "averageUtilization": random.choice([50, 70])}
    return {"spec": {**spec, **some(random, metrics=[[{"type": "Resource", "resource": {"name": "cpu", "target": target}}]])}}


def config_map(random, _):
    return {"data": {"a": "1", **some(random, b=["1", "2"], c=["1", "2"])}}


def pod(random, _):
    return {"spec": {"containers": [{"name": "c", "image": random.choice(["i", "j"])}], **({"hostPID": True} if random.random() < 0.2 else {})}}


@dataclass(frozen=True)
class Subject:
    group: str
    versions: tuple
    kind: str
    content: Callable
    subresources: tuple = ()

    @property
    def plural(self):
        return f"{self.kind.lower()}s"

    def collection(self, version):
        return f"{f'/apis/{self.group}' if self.group else '/api'}/{version}/namespaces/{NAMESPACE}/{self.plural}"


WIDGETS = Subject("example.com", ("v1", "v2"), "Widget", widget, ("status", "scale"))
SUBJECTS = [
    WIDGETS,
    Subject("autoscaling", ("v1", "v2"), "HorizontalPodAutoscaler", autoscaler),
    Subject("", ("v1",), "ConfigMap", config_map),
    WIDGETS,
    Subject("", ("v1",), "Pod", pod),
]


def write(random, subject, name, action, versions):
    """A request in one of the versions, and the name of what it does."""
    version = random.choice(versions)
    labels = some(random, **LABELS)
    body = {
        "apiVersion": f"{subject.group}/{version}".lstrip("/"), "kind": subject.kind,
        "metadata": {"name": name, **({"labels": labels} if labels else {})}, **subject.content(random, version),
    }
    path, query = f"{subject.collection(version)}/{name}", f"?fieldManager={random.choice('xyz')}"
    if random.random() < 0.1:
        query += "&dryRun=All"
    if action == "create":
        return action, Request("POST", subject.collection(version) + query, json.dumps(body).encode())
    if action == "delete":
        return action, Request("DELETE", path)
    subresource = random.choice(["", "", "", *subject.subresources])
    if subresource == "scale":
        body = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": name}, "spec": {"replicas": random.randint(1, 4)}}
    elif len(versions) > 1:
        # In kube-apiserver, what a write cannot change may be taken from the managers of other versions.
        body.pop("spec" if subresource else "status", None)
    if action == "apply" and random.random() < 0.5:
        query += "&force=true"
    headers = {"Content-Type": APPLY if action == "apply" else MERGE}
    return f"{action} {subresource}".strip(), Request("PATCH", f"{path}/{subresource}".rstrip("/") + query, json.dumps(body).encode(), headers)


def life(random, subject, name):
    """The writes to one object, each followed by a read in one of the versions."""
    versions = subject.versions if random.random() < 0.6 else (random.choice(subject.versions),)
    for action in [random.choice(["create", "apply"]), *random.choices(["apply", "patch"], [3, 1], k=6), "delete"]:
        yield write(random, subject, name, action, versions)
        yield "get", Request("GET", f"{subject.collection(random.choice(subject.versions))}/{name}")
