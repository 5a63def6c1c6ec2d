"""Checks quotas, orphaning, collection and the deletion of a namespace for every kind that a release serves by default.

Run it from the `tests` directory as `python3 -m differential.controllers.every_kind MAINSTAY RELEASE`.
"""

import base64
import contextlib
import sys
import tempfile
import time
from dataclasses import replace

from .. import servers
from ..edge.pki import Key, openssl
from ..seeds import RESOURCES, Resource, specs
from .cluster import NAMESPACE, QUOTA, collection, create, reference_to
from .graphs import DEFINITION, THING, ZONE, definition

OWNERS = "/apis/rbac.authorization.k8s.io/v1/clusterroles"


def examples(key):
    request = openssl("req", "-new", "-newkey", "ed25519", "-nodes", "-keyout", key.save(""), "-subj", "/", "-outform", "DER")
    names = dict.fromkeys(["podName", "podUID", "serviceAccountName", "serviceAccountUID", "nodeName", "nodeUID"], "a")
    return [
        *RESOURCES, THING, replace(DEFINITION, seeds=[definition(ZONE)], name=definition(ZONE)["metadata"]["name"]),
        Resource("certificates.k8s.io/v1", "ClusterTrustBundle", "clustertrustbundles", specs({"trustBundle": key.authority()}), ""),
        Resource("certificates.k8s.io/v1", "PodCertificateRequest", "podcertificaterequests", specs(
            {**names, "signerName": "example.com/a", "stubPKCS10Request": base64.b64encode(request).decode()},
        )),
        Resource("resource.k8s.io/v1", "DeviceTaintRule", "devicetaintrules", specs({"taint": {"key": "a", "effect": "NoSchedule"}}), ""),
        Resource("storagemigration.k8s.io/v1", "StorageVersionMigration", "storageversionmigrations", specs({"resource": {"group": "", "resource": "pods"}}), ""),
    ]


def expect_none(what, find):
    deadline = time.monotonic() + servers.REQUEST_TIMEOUT_S
    while found := find():
        if time.monotonic() > deadline:
            raise SystemExit(f"{what}: {found}")
        time.sleep(0.2)


def served(server, key):
    """Fails for a kind that has no example. Events are neither collected nor counted."""
    known = {(resource.api_version, resource.plural): resource for resource in examples(key)}
    for version in "v1", *(group["preferredVersion"]["groupVersion"] for group in server.call("GET", "/apis").json()["groups"]):
        for one in server.call("GET", "/api/v1" if version == "v1" else f"/apis/{version}").json()["resources"]:
            if {"list", "delete"} <= set(one["verbs"]) and one["name"] != "events":
                yield known[version, one["name"]]


def check(server, key):
    def add(resource, namespace, **metadata):
        path, name = collection(resource, namespace), resource.name.format(n=1)
        create(server, path, {**resource.seeds[0], "apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": name, **metadata}})
        return f"{path}/{name}"

    create(server, DEFINITION.collection, definition(THING))
    expect_none("not served", lambda: server.call("GET", THING.collection).code != 200)
    resources = list(served(server, key))
    for name in "owned", "doomed":
        create(server, NAMESPACE.collection, {"metadata": {"name": name}})
    owners = [reference_to(create(server, OWNERS, {"metadata": {"name": name}})) for name in ("orphaning", "cascading")]
    owned = [add(resource, "owned", ownerReferences=owners) for resource in resources]
    namespaced = [resource for resource in resources if resource.namespace]
    doomed = [add(resource, "doomed") for resource in namespaced]
    counts = {f"count/{one.plural}.{one.api_version.rpartition('/')[0]}".rstrip("."): 1 + (one.plural == QUOTA.plural) for one in namespaced}
    create(server, collection(QUOTA, "owned"), {"metadata": {"name": "all"}, "spec": {"hard": dict.fromkeys(counts, "9")}})

    def miscounted(deleted):
        used = server.call("GET", f"{collection(QUOTA, 'owned')}/all").json()["status"].get("used", {})
        return [name for name, count in counts.items() if used.get(name) != str(count - deleted)]

    def remaining(paths):
        # The controller that releases a VolumeAttributesClass is not built in.
        found = ((path, server.call("GET", path)) for path in paths)
        return [path for path, one in found if one.code != 404 and not (b"vac-protection" in one.body and b"deletionTimestamp" in one.body)]

    expect_none("miscounted", lambda: miscounted(0))
    server.call("DELETE", f"{OWNERS}/orphaning", {"propagationPolicy": "Orphan"})
    expect_none("the owner stays", lambda: remaining([f"{OWNERS}/orphaning"]))
    for path in owned:
        assert server.call("GET", path).json()["metadata"]["ownerReferences"] == owners[1:], path
    server.call("DELETE", f"{OWNERS}/cascading")
    server.call("DELETE", f"{NAMESPACE.collection}/doomed")
    expect_none("not deleted", lambda: remaining([*owned, *doomed, f"{NAMESPACE.collection}/doomed"]))
    expect_none("miscounted after the deletion", lambda: miscounted(1))
    print(f"{len(resources)} kinds")


if __name__ == "__main__":
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-kinds-"))
        check(servers.start_mainstay(stack, directory, sys.argv[1], [f"--emulated-version={sys.argv[2]}"], "*,-serviceaccount,-root-ca-cert-publisher"), Key(directory, "root"))
