"""What Python programs do with a cluster, by the package `kubernetes`.

Usage: kubernetes_check.py KUBECONFIG ETCD_ADDRESS. Prints a line `ok ...` for each part that works;
ends with an exception at the first one that does not.
"""

import json
import os
import queue
import sys
import threading
import time
import urllib.request

from kubernetes import client, config, dynamic, watch
from kubernetes.client.exceptions import ApiException
from kubernetes.informer import SharedInformer
from kubernetes.leaderelection import electionconfig, leaderelection
from kubernetes.leaderelection.resourcelock.leaselock import LeaseLock

NAMESPACE = "python"
# For whatever comes a little later on a busy machine.
TIMEOUT_SECONDS = 30


def refused(status, function, *arguments, **more):
    """Calls what has to be refused with this status; gives the Status object of the answer."""
    try:
        function(*arguments, **more)
    except ApiException as error:
        assert error.status == status, error
        return json.loads(error.body)
    raise AssertionError(f"{function.__name__} was not refused")


def config_map(name, labels=None, **data):
    return client.V1ConfigMap(metadata=client.V1ObjectMeta(name=name, labels=labels), data=data)


def objects(core):
    # A cluster puts a map of its own in every namespace.
    letters = {"label_selector": "set=letters"}
    labels = {"set": "letters"}
    made = core.create_namespaced_config_map(NAMESPACE, config_map("a", labels, color="blue"))
    assert made.metadata.uid and made.metadata.creation_timestamp
    made.data["color"] = "green"
    replaced = core.replace_namespaced_config_map("a", NAMESPACE, made)
    assert replaced.data == {"color": "green"}
    refused(409, core.replace_namespaced_config_map, "a", NAMESPACE, made)
    for name in "bcd":
        core.create_namespaced_config_map(NAMESPACE, config_map(name, labels))
    page = core.list_namespaced_config_map(NAMESPACE, limit=3, **letters)
    rest = {"limit": 3, "_continue": page.metadata._continue}
    more = core.list_namespaced_config_map(NAMESPACE, **rest, **letters)
    assert [one.metadata.name for one in page.items + more.items] == list("abcd")
    core.delete_namespaced_config_map("a", NAMESPACE)
    refused(404, core.read_namespaced_config_map, "a", NAMESPACE)
    core.delete_collection_namespaced_config_map(NAMESPACE, **letters)
    assert not core.list_namespaced_config_map(NAMESPACE, **letters).items


def errors(core):
    absent = refused(404, core.read_namespaced_config_map, "absent", NAMESPACE)
    assert absent["reason"] == "NotFound" and absent["details"]["name"] == "absent", absent
    core.create_namespaced_config_map(NAMESPACE, config_map("there"))
    there = refused(409, core.create_namespaced_config_map, NAMESPACE, config_map("there"))
    assert there["reason"] == "AlreadyExists", there
    wrong = refused(422, core.create_namespaced_config_map, NAMESPACE, config_map("Wrong_Name"))
    assert wrong["details"]["causes"][0]["field"] == "metadata.name", wrong
    refused(400, core.list_namespaced_config_map, NAMESPACE, label_selector="a in")


