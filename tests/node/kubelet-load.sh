#!/bin/bash
# Takes pods of the benchmark's load test through their lives, first with its simulated kubelets and then with a
# real one, and prints the server's audit log. It starts and removes its own bed, and needs mainstay-bench on PATH.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
work=$(mktemp -d)
export BED=$work/bed SERVER_FLAGS="--audit-policy-file=$work/policy --audit-log-path=$work/audit --audit-log-maxsize=0"
trap '"$here/bed.sh" down >&2 && rm -rf "$work"' EXIT
inside() { "$here/bed.sh" run "$@"; }
k() { inside kubectl "$@" >&2; }

echo '{apiVersion: audit.k8s.io/v1, kind: Policy, omitStages: [RequestReceived, ResponseStarted],
    rules: [{level: Metadata, userGroups: ["system:nodes"]}]}' >"$work/policy"
"$here/bed.sh" up >&2

inside mainstay-bench cluster --kubeconfig="$BED/data/admin.kubeconfig" --nodes=1 --pods-per-node=5 --pod-churn=1000 \
    --warmup=0s --duration=25s --request-slo=60s --watch-slo=60s --keep-data >&2

# pod NAME: the benchmark's pod for the bed. Its init containers take a second, as in Kubernetes' load test.
inside kubectl -n mainstay-bench-cluster-1 get deployment bench-app-0 -o json >"$work/deployment"
pod() {
    k create configmap "$1" --from-literal=a=b
    k create secret generic "$1" --from-literal=a=b
    python3 - "$1" "$work/deployment" <<'PYTHON' | k create -f -
import json, sys
name, path = sys.argv[1:]
pod = json.loads(json.dumps(json.load(open(path))["spec"]["template"]).replace("bench-app-0", name))
pod.update(apiVersion="v1", kind="Pod")
pod["metadata"]["name"] = name
pod["spec"].update(nodeName="bed-node", schedulerName=None)
for kind, script in [("initContainers", "sleep 1"), ("containers", "trap exit TERM; sleep 600 & wait")]:
    for container in pod["spec"][kind]:
        container.update(image="bed.invalid/busybox:1", command=["sh", "-c", script], args=None)
print(json.dumps(pod))
PYTHON
    k wait --for=condition=Ready --timeout=180s "pod/$1"
}

# The first one stays, as a node has other pods that use the namespace's CA.
pod first
for name in real-1 real-2 real-3; do
    pod $name
    k delete pod $name --timeout=180s
done
"$here/bed.sh" stop server >&2
cat "$work/audit"
