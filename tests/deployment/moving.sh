#!/usr/bin/env bash
# Moves a cluster with a running pod from etcd and kube-apiserver to Mainstay and back, with the
# commands in docs/tutorials/run-pods.md.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"
export PATH=$programs:$PATH ETCDCTL_API=3
section="Moving an existing cluster in and out"

# run_pod NAME: needs the scheduler and the kubelet to have followed the move.
run_pod() {
    retry 120 on one kubectl get --raw /readyz
    show on one kubectl run "$1" --image="$bed_image"
    retry 240 is_ready "$1"
}

is_ready() {
    restart_controllers one
    on one kubectl wait --for=condition=Ready --timeout=1s "pod/$1"
}

BED_SERVER=upstream new_bed one
run_pod before
mapfile -t flags < <(on one cat "/proc/$(cat one/server.pid)/cmdline" | tr '\0' '\n' | sed '1d; /^--etcd-/d')

bed one stop server KILL
guide "$section" 1 | tee in.sh
on one bash -e in.sh
bed one stop etcd
# shellcheck disable=SC2016 # expanded in the bed
on one sh -c 'mainstay serve "$@" >/var/log/mainstay.log 2>&1 & echo $! >one/mainstay.pid' sh "${flags[@]}"
run_pod during

bed one stop mainstay
guide "$section" 2 | tee out.sh
on one bash -e out.sh
rm -r one/data/etcd
mv restored.etcd one/data/etcd
bed one start etcd
bed one start server
run_pod after
show on one kubectl get pods | tee pods
[ "$(grep -c '1/1 *Running *0 ' pods)" = 3 ] || fail "a pod was lost or restarted"