def patches(core, apps):
    container = client.V1Container(name="web", image="web:1")
    template = client.V1PodTemplateSpec(
        metadata=client.V1ObjectMeta(labels={"app": "web"}),
        spec=client.V1PodSpec(containers=[container]),
    )
    selector = client.V1LabelSelector(match_labels={"app": "web"})
    spec = client.V1DeploymentSpec(selector=selector, template=template, replicas=1)
    deployment = client.V1Deployment(metadata=client.V1ObjectMeta(name="web"), spec=spec)
    apps.create_namespaced_deployment(NAMESPACE, deployment)

    def patch(kind, body, **more):
        return apps.patch_namespaced_deployment(
            "web", NAMESPACE, body, _content_type=f"application/{kind}", **more
        )

    helper = {"name": "helper", "image": "helper:1"}
    body = {"spec": {"template": {"spec": {"containers": [helper]}}}}
    merged = patch("strategic-merge-patch+json", body)
    names = [one.name for one in merged.spec.template.spec.containers]
    assert names == ["helper", "web"], names
    assert patch("merge-patch+json", {"spec": {"replicas": 2}}).spec.replicas == 2
    body = [{"op": "replace", "path": "/spec/replicas", "value": 3}]
    assert patch("json-patch+json", body).spec.replicas == 3
    body = {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"replicas": 4}}
    conflict = refused(409, patch, "apply-patch+yaml", body, field_manager="python")
    assert conflict["details"]["causes"][0]["field"] == ".spec.replicas", conflict
    applied = patch("apply-patch+yaml", body, field_manager="python", force=True)
    assert applied.spec.replicas == 4
    scale = apps.read_namespaced_deployment_scale("web", NAMESPACE)
    scale.spec.replicas = 5
    apps.replace_namespaced_deployment_scale("web", NAMESPACE, scale)
    assert apps.read_namespaced_deployment("web", NAMESPACE).spec.replicas == 5


def watches(core, etcd):
    """A watch goes on where another ended, and says so when that is too long ago."""
    first = core.create_namespaced_secret(
        NAMESPACE, client.V1Secret(metadata=client.V1ObjectMeta(name="first"))
    )
    for name in ["second", "third"]:
        secret = client.V1Secret(metadata=client.V1ObjectMeta(name=name))
        core.create_namespaced_secret(NAMESPACE, secret)

    def next_names(version, count):
        seen, watcher = [], watch.Watch()
        arguments = {"resource_version": version, "_request_timeout": TIMEOUT_SECONDS}
        for event in watcher.stream(core.list_namespaced_secret, NAMESPACE, **arguments):
            seen.append((event["type"], event["object"].metadata.name))
            if len(seen) == count:
                watcher.stop()
        return seen, watcher.resource_version

    seen, version = next_names(first.metadata.resource_version, 1)
    assert seen == [("ADDED", "second")], seen
    core.delete_namespaced_secret("first", NAMESPACE)
    seen, version = next_names(version, 2)
    assert seen == [("ADDED", "third"), ("DELETED", "first")], seen

    body = json.dumps({"revision": version}).encode()
    urllib.request.urlopen(f"http://{etcd}/v3/kv/compaction", body).close()
    old = {"resource_version": first.metadata.resource_version, "timeout_seconds": TIMEOUT_SECONDS}
    try:
        next(watch.Watch().stream(core.list_namespaced_secret, NAMESPACE, **old))
        raise AssertionError("a watch from before the compaction")
    except ApiException as error:
        assert error.status == 410 and "too old resource version" in error.reason, error


def informers(core):
    """A cache that follows what happens, through a list and a watch."""
    events = queue.Queue()
    informer = SharedInformer(core.list_namespaced_service, namespace=NAMESPACE)
    for kind in ["ADDED", "DELETED"]:
        informer.add_event_handler(
            kind, lambda one, kind=kind: events.put((kind, one.metadata.name))
        )
    spec = client.V1ServiceSpec(ports=[client.V1ServicePort(port=80)])
    service = client.V1Service(metadata=client.V1ObjectMeta(name="before"), spec=spec)
    core.create_namespaced_service(NAMESPACE, service)
    informer.start()
    assert events.get(timeout=TIMEOUT_SECONDS) == ("ADDED", "before")
    service.metadata.name = "after"
    core.create_namespaced_service(NAMESPACE, service)
    assert events.get(timeout=TIMEOUT_SECONDS) == ("ADDED", "after")
    core.delete_namespaced_service("before", NAMESPACE)
    assert events.get(timeout=TIMEOUT_SECONDS) == ("DELETED", "before")
    assert [one.metadata.name for one in informer.cache.list()] == ["after"]
    informer.stop()


