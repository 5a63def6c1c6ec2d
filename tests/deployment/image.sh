#!/usr/bin/env bash
# Runs the OCI image's default command under containerd, with io_uring denied by seccomp.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

image=$(build_package image)
new_bed one
show on one ctr images import "$image"
name=$(on one ctr images list -q | grep mainstay)
cat >seccomp.json <<'END'
{"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [{"action": "SCMP_ACT_ERRNO", "errnoRet": 1,
  "names": ["io_uring_setup", "io_uring_enter", "io_uring_register"]}]}
END
mkdir data
restricted=(--net-host --read-only --seccomp --seccomp-profile seccomp.json
    --mount "type=bind,src=$work/data,dst=/var/lib/mainstay,options=rbind:rw")
admin() { on one kubectl --kubeconfig data/admin.kubeconfig "$@"; }
start() {
    show on one ctr run -d --log-uri "file://$work/one/log/$1.log" "${restricted[@]}" "$name" "$@"
    retry 60 admin get --raw /readyz
}

show on one ctr run --rm "${restricted[@]}" "$name" doctor mainstayctl doctor --data-dir /var/lib/mainstay | tee doctor
grep 'warning *io_uring' doctor >/dev/null || fail "the profile does not deny io_uring"
start first
show admin create configmap kept --from-literal=key=value
! on one curl -ksf http://127.0.0.1:2379/version https://127.0.0.1:2379/version || fail "etcd's API needs no certificate"
show on one curl -sSf --cacert data/etcd-pki/ca.crt --cert data/etcd-pki/client.crt --key data/etcd-pki/client.key \
    https://127.0.0.1:2379/version
on one ctr tasks delete --force first
# These arguments replace the image's own.
start second mainstay serve --tls-san=kubernetes.example.com
! on one curl -ksf http://127.0.0.1:2379/version https://127.0.0.1:2379/version || fail "arguments open etcd's API"
[ "$(admin get configmap kept -o 'jsonpath={.data.key}')" = value ] || fail "the object was lost"
show admin get configmap kept
show on one ctr run --rm "$name" version etcd --version
