#!/usr/bin/env bash
# Runs the commands of "Three members" in docs/tutorials/run-pods.md, then loses the first machine.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

names=(one two three)
prepare_components machine-{one,two,three}/node
for name in "${names[@]}"; do new_bed "$name"; done
connect one two second 10.200.0.2
connect one three third 10.200.0.3
follow() {
    guide "Three members" "$2" | tee "$1.sh"
    on "$1" env -C "machine-$1" bash -e "../$1.sh" >>"$1/log/guide.log" 2>&1
}
follow one 1
retry 60 test -e machine-one/node/run
follow one 2
TOKEN=$(grep ^mainstay1 one/log/guide.log)
export TOKEN
follow two 3
follow three 3

admin() { on two kubectl --kubeconfig machine-two/mainstay-data/admin.kubeconfig "$@"; }
are_ready() { [ "$(admin get nodes --no-headers | grep -cw Ready)" = 3 ]; }
retry 180 are_ready
for name in two three; do retry 60 grep -q "ready to serve" "$name/log/guide.log"; done
show admin get nodes
show admin --server https://10.200.0.3:6443 --tls-server-name kubernetes.example.com get --raw /readyz
# The first bed is also the switch, so only its address goes away.
show on one ip address flush dev node0
# A write that timed out may have been committed, so only one that can be repeated will do.
survive() { admin create configmap survived --dry-run=client -o yaml | admin apply --request-timeout=5s -f -; }
retry 60 survive
show admin --server https://10.200.0.3:6443 get configmap survived
