#!/usr/bin/env bash
# Moves a cluster under load from etcd and kube-apiserver to Mainstay and back, with the commands in
# docs/how-to/live-migration.md. No acknowledged write may be lost, and the node must not list again.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"
export PATH=$programs:$PATH ETCDCTL_API=3
moving_in="Moving a kubeadm cluster"

# step HEADING N: runs a block of the runbook. The bed's etcd has no TLS.
step() {
    guide "$1" "$2" live-migration | sed 's|https://127|http://127|' | tee step.sh
    on one bash -e step.sh
}

# manifest PROGRAM PART: a static pod with the command line of a running part of the bed.
manifest() {
    printf 'apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - name: %s\n    command:\n' "$1"
    on one cat "/proc/$(cat "one/$2.pid")/cmdline" | tr '\0' '\n' | sed 's/^/    - /'
}

has_more_writes_than() { [ "$(wc -l <acknowledged)" -gt "$1" ]; }

# works NAME: the load goes on, and controllers, scheduler and kubelet run a new Deployment.
works() {
    retry 120 on one kubectl get --raw /readyz
    retry 120 has_more_writes_than $(($(wc -l <acknowledged) + 5))
    show on one kubectl create deployment "$1" --image="$bed_image"
    retry 240 is_available "$1"
    sort acknowledged >expected
    on one kubectl get configmaps -o name | sort | comm -23 expected - >lost
    [ ! -s lost ] || fail "acknowledged writes are lost: $(cat lost)"
}

is_available() {
    restart_controllers one
    [ "$(on one kubectl get deployment "$1" -o 'jsonpath={.status.availableReplicas}')" = 1 ]
}

cat >audit.yaml <<'END'
apiVersion: audit.k8s.io/v1
kind: Policy
rules:
- level: Metadata
  verbs: [list, watch]
  users: ["system:kube-proxy", "system:node:bed-node"]
  resources: [{resources: [pods, nodes, services]}, {group: discovery.k8s.io}]
END
export SERVER_FLAGS="--audit-policy-file=$work/audit.yaml --audit-log-path=$work/audit.log"
BED_SERVER=upstream new_bed one

# The manifests that kubeadm itself writes have no errors.
cat >kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
encryptionAlgorithm: ECDSA-P256
END
on one kubeadm init phase certs all --config kubeadm.yaml >/dev/null
on one kubeadm init phase etcd local --config kubeadm.yaml
on one kubeadm init phase control-plane all --config kubeadm.yaml
show on one mainstayctl preflight --skip-objects --write-config kubeadm-mainstay.yaml

mkdir manifests
manifest etcd etcd >manifests/etcd.yaml
manifest kube-apiserver server >manifests/kube-apiserver.yaml
on one sh -ec "cd /etc/kubernetes; rm -r pki manifests; ln -s $work/one/data/pki $work/manifests ."

# It ends with the bed.
cat >load.sh <<'END'
for number in $(seq 100000); do
    curl -sf -m 5 -o /dev/null --cacert one/data/pki/ca.crt --cert one/data/pki/bed-admin.crt \
        --key one/data/pki/bed-admin.key --json "{\"metadata\": {\"name\": \"load-$number\"}}" \
        https://10.200.0.1:6443/api/v1/namespaces/default/configmaps && echo "configmap/load-$number"
    sleep 0.1
done
END
on one setsid -f sh load.sh >acknowledged 2>/dev/null
works before

step "$moving_in" 1 | tee preflight
! grep -E '^(warning|error) +/registry/' preflight || fail "objects of a new cluster would differ"
step "$moving_in" 2
! on one mainstayctl import --finish --data-dir /var/lib/mainstay || fail "it finished beside a running API server"

bed one stop server KILL
step "$moving_in" 3
bed one stop etcd KILL
rm audit.log
guide "$moving_in" 4 live-migration | sed 's/^/exec /' | tee serve.sh
# shellcheck disable=SC2016 # expanded in the bed
on one sh -c 'sh serve.sh >/var/log/mainstay.log 2>&1 & echo $! >one/mainstay.pid'
works during
retry 120 grep '"verb":"watch".*system:kube-proxy' audit.log
grep -q '"verb":"watch".*system:node:bed-node' audit.log || fail "the kubelet does not watch"
! grep -E '"verb":"list"|sendInitialEvents=true|"code":410' audit.log || fail "the node listed again"

bed one stop mainstay
step "Moving back" 1
rm -r one/data/etcd
mv restored.etcd one/data/etcd
bed one start etcd
bed one start server
works after
show on one kubectl get pods | tee pods
[ "$(grep -c '1/1 *Running *0 ' pods)" = 3 ] || fail "a pod was lost or restarted"
