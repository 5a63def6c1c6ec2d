#!/bin/bash
# Runs workloads on a real node and checks what users do with them. It starts and removes its own bed;
# bed.sh lists the requirements. Prints `ok PART` for each part that works.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
BED=$(mktemp -d)
export BED
readonly limit=180

finish() {
    local status=$?
    if [ $status != 0 ]; then
        k get pods,events -o wide || true
        tail -n 20 "$BED"/log/{server,kubelet,manager}.log || true
    fi >&2
    "$here/bed.sh" down && rm -rf "$BED"
    exit $status
}
trap finish EXIT

inside() { "$here/bed.sh" run "$@"; }
k() { inside kubectl "$@"; }
fetch() { inside curl -sf -m 5 "http://$1/"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

# eventually TEXT COMMAND...: repeats the command until it prints exactly the text
eventually() {
    local expected=$1 output until=$((SECONDS + limit)); shift
    until output=$("$@" 2>&1) && [ "$output" = "$expected" ]; do
        [ "$SECONDS" -lt "$until" ] || fail "'$*' printed '$output', not '$expected'"
        sleep 0.5
    done
}

"$here/bed.sh" up >/dev/null
echo "ok the kubelet bootstraps and its node is ready"

k apply -f "$here/workloads.yaml" >/dev/null
for workload in deployment/web daemonset/agent statefulset/store; do
    k rollout status --timeout=${limit}s $workload >/dev/null
done
k wait --for=condition=Complete --timeout=${limit}s job/once >/dev/null
echo "ok workloads"

cluster_ip=$(k get service web -o jsonpath='{.spec.clusterIP}')
node_port=$(k get service web -o jsonpath='{.spec.ports[0].nodePort}')
node_ip=$(k get nodes -o jsonpath='{.items[0].status.addresses[?(@.type=="InternalIP")].address}')
eventually first fetch "$cluster_ip"
eventually first fetch "$node_ip:$node_port"
eventually first k get --raw /api/v1/namespaces/default/services/web:80/proxy/
echo "ok Services"

eventually finished k logs job/once -c once
eventually started k logs --tail=1 "$(k get pods -l app=web -o name | head -n 1)"
echo "ok logs"

for websockets in true false; do
    export KUBECTL_REMOTE_COMMAND_WEBSOCKETS=$websockets KUBECTL_PORT_FORWARD_WEBSOCKETS=$websockets
    [ "$(echo input | k exec -i store-0 -- cat)" = input ] || fail "exec lost its input (WebSocket: $websockets)"
    status=0; k exec store-0 -- sh -c 'exit 7' 2>/dev/null || status=$?
    [ $status = 7 ] || fail "exec gave the exit code $status, not 7 (WebSocket: $websockets)"
    port=$([ $websockets = true ] && echo 8080 || echo 8081)
    # It ends with the bed.
    k port-forward service/web "$port:80" >/dev/null 2>&1 &
    eventually first fetch "127.0.0.1:$port"
done
echo "ok exec and port-forward, over WebSocket and SPDY"

k debug store-0 --image=bed.invalid/busybox:1 --container=debug --profile=baseline -- echo debugged >/dev/null
eventually debugged k logs store-0 -c debug
echo "ok ephemeral containers"

before=$(k get pods -o jsonpath='{.items[*].metadata.uid}')
"$here/bed.sh" stop server KILL
"$here/bed.sh" start server
eventually "$before" k get pods -o jsonpath='{.items[*].metadata.uid}'
k patch configmap page -p '{"data":{"index.html":"second"}}' >/dev/null
k rollout restart deployment/web >/dev/null
k rollout status --timeout=${limit}s deployment/web >/dev/null
eventually second fetch "$cluster_ip"
echo "ok a rollout after the server was killed"

eventually 2 k get pdb web -o jsonpath='{.status.currentHealthy}'
if output=$(k drain bed-node --pod-selector=app=web --timeout=2s 2>&1) || [[ $output != *"disruption budget"* ]]; then
    fail "the disruption budget did not stop the drain: $output"
fi
k delete pdb web >/dev/null
k drain bed-node --ignore-daemonsets --delete-emptydir-data --timeout=${limit}s >/dev/null 2>&1 || fail "the drain failed"
eventually agent k get pods --field-selector=spec.nodeName=bed-node -o jsonpath='{.items[*].metadata.labels.app}'
k uncordon bed-node >/dev/null
k rollout status --timeout=${limit}s deployment/web >/dev/null
echo "ok drain and uncordon"
