#!/usr/bin/env bash
# Runs the OCI image's default command under containerd, with io_uring denied by seccomp, and then
# mainstayctl's commands. As in the chart, only the data, the backups and /var/tmp can be written.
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
mkdir data backups temporary
restricted=(--net-host --read-only --seccomp --seccomp-profile seccomp.json
    --mount "type=bind,src=$work/data,dst=/var/lib/mainstay,options=rbind:rw"
    --mount "type=bind,src=$work/backups,dst=/backups,options=rbind:rw"
    --mount "type=bind,src=$work/temporary,dst=/var/tmp,options=rbind:rw")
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
start second mainstay serve --tls-san=kubernetes.example.com --backup-dir=/backups --backup-archive --backup-compress
! on one curl -ksf http://127.0.0.1:2379/version https://127.0.0.1:2379/version || fail "arguments open etcd's API"
[ "$(admin get configmap kept -o 'jsonpath={.data.key}')" = value ] || fail "the object was lost"
show admin get configmap kept

data=/var/lib/mainstay
etcd=(--endpoints https://127.0.0.1:2379 --cacert "$data/etcd-pki/ca.crt" --cert "$data/etcd-pki/client.crt" --key "$data/etcd-pki/client.key")
ctl() {
    echo "$1" >>commands
    show on one ctr tasks exec --exec-id "ctl-$(wc -l <commands)" second mainstayctl "$@"
}
retry 60 ctl archive /backups
admin create namespace shop
admin delete namespace shop --timeout=60s
ctl undelete shop --backup-dir /backups --kubeconfig $data/admin.kubeconfig
ctl history --backup-dir /backups --object configmap/kept
ctl backup "${etcd[@]}" --compress /var/tmp/manual.db
ctl export "${etcd[@]}" --to /var/tmp/export.db
ctl restore /backups --to-revision latest --data-dir /var/tmp/restored
ctl import --from /var/tmp/manual.db --data-dir /var/tmp/imported
ctl salvage --data-dir /var/tmp/restored --to /var/tmp/salvaged
ctl log verify --data-dir /var/tmp/salvaged
ctl snapshot inspect --data-dir /var/tmp/salvaged
ctl top --kubeconfig $data/admin.kubeconfig --interval 1s
ctl kubeconfig --data-dir $data --user reader >/dev/null
ctl ca status --data-dir $data
ctl service-account-key rotate start --data-dir $data
ctl components --data-dir $data --node-name one /var/tmp/node
ctl agent --renew /var/tmp/node
ctl status --data-dir $data
ctl link /var/tmp/links
ctl doctor --data-dir $data
# These need the package, kubeadm's files, or a cluster that was started for them.
printf '%s\n' init join preflight member member-token join-token help >>commands
diff <("$programs/mainstayctl" --help | sed -n '/^Commands:/,/^$/s/^  \([a-z-]\+\) .*/\1/p' | sort) <(sort -u commands) ||
    fail "a command has not run in the image"
show on one ctr run --rm "$name" version etcd --version
