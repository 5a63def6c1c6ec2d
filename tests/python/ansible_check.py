"""Runs Ansible's Kubernetes modules against the server of a kubeconfig. Prints `ok ...` for each task."""

import json
import os
import subprocess
import sys
import tempfile

WEB = {"api_version": "apps/v1", "kind": "Deployment", "namespace": "default", "name": "web"}
POD = {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}
DEFINITION = {"spec": {"selector": {"matchLabels": {"a": "b"}}, "template": POD}}
# The module, its arguments, and what must hold of its result `r`.
TASKS = [
    ("k8s", {"definition": DEFINITION}, "r.changed"),
    ("k8s", {"definition": DEFINITION}, "not r.changed"),
    ("k8s_scale", {"replicas": 3, "wait": False}, "r.changed"),
    ("k8s_json_patch", {"patch": [{"op": "add", "path": "/spec/paused", "value": True}]}, "r.result.spec.paused"),
    ("k8s", {"definition": DEFINITION, "apply": True, "server_side_apply": {"field_manager": "play"}}, "r.result.metadata.managedFields[0].manager == 'play'"),
    ("k8s_info", {}, "r.resources[0].spec.replicas == 3"),
    ("k8s", {"state": "absent", "wait": True}, "r.changed"),
    ("k8s_info", {}, "r.resources == []"),
]

tasks = []
for module, arguments, condition in TASKS:
    tasks += [{f"kubernetes.core.{module}": {**WEB, **arguments, "kubeconfig": sys.argv[1]}, "register": "r"}, {"assert": {"that": condition}}]
with tempfile.TemporaryDirectory() as directory:
    path = os.path.join(directory, "play.json")
    with open(path, "w") as file:
        json.dump([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}], file)
    environment = {**os.environ, "LC_ALL": "C.UTF-8", "TMPDIR": directory, "ANSIBLE_HOME": directory, "ANSIBLE_REMOTE_TMP": directory}
    subprocess.run([sys.executable, "-m", "ansible", "playbook", path], env=environment, stdin=subprocess.DEVNULL, check=True, timeout=600)
for module, _, condition in TASKS:
    print("ok", module, condition)
