#!/usr/bin/env bash
# Installs the packaged chart on a real node with the commands in docs/how-to/helm.md, deletes a pod and a
# volume, restores a backup, and hosts control planes.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"
# shellcheck source-path=SCRIPTDIR source=chart-node.sh
. "$here/chart-node.sh"

kube() { on one kubectl "$@"; }
step() { guide "$1" "${2:-1}" helm | tee step.sh; on one bash -e step.sh; }
kube create -f - <<'END'
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
END

address_of() { kube get pod "$1" -o 'jsonpath={.status.podIP}'; }
# etcd HOST ARGUMENTS...
etcd() { on one etcdctl --endpoints "https://$1.default.svc.cluster.local:2379" --cacert ca.crt --cert tls.crt --key tls.key "${@:2}"; }
# has_everywhere VALUE: all three members are ready voters, and have this value in their own copy.
has_everywhere() {
    local number
    [ "$(kube get statefulset store -o 'jsonpath={.status.readyReplicas}')" = 3 ] || return
    [ "$(etcd store member list | grep -c ', started.*false$')" = 3 ] || return
    for number in 0 1 2; do
        [ "$(etcd "store-$number.store-members" get greeting --consistency=s --print-value-only)" = "$1" ] || return
    done
}
evict() {
    echo "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}" |
        kube create --raw "/api/v1/namespaces/default/pods/$1/eviction" -f - 2>&1
}
lose_volume() {
    local before
    before=$(kube get pvc data-store-1 -o 'jsonpath={.spec.volumeName}')
    step "When a pod or a volume is lost"
    retry 300 has_everywhere "$1"
    [ "$(kube get pvc data-store-1 -o 'jsonpath={.spec.volumeName}')" != "$before" ] || fail "the volume is the same"
}

step "An etcd"
retry 120 step "An etcd" 2
retry 120 has_everywhere hello
show kube get pods
address=$(address_of store-0)
on one curl -sSf "http://$address:2381/metrics" | grep -x 'mainstay_memory_budget_bytes 1073741824'
! on one curl -ksf "https://$address:2379/version" || fail "etcd's API needs no certificate"
! on one curl -sf -d '{"key": "AA=="}' "http://$address:2381/v3/kv/range" || fail "the metrics port serves keys"

# One pod may go, and no second one while it cannot return.
kube cordon bed-node
retry 60 evict store-0
(! evict store-1) | grep 'disruption budget' || fail "the budget let a second member go"
retry 60 etcd store put greeting without-a-pod
kube uncordon bed-node
retry 300 has_everywhere without-a-pod
lose_volume without-a-pod

show on one helm upgrade store "$chart" --reuse-values --set backup.existingClaim=backups,minReadySeconds=5
show kube rollout status statefulset/store --timeout=10m
retry 120 sh -c 'ls volume-*/store/mainstay-*.db.zst'
retry 60 etcd store put greeting after-the-backup
step "Restoring a backup"
retry 120 has_everywhere without-a-pod
lose_volume without-a-pod
show on one helm uninstall store --wait

step "A control plane"
tenant() { kube --kubeconfig tenant.kubeconfig --request-timeout=10s "$@"; }
retry 120 tenant create configmap kept
kube delete pvc data-tenant-0 --wait=false
show kube delete pod tenant-0
# The empty member gets the CA and the objects from the others.
is_back() { tenant --server "https://$(address_of tenant-0):6443" --tls-server-name tenant get configmap kept; }
retry 300 is_back
tenant get --raw /version | grep '"v1\.35\.'
show on one helm uninstall tenant --wait

show on one helm install single "$chart" --set members=1 --wait
for file in ca.crt tls.crt tls.key; do kube get secret single-client -o "go-template={{index .data \"$file\" | base64decode}}" >$file; done
retry 60 etcd single put greeting alone
show kube delete pod single-0
is_kept() { [ "$(etcd single get greeting --print-value-only)" = alone ]; }
retry 180 is_kept
