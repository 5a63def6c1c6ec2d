"""Checks that `mainstayctl undelete` brings back an object of every namespaced kind that a release serves by default.

Run it from the `tests` directory as `python3 -m differential.controllers.undelete MAINSTAY MAINSTAYCTL RELEASE`.
"""

import contextlib
import glob
import json
import subprocess
import sys
import tempfile

from .. import servers
from ..edge.pki import Key
from .cluster import NAMESPACE, collection, create
from .every_kind import expect_none, served
from .graphs import DEFINITION, THING, definition


def content(server, path):
    """The object without what the server sets anew. A Job has its uid in labels too."""
    found = server.call("GET", path)
    assert found.code == 200, path
    found = json.loads(found.body.decode().replace(found.json()["metadata"]["uid"], "uid"))
    metadata = {name: found["metadata"].get(name) or None for name in ("labels", "annotations", "finalizers")}
    return {**found, "metadata": metadata, "status": None}


def check(server, directory, mainstayctl):
    expect_none("no backup", lambda: not glob.glob(f"{directory}/backups/*/*.base"))
    create(server, DEFINITION.collection, definition(THING))
    expect_none("not served", lambda: server.call("GET", THING.collection).code != 200)
    create(server, NAMESPACE.collection, {"metadata": {"name": "shop"}})
    resources = [one for one in served(server, Key(directory, "root")) if one.namespace]
    before = {}
    for resource in sorted(resources, key=lambda one: one.kind in ("LimitRange", "ResourceQuota")):
        path, name = collection(resource, "shop"), resource.name.format(n=1)
        create(server, path, {**resource.seeds[0], "apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": name}})
        before[f"{path}/{name}"] = content(server, f"{path}/{name}")
    server.call("DELETE", f"{NAMESPACE.collection}/shop")
    expect_none("not deleted", lambda: server.call("GET", f"{NAMESPACE.collection}/shop").code != 404)
    command = [mainstayctl, "undelete", "shop", "--accept-loss", f"--backup-dir={directory}/backups", f"--kubeconfig={directory}/mainstay/admin.kubeconfig"]
    report = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
    for path, old in before.items():
        if old["kind"] == "PodCertificateRequest":
            assert "left out: the kubelet makes it" in report, report
        else:
            assert content(server, path) == old, (content(server, path), old)
    print(f"{len(before)} kinds")


with contextlib.ExitStack() as stack:
    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-undelete-"))
    flags = [f"--emulated-version={sys.argv[3]}", f"--backup-dir={directory}/backups", "--backup-archive"]
    check(servers.start_mainstay(stack, directory, sys.argv[1], flags, "*"), directory, sys.argv[2])
