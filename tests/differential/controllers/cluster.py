"""One side of the comparison: an API server with its controllers, and an aggregated server."""

import collections
import json
import os
import tempfile
from dataclasses import replace

from .. import servers
from ..edge.pki import Key, named
from ..edge.setup import until
from ..seeds import CLAIM, Resource
from .graphs import AGGREGATED, CUSTOM, DEFINITION, KINDS, THING, VAULT, ZONE, definition

CONTROLLERS = "garbagecollector,namespace,resourcequota,pvc-protection,pv-protection"
NAMESPACE, QUOTA = Resource("v1", "Namespace", "namespaces", [], ""), Resource("v1", "ResourceQuota", "resourcequotas", [])
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
HARD = dict.fromkeys(["secrets", "services", "persistentvolumeclaims", "count/leases.coordination.k8s.io", f"count/things.{CUSTOM}"], "100")
FINALIZER = "example.com/hold"


def collection(resource, namespace):
    return replace(resource, namespace=resource.namespace and namespace).collection


def create(server, path, body):
    response = server.call("POST", path, body)
    assert response.code == 201, (server.name, path, response.body)
    return response.json()


def reference_to(owner):
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"]}


class Cluster:
    def __init__(self, stack, options, is_reference, graphs):
        directory, beside = (stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-differential-")) for _ in range(2))
        key = Key(directory, "front")
        backend = servers.start_mainstay(stack, beside, options.mainstay, [
            f"--requestheader-client-ca-file={key.save(key.authority())}", "--requestheader-username-headers=X-Remote-User",
            "--requestheader-allowed-names=proxy", "--authorization-mode=AlwaysAllow", "--disable-admission-plugins=NamespaceLifecycle",
        ])
        create(backend, DEFINITION.collection, definition(VAULT))
        until("the aggregated server serves its resource", lambda: backend.call("GET", VAULT.collection).code == 200)
        flags = [f"--proxy-client-cert-file={key.save(key.issue(named('proxy'), key))}", f"--proxy-client-key-file={key.path}", "--disable-admission-plugins=ServiceAccount"]
        if is_reference:
            self.server = servers.start_reference(stack, directory, options.kube_apiserver, flags)
        else:
            release = f"--emulated-version=1.{servers.minor_of(options.kube_apiserver)}"
            self.server = servers.start_mainstay(stack, directory, options.mainstay, [*flags, release], CONTROLLERS)
        self.own = [graph.own for graph in graphs if graph.own]
        self.configure(backend.port)
        for graph in graphs:
            self.create(graph)
        # Started last, because it looks for new kinds only every 30 s, and because its informers lag independently of each other.
        # A quota that it counts before it has seen an object stays wrong until the next full count.
        if is_reference:
            kubeconfig = key.save(json.dumps({
                "apiVersion": "v1", "kind": "Config", "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
                "clusters": [{"name": "a", "cluster": {"server": f"https://127.0.0.1:{self.server.port}", "insecure-skip-tls-verify": True}}],
                "users": [{"name": "a", "user": {"token": self.server.token}}],
            }))
            servers.spawn(stack, directory, "manager", [
                os.path.join(os.path.dirname(options.kube_apiserver), "kube-controller-manager"), f"--kubeconfig={kubeconfig}", f"--controllers={CONTROLLERS}",
                "--leader-elect=false", "--secure-port=0", "--kube-api-qps=500", "--kube-api-burst=500", "--resource-quota-sync-period=20s",
            ])

    def configure(self, port):
        for resource in THING, ZONE, *self.own:
            create(self.server, DEFINITION.collection, definition(resource))
        service = {"metadata": {"name": "vaults"}, "spec": {"type": "ExternalName", "externalName": "127.0.0.1"}}
        until("the namespace default exists", lambda: self.server.call("POST", "/api/v1/namespaces/default/services", service).code == 201)
        create(self.server, "/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": f"v1.{AGGREGATED}"}, "spec": {
            "group": AGGREGATED, "version": "v1", "insecureSkipTLSVerify": True, "groupPriorityMinimum": 1, "versionPriority": 1,
            "service": {"namespace": "default", "name": "vaults", "port": port},
        }})
        create(self.server, WEBHOOKS, {"metadata": {"name": "failing"}, "webhooks": [{
            "name": f"{operation.lower()}.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "clientConfig": {"service": {"namespace": "default", "name": "absent"}}, "objectSelector": {"matchLabels": {"obstacle": operation}},
            "rules": [{"apiGroups": ["*"], "apiVersions": ["*"], "resources": ["*"], "operations": [operation]}],
        } for operation in ("DELETE", "UPDATE")]})
        accept = {"Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
        for resource in THING, ZONE, VAULT, *self.own:
            until(f"{resource.plural} are discovered", lambda: f'"resource":"{resource.plural}"'.encode() in self.server.call("GET", "/apis", headers=accept).body)

    def create(self, graph):
        labels, made = {"graph": graph.name}, {}
        create(self.server, NAMESPACE.collection, {"metadata": {"name": graph.name, "labels": labels}})
        for node in graph.nodes:
            body = {"apiVersion": node.resource.api_version, "kind": node.resource.kind, **node.resource.seeds[0], "metadata": {
                "name": node.name, "labels": {**labels, "obstacle": node.obstacle}, "finalizers": [FINALIZER] * (node.obstacle == "finalizer"),
                "ownerReferences": [{**reference_to(made[name]), "blockOwnerDeletion": blocks, "controller": node.is_controlled} for name, blocks in node.owners.items()],
            }}
            volumes = [{"name": "a", "persistentVolumeClaim": {"claimName": node.claim}}] * bool(node.claim)
            volumes += [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}}] * node.has_ephemeral
            if volumes:
                body["spec"] = {**body["spec"], "volumes": volumes}
            made[node.name] = create(self.server, collection(node.resource, graph.name), body)
        create(self.server, collection(QUOTA, graph.name), {"metadata": {"name": "quota", "labels": labels}, "spec": {"hard": HARD}})

    def wait_for_collector(self):
        owner = {"apiVersion": "v1", "kind": "Secret", "name": "absent", "uid": "absent"}
        path = collection(VAULT, "default")
        create(self.server, path, {"apiVersion": VAULT.api_version, "kind": VAULT.kind, "metadata": {"name": "probe", "ownerReferences": [owner]}})
        until(f"{self.server.name} collects garbage", lambda: self.server.call("GET", f"{path}/probe").code == 404)

    def delete(self, graph, number):
        match graph.deletions[number]:
            case "namespace":
                self.server.call("DELETE", f"{NAMESPACE.collection}/{graph.name}")
            case "definition":
                self.server.call("DELETE", f"{DEFINITION.collection}/{graph.own.plural}.{CUSTOM}")
            case index, policy:
                node = graph.nodes[index]
                self.server.call("DELETE", f"{collection(node.resource, graph.name)}/{node.name}", {"propagationPolicy": policy})

    def release(self, graph):
        patch = [{"op": "test", "path": "/metadata/finalizers/0", "value": FINALIZER}, {"op": "remove", "path": "/metadata/finalizers/0"}]
        for node in (node for node in graph.nodes if node.obstacle == "finalizer"):
            path = f"{collection(node.resource, graph.name)}/{node.name}"
            if FINALIZER.encode() in (found := self.server.call("GET", path)).body:
                pointer = f"/metadata/finalizers/{found.json()['metadata']['finalizers'].index(FINALIZER)}"
                response = self.server.call("PATCH", path, [{**step, "path": pointer} for step in patch], {"Content-Type": "application/json-patch+json"})
                assert response.code == 200, response.body

    def state(self):
        """By graph and object: a quota's usage, the finalizers of what is terminating, and the owners of anything else."""
        state = collections.defaultdict(dict)
        for resource in *KINDS, *self.own, NAMESPACE, QUOTA:
            response = self.server.call("GET", f"{collection(resource, '')}?labelSelector=graph")
            for item in response.json()["items"] if response.code == 200 else []:
                metadata = item["metadata"]
                if resource is QUOTA:
                    seen = item["status"].get("used")
                elif "deletionTimestamp" in metadata:
                    seen = {"terminating": sorted(metadata.get("finalizers", []))}
                else:
                    seen = [owner["name"] for owner in metadata.get("ownerReferences", [])]
                state[metadata["labels"]["graph"]][metadata["name"]] = seen
        return state
