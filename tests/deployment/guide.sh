#!/usr/bin/env bash
# Runs the commands of "One machine" and "Add a node" in docs/tutorials/run-pods.md.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

prepare_components node worker
new_bed one
on one ctr -n k8s.io images tag "$bed_image" docker.io/library/busybox:1
guide "One machine" | tee one.sh
on one bash -e one.sh >one/log/guide.log 2>&1 || fail "$(cat one/log/guide.log)"
admin() { on one kubectl --kubeconfig mainstay-data/admin.kubeconfig "$@"; }
retry 120 admin get pod hello
show admin wait --for=condition=Ready --timeout=240s pod/hello
says_hello() { admin logs hello | grep -x hello; }
retry 30 says_hello
show admin get pods -o wide

new_bed two
on two ctr -n k8s.io images tag "$bed_image" docker.io/library/busybox:1
connect one two second 10.200.0.2
guide "Add a node" | tee join.sh
on one bash -e join.sh
on two setsid -f sh -c 'worker/run >/var/log/guide.log 2>&1'
retry 240 admin get node second
show admin wait --for=condition=Ready --timeout=240s node/second
admin run there --image=busybox:1 --overrides='{"spec": {"nodeName": "second"}}' -- sh -c 'echo hello; sleep 3600'
# Its kubelet has had to request a serving certificate.
worker_says_hello() { admin logs there | grep -x hello; }
retry 120 worker_says_hello
show admin get nodes
