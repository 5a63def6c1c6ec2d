"""Runs kube-apiserver and Mainstay on one etcd. Each stores every kind, and both must read it alike.

Usage: python3 -m differential.shared_store MAINSTAY KUBE_APISERVER
"""

import contextlib
import os
import secrets
import subprocess
import sys
import tempfile
import time

from .seeds import NAMESPACES, RESOURCES, Resource, specs
from .servers import Server, free_port, minor_of, spawn, wait_until_ready

SCHEMA = {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "integer"}}}}
PARTS = {
    "served": True, "schema": SCHEMA, "subresources": {"status": {}}, "selectableFields": [{"jsonPath": ".spec"}],
    "additionalPrinterColumns": [{"name": "a", "type": "integer", "jsonPath": ".spec"}],
}
WEBHOOK = {"clientConfig": {"url": "https://127.0.0.1:1"}, "conversionReviewVersions": ["v1"]}
MERGE = {"Content-Type": "application/merge-patch+json"}


def custom_resources(group):
    """CRDs whose versions share their parts or differ in them, and objects of the first."""
    def definition(plural, kind, second, **more):
        versions = [{**PARTS, "name": "v1", "storage": True}, {**second, "name": "v2", "storage": False}]
        spec = {"group": group, "scope": "Cluster", "names": {"plural": plural, "kind": kind}, "versions": versions}
        return Resource(
            "apiextensions.k8s.io/v1", "CustomResourceDefinition", "customresourcedefinitions",
            specs({**spec, **more}), "", name=f"{plural}.{group}",
        )

    other = {"served": False, "schema": {"openAPIV3Schema": {"type": "object"}}}
    return [
        definition("things", "Thing", PARTS),
        definition("others", "Other", other, conversion={"strategy": "Webhook", "webhook": WEBHOOK}),
        *(Resource(f"{group}/{version}", "Thing", "things", specs(1), "") for version in ("v1", "v2")),
    ]


def start(stack, directory, mainstay, kube_apiserver):
    token = secrets.token_hex(16)
    tokens, key = os.path.join(directory, "tokens.csv"), os.path.join(directory, "sa.key")
    with open(tokens, "w") as file:
        file.write(f"{token},admin,1,system:masters\n")
    subprocess.run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key], check=True)
    etcd = f"http://127.0.0.1:{free_port()}"
    spawn(stack, directory, "store", [
        mainstay, "store", f"--data-dir={directory}/store", f"--listen-client-urls={etcd}", "--cores=1",
    ])
    common = [
        "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.96.0.0/16", "--authorization-mode=RBAC", f"--token-auth-file={tokens}",
        f"--etcd-servers={etcd}",
    ]
    reference, ours = Server("kube-apiserver", free_port(), token), Server("Mainstay", free_port(), token)
    wait_until_ready(reference, *spawn(stack, directory, "kube-apiserver", [
        kube_apiserver, *common, f"--secure-port={reference.port}", f"--cert-dir={directory}/certificates",
        "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
    ]))
    wait_until_ready(ours, *spawn(stack, directory, "mainstay", [
        mainstay, "apiserver", *common, f"--secure-port={ours.port}", f"--data-dir={directory}/mainstay",
        "--cores=1", "--controllers=-*", f"--emulated-version=1.{minor_of(kube_apiserver)}",
    ]))
    return reference, ours


def retry(attempt):
    """Repeats until `attempt` reports no problem, because caches and controllers take a moment."""
    deadline = time.monotonic() + 30
    while (problem := attempt()) and time.monotonic() < deadline:
        time.sleep(0.1)
    return problem


def difference(left, right, path=""):
    if isinstance(left, dict) and isinstance(right, dict):
        found = (difference(left.get(key, ...), right.get(key, ...), f"{path}.{key}") for key in sorted({*left, *right}))
    elif isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
        found = (difference(*pair, f"{path}[]") for pair in zip(left, right))
    else:
        return "" if left == right else f"{path}: {left!r} != {right!r}"
    return "; ".join(filter(None, found))


def check(writer, reader, resource, seed, name):
    """Creates an object through one server and changes it through the other. Returns the first problem."""
    path = f"{resource.collection}/{name}"
    identity = {"apiVersion": resource.api_version, "kind": resource.kind}
    body = {**seed, **identity, "metadata": {**seed.get("metadata", {}), "name": name}}

    def refusal(response):
        return "" if response.code < 300 else response.body.decode()

    def compare():
        return difference(writer.call("GET", path).json(), reader.call("GET", path).json())

    for step in (
        lambda: refusal(writer.call("POST", resource.collection, body)),
        lambda: refusal(reader.call("GET", path)) or compare(),
        lambda: refusal(reader.call("PATCH", path, {"metadata": {"annotations": {"a": "b"}}}, MERGE)),
        compare,
    ):
        if problem := retry(step):
            return problem
    if resource.kind != "CustomResourceDefinition":
        writer.call("DELETE", path)
    return ""


def main(mainstay, kube_apiserver):
    problems, number = [], 0
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        servers = start(stack, directory, mainstay, kube_apiserver)
        for namespace in NAMESPACES:
            servers[0].call("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
            servers[0].call("POST", f"/api/v1/namespaces/{namespace}/serviceaccounts", {"metadata": {"name": "default"}})
        minor = int(servers[0].call("GET", "/version").json()["gitVersion"].split(".")[1])
        served = [one for one in RESOURCES if one.since_minor <= minor and not one.create_only]
        for writer, reader in (servers, servers[::-1]):
            for resource in [*served, *custom_resources(f"{writer.name.lower()}.example.com")]:
                # Before 1.36 the gate of this field is off, and both servers refuse a slice that depends on it.
                for seed in (one for one in resource.seeds if minor >= 36 or "perDeviceNodeSelection" not in str(one)):
                    number += 1
                    if problem := check(writer, reader, resource, seed, resource.name.format(n=number)):
                        problems.append(f"{resource.api_version} {resource.kind} from {writer.name}: {problem}")
    print(*problems, f"{number} objects, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