def custom_resources(api):
    """The dynamic client finds out by discovery what there is."""
    cluster = dynamic.DynamicClient(api)
    definitions = cluster.resources.get(
        api_version="apiextensions.k8s.io/v1", kind="CustomResourceDefinition"
    )
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    names = {"plural": "snakes", "singular": "snake", "kind": "Snake"}
    definition = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "snakes.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": names, "versions": [version],
        },
    }
    definitions.create(definition)
    for event in definitions.watch(name="snakes.example.com", timeout=TIMEOUT_SECONDS):
        conditions = event["object"].to_dict().get("status", {}).get("conditions")
        # None at first.
        if any(one["type"] == "Established" and one["status"] == "True" for one in conditions or []):
            break
    else:
        raise AssertionError("the definition was not established")
    # Discovery follows the definition's status a moment later.
    deadline = time.monotonic() + TIMEOUT_SECONDS
    cluster.resources.invalidate_cache()
    while not cluster.resources.search(api_version="example.com/v1", kind="Snake"):
        assert time.monotonic() < deadline, "the definition is not in discovery"
        time.sleep(0.05)
    snakes = cluster.resources.get(api_version="example.com/v1", kind="Snake")
    monty = {
        "apiVersion": "example.com/v1", "kind": "Snake",
        "metadata": {"name": "monty"}, "spec": {"length": 7},
    }
    assert snakes.create(monty, namespace=NAMESPACE).spec.length == 7
    patch = {"spec": {"length": 8}}
    content_type = "application/merge-patch+json"
    snakes.patch(patch, name="monty", namespace=NAMESPACE, content_type=content_type)
    monty["spec"] = {"color": "green"}
    applied = snakes.server_side_apply(monty, namespace=NAMESPACE, field_manager="python")
    assert applied.spec.to_dict() == {"color": "green", "length": 8}, applied
    assert [one.metadata.name for one in snakes.get(namespace=NAMESPACE).items] == ["monty"]
    snakes.delete(name="monty", namespace=NAMESPACE)
    definitions.delete(name="snakes.example.com")


def elections(coordination):
    """Two candidates for one Lease: the second leads when the first has failed."""
    leaders, fail = queue.Queue(), threading.Event()

    def lead(name):
        leaders.put(name)
        if name == "one":
            assert fail.wait(TIMEOUT_SECONDS)
            raise RuntimeError("a leader that fails on purpose")

    def stand(name):
        lock = LeaseLock("leader", NAMESPACE, name)
        terms = electionconfig.Config(
            lock, lease_duration=3, renew_deadline=2, retry_period=1,
            onstarted_leading=lambda: lead(name), onstopped_leading=lambda: None,
        )
        leaderelection.LeaderElection(terms).run()

    threading.Thread(target=stand, args=["one"], daemon=True).start()
    assert leaders.get(timeout=TIMEOUT_SECONDS) == "one"
    threading.Thread(target=stand, args=["two"], daemon=True).start()
    lease = coordination.read_namespaced_lease("leader", NAMESPACE)
    assert lease.spec.holder_identity == "one", lease
    fail.set()
    assert leaders.get(timeout=TIMEOUT_SECONDS) == "two"
    lease = coordination.read_namespaced_lease("leader", NAMESPACE)
    assert lease.spec.holder_identity == "two", lease


def main(kubeconfig, etcd):
    config.load_kube_config(kubeconfig)
    api = client.ApiClient()
    core = client.CoreV1Api(api)
    core.create_namespace(client.V1Namespace(metadata=client.V1ObjectMeta(name=NAMESPACE)))
    parts = [
        ("objects", lambda: objects(core)),
        ("errors", lambda: errors(core)),
        ("patches", lambda: patches(core, client.AppsV1Api(api))),
        ("watches", lambda: watches(core, etcd)),
        ("informers", lambda: informers(core)),
        ("custom resources", lambda: custom_resources(api)),
        ("elections", lambda: elections(client.CoordinationV1Api(api))),
    ]
    for name, part in parts:
        part()
        print("ok", name, flush=True)
    # A leader goes on for ever, and Python may crash when a thread logs something while it ends.
    os._exit(0)


if __name__ == "__main__":
    main(*sys.argv[1:])
